#ifndef DAYBOOK_CDC_INTERNAL_TRANSACTIONS_H_
#define DAYBOOK_CDC_INTERNAL_TRANSACTIONS_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/change_record.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/cdc/table_schema.h"
#include "daybook/store/key_value.h"

namespace daybook::cdc::internal {

// What the source says a transaction was.
struct SaidChange {
  std::string text;          // "" = nothing
  std::int64_t time_us = 0;  // of the commit

  // The newest that says something.
  void Take(const SaidChange& other) {
    if (!other.text.empty() && (text.empty() || other.time_us >= time_us)) *this = other;
  }
};

// Source transactions of which something has arrived and something is missing (rule R4).
//
// A transaction is complete when its END was seen and as many events of every captured table as END counts, and as many
// logical messages if these are counted. Events are told apart by their place in the transaction, so that a second
// delivery does not count. A transaction that stays open for too long is listed as incomplete.
// Thread safety: one thread.
class Transactions {
 public:
  enum class Messages { kIgnored, kCounted };

  // What a transaction leaves behind.
  struct Closed {
    std::vector<std::string> waiters;  // aggregates, in order
    std::vector<std::string> rows;     // that it changed
    SaidChange said;
  };

  struct Listed {
    Timestamp since;
    std::uint64_t older_snapshot = 0;  // lsn of a full snapshot that may lack its changes
  };

  Transactions(const Catalog* catalog, store::TableId state, Messages messages)
      : catalog_(catalog), state_(state), messages_(messages) {}

  absl::Status Load(const store::KeyValueReader& reader, absl::Duration now);

  bool IsOpen(std::uint64_t id) const { return open_.contains(id); }
  bool IsListed(std::uint64_t id) const { return listed_.contains(id); }
  bool WasCompleted(std::uint64_t id) const { return completed_set_.contains(id); }
  std::size_t unlisted_count() const { return open_.size() - listed_.size(); }
  std::vector<std::uint64_t> Unlisted() const;
  // Unlisted ones older than `timeout`, each returned once. Looks at these only, however many are open.
  std::vector<std::uint64_t> Overdue(absl::Duration now, absl::Duration timeout);

  // An event of the transaction arrived. `row`: the changed row's id, "" = none was changed.
  void Arrived(const TransactionMark& mark, int table, std::string_view row, absl::Duration now);
  // A logical message of the transaction arrived; `said`: what it says of it.
  void Said(const TransactionMark& mark, SaidChange said, absl::Duration now);
  // Another row that the event changed.
  void AddRow(std::uint64_t id, std::string_view row);
  // BEGIN arrived.
  void Begun(std::uint64_t id, absl::Duration now) { Get(id, now).begun = true; }
  // END arrived. `lsn_before`: the highest lsn of the earlier END records of its partition.
  void Ended(const Change& end, std::uint64_t lsn_before, absl::Duration now);
  // The transaction has reached this position of the source's log.
  void NoteLsn(std::uint64_t id, std::uint64_t lsn);
  // The aggregate waits for the transaction.
  void AddWaiter(std::uint64_t id, std::string_view aggregate);
  // Open transactions that changed the row; nullptr = none.
  const std::vector<std::uint64_t>* OfRow(std::string_view row) const;

  // Transactions that became complete since the last call.
  std::vector<std::uint64_t> TakeComplete();
  // Ends it, complete or not.
  Closed Close(std::uint64_t id);

  // Of an open one: false if all that arrived may be a second delivery, whose rest was skipped as known.
  bool IsNew(std::uint64_t id) const;
  // Of an open one: the highest position that is known of it; 0 = none.
  std::uint64_t LsnOf(std::uint64_t id) const { return open_.at(id).lsn; }
  // Of an open one: whether its BEGIN has arrived, and its END has not.
  bool IsUnfinished(std::uint64_t id) const { return open_.at(id).begun && !open_.at(id).ended; }
  // Lists an open one as incomplete. It stays open.
  void List(std::uint64_t id, Listed note);
  const std::map<std::uint64_t, Listed>& listed() const { return listed_; }
  IncompleteTransaction Describe(std::uint64_t listed_id) const;
  // Returns the number of aggregates that wait for listed transactions.
  std::size_t CountWaitersOfListed() const;
  // Whether a listed one has changed since the last call.
  bool TakeListedChanged() { return std::exchange(listed_changed_, false); }

  void AppendTo(store::WriteBatch& batch);

 private:
  struct OpenOne {
    bool begun = false;
    bool ended = false;
    bool repeated = false;        // its END had been delivered before
    bool stored = false;          // there is something of it in the state table
    bool header_changed = false;  // `ended` and `missing` are not stored yet
    std::uint64_t lsn = 0;
    absl::Duration first_seen;
    std::vector<std::int64_t> expected;  // by table, then of messages; after END
    std::vector<std::int64_t> arrived;   // likewise
    absl::flat_hash_set<std::pair<int, std::int64_t>> events;
    std::vector<std::pair<std::string, std::string>> unstored;  // key and value of event and row entries
    std::vector<std::string> stored_keys;                       // of its events, rows and message
    std::vector<std::string> rows;
    StringSet waiters;
    SaidChange said;
    std::int64_t said_order = 0;  // place of the message that says it
  };

  // The place of messages behind the tables.
  std::size_t messages_place() const { return catalog_->tables().size(); }
  OpenOne& Get(std::uint64_t id, absl::Duration now);
  void CheckComplete(std::uint64_t id, const OpenOne& one);
  void NoteRow(std::uint64_t id, OpenOne& one, std::string_view row);
  absl::Status LoadListed(const store::KeyValueReader& reader);

  const Catalog* catalog_;
  store::TableId state_;
  const Messages messages_;
  absl::flat_hash_map<std::uint64_t, OpenOne> open_;
  std::map<std::uint64_t, Listed> listed_;  // some of the open ones
  bool listed_changed_ = true;
  std::deque<std::pair<absl::Duration, std::uint64_t>> opened_;  // by first_seen; some are closed by now
  StringMap<std::vector<std::uint64_t>> rows_;
  std::vector<std::uint64_t> complete_;
  std::vector<std::string> closed_keys_;  // of stored entries that are to be deleted
  absl::flat_hash_set<std::uint64_t> changed_;
  std::deque<std::uint64_t> completed_order_;
  absl::flat_hash_set<std::uint64_t> completed_set_;
};

}  // namespace daybook::cdc::internal

#endif  // DAYBOOK_CDC_INTERNAL_TRANSACTIONS_H_
