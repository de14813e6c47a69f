#ifndef DAYBOOK_STORE_ROCKS_TESTS_FAULT_RIG_H_
#define DAYBOOK_STORE_ROCKS_TESTS_FAULT_RIG_H_

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/testing/fault_file_system.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::store {

// When outcomes of tests are decided: no compaction removes them.
inline constexpr Timestamp kNeverExpires = Timestamp::FromMillis(4'000'000'000'000);  // in 2096

inline StreamId StreamOf(std::uint64_t n) { return StreamId("payee", absl::StrCat(n % 3)); }
inline CommandId IdOf(std::uint64_t n) {
  std::array<std::uint8_t, Uuid::kSize> bytes = {};
  for (std::size_t i = 0; i < 8; ++i) bytes[15 - i] = static_cast<std::uint8_t>(n >> 8 * i);
  return CommandId(Uuid(bytes));
}

// Batch `n`: two events, an outcome, an input position, and a deadline; all of them say n.
inline Batch BatchOf(std::uint64_t n) {
  const std::string text = absl::StrCat(n);
  Batch batch;
  batch.appends.push_back({StreamOf(n), ExpectedRevision::Any(), {{"t.T", "", text}, {"t.T", "", text}}});
  batch.outcomes.push_back({IdOf(n), kNeverExpires, text});
  batch.inputs.push_back({"topic/0", text});
  batch.deadlines_set.push_back({Timestamp::FromMillis(static_cast<std::int64_t>(n)), "o", "k", text});
  return batch;
}

// "" if the heads and the streams, read in both directions, are what a scan of the log finds; or what differs.
inline std::string CompareIndexWithLog(EventStore& store) {
  std::map<std::string, std::vector<std::uint64_t>> streams;  // positions
  const std::unique_ptr<EventCursor> log = store.ReadAll(Position(1));
  absl::StatusOr<bool> more = false;
  while ((more = log->Next()).ok() && *more) {
    streams[std::string(log->event().stream)].push_back(log->event().position.value());
  }
  if (!more.ok()) return more.status().ToString();
  for (std::uint64_t n = 0; n < 3; ++n) {
    const StreamId stream = StreamOf(n);
    std::vector<std::uint64_t> expected = streams[stream.text()];
    const absl::StatusOr<StreamHead> head = store.Head(stream);
    if (!head.ok()) return head.status().ToString();
    const Position last(expected.empty() ? 0 : expected.back());
    if (head->revision != Revision(expected.size()) || head->position != last)
      return "a head is wrong: " + stream.text();
    for (const Direction direction : {Direction::kForwards, Direction::kBackwards}) {
      std::vector<std::uint64_t> found;
      const std::unique_ptr<EventCursor> events = store.ReadStream(stream, Revision(), direction);
      while ((more = events->Next()).ok() && *more) found.push_back(events->event().position.value());
      if (!more.ok()) return more.status().ToString();
      if (found != expected) return "a stream is not what the log says: " + stream.text();
      std::reverse(expected.begin(), expected.end());
    }
  }
  return "";
}

// How many whole batches a store holds, counted from the first; -1 and `wrong` set if it is not exactly a prefix.
inline int WholeBatches(EventStore& store, std::string& wrong) {
  std::uint64_t events = 0;
  const std::unique_ptr<EventCursor> log = store.ReadAll(Position(1));
  while (true) {
    const absl::StatusOr<bool> more = log->Next();
    if (!more.ok()) return wrong = more.status().ToString(), -1;
    if (!*more) break;
    const std::string expected = absl::StrCat(events / 2 + 1);
    if (log->event().data != expected) return wrong = absl::StrCat("event ", events, " is not of batch ", expected), -1;
    ++events;
  }
  if (events % 2 != 0) return wrong = "half a batch", -1;
  const std::uint64_t batches = events / 2;
  for (std::uint64_t n = 1; n <= batches + 1; ++n) {
    const absl::StatusOr<std::optional<OutcomeRow>> outcome = store.FindOutcome(IdOf(n), Timestamp());
    if (!outcome.ok()) return wrong = outcome.status().ToString(), -1;
    if (outcome->has_value() != (n <= batches))
      return wrong = absl::StrCat("outcome ", n, " and its events differ"), -1;
  }
  const std::string input = store.FindInputPosition("topic/0")->value_or("0");
  if (input != absl::StrCat(batches)) return wrong = absl::StrCat("input ", input, " with ", batches, " batches"), -1;
  const std::size_t deadlines = store.DueDeadlines(Timestamp::FromMillis(1'000'000), 1'000'000)->size();
  if (deadlines != batches) return wrong = absl::StrCat(deadlines, " deadlines with ", batches, " batches"), -1;
  wrong = CompareIndexWithLog(store);
  if (!wrong.empty()) return -1;
  return static_cast<int>(batches);
}

// An event store on a disk with faults.
class Rig {
 public:
  explicit Rig(const internal::RunLimits& limits = {}, Durability durability = Durability::kSynced)
      : limits_(limits), durability_(durability) {}

  absl::Status Open() {
    store_.reset();
    auto store =
        internal::RocksEventStore::Open({.path = path_, .durability = durability_}, faults_.file_system(), limits_);
    if (!store.ok()) return store.status();
    store_ = *std::move(store);
    return absl::OkStatus();
  }
  void CutPower(testing::Unsynced unsynced, std::uint64_t seed = 0) {
    faults_.PowerOff();
    store_.reset();
    faults_.PowerOn(unsynced, seed);
  }
  // Appends batches `from` to `to`; the first error.
  absl::Status Append(std::uint64_t from, std::uint64_t to) {
    for (std::uint64_t n = from; n <= to; ++n) {
      const absl::Status status = store_->Append(BatchOf(n)).status();
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }
  internal::RocksEventStore& store() { return *store_; }
  void Close() { store_.reset(); }
  testing::FaultFileSystem& faults() { return faults_; }
  const std::string& path() const { return path_; }

 private:
  const internal::RunLimits limits_;
  const Durability durability_;
  const testing::TemporaryDirectory directory_;
  const std::string path_ = directory_.path() + "/0";
  testing::FaultFileSystem faults_;
  std::unique_ptr<internal::RocksEventStore> store_;
};

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_TESTS_FAULT_RIG_H_
