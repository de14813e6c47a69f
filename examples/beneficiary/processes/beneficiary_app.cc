#include "beneficiary/processes/beneficiary_app.h"

#include <utility>

#include "beneficiary/api/api.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/client.h"
#include "beneficiary/processes/aggregates.h"
#include "beneficiary/read_models/compat.h"
#include "beneficiary/read_models/compat_v1.h"
#include "beneficiary/read_models/conflicts.h"
#include "beneficiary/read_models/detail.h"
#include "beneficiary/read_models/list.h"
#include "beneficiary/read_models/list_v1.h"
#include "daybook/auth/oidc.h"

namespace beneficiary {

daybook::App BeneficiaryApp(api::StartRefusalFinder start_refusal_finder,
                            const daybook::app::Extension* subscriptions) {
  daybook::App app({.name = "beneficiary",
                    .about = "Serves the beneficiaries of clients over REST and gRPC.",
                    .version = BENEFICIARY_VERSION,
                    .captures = "bos",
                    .renamed_settings = {{"sources", "bos"}, {"records", "bos_records"}, {"instance", "bos_instance"}},
                    .former_env_prefixes = {"BENEFICIARY_COMMAND", "QUERY", "GATEWAY"}});
  AddAggregates(app);
  app.Project<DetailProjection, Beneficiary>();
  app.Project<ListProjectionV1, Beneficiary>();
  app.Project<ListProjection, Beneficiary>().Replaces<ListProjectionV1>();
  app.Project<CompatProjectionV1, Beneficiary, Client>();
  app.Project<CompatProjection, Beneficiary, Client>().Replaces<CompatProjectionV1>();
  app.Project<ConflictProjection, Beneficiary>();
  app.Replaced("detail.v1");
  app.With(api::Api(std::move(start_refusal_finder), subscriptions));
  app.Authenticate(daybook::auth::Oidc());
  return app;
}

}  // namespace beneficiary
