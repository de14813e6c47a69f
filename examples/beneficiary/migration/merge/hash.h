#ifndef BENEFICIARY_MIGRATION_MERGE_HASH_H_
#define BENEFICIARY_MIGRATION_MERGE_HASH_H_

#include <cstdint>
#include <string_view>

namespace beneficiary::internal {

// FNV-1a. It reaches the disk in place of a value that may be personal data, which BOS may mask later.
inline std::uint64_t HashOf(std::string_view text) {
  std::uint64_t hash = 14'695'981'039'346'656'037U;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1'099'511'628'211U;
  return hash;
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_MERGE_HASH_H_
