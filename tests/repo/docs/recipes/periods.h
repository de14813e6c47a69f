// An account with one aggregate per period. docs/guides/periods.md explains it.
#ifndef DAYBOOK_TESTS_REPO_DOCS_RECIPES_PERIODS_H_
#define DAYBOOK_TESTS_REPO_DOCS_RECIPES_PERIODS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "daybook/app/app.h"
#include "daybook/projection/states.h"
#include "recipes/v1/periods.pb.h"

namespace recipes::periods {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reject;
using daybook::Unchanged;
using daybook::http::Method;

struct Period {
  static constexpr std::string_view kCategory = "period";
  using State = v1::PeriodState;
  using Command = std::variant<v1::OpenAccount, v1::PostEntry, v1::ClosePeriod, v1::CarryForward>;
  using Event = std::variant<v1::PeriodOpened, v1::EntryPosted, v1::PeriodClosed>;
  using Decision = daybook::Decision<Event>;

  // [keys]
  // "cash~2" is the second period of the account "cash". All its periods share a partition.
  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('~'))); }
  static std::string KeyOf(const Context& context, std::uint32_t number) {
    return PlacementOf(context.stream.key()) + "~" + std::to_string(number);
  }
  // [keys]

  // The sum of two such amounts cannot overflow.
  static constexpr std::int64_t kCentsMax = 1'000'000'000'000'000;
  static bool IsInRange(std::int64_t cents) { return cents >= -kCentsMax && cents <= kCentsMax; }

  static Decision Decide(const State& period, const v1::OpenAccount& command, const Context& context) {
    if (context.stream.key() != KeyOf(context, 1)) return Reject{Code::kInvalidArgument, "NOT_THE_FIRST_PERIOD"};
    if (period.number() != 0) return Reject{Code::kAlreadyExists, "PERIOD_EXISTS"};
    v1::PeriodOpened opened;
    opened.set_client_id(command.client_id());
    opened.set_number(1);
    return Emit(opened);
  }

  // [post]
  static Decision Decide(const State& period, const v1::PostEntry& command, const Context&) {
    if (period.number() == 0) return Reject{Code::kNotFound, "NO_SUCH_PERIOD"};
    if (period.is_closed()) return Reject{Code::kFailedPrecondition, "PERIOD_CLOSED"};
    if (command.late_for() >= period.number()) return Reject{Code::kInvalidArgument, "NOT_AN_EARLIER_PERIOD"};
    if (!IsInRange(command.amount_cents()) || !IsInRange(period.balance_cents() + command.amount_cents())) {
      return Reject{Code::kInvalidArgument, "AMOUNT_TOO_LARGE"};
    }
    v1::EntryPosted posted;
    posted.set_amount_cents(command.amount_cents());
    posted.set_late_for(command.late_for());
    return Emit(posted);
  }
  // [post]

  // [close]
  static Decision Decide(const State& period, const v1::ClosePeriod&, const Context& context) {
    if (period.number() == 0) return Reject{Code::kNotFound, "NO_SUCH_PERIOD"};
    if (period.is_closed()) return Unchanged{};
    v1::CarryForward carry;
    carry.set_client_id(period.client_id());
    carry.set_number(period.number() + 1);
    carry.set_balance_cents(period.balance_cents());
    if (const std::optional<Reject> refusal = context.Try<Period>(KeyOf(context, carry.number()), carry)) {
      return *refusal;
    }
    v1::PeriodClosed closed;
    closed.set_balance_cents(period.balance_cents());
    return Emit(closed);
  }

  static Decision Decide(const State& period, const v1::CarryForward& command, const Context&) {
    if (period.number() != 0) return Reject{Code::kAlreadyExists, "PERIOD_EXISTS"};
    v1::PeriodOpened opened;
    opened.set_client_id(command.client_id());
    opened.set_number(command.number());
    opened.set_balance_cents(command.balance_cents());
    return Emit(opened);
  }
  // [close]

  static void Evolve(State& period, const v1::PeriodOpened& event) {
    period.set_client_id(event.client_id());
    period.set_number(event.number());
    period.set_opening_cents(event.balance_cents());
    period.set_balance_cents(event.balance_cents());
  }
  static void Evolve(State& period, const v1::EntryPosted& event) {
    period.set_balance_cents(period.balance_cents() + event.amount_cents());
  }
  static void Evolve(State& period, const v1::PeriodClosed&) { period.set_is_closed(true); }
};

struct Periods : daybook::projection::States<Period> {
  static constexpr std::string_view kName = "periods.v1";
};

inline daybook::App MakeService() {
  daybook::App app({.name = "books", .about = "Accounts by period.", .version = "1"});
  app.OwnedBy("client_id");
  app.Add<Period>();
  app.Project<Periods, Period>().View<Periods, v1::PeriodState>("/periods/{id}");
  // [routes]
  app.Command<Period, v1::OpenAccount>(Method::kPut, "/periods/{id}");
  app.Command<Period, v1::PostEntry>(Method::kPost, "/periods/{id}:post");
  app.Command<Period, v1::ClosePeriod>(Method::kPost, "/periods/{id}:close").Needs("accountant");
  // [routes]
  app.History<Period>("/periods/{id}/history");
  return app;
}

}  // namespace recipes::periods

#endif  // DAYBOOK_TESTS_REPO_DOCS_RECIPES_PERIODS_H_
