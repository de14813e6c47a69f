// A record is the key with its length, the value, and a checksum of both and of the record's offset.
#include "daybook/runtime/internal/spill_file.h"

#include <fcntl.h>
#include <sys/types.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::runtime::internal {
namespace {

constexpr std::uint64_t kSpillSegments = 16;
constexpr std::size_t kSpillBucketsMin = 1024;
constexpr std::size_t kSpillBufferBytes = 64 * 1024;
constexpr std::size_t kSpillRecordBytesMax = 16 * 1024 * 1024;
constexpr std::size_t kSpillChecksumBytes = 8;
constexpr std::size_t kSpillOverheadBytes = kSpillChecksumBytes + 10;  // with the longest length prefix
constexpr absl::Duration kSpillTrimInterval = absl::Seconds(10);

absl::Status SpillError(const char* action) {
  return absl::UnavailableError(absl::StrCat(action, " failed: ", std::generic_category().message(errno)));
}

}  // namespace

// An open file, and the records that wait to be written to it. No record is partly written.
class SpillFile::Segment {
 public:
  Segment(int file, std::uint64_t begin, absl::Duration created_at)
      : file_(file), begin_(begin), created_at_(created_at) {}
  ~Segment() { close(file_); }
  Segment(const Segment&) = delete;
  Segment& operator=(const Segment&) = delete;

  std::uint64_t begin() const { return begin_; }
  absl::Duration created_at() const { return created_at_; }
  std::string& buffer() { return buffer_; }

  absl::Status Flush() {
    for (std::string_view rest = buffer_; !rest.empty();) {
      const ssize_t count = pwrite(file_, rest.data(), rest.size(), static_cast<off_t>(written_));
      if (count <= 0) return SpillError("a write");
      rest.remove_prefix(static_cast<std::size_t>(count));
      written_ += static_cast<std::uint64_t>(count);
    }
    buffer_.clear();
    if (buffer_.capacity() > 4 * kSpillBufferBytes) buffer_.shrink_to_fit();
    return absl::OkStatus();
  }

  absl::Status Read(const Place& place, std::string& record) const {
    const std::uint64_t offset = place.offset - begin_;
    if (offset >= written_) {
      record.assign(buffer_, offset - written_, place.size);
      return absl::OkStatus();
    }
    record.resize(place.size);
    const ssize_t count = pread(file_, record.data(), record.size(), static_cast<off_t>(offset));
    if (count < 0) return SpillError("a read");
    return count == place.size ? absl::OkStatus() : absl::DataLossError("the file is too short");
  }

 private:
  const int file_;
  const std::uint64_t begin_;
  const absl::Duration created_at_;
  std::uint64_t written_ = 0;
  std::string buffer_;
};

SpillFile::SpillFile(std::string directory, std::uint64_t bytes_max, const Clock& clock)
    : directory_(std::move(directory)), bytes_max_(bytes_max), clock_(clock) {}

SpillFile::~SpillFile() = default;

SpillFile::Place& SpillFile::PlaceOf(std::uint32_t tag) {
  Bucket& bucket = index_[std::uint64_t{tag} * index_.size() >> 32];
  Place* oldest = &bucket.places.front();
  for (Place& place : bucket.places) {
    if (place.size != 0 && place.tag == tag) return place;
    if (place.offset + place.size < oldest->offset + oldest->size) oldest = &place;
  }
  return *oldest;
}

void SpillFile::GrowIndex() {
  const std::size_t buckets_max = bytes_max_ / 32 / sizeof(Bucket) + 1;
  if (index_.size() == buckets_max || 3 * places_used_ < index_.size() * kBucketPlaces) return;
  std::vector<Bucket> old(std::min(buckets_max, std::max(kSpillBucketsMin, 2 * index_.size())));
  old.swap(index_);
  for (const Bucket& bucket : old) {
    for (const Place& place : bucket.places) {
      if (place.size != 0) PlaceOf(place.tag) = place;
    }
  }
}

void SpillFile::Put(std::string_view key, std::string_view value) {
  if (!trimmer_) trimmer_.emplace(kSpillTrimInterval, [this] { Trim(); });
  const absl::MutexLock lock(&mu_);
  GrowIndex();
  const auto tag = static_cast<std::uint32_t>(Hash64(key));
  Place& place = PlaceOf(tag);
  if (std::exchange(place, {}).size != 0) --places_used_;
  if (!MakeRoom(key.size() + value.size() + kSpillOverheadBytes)) return;
  std::string& buffer = segments_.back()->buffer();
  const std::size_t before = buffer.size();
  AppendLengthPrefixed(buffer, key);
  buffer.append(value);
  AppendBigEndian64(buffer, Hash64(std::string_view(buffer).substr(before)) ^ end_);
  place = {end_, static_cast<std::uint32_t>(buffer.size() - before), tag};
  ++places_used_;
  end_ += place.size;
  if (buffer.size() >= kSpillBufferBytes) Check(segments_.back()->Flush());
}

std::optional<std::string_view> SpillFile::Take(std::string_view key) {
  const absl::MutexLock lock(&mu_);
  if (segments_.empty()) return std::nullopt;
  const auto tag = static_cast<std::uint32_t>(Hash64(key));
  Place& found = PlaceOf(tag);
  if (found.size == 0 || found.tag != tag) return std::nullopt;
  const Place place = std::exchange(found, {});
  --places_used_;
  const auto segment = std::find_if(segments_.rbegin(), segments_.rend(),
                                    [&](const std::unique_ptr<Segment>& one) { return one->begin() <= place.offset; });
  if (segment == segments_.rend() || !Check((*segment)->Read(place, record_))) return std::nullopt;
  std::string_view rest(record_.data(), record_.size() - kSpillChecksumBytes);
  const bool is_intact = ReadBigEndian64(record_.data() + rest.size()) == (Hash64(rest) ^ place.offset);
  if (!is_intact && !daybook::internal::SeededBug("spill_checksum_unchecked")) {
    Check(absl::DataLossError("a checksum does not match"));
    return std::nullopt;
  }
  std::string_view stored_key;
  if (!ConsumeLengthPrefixed(rest, stored_key) || stored_key != key) return std::nullopt;
  return rest;
}

bool SpillFile::MakeRoom(std::size_t size) {
  const std::uint64_t segment_bytes = bytes_max_ / kSpillSegments;
  if (size > std::min<std::uint64_t>(segment_bytes, kSpillRecordBytesMax)) return false;
  if (!segments_.empty() && end_ - segments_.back()->begin() + size <= segment_bytes) return true;
  if (failed_at_ && clock_.Monotonic() - *failed_at_ < kPauseAfterError) return false;
  return Check(AddSegment());
}

absl::Status SpillFile::AddSegment() {
  if (!segments_.empty()) DAYBOOK_RETURN_IF_ERROR(segments_.back()->Flush());
  if (segments_.size() == kSpillSegments) segments_.pop_front();
  DAYBOOK_RETURN_IF_ERROR(CheckFreeSpace());
  const int file = open(directory_.c_str(), O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
  if (file < 0) return SpillError("creating a file with O_TMPFILE");
  posix_fadvise(file, 0, 0, POSIX_FADV_RANDOM);
  segments_.push_back(std::make_unique<Segment>(file, end_, clock_.Monotonic()));
  return absl::OkStatus();
}

// The log needs the space more.
absl::Status SpillFile::CheckFreeSpace() const {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory_, error);
  if (error) return absl::UnavailableError(error.message());
  if (space.available >= bytes_max_) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("the disk has ", space.available, " free bytes, and ", bytes_max_, " must stay free"));
}

bool SpillFile::Check(const absl::Status& status) {
  if (status.ok()) return true;
  Log(LogLevel::kWarning,
      "the spill file is not used for a minute, so evicted states are replayed from the log. Check the disk, or lower "
      "--spill_file_mib; 0 disables the file",
      {{"directory", directory_}, {"error", status.ToString()}});
  segments_.clear();
  failed_at_ = clock_.Monotonic();
  return false;
}

void SpillFile::Clear() {
  const absl::MutexLock lock(&mu_);
  segments_.clear();
}

void SpillFile::Trim() {
  const absl::Status space = CheckFreeSpace();
  std::vector<std::unique_ptr<Segment>> dropped;  // closed without the lock
  const absl::MutexLock lock(&mu_);
  const absl::Duration now = clock_.Monotonic();
  for (; !segments_.empty() && now - segments_.front()->created_at() >= kAgeMax; segments_.pop_front()) {
    dropped.push_back(std::move(segments_.front()));
  }
  if (!segments_.empty()) Check(space);
}

}  // namespace daybook::runtime::internal
