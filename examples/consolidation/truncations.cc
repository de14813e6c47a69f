#include "consolidation/truncations.h"

#include <filesystem>
#include <fstream>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/log.h"

namespace tables {
namespace {

bool HoldsPosition(const std::string& path, std::uint64_t lsn) {
  std::ifstream file(path);
  std::uint64_t stored = 0;
  return file >> stored && stored == lsn;
}

}  // namespace

std::string Truncations::PathOf(const std::string& source, const std::string& table) const {
  return absl::StrCat(data_dir_, "/truncations/", source, ".", table);
}

bool Truncations::IsAccepted(const std::string& source, const std::string& table, std::uint64_t lsn) {
  const std::string path = PathOf(source, table);
  std::error_code ignored;  // a file that cannot be written leaves the truncation pending
  const absl::MutexLock lock(&mu_);
  if (always_.contains(table) || HoldsPosition(path + ".accepted", lsn)) {
    pending_.erase({source, table});
    std::filesystem::remove(path + ".pending", ignored);
    return true;
  }
  if (!HoldsPosition(path + ".pending", lsn)) {
    std::filesystem::create_directory(std::filesystem::path(path).parent_path(), ignored);
    std::ofstream(path + ".pending") << lsn << "\n";
  }
  if (pending_.emplace(source, table).second) {
    daybook::Log(daybook::LogLevel::kWarning,
                 "a table was truncated. Its earlier rows remain until accept-truncation is run",
                 {{"source", source}, {"table", table}});
  }
  return false;
}

absl::Status Truncations::Check() const {
  const absl::MutexLock lock(&mu_);
  std::vector<std::string> commands;
  commands.reserve(pending_.size());
  for (const auto& [source, table] : pending_) {
    commands.push_back(absl::StrCat("daybook-tables accept-truncation ", source, " '", table, "'"));
  }
  if (commands.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a table was truncated in its source, and its earlier rows remain. To delete them, run with the service's "
      "--data_dir: " +
      absl::StrJoin(commands, "; "));
}

absl::Status Truncations::Accept(const std::string& source, const std::string& table) const {
  const std::string path = PathOf(source, table);
  std::error_code error;
  std::filesystem::rename(path + ".pending", path + ".accepted", error);
  if (error == std::errc::no_such_file_or_directory) {
    return absl::NotFoundError(
        "no truncation of this table is pending. Check --data_dir, and the names in /readyz?verbose");
  }
  if (!error) return absl::OkStatus();
  return absl::FailedPreconditionError(path + ".pending: " + error.message() + ". Run this as the service's user");
}

}  // namespace tables
