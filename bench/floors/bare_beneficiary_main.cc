// The floor of ./dev bench creates: the Beneficiary service's aggregates and API, without the work of its read models.
#include <string_view>
#include <utility>

#include "beneficiary/api/api.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/conflicts/conflicts.h"
#include "beneficiary/migration/merge/client.h"
#include "beneficiary/processes/aggregates.h"
#include "beneficiary/read_models/detail.h"
#include "beneficiary/read_models/list.h"
#include "daybook/app/app.h"
#include "daybook/core/projection.h"
#include "daybook/erasure/sweep.h"

namespace daybook::bench {
namespace {

// The API needs a read model of this name. This one stores nothing, and decodes no event of a beneficiary.
template <class Real>
struct Empty {
  static constexpr std::string_view kName = Real::kName;
  template <class Event>
  static void On(const Recorded<Event>&, ViewWriter&) {}
};

template <class... Real>
void AddEmpty(App& app) {
  (app.Project<Empty<Real>, beneficiary::Client>(), ...);
}

}  // namespace
}  // namespace daybook::bench

int main(int argc, char** argv) {
  daybook::AppInfo info;
  info.name = "bare-beneficiary";
  info.about = "Serves the Beneficiary service's commands, with empty read models.";
  info.version = "0.1.0";
  daybook::App app(std::move(info));
  beneficiary::AddAggregates(app);
  daybook::bench::AddEmpty<beneficiary::DetailProjection, beneficiary::ListProjection, beneficiary::CompatProjection,
                           beneficiary::ConflictProjection>(app);
  return app.With(beneficiary::api::Api(nullptr)).With(daybook::erasure::Sweep()).Main(argc, argv);
}
