#include "beneficiary/migration/migration.h"

#include "beneficiary/migration/capture/bos.h"
#include "beneficiary/migration/compat/routes.h"
#include "beneficiary/migration/conflicts/conflicts.h"
#include "beneficiary/migration/merge/client.h"
#include "beneficiary/migration/write_back/add_write_back.h"
#include "beneficiary/migration/write_back/routes.h"
#include "daybook/capture/capture.h"

namespace beneficiary {

daybook::AppInfo ProgramInfo() {
  return {.name = "beneficiary",
          .about = "Serves the beneficiaries of clients over REST and gRPC.",
          .version = BENEFICIARY_VERSION,
          .captures = "bos",
          .renamed_settings = {{"sources", "bos"}, {"records", "bos_records"}, {"instance", "bos_instance"}},
          .former_env_prefixes = {"BENEFICIARY_COMMAND", "QUERY", "GATEWAY"}};
}

void AddMigration(daybook::App& app) {
  app.Add<Client>();
  app.With(daybook::capture::Capture(Bos()));  // BOS's changes become commands
  AddCompatRoutes(app);                        // BOS's own routes, byte for byte
  AddConflicts(app);                           // the values that a merge has overwritten
  AddWriteBack(app);                           // this service's changes go to BOS
  AddWriteBackRoutes(app);
}

}  // namespace beneficiary
