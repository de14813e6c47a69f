#ifndef DAYBOOK_TOOL_TESTS_REPOSITORY_FIXTURE_H_
#define DAYBOOK_TOOL_TESTS_REPOSITORY_FIXTURE_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/store/rocks/internal/commit_tap.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/backup_command.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/check.h"
#include "daybook/tool/repository/prune.h"
#include "daybook/tool/repository/recorded_times.h"
#include "daybook/tool/repository/repository.h"
#include "daybook/tool/repository/restore.h"
#include "daybook/tool/repository/upload.h"
#include "daybook/tool/tests/stored_service.h"
#include "daybook/tool/verify_command.h"

namespace daybook::tool::repository_test {

namespace fs = std::filesystem;
using store::internal::CommitBuffer;

// Stores or removes so many objects, and then changes nothing more, like a process that was killed.
class InterruptedObjects final : public ObjectStore {
 public:
  InterruptedObjects(const fs::path& folder, int changes) : objects_(NewFolderObjects(folder)), changes_(changes) {}

  absl::StatusOr<Listing> List(const std::string& folder) override { return objects_->List(folder); }
  absl::StatusOr<Listing> Find(const std::vector<std::string>& names) override { return objects_->Find(names); }
  absl::Status Download(const std::vector<std::string>& names, const fs::path& into) override {
    return objects_->Download(names, into);
  }
  // Like rclone, these report success even if they did nothing.
  absl::Status Put(const std::string& name, std::string_view bytes) override {
    return changes_-- > 0 ? objects_->Put(name, bytes) : absl::OkStatus();
  }
  absl::Status Upload(const std::map<std::string, fs::path>& files) override {
    for (const auto& file : files) {
      if (changes_-- > 0) DAYBOOK_RETURN_IF_ERROR(objects_->Upload({file}));
    }
    return absl::OkStatus();
  }
  absl::Status Remove(const std::vector<std::string>& names) override {
    for (const std::string& name : names) {
      if (changes_-- > 0) DAYBOOK_RETURN_IF_ERROR(objects_->Remove({name}));
    }
    return absl::OkStatus();
  }

 private:
  const std::unique_ptr<ObjectStore> objects_;
  int changes_;
};

// Runs like the system's clock, plus `step`.
class SteppedClock final : public Clock {
 public:
  Timestamp Now() const override { return FromAbslTime(ToAbslTime(Clock::System().Now()) + step + skipped); }
  absl::Duration Monotonic() const override { return MonotonicNow() + skipped; }

  absl::Duration step;
  absl::Duration skipped;  // time that has passed on both clocks
};

class RepositoryTest : public ::testing::Test {
 protected:
  RepositoryTest() {
    service_.Run(1);
    StartChain();
  }

  std::string Path(const std::string& name) const { return directory_.path() + "/" + name; }
  void StartChain() { buffer_ = std::make_shared<CommitBuffer>(clock_); }

  absl::StatusOr<Backup> BackUp(const Repository& into, UploadOptions options = {}) const {
    options.service = service_.data;
    DAYBOOK_ASSIGN_OR_RETURN(const auto upload, Upload::Prepare(into, options));
    return upload->Finish();
  }
  // Returns the time of the base.
  Timestamp AddBase(const std::string& supersede = "") {
    const store::internal::ChainPlace place = buffer_->End();
    std::ofstream(fs::path(service_.data) / store::internal::kChainPlaceFile) << place.ToString();
    EXPECT_EQ(BackUp(repository_, {.supersede = supersede, .starts_chain = true}).status(), absl::OkStatus());
    return place.time;
  }
  // Appends events, and stores them as one segment. `times_` gets a time after each.
  Segment AddSegment(int events) {
    const auto log = store::OpenRocksEventStore({.path = service_.LogFolder(0)}).value();
    const store::internal::ClaimedLog claimed = {log.get(), log->ClaimEpoch().value()};
    EXPECT_EQ(store::internal::BufferCommits(*log, buffer_), absl::OkStatus());
    for (int i = 0; i < events; ++i) {
      service_.Append(claimed);
      times_[log->DurableWatermark().value()] = buffer_->End().time;
    }
    const auto [begin, end, age] = buffer_->backlog();
    const Segment segment = {end.chain, begin, end.offset, end.time, 0, true};
    EXPECT_EQ(segment.Put(repository_, buffer_->Read(end.chain, begin, end.offset).value_or("")), absl::OkStatus());
    buffer_->Release(end.chain, end.offset, CommitBuffer::Base::kStored);
    return segment;
  }

  // Sets the clock, and adds a span with one event. Returns the time of its end.
  Timestamp AddSpanAt(absl::Duration step) {
    clock_.step = step;
    AddBase();
    return AddSegment(1).until;
  }

  // Returns the number of restored events, or the error.
  std::string Restore(const RestoreOptions& options = {}) const {
    fs::remove_all(Path("restored"));
    const absl::StatusOr<Restored> restored = RestoreFromRepository(repository_, options, Path("restored"));
    return restored.ok() ? absl::StrCat(restored->backup.list.events()) : std::string(restored.status().message());
  }
  // Returns what `daybook verify` prints.
  std::string Verify() const {
    std::ostringstream out;
    VerifyCommand().run({repository_.name()}, out).IgnoreError();
    return out.str();
  }
  std::vector<std::string> Faults() const {
    return CheckObjects(repository_, Catalog::Read(repository_).value()).value();
  }
  std::vector<std::string> ObjectsIn(const std::string& folder) const {
    const Listing listing = repository_.List().value();
    std::vector<std::string> objects;
    for (const auto& [object, bytes] : listing) {
      if (object.starts_with(folder)) objects.push_back(object);
    }
    return objects;
  }
  void Damage(const std::string& object) const {
    std::string bytes = ReadFile(repository_.PathOf(object)).value();
    ++bytes.at(bytes.size() / 2);
    fs::remove(repository_.PathOf(object));
    std::ofstream(repository_.PathOf(object)) << bytes;
  }
  // Continues with an exact copy of the machine, which has its own process. A second call returns to the original.
  void SwitchMachine() {
    if (!fs::exists(Path("other"))) CopyFolder(service_.data, Path("other"));
    SwapContents(service_.data, Path("other"));
    std::swap(buffer_, other_buffer_);
    if (buffer_ == nullptr) StartChain();
  }
  std::string SpanName() const { return buffer_->End().chain.substr(0, buffer_->End().chain.find('.')); }
  std::string BaseRefusal() {
    std::ofstream(fs::path(service_.data) / store::internal::kChainPlaceFile) << buffer_->End().ToString();
    const absl::Status status = BackUp(repository_, {.starts_chain = true}).status();
    return IsBackupRefusal(status) ? std::string(status.message()) : "no refusal: " + status.ToString();
  }
  // Adds a base from a new process for each day, counted from today. Returns how many backups the last one keeps.
  std::size_t KeptOf(const std::vector<int>& days, absl::Duration keep_for) {
    for (const int day : days) {
      clock_.step = absl::Hours(24 * day);
      StartChain();
      AddBase();
    }
    note_ = Prune(repository_, keep_for, buffer_->End()).value().note;
    return ObjectsIn(kManifestObjects).size();
  }
  Repository InterruptedAfter(int changes) const {
    return {repository_.name(), std::make_shared<InterruptedObjects>(repository_.name(), changes)};
  }

  const testing::TemporaryDirectory directory_;
  const StoredService service_ = {Path("data")};
  const Repository repository_ = Repository::Open(Path("repository"), Repository::IfEmpty::kCreate).value();
  SteppedClock clock_;
  std::shared_ptr<CommitBuffer> buffer_;
  std::shared_ptr<CommitBuffer> other_buffer_;
  std::string note_;
  std::map<std::uint64_t, Timestamp> times_;  // by the number of events
};

}  // namespace daybook::tool::repository_test

#endif  // DAYBOOK_TOOL_TESTS_REPOSITORY_FIXTURE_H_
