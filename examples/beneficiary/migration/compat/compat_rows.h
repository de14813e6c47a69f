#ifndef BENEFICIARY_MIGRATION_COMPAT_COMPAT_ROWS_H_
#define BENEFICIARY_MIGRATION_COMPAT_COMPAT_ROWS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "beneficiary/migration/compat/row_counts.h"

// The rows of compat.v2, described in docs/internals/formats/read-models.md.
namespace beneficiary::internal {

// What is known of one client of one instance; of what was created here, instance is "".
struct CompatClient {
  std::uint64_t changes = 0;   // how often any of its rows was changed; only grows
  std::uint64_t listings = 0;  // clients of the instance with this reference: 0 or, but for a moment, 1
  RowCounts rows;              // its beneficiaries that are not removed, by the first byte of their order
};

std::string CompatClientKey(std::string_view instance, std::string_view client_id);
// Before the keys of all clients of an instance, and the client's id in one of them.
std::string CompatClientPrefix(std::string_view instance);
std::string_view ClientIdInKey(std::string_view key, std::string_view instance);
std::string EncodeCompatClient(const CompatClient& client);
// nullopt: damaged.
std::optional<CompatClient> DecodeCompatClient(std::string_view row);

// + order: the rendered element.
std::string CompatRowPrefix(std::string_view instance, std::string_view client_id);
// + order: nothing; for each IBAN of an active account of a visible beneficiary.
std::string CompatIbanPrefix(std::string_view instance, std::string_view client_id, std::string_view iban);
// The RowCounts of the rows whose order begins with `order_prefix`, by the byte behind it.
std::string CompatCountsKey(std::string_view instance, std::string_view client_id, std::string_view order_prefix);
// The id of a beneficiary that was created here, by the key that the instance has given it.
std::string CompatIdKey(std::string_view instance, std::string_view legacy_id);
// How many clients an instance has: 8 bytes, big-endian.
std::string CompatInstanceKey(std::string_view instance);
inline constexpr std::string_view kCompatInstancePrefix = "n";

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_COMPAT_COMPAT_ROWS_H_
