#include "daybook/topics/internal/publish/service_topics.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/ticks.h"

namespace daybook::topics::internal {

ServiceTopics ServiceTopicsOf(const App& app, const KafkaTopics& declared) {
  ServiceTopics service = {declared, app.info().name, app::internal::PartsOf(app).aggregates};
  for (const app::internal::AggregatePart& aggregate : service.aggregates) {
    const auto is_its_todo_list = [&](const auto& model) { return model.process == aggregate.category; };
    if (std::ranges::any_of(app::internal::PartsOf(app).models, is_its_todo_list)) continue;
    const std::string prefix = absl::StrCat(service.name, ".", aggregate.category);
    if (declared.command_topics.empty() && !app::internal::StoresTicks(aggregate)) {
      service.command_topics.push_back(prefix + ".commands.v1");
    }
    if (declared.routes.empty()) service.routes.push_back({aggregate.category, prefix + ".events.v1", "", nullptr});
  }
  for (bus::EventRoute& route : service.routes) {
    const auto aggregate =
        std::ranges::find(service.aggregates, route.category, &app::internal::AggregatePart::category);
    if (route.upcasters.empty() && aggregate != service.aggregates.end()) route.upcasters = aggregate->upcasters;
  }
  return service;
}

}  // namespace daybook::topics::internal
