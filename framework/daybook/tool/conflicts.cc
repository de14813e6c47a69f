#include "daybook/tool/conflicts.h"

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <exception>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/host_name.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::tool {
namespace {

using ConflictState = Conflict::State;

constexpr std::array<std::string_view, 3> kConflictStates = {"open", "kept", "rejected"};

struct RecordName {
  std::string conflict;
  std::uint64_t decisions = 0;
  std::string checksum;
};

std::string RecordChecksum(const std::string& text) { return absl::StrCat(absl::Hex(Hash64(text), absl::kZeroPad16)); }

std::optional<RecordName> ParseRecordName(std::string_view object) {
  if (!object.starts_with(kConflictObjects)) return std::nullopt;
  const std::vector<std::string> parts =
      absl::StrSplit(ToAbsl(object.substr(std::string_view(kConflictObjects).size())), '_');
  std::uint64_t decisions = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[1], &decisions) || parts[2].contains('.')) return std::nullopt;
  return RecordName{parts[0], decisions, parts[2]};
}

void AddConflictRecord(const Conflict& conflict, ConflictRecords& records) {
  boost::json::array disputed;
  for (const auto& [partition, mark] : conflict.disputed) {
    disputed.push_back(boost::json::object{{"partition", partition.value()}, {"mark", mark.ToString()}});
  }
  const std::string text =
      boost::json::serialize(boost::json::object{{"state", kConflictStates.at(std::to_underlying(conflict.state))},
                                                 {"timeline", conflict.timeline.value_or(0)},
                                                 {"refused", conflict.refused},
                                                 {"disputed", std::move(disputed)},
                                                 {"since", conflict.since},
                                                 {"shared", conflict.shared}}) +
      "\n";
  records[absl::StrCat(kConflictObjects, conflict.name, "_", conflict.decisions, "_", RecordChecksum(text))] = text;
}

std::optional<Conflict> ParseConflict(const RecordName& name, const std::string& text) try {
  if (RecordChecksum(text) != name.checksum) return std::nullopt;
  const boost::json::value stored = boost::json::parse(text);
  const auto text_of = [](const boost::json::value& value) { return std::string(value.as_string()); };
  const auto* const state = std::ranges::find(kConflictStates, text_of(stored.at("state")));
  if (state == kConflictStates.end()) return std::nullopt;
  Conflict conflict = {.name = name.conflict,
                       .decisions = name.decisions,
                       .state = static_cast<ConflictState>(state - kConflictStates.begin()),
                       .timeline = stored.at("timeline").to_number<std::uint64_t>(),
                       .refused = text_of(stored.at("refused")),
                       .since = text_of(stored.at("since")),
                       .shared = text_of(stored.at("shared"))};
  for (const boost::json::value& end : stored.at("disputed").as_array()) {
    const auto mark = store::internal::LogMark::Parse(text_of(end.at("mark")));
    if (!mark) return std::nullopt;
    conflict.disputed[PartitionId(end.at("partition").to_number<std::uint32_t>())] = *mark;
  }
  return conflict;
} catch (const std::exception&) {  // a member is missing, or of another type
  return std::nullopt;
}

bool IsOfTimeline(const Conflict& conflict, const BackupList& backup) {
  return conflict.timeline.value_or(backup.timeline()) == backup.timeline();
}

Conflict NewConflict(const BackupList& next, const Rival& rival) {
  return {.name = FolderOf(next.taken_at),
          .timeline = next.timeline(),
          .refused = absl::StrCat(ReplaceInvalidUtf8(next.source), " from host ", daybook::internal::HostName(), " at ",
                                  next.taken_at, " (", next.Describe(), ")"),
          .disputed = rival.end,
          .since = rival.since,
          .shared = rival.shared};
}

// Returns the records that make `next` the real service.
absl::StatusOr<ConflictRecords> SettleConflicts(std::vector<Conflict> conflicts, const BackupList& next,
                                                const BackupLogs& logs) {
  ConflictRecords records;
  for (Conflict& conflict : conflicts) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_events, logs.Continue(conflict.disputed));
    const ConflictState state = has_events ? ConflictState::kKept : ConflictState::kRejected;
    if (std::exchange(conflict.state, state) == state) continue;
    ++conflict.decisions;
    conflict.timeline = next.timeline();
    AddConflictRecord(conflict, records);
  }
  return records;
}

std::string HowToSupersede(const BackupList& next, const std::string& place, const std::string& name) {
  return absl::StrCat(
      "If this service is a copy, back it up elsewhere. If it is the real service, stop the other side's ",
      "backups, and run once: daybook backup ", next.source, " ", place, " --supersede=", name);
}

}  // namespace

std::string Conflict::Describe(const std::string& place) const {
  if (!timeline) return absl::StrCat(place, " may have two histories: its record of conflict ", name, " is damaged");
  return absl::StrCat(place, " has two histories: it has refused a backup of ", refused,
                      ", which lacks events of other backups. One side is a copy of the service, or was rolled back");
}

std::string Conflict::HowToSettle(const std::string& place) const {
  return absl::StrCat("If the real service still runs, stop the copy's backups, and run once on the real service's ",
                      "machine: daybook backup ADMIN_ADDRESS ", place, " --supersede=", name);
}

bool Conflicts::IsRecord(std::string_view object) { return ParseRecordName(object).has_value(); }

void Conflicts::Add(const std::string& object, const std::string& text) {
  const std::optional<RecordName> name = ParseRecordName(object);
  if (!name) return;
  const auto known = by_name_.find(name->conflict);
  if (known != by_name_.end() && known->second.decisions > name->decisions) return;
  by_name_[name->conflict] = ParseConflict(*name, text).value_or(Conflict{name->conflict, name->decisions});
}

const Conflict* Conflicts::Disputing(const BackupList& backup) const {
  for (const Conflict& conflict : by_name_ | std::views::values) {
    if (conflict.state == ConflictState::kOpen && IsOfTimeline(conflict, backup) && conflict.since <= backup.ordered_at)
      return &conflict;
  }
  return nullptr;
}

absl::StatusOr<Ruling> Conflicts::Rule(const FoundBackup& next, const Rival& rival, const std::string& supersede,
                                       const std::string& place) const {
  bool is_refused = rival.relation != Rival::Relation::kContinued;
  if (!is_refused && by_name_.empty() && !rival.move && supersede.empty()) return Ruling();
  DAYBOOK_ASSIGN_OR_RETURN(const BackupLogs logs, BackupLogs::Open(next));
  bool is_news = rival.relation == Rival::Relation::kDisputed && !rival.move;
  bool is_chosen = false;
  std::vector<Conflict> conflicts;
  for (const Conflict& conflict : by_name_ | std::views::values) {
    if (!IsOfTimeline(conflict, next.list)) continue;
    conflicts.push_back(conflict);
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_events, logs.Continue(conflict.disputed));
    const bool is_rejected = conflict.state == ConflictState::kRejected;
    if (is_rejected && has_events) is_refused = true;
    if (is_rejected == has_events) is_news = false;  // its side has lost, or has recorded this conflict
    if (conflict.state == ConflictState::kOpen && conflict.name == supersede) is_chosen = true;
  }
  const Conflict own = NewConflict(next.list, rival);
  // The confirmation of a move must not give up events that the other side has backed up since.
  const std::string choice = is_refused ? rival.name : rival.move.value_or(ServiceMove()).name;
  if (is_chosen || (!choice.empty() && choice == supersede)) {
    if (is_refused && !by_name_.contains(own.name)) conflicts.push_back(own);
    DAYBOOK_ASSIGN_OR_RETURN(ConflictRecords records, SettleConflicts(std::move(conflicts), next.list, logs));
    return Ruling{.records = std::move(records),
                  .note = absl::StrCat(place, " now protects this service, and refuses its copies",
                                       is_refused ? ". Restores ignore the backed-up events that it lacks" : "")};
  }
  Ruling ruling = {.is_accepted = !is_refused};
  if (is_news) AddConflictRecord(own, ruling.records);
  const Conflict* const open = is_news ? &own : Disputing(next.list);
  const std::string ignored =
      supersede.empty() ? ""
                        : absl::StrCat("--supersede has no effect, because ", supersede, " is outdated or mistyped");
  const std::string prefix = ignored.empty() ? "" : ignored + ". ";
  // A conflict keeps its name while the other side adds backups.
  const std::string advice = HowToSupersede(next.list, place, open != nullptr ? open->name : choice);
  if (rival.move) {
    return absl::FailedPreconditionError(absl::StrCat(
        prefix, next.list.source, " is a copy of the service that ", place,
        " protects, or was moved: ", rival.move->evidence, is_refused ? ". It also lacks backed-up events" : "",
        ". No backup was made. ", advice, is_refused ? absl::StrCat(". ", kIfRolledBack) : ""));
  }
  if (is_refused) {
    ruling.advice = absl::StrCat(prefix, open != nullptr ? "Restores fail until you choose a side. " : "", advice);
  } else if (open != nullptr) {
    ruling.warning = absl::StrCat(prefix, open->Describe(place), ". ", open->HowToSettle(place));
  } else {
    ruling.note = ignored;
  }
  return ruling;
}

}  // namespace daybook::tool
