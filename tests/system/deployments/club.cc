// A service with every feature. Nothing in it depends on the deployment. It is compiled as two releases: the second
// one replaces an event type and a read model.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "club/v1/club.pb.h"
#include "daybook/app/app.h"
#include "daybook/app/ticks.h"
#include "daybook/base/config.h"
#include "daybook/core/projection.h"
#include "daybook/erasure/sweep.h"
#include "daybook/http/clients.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"

DAYBOOK_FLAG(std::string, partner_address, "Cards", "", "host:port of the partner that issues cards");
DAYBOOK_FLAG(bool, ticks, "Ticks", false, "store a tick every second, from the second release on");

namespace club {
namespace {

using daybook::Code;
using daybook::Context;
using daybook::Emit;
using daybook::Reaction;
using daybook::Recorded;
using daybook::Reject;
using daybook::ViewWriter;
using daybook::http::Method;

constexpr bool kIsUpgraded = CLUB_RELEASE == 2;
using FirstEvent = std::conditional_t<kIsUpgraded, v1::SignedUp, v1::Joined>;

struct Email {
  [[maybe_unused]] static std::string Of(const v1::Joined& event) { return event.user() + "@" + event.domain(); }
  [[maybe_unused]] static std::string Of(const v1::SignedUp& event) { return event.email(); }
  [[maybe_unused]] static void Set(const std::string& email, v1::SignedUp& event) { event.set_email(email); }
  [[maybe_unused]] static void Set(const std::string& email, v1::Joined& event) {
    event.set_user(email.substr(0, email.find('@')));
    event.set_domain(email.substr(email.find('@') + 1));
  }
};

// Keys have the form CLIENT-NAME. An address is unique within a client.
struct Member {
  static constexpr std::string_view kCategory = "member";
  using State = v1::MemberState;
  using Command = std::variant<v1::SignUp, v1::PayFee, v1::OrderCard, v1::RecordCard, v1::Forget>;
  using Event = std::variant<FirstEvent, v1::FeePaid, v1::CardOrdered, v1::CardIssued, v1::Forgotten>;
  using Decision = daybook::Decision<Event>;

  static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('-'))); }
  static std::vector<std::string> TagsOf(const FirstEvent& event) {
    return {event.client_id() + ":" + Email::Of(event)};
  }

  static void Evolve(State& state, const FirstEvent& event) { state.set_client_id(event.client_id()); }
  static void Evolve(State&, const v1::FeePaid&) {}
  static void Evolve(State&, const v1::CardOrdered&) {}
  static void Evolve(State&, const v1::CardIssued&) {}
  static void Evolve(State&, const v1::Forgotten&) {}

  static Decision Decide(const State& state, const v1::SignUp& command, const Context& context) {
    if (!state.client_id().empty()) return daybook::Unchanged{};
    FirstEvent event;
    event.set_client_id(command.client_id());
    Email::Set(command.email(), event);
    if (context.LastTagged(TagsOf(event).front())) return Reject{Code::kAlreadyExists, "EMAIL_TAKEN"};
    return Emit(event);
  }
  // The remaining commands are not idempotent, so a duplicate would show.
  static Decision Decide(const State& state, const v1::PayFee& command, const Context& context) {
    if (state.client_id().empty()) return Reject{Code::kNotFound, "NOT_A_MEMBER"};
    v1::FeePaid event;
    event.set_month(command.month());
    if (command.also_for().empty()) return Emit(event);
    v1::PayFee other = command;
    other.clear_also_for();
    if (const std::optional<Reject> refusal = context.Try<Member>(command.also_for(), other)) return *refusal;
    event.set_is_shared(true);
    return Emit(event);
  }
  static Decision Decide(const State&, const v1::OrderCard&, const Context&) { return Emit(v1::CardOrdered()); }
  static Decision Decide(const State&, const v1::RecordCard& command, const Context&) {
    v1::CardIssued event;
    event.set_number(command.number());
    return Emit(event);
  }
  static Decision Decide(const State&, const v1::Forget&, const Context&) { return Emit(v1::Forgotten()); }
};

template <std::uint32_t kVersion>
struct Members {
  static constexpr std::string_view kName = kVersion == 1 ? "members.v1" : "members.v2";
  using RowMessage = v1::MemberRow;

  template <class Event, class Change>
  static void Update(const Recorded<Event>& recorded, ViewWriter& out, Change change) {
    v1::MemberRow row;
    row.ParseFromString(out.Get(recorded.stream.key()).value_or(""));
    change(row);
    row.set_id(std::string(recorded.stream.key()));
    row.set_model_version(kVersion);
    row.set_version(recorded.revision.value());
    out.Put(row.id(), row.SerializeAsString());
  }
  static void On(const Recorded<FirstEvent>& recorded, ViewWriter& out) {
    Update(recorded, out, [&](v1::MemberRow& row) {
      row.set_client_id(recorded.event.client_id());
      row.set_email(Email::Of(recorded.event));
    });
  }
  static void On(const Recorded<v1::FeePaid>& recorded, ViewWriter& out) {
    Update(recorded, out, [&](v1::MemberRow& row) { row.add_months(recorded.event.month()); });
  }
  static void On(const Recorded<v1::CardOrdered>& recorded, ViewWriter& out) {
    Update(recorded, out, [](v1::MemberRow&) {});
  }
  static void On(const Recorded<v1::CardIssued>& recorded, ViewWriter& out) {
    Update(recorded, out, [&](v1::MemberRow& row) { row.add_cards(recorded.event.number()); });
  }
  static void On(const Recorded<v1::Forgotten>& recorded, ViewWriter& out) {
    Update(recorded, out, [](v1::MemberRow& row) { row.clear_email(); });
  }
};

struct LastTicks {
  static constexpr std::string_view kName = "last_ticks.v1";
  using RowMessage = daybook::v1::TimePassed;

  static void On(const Recorded<daybook::v1::ScheduleStarted>&, ViewWriter&) {}
  static void On(const Recorded<RowMessage>& tick, ViewWriter& out) { out.Put(tick.event.name(), tick.event); }
};

// Calls the partner until it issues the card.
struct Issuing {
  static constexpr std::string_view kCategory = "issuing";
  using State = v1::IssuingState;
  using Input = std::variant<v1::CardOrdered>;

  static daybook::Route RouteOf(const Recorded<v1::CardOrdered>& recorded) {
    return daybook::Route::Start(recorded.stream.key());
  }
  static void Order(Reaction& out) { out.Call("partner", v1::OrderCard(), "order"); }
  static void React(State&, const Recorded<v1::CardOrdered>&, Reaction& out) { Order(out); }
  static void React(State&, const daybook::DeadlineReached&, Reaction& out) { Order(out); }
  static void React(State&, const daybook::CallAnswered& response, Reaction& out) {
    if (const std::optional<v1::RecordCard> card = response.As<v1::RecordCard>()) {
      out.Send(daybook::StreamId(Member::kCategory, out.process_key()), *card);
    } else {
      out.SetDeadline("retry", std::chrono::milliseconds(300));
    }
  }
  static void React(State&, const daybook::CommandDone&, Reaction& out) { out.End(); }
  static void React(State&, const daybook::CommandRefused&, Reaction& out) { out.End(); }
};

// Orders a gift card for a member who has paid for another.
struct Gifts {
  static constexpr std::string_view kCategory = "gifts";
  using Input = std::variant<v1::FeePaid>;

  static void On(const v1::MemberState&, const Recorded<v1::FeePaid>& recorded, daybook::Outgoing& out) {
    if (recorded.event.is_shared()) out.Call("gift", v1::OrderCard());
  }
};

absl::StatusOr<v1::RecordCard> CardIn(const absl::StatusOr<daybook::http::ClientResponse>& response) {
  if (!response.ok()) return response.status();
  if (response->status != daybook::http::StatusCode::kOk) return absl::UnavailableError("the partner is down");
  v1::RecordCard card;
  card.set_number(response->body);
  return card;
}

struct Partner final : daybook::app::Extension {
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override {
    daybook::http::Clients& clients = host.Keep(std::make_unique<daybook::http::Clients>());
    host.AtStop([&clients] { clients.Stop(); });
    const auto post_below = [&clients](const std::string& path) {
      return
          [&clients, path, address = daybook::FlagValue(FLAGS_partner_address)](
              const daybook::process::OutsideCall& call, const auto&, daybook::process::AnswerOf<v1::RecordCard> done) {
            clients.Send(address, {Method::kPost, path + call.process_key, {{"Idempotency-Key", call.key}}},
                         [done = std::move(done)](const auto& response) mutable { done(CardIn(response)); });
          };
    };
    const daybook::process::RetryPolicy retry = {absl::Milliseconds(100), absl::Seconds(1)};
    engine.processes().AnswerCalls<v1::OrderCard, v1::RecordCard>("partner", {}, post_below("/"));
    engine.processes().AnswerCalls<v1::OrderCard, v1::RecordCard>("gift", {.retry = retry}, post_below("/gift/"));
    return absl::OkStatus();
  }
};

daybook::codec::Upcasters MemberUpcasters() {
  daybook::codec::Upcasters upcasters;
  if (!kIsUpgraded) return upcasters;
  upcasters.Add<v1::Joined, v1::SignedUp>([](const v1::Joined& old) {
    v1::SignedUp event;
    event.set_client_id(old.client_id());
    event.set_email(Email::Of(old));
    return event;
  });
  return upcasters;
}

daybook::App MakeClub() {
  daybook::App app({.name = "club", .about = "Members of a club.", .version = std::to_string(CLUB_RELEASE)});
  app.Add<Member>({.snapshots = daybook::runtime::SnapshotPolicy::EveryEvents(3), .upcasters = MemberUpcasters()});
  app.Project<Members<1>, Member>();
  if (kIsUpgraded) app.Project<Members<2>, Member>().Replaces<Members<1>>();
  app.Process<Issuing, daybook::process::From::kBeginning, Member>();
  if (kIsUpgraded) app.Outbox<Gifts, Member>().AcrossOwners();
  app.Command<Member, v1::SignUp>(Method::kPut, "/members/{id}");
  app.Command<Member, v1::PayFee>(Method::kPost, "/members/{id}:pay");
  app.Command<Member, v1::OrderCard>(Method::kPost, "/members/{id}:orderCard");
  app.Command<Member, v1::RecordCard>(Method::kPost, "/members/{id}:recordCard");
  app.Command<Member, v1::Forget>(Method::kPost, "/members/{id}:forget");
  app.View<Members<1>, v1::MemberRow>("/members/{id}");
  app.List<Members<1>, v1::MemberRow>("/members");
  app.With(std::make_unique<Partner>());
  app.With(daybook::subscriptions::Serve());
  app.With(daybook::erasure::Sweep());
  app.With(daybook::topics::Cluster());
  app.With(daybook::topics::Kafka());
  return app;
}

void AddTicks(daybook::App& app) {
  app.Add<daybook::Ticks>();
  if (kIsUpgraded) app.Every("second", std::chrono::seconds(1));
  app.Project<LastTicks, daybook::Ticks>();
  app.View<LastTicks, daybook::v1::TimePassed>("/ticks/{name}");
}

}  // namespace
}  // namespace club

int main(int argc, char** argv) {
  daybook::App app = club::MakeClub();
  // Declarations come before the settings are parsed.
  if (std::count(argv, argv + argc, std::string_view("--ticks")) > 0) club::AddTicks(app);
  return app.Main(argc, argv);
}
