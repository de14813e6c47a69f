#ifndef DAYBOOK_CONSOLIDATION_TRUNCATIONS_H_
#define DAYBOOK_CONSOLIDATION_TRUNCATIONS_H_

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

namespace tables {

// Decides whether the rows of a truncated table may be deleted. The file truncations/SOURCE.TABLE.pending in the data
// directory holds the log position of the newest TRUNCATE, and accepting renames it to SOURCE.TABLE.accepted. It
// outlives the gateway's folder, so reading the topics again needs no second decision.
//
// Thread safety: any thread.
class Truncations {
 public:
  // The tables in `always` need no decision.
  Truncations(std::string data_dir, std::set<std::string> always)
      : data_dir_(std::move(data_dir)), always_(std::move(always)) {}

  // Records the truncation as pending if it is not accepted.
  bool IsAccepted(const std::string& source, const std::string& table, std::uint64_t lsn);
  // Names the pending truncations.
  absl::Status Check() const;
  // Works from another process too. kNotFound: no truncation of this table is pending.
  absl::Status Accept(const std::string& source, const std::string& table) const;

 private:
  std::string PathOf(const std::string& source, const std::string& table) const;

  const std::string data_dir_;
  const std::set<std::string> always_;
  mutable absl::Mutex mu_;
  std::set<std::pair<std::string, std::string>> pending_ ABSL_GUARDED_BY(mu_);
};

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_TRUNCATIONS_H_
