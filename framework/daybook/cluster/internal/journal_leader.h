#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_LEADER_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_LEADER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/bus/internal/record.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_rules.h"

namespace daybook::cluster {

// Finds out who decides a partition, without reading its whole journal: the last records name the writer, and say how
// many it has written before them.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<LeaderSearch> search, LeaderSearch::Open(bus));
//   const bus::TopicPartition journal = {"payees.journal", bus::BusPartition(3)};
//   DAYBOOK_ASSIGN_OR_RETURN(const Term term, search->Find(journal, absl::Seconds(10)));
//
// Thread safety: one thread at a time. The bus outlives it.
class LeaderSearch {
 public:
  static absl::StatusOr<std::unique_ptr<LeaderSearch>> Open(bus::Bus& bus);

  // The last term that counts, without `next`. Epoch 0: no instance has begun one. Errors as bus::ReadTail and
  // DecodeRecord. The address is empty if the record that began the term has expired.
  absl::StatusOr<Term> Find(const bus::TopicPartition& journal, absl::Duration timeout);

 private:
  // A record without its batch.
  struct Seen {
    std::int64_t offset = 0;
    WriterEpoch epoch;
    Uuid writer;
    RecordNumber number;  // 0 = it begins a term
    bool is_last = false;
    bus::Generation generation = bus::Generation(-1);
    std::string address;
  };
  using Records = std::vector<Seen>;

  explicit LeaderSearch(std::unique_ptr<bus::Consumer> consumer) : consumer_(std::move(consumer)) {}

  // Those from `begin` to `end`.
  absl::StatusOr<Records> Read(const bus::TopicPartition& journal, std::int64_t begin, std::int64_t end,
                               absl::Duration until);
  absl::StatusOr<Term> FindIn(const bus::TopicPartition& journal, const bus::OffsetRange& range, absl::Duration until);
  static std::optional<Seen> LastLeaderIn(const Records& records, std::int64_t begin);

  const std::unique_ptr<bus::Consumer> consumer_;
  // What was found last, and where the journal ended then.
  std::map<bus::TopicPartition, std::pair<bus::Offset, Term>> found_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_LEADER_H_
