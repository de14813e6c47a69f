#ifndef DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_WALLET_H_
#define DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_WALLET_H_

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "bank/v1/bank.pb.h"
#include "daybook/core/aggregate.h"

namespace bank {

// Declarations come before the settings are parsed, so the test chooses them through the environment.
inline std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

inline bool Has(const std::string& feature) {
  return (" " + Variable("RANDOM_FEATURES") + " ").find(" " + feature + " ") != std::string::npos;
}

// A release that changes Evolve without kFoldVersion. Its decisions can see old snapshots until that is noticed.
inline bool ForgetsVersion() {
  static const bool forgets = Has("forgotten_fold");
  return forgets;
}

// The filter of labels in On, TagsOf and a statement. Some releases change it without a new name or version.
inline bool Counts(const v1::Posted& event) {
  static const bool is_wider = Has("wider_filter") || Has("new_statements");
  static const bool is_narrower = Has("narrower_filter") || Has("late_database");
  static const std::uint32_t weight_min = is_wider ? 1 : is_narrower ? 3 : 2;
  static const std::uint32_t weight_max = Has("rare_filter") ? 3 : 4;
  const std::uint32_t weight = event.effects().label().weight();
  return weight_min <= weight && weight <= weight_max;
}

inline std::string FolderTag(const v1::Effects& effects) { return "folder:" + effects.label().folder(); }

// Returns the number to which a wallet's group is pinned, if it is. It exceeds the number of partitions.
inline std::optional<std::uint32_t> PinOf(std::string_view key) {
  static const bool is_pinned = Has("pinned") && !Has("new_placement");
  const std::size_t group = std::string_view("adcf").find(key.substr(0, 1));
  if (!is_pinned || group == std::string_view::npos) return std::nullopt;
  return static_cast<std::uint32_t>(group + 4);
}

template <class Message>
Message WithEntry(const std::string& entry) {
  Message message;
  message.set_entry(entry);
  return message;
}

// Keys have the form GROUP.NAME. No command but Open is idempotent, so a duplicate shows as a repeated entry.
// The parameters are what a second release can change.
template <int kFold, class Timer>
struct Wallet {
  static constexpr std::string_view kCategory = "wallet";
  static constexpr int kFoldVersion = kFold;
  using TimerCommand = Timer;
  using State = v1::WalletState;
  using Command = std::variant<v1::Open, v1::Post, Timer, v1::Forget>;
  using Event = std::variant<v1::Opened, v1::Posted, v1::Unsubscribed, v1::Forgotten>;
  using Decision = daybook::Decision<Event>;

  static std::string PlacementOf(std::string_view key) {
    if (const auto pin = PinOf(key)) return daybook::InPartition(daybook::PartitionId(*pin));
    static const bool is_changed = Has("new_placement");
    return std::string(key.substr(0, key.find('.'))) + (is_changed ? "-moved" : "");
  }

  static std::vector<std::string> TagsOf(const v1::Posted& event) {
    if (!Counts(event)) return {};
    return {FolderTag(event.effects())};
  }

  template <class E>
  static void Append(State& state, const E& event) {
    state.add_entries(event.entry());
    const bool has_new_fold = kFold == 2 || ForgetsVersion();
    state.set_total(state.total() + (has_new_fold ? 2 : 1));
  }
  static void Evolve(State& state, const v1::Opened& event) {
    state.set_client_id(event.client_id());
    state.set_owner(event.owner());
    state.set_email(event.email());
    Append(state, event);
  }
  static void Evolve(State& state, const v1::Posted& event) {
    if (!event.effects().note().empty()) state.set_note(event.effects().note());
    if (state.note() == "NUL!") state.mutable_note()->push_back('\0');  // no command may contain it
    Append(state, event);
  }
  static void Evolve(State& state, const v1::Unsubscribed& event) { Append(state, event); }
  static void Evolve(State& state, const v1::Forgotten& event) {
    state.clear_email();
    Append(state, event);
  }

  static Decision Decide(const State& state, const v1::Open& command, const daybook::Context&) {
    if (!state.owner().empty()) return daybook::Reject{daybook::Code::kAlreadyExists, "WALLET_EXISTS"};
    auto event = WithEntry<v1::Opened>(command.entry());
    event.set_client_id(command.client_id());
    event.set_owner(command.owner());
    event.set_email(command.email());
    return daybook::Emit(event);
  }
  static Decision Decide(const State& state, const v1::Post& command, const daybook::Context& context) {
    if (state.owner().empty()) return daybook::Reject{daybook::Code::kNotFound, "NO_SUCH_WALLET"};
    const bool has_other_total = !ForgetsVersion() && state.total() != kFold * state.entries_size();
    const std::optional<std::uint32_t> pin = PinOf(context.stream.key());
    const bool is_misplaced = pin && *pin % context.partitions != context.partition.value();
    if (daybook::Revision(state.entries_size()) != context.revision || has_other_total || is_misplaced) {
      return daybook::Reject{daybook::Code::kInvalidArgument, "WRONG_STATE"};
    }
    if (command.repeats() > 0) context.AllowRepeats();
    for (unsigned i = 0; i <= command.repeats() && !command.also().empty(); ++i) {
      const auto part = WithEntry<v1::Post>(command.entry() + "/part" + (i == 0 ? "" : std::to_string(i)));
      if (const auto refusal = context.Try<Wallet>(command.also(), part)) return *refusal;
    }
    if (command.reject()) return daybook::Reject{daybook::Code::kFailedPrecondition, "AS_REQUESTED"};
    auto event = WithEntry<v1::Posted>(command.entry());
    *event.mutable_effects() = command.effects();
    if (command.effects().has_label()) {
      const std::optional<daybook::TaggedEvent> last = context.LastTagged(FolderTag(command.effects()));
      if (last) event.set_previous(last->As<v1::Posted>().value_or(WithEntry<v1::Posted>(last->type)).entry());
    }
    return daybook::Emit(event);
  }
  static Decision Decide(const State&, const Timer& command, const daybook::Context&) {
    return daybook::Emit(WithEntry<v1::Posted>(command.entry()));
  }
  static Decision Decide(const State& state, const v1::Forget& command, const daybook::Context&) {
    auto unsubscribed = WithEntry<v1::Unsubscribed>(command.entry());
    unsubscribed.set_email(state.email());
    return daybook::Emit(unsubscribed, WithEntry<v1::Forgotten>(command.entry() + "/erased"));
  }
};

}  // namespace bank

#endif  // DAYBOOK_TESTS_SYSTEM_RANDOM_SERVICE_WALLET_H_
