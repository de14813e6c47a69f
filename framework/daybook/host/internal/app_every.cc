// App::Every, and the extension that runs its schedules.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/ticks.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/ticker.h"

namespace daybook {
namespace {

constexpr absl::Duration kTickPollInterval = absl::Milliseconds(100);

struct SchedulesExtension final : app::Extension {
  absl::Status Configure(app::EngineOptions& options, app::Host& /*host*/) override {
    for (const app::internal::AggregatePart& part : options.hooks.parts->aggregates) {
      if (part.category != Ticks::kCategory || app::internal::StoresTicks(part)) continue;
      return absl::InvalidArgumentError(
          "App::Every needs the category clock, which this service already uses. Declare the schedule in another "
          "service, and listen to its ticks");
    }
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    std::vector<app::internal::Ticker*> tickers;
    for (const app::internal::NamedSchedule& one : schedules) {
      auto& ticker = host.Keep(std::make_unique<app::internal::Ticker>(one, engine));
      ticker.Poll();  // so that even a short run stores the start of a new schedule
      tickers.push_back(&ticker);
      host.health().AddNote("schedule." + one.name, [&ticker] { return ticker.Problem(); });
      host.metrics().AddCallback("schedule_lag_seconds", "How long the next tick has been due",
                                 {{"schedule", one.name}}, [&ticker] { return absl::ToDoubleSeconds(ticker.Lag()); });
      host.metrics().AddCallback("schedule_stalled", "1 if ticks are overdue, or the wall clock is behind the last one",
                                 {{"schedule", one.name}}, [&ticker] { return ticker.Problem().empty() ? 0.0 : 1.0; });
    }
    auto& task = host.Keep(std::make_unique<std::optional<daybook::internal::PeriodicTask>>());
    task.emplace(kTickPollInterval, [tickers] { std::ranges::for_each(tickers, &app::internal::Ticker::Poll); });
    host.AtStop([&task] { task.reset(); });
    return absl::OkStatus();
  }

  std::vector<app::internal::NamedSchedule> schedules;
};

}  // namespace

App& App::Every(std::string_view name, Schedule schedule, Missed missed) {
  // The extension is replaced, because copies of the app share it.
  auto extension = std::make_unique<SchedulesExtension>();
  std::erase_if(extensions_, [&](const auto& other) {
    const auto* const earlier = dynamic_cast<const SchedulesExtension*>(other.get());
    if (earlier != nullptr) extension->schedules = earlier->schedules;
    return earlier != nullptr;
  });
  const auto refuse = [&](absl::string_view why) {
    parts_.mistake.Update(absl::InvalidArgumentError(absl::StrCat("App::Every(\"", ToAbsl(name), "\"): ", why)));
  };
  if (!app::Admission::IsListable(name)) refuse("a name has 1 to 64 ASCII letters, digits, - and _");
  if (!schedule.status().ok()) refuse(schedule.status().message());
  if (std::ranges::count(extension->schedules, name, &app::internal::NamedSchedule::name) > 0) {
    refuse("each schedule needs its own name");
  }
  extension->schedules.push_back({std::string(name), std::move(schedule), missed});
  if (std::ranges::none_of(parts_.aggregates, app::internal::StoresTicks)) Add<Ticks>();
  return With(std::move(extension));
}

}  // namespace daybook
