#include "daybook/store/rocks/internal/memory_run.h"

#include <algorithm>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::store::internal {
namespace {

constexpr std::size_t kBlockBytes = 64 * 1024;
constexpr std::size_t kUsualBytes = 256;  // what an event and its outcome take at most, nearly always

}  // namespace

std::string_view TextArena::Copy(std::string_view text) {
  if (text.size() > left_) {
    left_ = std::max(kBlockBytes, text.size());
    blocks_.emplace_back(new char[left_]);  // not make_unique, which writes zeros first
    next_ = blocks_.back().get();
  }
  text.copy(next_, text.size());  // unlike memcpy, it takes an empty text without an address
  const std::string_view copy(next_, text.size());
  next_ += text.size();
  left_ -= text.size();
  return copy;
}

MemoryRun::MemoryRun() : outcome_of_(0, ById{&outcomes_}, ById{&outcomes_}) {}

void MemoryRun::ReserveAs(const MemoryRun& other) {
  streams_.reserve(other.streams_.size());
  outcomes_.reserve(other.outcomes_.size() * 9 / 8);  // the last batch may be larger
  outcome_of_.reserve(other.outcome_of_.size());
}

bool MemoryRun::AddEvents(std::string_view stream, Revision revision, Position position, std::size_t count) {
  Stream& rows = FindOrAdd(stream, revision);
  if (Revision(rows.first.value() + rows.positions.size()) != revision) return false;
  for (std::size_t i = 0; i < count; ++i) rows.positions.push_back(position.Plus(i));
  events_ += count;
  return true;
}

MemoryRun::Stream& MemoryRun::FindOrAdd(std::string_view stream, Revision first) {
  const auto found = streams_.find(stream);
  if (found != streams_.end()) return found->second;
  Stream& added = streams_.try_emplace(texts_.Copy(stream)).first->second;
  added.first = first;
  bytes_ += sizeof(Streams::value_type) + stream.size();
  return added;
}

absl::Status MemoryRun::EndBatch(RecentRow row) {
  end_ = row.batch();
  bytes_ += row.entries().size();
  RecentRow copy(row.batch(), texts_.Copy(row.entries()));
  std::string_view id;
  std::string_view value;
  const std::size_t begin = outcomes_.size();
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, copy.NextOutcome(id, value));
    if (!more) break;
    outcomes_.push_back({*Uuid::FromBytes(id), value});
  }
  for (std::size_t i = begin; i < outcomes_.size(); ++i) {
    if (i + kLookUpsAhead < outcomes_.size()) ExpectOutcome(outcomes_[i + kLookUpsAhead].id);
    const auto [place, is_new] = outcome_of_.insert(static_cast<std::uint32_t>(i));
    if (!is_new) outcomes_[*place].value = outcomes_[i].value;
    last_outcome_ = std::max(last_outcome_, outcomes_[i].id);
  }
  TagRow tag;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, copy.NextTag(tag));
    if (!more) return absl::OkStatus();
    tags_.insert_or_assign(tag.tag, tag.position);
  }
}

const MemoryRun::Stream* MemoryRun::FindStream(std::string_view stream) const {
  const auto found = streams_.find(stream);
  return found == streams_.end() ? nullptr : &found->second;
}

std::optional<std::string_view> MemoryRun::FindOutcome(const Uuid& id) const {
  const auto found = outcome_of_.find(id);
  if (found == outcome_of_.end()) return std::nullopt;
  return outcomes_[*found].value;
}

// Most ids are ordered by time, so they are nearly sorted already.
std::vector<MemoryRun::Outcome> MemoryRun::SortedOutcomes() const {
  const auto key = [](const Outcome& outcome) {
    const char* const bytes = outcome.id.raw().data();
    return std::pair(ReadBigEndian64(bytes), ReadBigEndian64(bytes + 8));
  };
  std::vector<Outcome> sorted = outcomes_;
  std::stable_sort(sorted.begin(), sorted.end(), [&](const auto& a, const auto& b) { return key(a) < key(b); });
  const auto same_id = [](const Outcome& a, const Outcome& b) { return a.id == b.id; };
  sorted.erase(sorted.begin(), std::unique(sorted.rbegin(), sorted.rend(), same_id).base());  // keeps the last of each
  return sorted;
}

Position MemoryRun::FindTag(std::string_view tag) const {
  const auto found = tags_.find(tag);
  return found == tags_.end() ? Position() : found->second;
}

std::size_t MemoryRun::size() const { return std::max({events_, outcomes_.size(), bytes_ / kUsualBytes}); }

}  // namespace daybook::store::internal
