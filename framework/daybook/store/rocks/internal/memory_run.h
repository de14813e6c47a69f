#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_RUN_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_RUN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/container/node_hash_map.h"
#include "absl/hash/hash.h"
#include "absl/status/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/uuid.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/recent_row.h"

namespace daybook::store::internal {

// How many look-ups ahead memory is fetched (MemoryRun::ExpectOutcome).
inline constexpr std::size_t kLookUpsAhead = 8;

// Keeps copies of texts, all of which live as long as it does. Thread safety: one thread at a time.
class TextArena {
 public:
  std::string_view Copy(std::string_view text);

 private:
  std::vector<std::unique_ptr<char[]>> blocks_;
  char* next_ = nullptr;
  std::size_t left_ = 0;
};

// Where the events of consecutive batches are, and what their commands came to: the rows of `index` and `outcomes`
// before they are in files. All of it can be read from the log again.
//
//   run.AddEvents("payee/a", Revision(3), Position(17), 2);   // revisions 3 and 4 at positions 17 and 18
//   run.EndBatch(recent_row);                                 // with the batch's outcomes
//
// Thread safety: as a container, any number of readers or one writer.
class MemoryRun {
 public:
  struct Stream {
    Revision first;
    absl::InlinedVector<Position, 2> positions;  // of the revisions first, first + 1, …

    StreamHead head() const { return {Revision(first.value() + positions.size() - 1), positions.back()}; }
  };
  using Streams =
      absl::node_hash_map<std::string_view, Stream, daybook::internal::StringHash, daybook::internal::StringEq>;
  struct Outcome {
    Uuid id;
    std::string_view value;  // as in the table `outcomes`
  };
  using Tags =
      absl::flat_hash_map<std::string_view, Position, daybook::internal::StringHash, daybook::internal::StringEq>;

  MemoryRun();
  MemoryRun(const MemoryRun&) = delete;
  MemoryRun& operator=(const MemoryRun&) = delete;

  // Makes room for as much as `other` holds.
  void ReserveAs(const MemoryRun& other);

  // `count` events of one stream, with consecutive revisions and positions. False, and nothing is added, if they do not
  // follow the last one here.
  [[nodiscard]] bool AddEvents(std::string_view stream, Revision revision, Position position, std::size_t count);

  // Adds the outcomes and tags of a batch, whose events are here already. Errors as RecentRow::NextOutcome.
  absl::Status EndBatch(RecentRow row);

  // Starts to fetch what a look-up will need from memory, which takes longer than the look-up itself.
  void ExpectStream(std::string_view stream) const { streams_.prefetch(stream); }
  void ExpectOutcome(const Uuid& id) const { outcome_of_.prefetch(id); }

  const Stream* FindStream(std::string_view stream) const;
  // As in the table `outcomes`.
  std::optional<std::string_view> FindOutcome(const Uuid& id) const;

  // The last event here that has this tag; 0 = there is none.
  Position FindTag(std::string_view tag) const;
  void EraseTag(std::string_view tag) { tags_.erase(tag); }

  const Tags& tags() const { return tags_; }
  const Streams& streams() const { return streams_; }
  // Each id once.
  std::vector<Outcome> SortedOutcomes() const;
  // The highest id of an outcome; nil = there is none.
  const Uuid& last_outcome() const { return last_outcome_; }
  // The last batch.
  const CommitRow& end() const { return end_; }
  // The number of its events or outcomes, whichever is higher. Large ones count for several.
  std::size_t size() const;

 private:
  // Hashes and compares places in `outcomes_` by their ids. A table of places fits into the processor's cache.
  struct ById {
    using is_transparent = void;
    const std::vector<Outcome>* outcomes;

    const Uuid& IdOf(std::uint32_t place) const { return (*outcomes)[place].id; }
    const Uuid& IdOf(const Uuid& id) const { return id; }
    std::size_t operator()(const auto& key) const { return absl::Hash<Uuid>()(IdOf(key)); }
    bool operator()(const auto& a, const auto& b) const { return IdOf(a) == IdOf(b); }
  };

  Stream& FindOrAdd(std::string_view stream, Revision first);

  TextArena texts_;
  Streams streams_;
  std::vector<Outcome> outcomes_;  // in the order in which they came; the last one of an id counts
  absl::flat_hash_set<std::uint32_t, ById, ById> outcome_of_;
  Tags tags_;
  Uuid last_outcome_;
  CommitRow end_;
  std::size_t events_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_MEMORY_RUN_H_
