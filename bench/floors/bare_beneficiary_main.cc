// The floor of ./dev bench creates: the Beneficiary service's aggregates and its route for creates, without the work of
// its read models.
#include <string_view>

#include "beneficiary/api/requests.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/conflicts/conflicts.h"
#include "beneficiary/migration/merge/client.h"
#include "beneficiary/read_models/directory.h"
#include "daybook/app/app.h"
#include "daybook/core/projection.h"
#include "daybook/erasure/sweep.h"

namespace daybook::bench {
namespace {

using beneficiary::Beneficiary;
using beneficiary::Client;
using beneficiary::rows::v1::Detail;

// Takes the place of a real read model. It follows the log, but stores nothing and decodes no event of a beneficiary.
template <class Real>
struct Empty {
  static constexpr std::string_view kName = Real::kName;
  using RowMessage = Detail;
  template <class Event>
  static void On(const Recorded<Event>&, ViewWriter&) {}
};

// These declarations are those of examples/beneficiary/service.cc.
void Declare(App& app) {
  app.Add<Beneficiary>({.snapshots = runtime::SnapshotPolicy::Recommended()}).Add<Client>();
  app.Project<Empty<beneficiary::Directory>, Client>();
  app.Project<Empty<beneficiary::CompatProjection>, Client>();
  app.Project<Empty<beneficiary::ConflictProjection>, Client>();
  app.OwnedBy("client_id").WithDefaultRights();
  app.Command<Beneficiary, beneficiary::commands::v1::RegisterBeneficiary>(http::Method::kPost,
                                                                           "/v1/clients/{client_id}/beneficiaries")
      .From(beneficiary::ToRegisterBeneficiary, {.body = "beneficiary"});
  app.View<Empty<beneficiary::Directory>, Detail>("/v1/beneficiaries/{id}").Showing("beneficiary");
  app.OperationsAt("/v1/operations");
  app.With(erasure::Sweep());
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  daybook::App app({.name = "bare-beneficiary",
                    .about = "Creates beneficiaries as the Beneficiary service does, with empty read models.",
                    .version = "0.1.0"});
  daybook::bench::Declare(app);
  return app.Main(argc, argv);
}
