// Takes commands for beneficiaries, and has no read models: a service for --copies. See share_test.py.
#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/app/app.h"
#include "daybook/erasure/sweep.h"
#include "daybook/topics/cluster.h"

int main(int argc, char** argv) {
  using beneficiary::Beneficiary;
  using daybook::http::Method;
  namespace commands = beneficiary::commands::v1;
  daybook::App app({.name = "beneficiary-intake", .about = "Takes commands for beneficiaries.", .version = "1"});
  app.Add<Beneficiary>();
  app.Add<beneficiary::Client>();
  app.Command<Beneficiary, commands::RegisterBeneficiary>(Method::kPost, "/beneficiaries");
  app.Command<Beneficiary, commands::RemoveBeneficiary>(Method::kDelete, "/beneficiaries/{id}");
  app.With(daybook::topics::Cluster()).With(daybook::erasure::Sweep());
  return app.Main(argc, argv);
}
