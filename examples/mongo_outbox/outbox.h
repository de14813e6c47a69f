#ifndef DAYBOOK_MONGO_OUTBOX_OUTBOX_H_
#define DAYBOOK_MONGO_OUTBOX_OUTBOX_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "mongo_outbox/client.h"
#include "mongo_outbox/settings.h"

namespace mongo_outbox {

inline constexpr char kLiveFeed[] = "live";
inline std::string BackfillFeed(const std::string& name) { return "backfill:" + name; }

// Where an outbox is stored. An unknown id is "".
struct StorageIdentity {
  std::string outbox;  // the collection's UUID
  std::string replica_set;
};

// The state of a feed, as its newest batch records it.
struct Feed {
  std::string name;
  std::int64_t number = 0;  // of the newest batch; 0 = the feed has not started
  std::string id;           // random and permanent
  std::string topic;
  std::string format;        // EventFormat::ToString()
  daybook::Timestamp until;  // the latest event time so far
  Document position;
  daybook::Timestamp written_after;  // a lower bound for the time of the next batch

  // Only the live feed has these.
  std::int64_t generation = 0;  // the cluster time of its start, or of its last recovery
  StorageIdentity identity;
  std::vector<std::int64_t> replaced_formats;  // hashes
};

// A collection of numbered batches of events. The change stream is one feed of batches, and each backfill is another.
// Use it from one thread.
//
// Invariants:
//   1. A batch is one document, so its events and the position after them are stored atomically. A transaction would
//      do that too, but a frozen writer's open transaction would block its successor.
//   2. The number is part of the key, so only one writer can continue from a batch. That fences a stale writer.
//   3. The newest batch of a feed never expires. A writer that was frozen for longer than --keep can therefore only
//      repeat events, and never moves the position.
//   4. Stored events never change.
class Outbox {
 public:
  explicit Outbox(const Settings& settings)
      : settings_(settings), collection_(settings.outbox), client_(settings.uri) {}

  Client& client() { return client_; }

  absl::Status CreateIndex();
  // kDataLoss: the index is gone. An append would recreate a dropped collection without it, and without an error.
  absl::Status CheckNotDropped();
  absl::StatusOr<std::vector<std::string>> ListFeeds();
  absl::StatusOr<Feed> ReadFeed(const std::string& name);

  // Stores the next batch, and advances `feed`. kAlreadyExists: another writer was first.
  absl::Status Append(Feed& feed, Document position, const Document& events = Document::Array());
  // Whether the events must be appended before another one is added.
  static bool IsFull(const Document& events) { return events.get()->len >= 2'000'000; }

  // Returns the oldest pending batches in order, at most 16 MB of them.
  absl::StatusOr<Document> ReadPending(const std::string& feed);
  // A batch that was republished since ReadPending stays pending.
  absl::Status MarkSent(const Document& batches);
  // Deletes up to 1,000 batches that were sent more than --keep ago.
  absl::Status Expire(const std::string& feed);

  // Records the request, makes the events from --since on pending again, and returns the number of their batches.
  // kOutOfRange: some have expired. kNotFound: there are none. kFailedPrecondition: the settings differ.
  absl::StatusOr<std::int64_t> Republish(const std::string& feed, const std::string& user);

 private:
  absl::Status CheckSameSettings(const Feed& feed);
  absl::StatusOr<Document> Find(const Document& filter, const Document& sort, int limit,
                                const Document& projection = Document("events", 0));

  const Settings& settings_;
  const Collection collection_;
  Client client_;
};

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_OUTBOX_H_
