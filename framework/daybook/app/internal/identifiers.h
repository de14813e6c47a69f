#ifndef DAYBOOK_APP_INTERNAL_IDENTIFIERS_H_
#define DAYBOOK_APP_INTERNAL_IDENTIFIERS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"

namespace daybook::app {

// Returns the namespace for a service's name-based UUIDs: UUIDv5(DNS, "<service>.daybook").
Uuid NamespaceOf(std::string_view service);

// Derives a command id from an idempotency key. The same caller, resource and key always give the same id.
//
//   CommandId id = CommandIdOfKey(NamespaceOf("payee"), "anonymous", "/payees/7", key);
CommandId CommandIdOfKey(const Uuid& name_space, std::string_view caller, std::string_view resource,
                         std::string_view key);

// Returns a 32-byte fingerprint of a request. Requests with the same idempotency key must have the same fingerprint.
// `if_match` is the header's text, or "" if it is absent. `canonical_body` is JSON in the form of RFC 8785.
std::string RequestFingerprint(std::string_view method, std::string_view path, std::string_view if_match,
                               std::string_view canonical_body);

// A log position that a caller has seen, for read-your-writes: a read with this token never returns older data. With
// several partitions, it may hold a position in each.
//
//   response.AddHeader("Consistency-Token", history.TokenOf("payee", outcome.place()).Encode());
//
// Thread safety: a value type. Invariant: Parse(Encode(t)) == t. The encoding is opaque to callers.
struct ConsistencyToken {
  std::string category = "beneficiary";
  PartitionId partition;
  Position position;
  LogPlaces others = {};       // positions in higher-numbered partitions
  std::uint64_t timeline = 0;  // the timeline that contains all positions (history.h); 0 = the original
  std::uint64_t log = 0;       // identifies the log; 0 = unknown

  // Returns the positions in all partitions.
  LogPlaces places() const;
  // Merges a token of the same history: the higher position of each partition, and the later timeline.
  void Merge(const ConsistencyToken& token);

  std::string Encode() const;
  // Returns nullopt if the text is not a token of this service.
  static std::optional<ConsistencyToken> Parse(std::string_view text);
  friend bool operator==(const ConsistencyToken&, const ConsistencyToken&) = default;
};

// Returns the positions that a request's tokens require together, for a service with `partitions` partitions.
// kInvalidArgument (reason CONSISTENCY_TOKEN_MALFORMED): this service did not issue a token for `category`.
// History::PlacesOf also rejects the tokens of changes that were lost in a restore.
absl::StatusOr<LogPlaces> PlacesOfTokens(std::string_view category, std::size_t partitions,
                                         const std::vector<std::string_view>& tokens);

// Identifies an accepted command for GET /v1/operations: "<partition>-<command id>".
struct OperationId {
  PartitionId partition;
  CommandId command_id;

  std::string Encode() const;
  static std::optional<OperationId> Parse(std::string_view text);
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_IDENTIFIERS_H_
