// No index leads from an event to its effects, so the log is scanned. Most effects follow their cause closely.
// Late ones follow a process's step, such as a deadline, and the process's stream leads to those directly.
#include <algorithm>
#include <boost/json.hpp>
#include <set>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/console/internal/scan.h"

namespace daybook::console::internal {

namespace json = boost::json;

namespace {

constexpr std::size_t kTreeEventsMax = 200;
constexpr std::size_t kAncestorsMax = 50;
constexpr int kScannedEventsMax = 50'000;
constexpr int kNearbyEventsMax = 5'000;
constexpr absl::Duration kPhaseTime = absl::Milliseconds(200);

bool HasCause(const Entry& entry) {
  return entry.is_step || !entry.metadata.causation_id.empty() || !entry.metadata.correlation_id.empty();
}

absl::StatusOr<Scan> ScanFrom(const Source& source, const Entry& entry, store::Direction direction) {
  const bool is_forwards = direction == store::Direction::kForwards;
  const Timestamp time = Timestamp::FromMicros(entry.metadata.recorded_at.micros() + (is_forwards ? 0 : 1));
  DAYBOOK_ASSIGN_OR_RETURN(Cut cut, CutBefore(source, time));
  cut[entry.place.partition] = entry.place.position.value();
  return Scan(source, std::move(cut), is_forwards ? EndOf(source) : Cut(), direction);
}

// The parts of an atomic command directly precede its lead. An import into more partitions may have separated them.
absl::StatusOr<std::optional<Entry>> FindLead(const Source& source, Entry part, CommandId lead) {
  while (codec::LeadCommandOf(part.metadata) == lead) {
    const Position next = part.place.position.Plus(part.metadata.event_count - part.metadata.event_index);
    absl::StatusOr<Entry> entry = ReadEntry(source, {part.place.partition, next});
    if (absl::IsNotFound(entry.status())) return std::nullopt;
    DAYBOOK_ASSIGN_OR_RETURN(part, std::move(entry));
  }
  return part.metadata.command_id == lead ? std::optional(std::move(part)) : std::nullopt;
}

absl::StatusOr<std::optional<Entry>> FindParent(const Source& source, const Entry& child, Budget& budget) {
  if (const auto lead = codec::LeadCommandOf(child.metadata)) return FindLead(source, child, *lead);
  const auto is_parent = [&](const Entry& entry) { return std::ranges::count(entry.effects, child.cause) > 0; };
  if (child.input) {
    DAYBOOK_ASSIGN_OR_RETURN(Entry input, ReadEntry(source, *child.input));
    return std::optional(std::move(input));
  }
  if (child.is_step) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto steps, ReadStream(source, child.stream, child.revision,
                                                          store::Direction::kBackwards, kTreeEventsMax));
    const auto found = std::ranges::find_if(steps, is_parent);
    return found == steps.end() ? std::nullopt : std::optional(*found);
  }
  DAYBOOK_ASSIGN_OR_RETURN(Scan scan, ScanFrom(source, child, store::Direction::kBackwards));
  while (!scan.done() && budget.Take()) {
    DAYBOOK_ASSIGN_OR_RETURN(Entry entry, scan.Next());
    if (is_parent(entry)) return std::optional(std::move(entry));
  }
  return std::nullopt;
}

class Tree {
 public:
  explicit Tree(const Source& source) : source_(source) {}

  // Adds the event, its ancestors, and the other events of the first one's command. Returns the first of those.
  absl::StatusOr<Entry> AddAncestors(const LogPlace& place) {
    DAYBOOK_ASSIGN_OR_RETURN(Entry root, Add(place));
    for (Budget budget(kScannedEventsMax, kPhaseTime);
         HasCause(root) && nodes_.size() < kAncestorsMax && budget.Take();) {
      DAYBOOK_ASSIGN_OR_RETURN(std::optional<Entry> parent, FindParent(source_, root, budget));
      if (!parent) break;
      root = *std::move(parent);
      Add(root);
    }
    const auto sibling = [&root](std::uint32_t index) {
      return LogPlace{root.place.partition, Position(root.place.position.value() - root.metadata.event_index + index)};
    };
    for (std::uint32_t i = 1; i < root.metadata.event_count && !is_full(); ++i) {
      DAYBOOK_RETURN_IF_ERROR(Add(sibling(i)).status());
    }
    return Add(sibling(0));
  }

  absl::StatusOr<Entry> Add(const LogPlace& place) {
    DAYBOOK_ASSIGN_OR_RETURN(Entry entry, ReadEntry(source_, place));
    Add(entry);
    return entry;
  }

  absl::Status AddEffects(Scan& scan, Budget budget) {
    while (!scan.done() && !is_full() && budget.Take()) {
      DAYBOOK_ASSIGN_OR_RETURN(const Entry entry, scan.Next());
      if (causes_.contains(entry.cause)) Add(entry);
    }
    return absl::OkStatus();
  }

  // Adds the later steps of the tree's processes, with their inputs and nearby effects.
  absl::Status AddLaterSteps() {
    std::set<std::string> followed;
    Budget budget(kTreeEventsMax, kPhaseTime);
    for (std::size_t i = 0; i != nodes_.size() && !is_full(); ++i) {
      if (!nodes_[i].is_step || !followed.insert(nodes_[i].stream).second) continue;
      DAYBOOK_ASSIGN_OR_RETURN(const auto steps, ReadStream(source_, nodes_[i].stream, nodes_[i].revision,
                                                            store::Direction::kForwards, kTreeEventsMax));
      for (const Entry& step : steps) {
        if (Add(step)) DAYBOOK_RETURN_IF_ERROR(AddAround(step, budget));
        if (step.ends_process) break;
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<json::array> ToJson() const {
    json::array events;
    for (const Entry& node : nodes_) {
      DAYBOOK_ASSIGN_OR_RETURN(json::object shown, ShowEvent(source_, node));
      const auto parent = causes_.find(node.cause);
      if (parent != causes_.end()) shown["parent"] = TextOf(parent->second);
      shown["has_cause"] = HasCause(node);
      events.push_back(std::move(shown));
    }
    return events;
  }

  bool is_full() const { return nodes_.size() >= kTreeEventsMax; }
  // Returns whether an event was added whose effects were not searched up to the end of the log.
  bool has_gap() const { return has_gap_; }

 private:
  bool Add(const Entry& entry) {
    if (is_full() || causes_.contains(TextOf(entry.place))) return false;
    for (const std::string& effect : entry.effects) causes_.emplace(effect, entry.place);
    nodes_.push_back(entry);
    if (entry.metadata.event_index == 0) AddParts(entry);
    return true;
  }

  void AddParts(const Entry& lead) {
    for (std::uint64_t position = lead.place.position.value() - 1; position > 0 && !is_full(); --position) {
      const absl::StatusOr<Entry> part = ReadEntry(source_, {lead.place.partition, Position(position)});
      if (!part.ok() || codec::LeadCommandOf(part->metadata) != lead.metadata.command_id) return;
      causes_.emplace(part->cause, lead.place);
      Add(*part);
    }
  }

  absl::Status AddAround(const Entry& step, Budget& budget) {
    DAYBOOK_ASSIGN_OR_RETURN(const Entry first, Add(step.input.value_or(step.place)));
    DAYBOOK_ASSIGN_OR_RETURN(Scan scan, ScanFrom(source_, first, store::Direction::kForwards));
    if (budget.Take()) DAYBOOK_RETURN_IF_ERROR(AddEffects(scan, Budget(kNearbyEventsMax, kPhaseTime / 4)));
    has_gap_ = has_gap_ || !scan.done();
    return absl::OkStatus();
  }

  const Source& source_;
  std::vector<Entry> nodes_;
  StringMap<LogPlace> causes_;  // by effect
  bool has_gap_ = false;
};

}  // namespace

absl::StatusOr<json::object> FindCauses(const Source& source, const http::Query& query) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces wanted, ParsePlaces(source, query.Last("event").value_or("")));
  DAYBOOK_ASSIGN_OR_RETURN(const LogPlaces known, ParsePlaces(source, query.Last("known").value_or("")));
  if (wanted.size() != 1) return absl::InvalidArgumentError("Name one event by partition and position, as in 0:12.");
  Tree tree(source);
  DAYBOOK_ASSIGN_OR_RETURN(const Entry root, tree.AddAncestors(wanted.front()));
  for (const LogPlace& place : known) DAYBOOK_RETURN_IF_ERROR(tree.Add(place).status());
  DAYBOOK_ASSIGN_OR_RETURN(Cut from, CutBefore(source, root.metadata.recorded_at));
  from[root.place.partition] = root.place.position.value();
  DAYBOOK_RETURN_IF_ERROR(ParseCut(source, query.Last("cursor").value_or(""), from));
  Scan scan(source, from, EndOf(source), store::Direction::kForwards);
  DAYBOOK_RETURN_IF_ERROR(tree.AddEffects(scan, Budget(kScannedEventsMax, kPhaseTime)));
  DAYBOOK_RETURN_IF_ERROR(tree.AddLaterSteps());
  DAYBOOK_ASSIGN_OR_RETURN(json::array events, tree.ToJson());
  // The scan may have passed effects of the events that were added after it.
  json::value next = tree.has_gap() ? json::value(TextOf(from)) : scan.cursor();
  return json::object{{"events", std::move(events)},
                      {"is_truncated", tree.is_full()},
                      {"next", std::move(next)},
                      {"is_partial", source.is_partial}};
}

}  // namespace daybook::console::internal
