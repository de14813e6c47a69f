#ifndef DAYBOOK_APP_IDENTIFIERS_H_
#define DAYBOOK_APP_IDENTIFIERS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/log_place.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"

namespace daybook::app {

// The name space of what a service names: UUIDv5(DNS, "<service>.daybook").
Uuid NamespaceOf(std::string_view service);

// The command id of an idempotency key: the same caller, resource and key give the same command for ever.
//
//   CommandId id = CommandIdOfKey(NamespaceOf("payee"), "anonymous", "/payees/7", key);
CommandId CommandIdOfKey(const Uuid& name_space, std::string_view caller, std::string_view resource,
                         std::string_view key);

// What a request asked for, as 32 bytes: two requests with one key must agree in it. if_match is the header's text, ""
// if there was none; canonical_body is RFC 8785 text.
std::string RequestFingerprint(std::string_view method, std::string_view path, std::string_view if_match,
                               std::string_view canonical_body);

// A place in the log that a caller has seen: a read that carries it never shows anything older. Where there are several
// partitions, it may name a place in each.
//
//   response.AddHeader("Consistency-Token", history.TokenOf("payee", outcome.place()).Encode());
//
// Thread safety: a value type. Invariant: Parse(Encode(t)) == t; opaque to callers.
struct ConsistencyToken {
  std::string category = "beneficiary";
  PartitionId partition;
  Position position;
  LogPlaces others = {};       // in partitions behind that one
  std::uint64_t timeline = 0;  // that has all of the places (history.h); 0 = the original one
  std::uint64_t log = 0;       // identifies the log; 0 = unknown

  // All of them.
  LogPlaces places() const;
  // Merges a token of the same history: the higher position of each partition, and the later timeline.
  void Merge(const ConsistencyToken& token);

  std::string Encode() const;
  // nullopt: not a token of this service.
  static std::optional<ConsistencyToken> Parse(std::string_view text);
  friend bool operator==(const ConsistencyToken&, const ConsistencyToken&) = default;
};

// The position that a token of this service, one with `category`, names. kInvalidArgument (reason
// CONSISTENCY_TOKEN_MALFORMED): it is not such a token.
absl::StatusOr<Position> PositionOfToken(std::string_view category, std::string_view text);

// What the tokens of a request ask for together, of a service with so many partitions. Errors as PositionOfToken.
// History::PlacesOf also refuses the tokens of changes that a restore has lost.
absl::StatusOr<LogPlaces> PlacesOfTokens(std::string_view category, std::size_t partitions,
                                         const std::vector<std::string_view>& tokens);

// Names one accepted command for GET /v1/operations: "<partition>-<command id>".
struct OperationId {
  PartitionId partition;
  CommandId command_id;

  std::string Encode() const;
  static std::optional<OperationId> Parse(std::string_view text);
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_IDENTIFIERS_H_
