"""What came from Daybook, and up to which revision. No model has these columns, so no other code writes them."""

from django.db import migrations

TABLES = ("beneficiaries_beneficiary", "beneficiaries_alias", "beneficiaries_email", "core_bankaccount")


class Migration(migrations.Migration):
    dependencies = [("beneficiaries", "0002_initial"), ("core", "0001_initial")]
    operations = [
        *(migrations.RunSQL(f"ALTER TABLE {table} ADD COLUMN daybook_id uuid",
                            f"ALTER TABLE {table} DROP COLUMN daybook_id") for table in TABLES),
        migrations.RunSQL("ALTER TABLE beneficiaries_beneficiary ADD COLUMN daybook_revision bigint",
                          "ALTER TABLE beneficiaries_beneficiary DROP COLUMN daybook_revision"),
        migrations.RunSQL("ALTER TABLE beneficiaries_beneficiary ADD COLUMN daybook_parts text",
                          "ALTER TABLE beneficiaries_beneficiary DROP COLUMN daybook_parts"),
        migrations.RunSQL("CREATE UNIQUE INDEX beneficiaries_beneficiary_daybook_id "
                          "ON beneficiaries_beneficiary (daybook_id) WHERE daybook_id IS NOT NULL",
                          "DROP INDEX beneficiaries_beneficiary_daybook_id"),
    ]
