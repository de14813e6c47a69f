#ifndef DAYBOOK_MONGO_OUTBOX_CLIENT_H_
#define DAYBOOK_MONGO_OUTBOX_CLIENT_H_

#include <mongoc/mongoc.h>

#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "mongo_outbox/document.h"

namespace mongo_outbox {

using Uri = std::shared_ptr<mongoc_uri_t>;

// Initializes the driver. A non-empty `password` replaces that of the URI. Errors never repeat either.
absl::StatusOr<Uri> ParseUri(const std::string& text, const std::string& password, absl::Duration default_timeout);

struct Collection {
  std::string database;
  std::string name;

  std::string ToString() const { return database + "." + name; }
};

// Executes commands on the primary, in one session. It connects on demand. Use it from one thread.
//
// Errors: kAlreadyExists for a duplicate key, kDataLoss if a change stream can never continue, kPermissionDenied, and
// otherwise kUnavailable.
class Client {
 public:
  explicit Client(Uri uri);

  absl::StatusOr<Document> Execute(const std::string& database, const Document& command);
  // Returns the collection's entry in listCollections, which is empty if it does not exist.
  absl::StatusOr<Document> Describe(const Collection& collection);
  // Returns when a majority of the replicas has the write.
  absl::StatusOr<Document> Write(const std::string& database, Document command);

 private:
  const Uri uri_;
  std::unique_ptr<mongoc_client_t, decltype(&mongoc_client_destroy)> client_{nullptr, mongoc_client_destroy};
  std::unique_ptr<mongoc_client_session_t, decltype(&mongoc_client_session_destroy)> session_{
      nullptr, mongoc_client_session_destroy};
};

// Reads a query or a change stream in the server's batches. The driver's cursors hide where a batch ends, so their
// caller cannot store what it has read before it blocks.
//
// A change costs the server as much to read as to write, so it must not wait for the caller: after a large batch, the
// next one is prefetched. A cursor therefore has its own connection.
class Cursor {
 public:
  static constexpr int kBatchSize = 4000;
  static constexpr std::size_t kLargeBatch = 500;

  // `command` is a `find`, or an `aggregate` such as a change stream.
  Cursor(Uri uri, Collection collection, Document command);
  ~Cursor();

  // The values are valid until the next call. An idle change stream returns no values after half a second.
  absl::StatusOr<std::vector<Value>> Next();
  bool has_more() const { return id_ != 0; }
  // Returns the position of a change stream after the last batch.
  Value resume_token() const { return response_["cursor.postBatchResumeToken"]; }

 private:
  absl::StatusOr<Document> Fetch(std::int64_t id);

  Client client_;
  const Collection collection_;
  const Document command_;
  Document response_;
  std::int64_t id_ = 0;
  absl::StatusOr<Document> next_;
  std::jthread prefetch_;  // owns client_ and next_ until it is joined
};

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_CLIENT_H_
