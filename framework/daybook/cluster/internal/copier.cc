#include "daybook/cluster/internal/copier.h"

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_leader.h"
#include "daybook/cluster/internal/known_terms.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kTellEvery = absl::Seconds(5);
constexpr absl::Duration kFindTimeout = absl::Seconds(10);
constexpr std::size_t kMarkerRecords = 256;

// Writes the pieces of a copy to the files of a folder, and logs its progress. It syncs nothing.
class CopiedFiles {
 public:
  explicit CopiedFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}

  absl::Status Take(const forwarding::FolderPiece& piece);
  absl::Status End();
  std::uint64_t bytes() const { return bytes_; }

 private:
  absl::Status Begin(std::string_view path);
  void Tell(std::uint64_t of);
  absl::Status Check() const;

  const std::filesystem::path folder_;
  std::string path_;
  std::ofstream file_;
  std::uint64_t bytes_ = 0;
  absl::Duration tell_at_;
};

absl::Status CopiedFiles::Take(const forwarding::FolderPiece& piece) {
  if (piece.path != path_) DAYBOOK_RETURN_IF_ERROR(Begin(piece.path));
  file_.write(piece.bytes.data(), static_cast<std::streamsize>(piece.bytes.size()));
  bytes_ += piece.bytes.size();
  Tell(piece.folder_bytes);
  return Check();
}

absl::Status CopiedFiles::End() {
  file_.close();
  return Check();
}

absl::Status CopiedFiles::Begin(std::string_view path) {
  if (file_.is_open()) DAYBOOK_RETURN_IF_ERROR(End());
  path_ = path;
  const std::filesystem::path inside = std::filesystem::path(path_).lexically_normal();
  if (inside.empty() || inside.is_absolute() || *inside.begin() == "..") {
    return absl::DataLossError(absl::StrCat("the copy has a file outside its folder: ", path_));
  }
  std::error_code error;
  store::internal::CreatePrivateFolders((folder_ / inside).parent_path(), error);
  if (error) return absl::UnavailableError(absl::StrCat((folder_ / inside).string(), ": ", error.message()));
  file_.open(folder_ / inside, std::ios::binary | std::ios::trunc);
  return Check();
}

void CopiedFiles::Tell(std::uint64_t of) {
  const absl::Duration now = MonotonicNow();
  if (now < tell_at_) return;
  tell_at_ = now + kTellEvery;
  Log(LogLevel::kInfo, "copying the data of another instance",
      {{"bytes", static_cast<std::int64_t>(bytes_)}, {"of", static_cast<std::int64_t>(of)}});
}

absl::Status CopiedFiles::Check() const {
  if (file_) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat((folder_ / path_).string(), " cannot be written: is the disk full?"));
}

// The latest one comes first.
absl::StatusOr<std::vector<std::string>> AnnouncedAddresses(bus::Bus& bus, const std::string& journal) {
  const bus::TopicPartition marker = {MarkerTopicOf(journal), bus::BusPartition(0)};
  DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch tail, bus::ReadTail(bus, marker, kMarkerRecords, kFindTimeout));
  std::vector<std::string> addresses;
  for (const bus::Record& record : tail.records()) {
    const std::string_view value = record.value.value_or("");
    if (!value.starts_with(kMarkerAddressPrefix)) continue;
    addresses.emplace(addresses.begin(), value.substr(kMarkerAddressPrefix.size()));
  }
  return addresses;
}

}  // namespace

absl::StatusOr<CopySources> FindCopySources(const InstanceCopyOptions& options, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<LeaderSearch> search, LeaderSearch::Open(bus));
  CopySources sources;
  const auto add = [&](const std::string& address) {
    if (!address.empty() && !absl::c_linear_search(sources.addresses, address)) sources.addresses.push_back(address);
  };
  for (std::size_t i = 0; i < options.partitions; ++i) {
    const bus::TopicPartition journal = {options.journal, bus::BusPartition(static_cast<std::int32_t>(i))};
    const absl::StatusOr<Term> term = search->Find(journal, kFindTimeout);
    // The record that began the term may have expired.
    if (!term.ok() && (options.journal_expires || !sources.addresses.empty())) break;
    DAYBOOK_RETURN_IF_ERROR(term.status());
    if (term->writer != Uuid()) sources.terms.push_back(HashOfTerm(term->writer));
    add(term->address);
  }
  if (!options.journal_expires) return sources;
  const absl::StatusOr<std::vector<std::string>> announced = AnnouncedAddresses(bus, options.journal);
  if (!announced.ok() && sources.addresses.empty()) return Annotate(announced.status(), MarkerTopicOf(options.journal));
  if (announced.ok()) absl::c_for_each(*announced, add);
  return sources;
}

absl::StatusOr<std::uint64_t> CopyFiles(const forwarding::FolderCopyOptions& request, const std::string& folder,
                                        const CopyProgress& on_progress) {
  CopiedFiles files(folder);
  DAYBOOK_RETURN_IF_ERROR(forwarding::CopyFolder(request, [&](const forwarding::FolderPiece& piece) {
    DAYBOOK_RETURN_IF_ERROR(on_progress(files.bytes() + piece.bytes.size(), piece.folder_bytes));
    return files.Take(piece);
  }));
  DAYBOOK_RETURN_IF_ERROR(files.End());
  return files.bytes();
}

}  // namespace daybook::cluster::internal
