// A timesheet whose entries can be corrected. docs/guides/corrections.md explains it.
#ifndef DAYBOOK_TESTS_REPO_DOCS_RECIPES_CORRECTIONS_H_
#define DAYBOOK_TESTS_REPO_DOCS_RECIPES_CORRECTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/app.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"
#include "recipes/v1/corrections.pb.h"

namespace recipes::corrections {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Recorded;
using daybook::Reject;
using daybook::Unchanged;
using daybook::ViewWriter;
using daybook::http::Method;

struct TimeEntry {
  static constexpr std::string_view kCategory = "time_entry";
  using State = v1::TimeEntryState;
  using Command = std::variant<v1::RecordWork, v1::CorrectWork>;
  using Event = std::variant<v1::WorkRecorded, v1::WorkCorrected>;
  using Decision = daybook::Decision<Event>;

  static constexpr int kMinutesMax = 24 * 60;
  static constexpr std::size_t kProjectBytesMax = 64;

  static std::optional<Reject> Check(const v1::Work& work) {
    if (work.project().empty() || work.project().size() > kProjectBytesMax) {
      return Reject{Code::kInvalidArgument, "BAD_PROJECT"};
    }
    if (work.minutes() < 0 || work.minutes() > kMinutesMax) return Reject{Code::kInvalidArgument, "BAD_MINUTES"};
    return std::nullopt;
  }

  static Decision Decide(const State& entry, const v1::RecordWork& command, const Context&) {
    if (entry.has_work()) return Reject{Code::kAlreadyExists, "ENTRY_EXISTS"};
    if (const std::optional<Reject> invalid = Check(command.work())) return *invalid;
    v1::WorkRecorded recorded;
    *recorded.mutable_work() = command.work();
    return Emit(recorded);
  }
  static void Evolve(State& entry, const v1::WorkRecorded& event) { *entry.mutable_work() = event.work(); }

  // [correct]
  static Decision Decide(const State& entry, const v1::CorrectWork& command, const Context&) {
    if (!entry.has_work()) return Reject{Code::kNotFound, "NO_SUCH_ENTRY"};
    if (command.reason().empty()) return Reject{Code::kInvalidArgument, "REASON_MISSING"};
    const v1::Work& work = command.work();
    if (const std::optional<Reject> invalid = Check(work)) return *invalid;
    if (work.project() == entry.work().project() && work.minutes() == entry.work().minutes()) return Unchanged{};
    v1::WorkCorrected corrected;
    *corrected.mutable_before() = entry.work();
    *corrected.mutable_after() = work;
    corrected.set_reason(command.reason());
    return Emit(corrected);
  }
  static void Evolve(State& entry, const v1::WorkCorrected& event) { *entry.mutable_work() = event.after(); }
  // [correct]
};

struct TimeEntries : daybook::projection::States<TimeEntry> {
  static constexpr std::string_view kName = "time_entries.v1";
};

// [totals]
struct ProjectTotals {
  static constexpr std::string_view kName = "project_totals.v1";
  using RowMessage = v1::ProjectTotal;

  static void On(const Recorded<v1::WorkRecorded>& recorded, ViewWriter& out) {
    Add(recorded.event.work().project(), recorded.event.work().minutes(), out);
  }
  static void On(const Recorded<v1::WorkCorrected>& corrected, ViewWriter& out) {
    Add(corrected.event.before().project(), -corrected.event.before().minutes(), out);
    Add(corrected.event.after().project(), corrected.event.after().minutes(), out);
  }

  static void Add(const std::string& project, std::int64_t minutes, ViewWriter& out) {
    v1::ProjectTotal total = out.Get<v1::ProjectTotal>(project).value_or(v1::ProjectTotal());
    total.set_minutes(total.minutes() + minutes);
    out.Put(project, total);
  }
};
// [totals]

inline daybook::App MakeService() {
  daybook::App app({.name = "timesheet", .about = "Hours worked.", .version = "1"});
  app.Add<TimeEntry>();
  app.Project<TimeEntries, TimeEntry>().View<TimeEntries, v1::TimeEntryState>("/entries/{id}").Needs("staff");
  app.Project<ProjectTotals, TimeEntry>().View<ProjectTotals, v1::ProjectTotal>("/projects/{project}").Needs("staff");
  app.Command<TimeEntry, v1::RecordWork>(Method::kPut, "/entries/{id}").Needs("staff");
  // [route]
  app.Command<TimeEntry, v1::CorrectWork>(Method::kPost, "/entries/{id}:correct").Needs("supervisor");
  // [route]
  app.History<TimeEntry>("/entries/{id}/history").Needs("staff");
  app.With(daybook::subscriptions::ServeWith({.roles = {"staff"}}));
  return app;
}

}  // namespace recipes::corrections

#endif  // DAYBOOK_TESTS_REPO_DOCS_RECIPES_CORRECTIONS_H_
