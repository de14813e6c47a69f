#include "daybook/engine/internal/ticker.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/app/ticks.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {
namespace {

constexpr int kTicksPerCommandMax = 100;
constexpr absl::Duration kScheduleStalledAfter = absl::Seconds(30);  // longer than a failover

}  // namespace

Ticker::Ticker(NamedSchedule declared, Engine& engine)
    : declared_(std::move(declared)),
      engine_(engine),
      stream_(Ticks::kCategory, declared_.name),
      started_(Now()),
      last_(EndAfter(started_, std::nullopt)) {}

void Ticker::Poll() {
  const absl::Status advanced = Advance();
  if (advanced.ok()) return;
  const absl::MutexLock lock(&mu_);
  error_ = advanced;
  last_ = last_.value_or(EndAfter(started_, std::nullopt));
}

absl::Status Ticker::Advance() {
  DAYBOOK_ASSIGN_OR_RETURN(const PartitionId number, engine_.partition().PartitionOf(stream_));
  runtime::Partition& partition = *engine_.partitions()[number.value()];
  const bool leads = partition.term() != 0;
  if (!leads && !EngineCore::Of(engine_).backend().IsLocal(number)) {
    const absl::MutexLock lock(&mu_);
    last_.reset();
    return absl::OkStatus();
  }
  const bool may_send = leads && !is_sending_;  // before the read, which then includes the previous command
  DAYBOOK_ASSIGN_OR_RETURN(const store::StreamHead head, partition.store().Head(stream_));
  DAYBOOK_ASSIGN_OR_RETURN(const End last, EndAt(partition.store(), head.revision));
  {
    const absl::MutexLock lock(&mu_);
    if (!last_ || last_->time != last.time) error_ = absl::OkStatus();
    last_ = last;
  }
  if (may_send) Send(head.revision, last.next_due);
  if (leads) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(engine_.CommandsReadiness());
  const std::string leader = EngineCore::Of(engine_).LeaderOf(number);
  return absl::UnavailableError(absl::StrCat("check that the leader of partition ", number.value(),
                                             " has this schedule, and that the instances' clocks agree",
                                             leader.empty() ? "" : ". The leader is ", leader));
}

// Executor::Load would replay the stream since its last snapshot.
absl::StatusOr<Ticker::End> Ticker::EndAt(store::EventStore& log, Revision revision) const {
  if (revision == Revision()) return EndAfter(started_, std::nullopt);
  const auto cursor = log.ReadStream(stream_, revision, store::Direction::kForwards);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
  if (!found) return absl::UnavailableError("this replica lacks the last tick");
  DAYBOOK_ASSIGN_OR_RETURN(const Ticks::Event event,
                           engine_.executor<Ticks>().codec().Decode(cursor->event().type, cursor->event().data));
  const auto* const tick = std::get_if<v1::TimePassed>(&event);
  if (tick == nullptr)
    return EndAfter(absl::FromUnixMicros(std::get<v1::ScheduleStarted>(event).started_us()), std::nullopt);
  const absl::Time due = absl::FromUnixMicros(tick->due_us());
  absl::CivilDay date;
  return EndAfter(due, absl::ParseCivilTime(tick->date(), &date) ? date : declared_.schedule.DateOf(due));
}

// A date that has `ticked` gets no second tick from a schedule whose time or zone has changed.
Ticker::End Ticker::EndAfter(absl::Time time, std::optional<absl::CivilDay> ticked) const {
  const Schedule& schedule = declared_.schedule;
  absl::Time due = schedule.FirstAfter(time);
  while (ticked && schedule.DateOf(due).value_or(*ticked + 1) <= *ticked) due = schedule.FirstAfter(due);
  return {time, due};
}

void Ticker::Send(Revision revision, absl::Time next_due) {
  const Schedule& schedule = declared_.schedule;
  const absl::Time latest = schedule.LastUpTo(Now());
  const bool is_new = revision == Revision();
  if (latest < next_due && !is_new) return;
  v1::Tick tick;
  tick.set_started_us(absl::ToUnixMicros(started_));
  for (absl::Time due = declared_.missed == Missed::kLatest ? latest : next_due;
       due <= latest && tick.due_us_size() < kTicksPerCommandMax; due = schedule.FirstAfter(due)) {
    tick.add_due_us(absl::ToUnixMicros(due));
    if (const auto date = schedule.DateOf(due)) tick.add_dates(absl::FormatCivilTime(*date));
  }
  runtime::CommandOptions options;
  options.expected = is_new ? store::ExpectedRevision::NoStream() : store::ExpectedRevision::Exactly(revision);
  options.passed_on = runtime::PassedOn::kToDecide;  // never forwarded: the next leader sends its own
  is_sending_ = true;
  engine_.executor<Ticks>().Execute(declared_.name, std::move(tick), std::move(options), [this](const auto& outcome) {
    const absl::MutexLock lock(&mu_);
    error_ = outcome.status();
    is_sending_ = false;
  });
}

absl::Duration Ticker::Lag() const {
  const absl::Time now = Now();
  const absl::MutexLock lock(&mu_);
  return last_ ? std::max(now - last_->next_due, absl::ZeroDuration()) : absl::ZeroDuration();
}

std::string Ticker::Problem() const {
  const bool is_late = Lag() > kScheduleStalledAfter;
  const absl::Time now = Now();
  const absl::MutexLock lock(&mu_);
  if (is_late) return absl::StrCat("ticks are overdue: ", error_.ok() ? "they are being stored" : error_.message());
  if (!last_ || last_->time - now <= kScheduleStalledAfter) return "";
  return absl::StrCat("no tick follows until the wall clock passes ", FormatTimestamp(FromAbslTime(last_->time)),
                      ", which the schedule has already reached. Correct the clock. If it is right, wait, or rename "
                      "the schedule to start again");
}

}  // namespace daybook::app::internal
