#include "daybook/engine/internal/upgrade/placement_guard.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/engine/internal/upgrade/log_sample.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/store/internal/split_streams.h"

namespace daybook::app::internal {

using store::internal::kPlacementSource;

// Stored as "DIGEST HAS_PLACEMENT PROGRAM".
struct PlacementGuard::Note {
  static std::optional<Note> Parse(const std::string& text) {
    const std::vector<std::string> words = absl::StrSplit(text, ' ');
    std::uint64_t digest = 0;
    if (words.size() < 3 || !absl::SimpleAtoi(words[0], &digest)) return std::nullopt;
    return Note{digest, words[1] == "1", words[2]};
  }
  std::string ToString() const { return absl::StrCat(strays, has_placement ? " 1 " : " 0 ", program); }

  std::uint64_t strays = 0;  // the sum of their hashes
  bool has_placement = false;
  std::string program;
};

struct PlacementGuard::Survey {
  std::uint64_t Digest() const {
    std::uint64_t sum = 0;
    for (const std::string& stream : strays) sum += Hash64(stream);
    return sum;
  }

  PartitionId partition;
  std::optional<Note> note = {};
  std::set<std::string> strays = {};
  std::set<std::string> placed = {};  // categories with a stream that is not where its plain key puts it
  bool is_complete = false;
};

PlacementGuard::PlacementGuard(const std::vector<AggregatePart>& aggregates, std::vector<store::EventStore*> logs,
                               std::vector<std::string> accepted, std::string program)
    : logs_(std::move(logs)), accepted_(std::move(accepted)), program_(std::move(program)), notes_(logs_.size()) {
  for (const AggregatePart& aggregate : aggregates) {
    placements_[aggregate.category] = aggregate.placement;
    if (aggregate.fold.instance_state != nullptr) {
      processes_.insert(aggregate.category);
    } else if (aggregate.placement.key_of != nullptr) {
      has_placement_ = true;
    }
  }
}

void PlacementGuard::Examine(const store::EventView& event, Survey& survey) const {
  const std::optional<StreamId> stream = StreamId::Parse(event.stream);
  const auto placement = stream ? placements_.find(stream->category()) : placements_.end();
  if (placement == placements_.end() || event.type == codec::TypeName<v1::ProcessDeclared>()) return;
  const auto is_here = [&](const runtime::Placement& by) {
    const absl::StatusOr<PartitionId> home = runtime::PartitionOf(*stream, by, logs_.size());
    return home.ok() && *home == survey.partition;
  };
  if (!is_here(placement->second)) survey.strays.insert(stream->text());
  if (!is_here({})) survey.placed.insert(placement->first);
}

PlacementGuard::Survey PlacementGuard::SurveyLog(PartitionId partition, const std::stop_token& stop) const {
  Survey survey = {partition};
  survey.is_complete = ReadLog(survey, stop).ok() && !stop.stop_requested();  // other readers report damage
  return survey;
}

absl::Status PlacementGuard::ReadLog(Survey& survey, const std::stop_token& stop) const {
  constexpr std::uint64_t kSampleRuns = 8;
  constexpr std::uint64_t kProgressEvents = 1'000'000;
  store::EventStore& log = *logs_[survey.partition.value()];
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> text, log.FindInputPosition(kPlacementSource));
  survey.note = Note::Parse(text.value_or(""));
  // A log without a note may have had a placement. The instances that hold it find out.
  const Note note = survey.note.value_or(Note{0, !store::IsRemote(log), ""});
  const bool is_other_program = note.program != program_;
  if (note.strays == 0 && !(is_other_program && (has_placement_ || note.has_placement))) {
    // The same program can have another placement, through a setting or a shared library.
    DAYBOOK_RETURN_IF_ERROR(
        SampleLog(log, kSampleRuns, [&](const store::EventView& event) { Examine(event, survey); }));
    if (survey.strays.empty()) return absl::OkStatus();
  }
  return store::internal::ForEachEvent(*log.ReadAll(Position(1)), [&](const store::EventView& event) {
    if (event.revision == Revision(1)) Examine(event, survey);
    if (event.position.value() % kProgressEvents == 0) {
      Log(LogLevel::kInfo, "reading the log, to check the placement of its streams",
          {{"partition", static_cast<std::int64_t>(survey.partition.value())},
           {"events", static_cast<std::int64_t>(event.position.value())},
           {"of", static_cast<std::int64_t>(log.DurableWatermark().value())}});
    }
    return !stop.stop_requested();
  });
}

Findings PlacementGuard::Check(const std::stop_token& stop) {
  std::vector<Survey> surveys;
  for (PartitionId one; one.value() < logs_.size(); one = one.Next()) {
    if (!NoteFor(one).empty() || !store::CheckReachable(*logs_[one.value()]).ok()) continue;
    surveys.push_back(SurveyLog(one, stop));
  }
  return Judge(surveys);
}

Findings PlacementGuard::Judge(const std::vector<Survey>& surveys) {
  const auto was_placed = [&](const std::string& category) {
    return surveys.size() < logs_.size() ||
           std::ranges::any_of(
               surveys, [&](const Survey& one) { return !one.is_complete || one.placed.contains(category); });
  };
  std::map<std::string, std::vector<std::string>> moved;  // by category
  for (const Survey& survey : surveys) {
    if (survey.note && survey.note->strays != 0 && (!survey.is_complete || survey.note->strays == survey.Digest()))
      continue;
    for (const std::string& stream : survey.strays) {
      const std::string category = stream.substr(0, stream.find('/'));
      if (processes_.contains(category) || std::ranges::count(accepted_, category + ".PlacementOf") > 0) continue;
      if (survey.note || !was_placed(category)) moved[category].push_back(stream);
    }
  }
  Findings findings;
  for (const auto& [category, streams] : moved) {
    findings.push_back(
        {Finding::Action::kRefuse,
         absl::StrCat("the placement of ", category, " has changed, so commands would not find ", streams.size(),
                      " of its stored aggregates, such as ", streams.front(),
                      ". No event was changed. Restore its PlacementOf, or copy the data into a new --data_dir with "
                      "--relocate_from (in a cluster: --cluster_import). To start and refuse the commands of those "
                      "aggregates, pass --accept_schema_changes=",
                      category, ".PlacementOf"),
         "PLACEMENT_CHANGED"});
  }
  {
    const absl::MutexLock lock(&mu_);
    for (const Survey& survey : surveys) {
      if (survey.is_complete)
        notes_[survey.partition.value()] = Note{survey.Digest(), has_placement_, program_}.ToString();
      strays_.insert(survey.strays.begin(), survey.strays.end());
    }
    has_strays_ = !strays_.empty();
    if (!findings.empty())
      refusal_.Update(WithReason(absl::FailedPreconditionError(findings[0].text), "PLACEMENT_CHANGED"));
  }
  const bool has_found = std::ranges::any_of(surveys, [](const Survey& one) { return !one.strays.empty(); });
  if (findings.empty() && has_found) findings.push_back({Finding::Action::kWarn, DescribeStrays()});
  return findings;
}

std::string PlacementGuard::NoteFor(PartitionId partition) const {
  const absl::MutexLock lock(&mu_);
  return notes_[partition.value()];
}

bool PlacementGuard::has_checked_all() const {
  const absl::MutexLock lock(&mu_);
  return std::ranges::count(notes_, "") == 0;
}

absl::Status PlacementGuard::BeginTerm(runtime::Partition& deciding) {
  const PartitionId partition = deciding.options().partition;
  if (NoteFor(partition).empty()) Judge({SurveyLog(partition, {})});
  DAYBOOK_RETURN_IF_ERROR(refusal());
  std::string note = NoteFor(partition);
  if (!note.empty() && deciding.store().FindInputPosition(kPlacementSource).value_or(std::nullopt) != note) {
    bus::internal::StoreInputLater(deciding, {kPlacementSource, std::move(note)});
  }
  return absl::OkStatus();
}

absl::Status PlacementGuard::refusal() const {
  const absl::MutexLock lock(&mu_);
  return refusal_;
}

std::string PlacementGuard::DescribeStrays() const {
  const absl::MutexLock lock(&mu_);
  if (strays_.empty()) return "";
  return absl::StrCat(
      strays_.size(), " streams, such as ", *strays_.begin(),
      ", were stored under another PlacementOf, so their commands are refused. Run daybook verify to see "
      "whether any is split, and copy the data with --relocate_from (docs/guides/changes.md)");
}

absl::Status PlacementGuard::CheckStream(const StreamId& stream) const {
  if (!has_strays_.load(std::memory_order_relaxed)) return absl::OkStatus();
  const absl::MutexLock lock(&mu_);
  if (!strays_.contains(stream.text())) return absl::OkStatus();
  return WithReason(
      absl::DataLossError(
          stream.text() +
          " has events in the wrong partition, so it cannot be used until an operator has relocated the data"),
      "STREAM_MISPLACED");
}

}  // namespace daybook::app::internal
