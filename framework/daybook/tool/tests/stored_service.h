#ifndef DAYBOOK_TOOL_TESTS_STORED_SERVICE_H_
#define DAYBOOK_TOOL_TESTS_STORED_SERVICE_H_

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/base/tests/files.h"
#include "daybook/base/uuid_source.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::tool {

// Writes a data directory as a service does. No two events are equal.
struct StoredService {
  std::string data;
  std::uint32_t partitions = 1;
  bool is_replica = false;  // an instance of a cluster

  std::string LogFolder(std::uint32_t partition) const {
    return partitions == 1 ? data + "/events/0" : absl::StrCat(data, "/events/", partition, "-of-", partitions);
  }

  // Starts, appends `events` to each log, applies them to the read model, and stops.
  void Run(int events) const {
    std::vector<std::unique_ptr<store::EventStore>> logs;
    std::vector<store::internal::ClaimedLog> claimed;
    for (std::uint32_t i = 0; i < partitions; ++i) {
      logs.push_back(store::OpenRocksEventStore({.path = LogFolder(i), .partition = PartitionId(i)}).value());
      claimed.push_back({logs.back().get(), logs.back()->ClaimEpoch().value()});
    }
    if (!is_replica) {
      ASSERT_EQ(store::internal::ResumeHistory(data, claimed), absl::OkStatus());
    }
    for (std::uint32_t i = 0; i < partitions; ++i) {
      for (int n = 0; n < events; ++n) Append(claimed[i], i);
      SetModel("payees.v1", i, store::internal::MarkAt(*logs[i], logs[i]->DurableWatermark()).value().value());
    }
    if (!is_replica) {
      ASSERT_EQ(store::internal::RecordLogEnds(data, claimed), absl::OkStatus());
    }
  }

  void Append(const store::internal::ClaimedLog& log, std::uint32_t partition = 0) const {
    const std::string envelope = UuidSource::System().New(Clock::System().Now()).ToString();
    store::Batch batch;
    batch.epoch = log.epoch;
    const StreamId stream("payee", std::string(partition + 1, 'a'));
    batch.appends.push_back({stream, store::ExpectedRevision::Any(), {{"t.T", envelope, "x"}}});
    if (is_replica) batch.inputs.push_back({"daybook.journal", "an offset"});
    ASSERT_EQ(log.store->Append(batch).status(), absl::OkStatus());
  }

  // Stores a checkpoint as in docs/internals/formats/read-models.md. Only a model that reads topics has a cursor.
  void SetModel(const std::string& name, std::uint32_t partition, const store::internal::LogMark& mark,
                std::string_view cursor = "") const {
    std::string checkpoint(1, cursor.empty() ? '\1' : '\2');
    AppendBigEndian64(checkpoint, mark.position.value());
    checkpoint.append(8, '\0').append(mark.tip.begin(), mark.tip.end()).push_back('\0');
    if (!cursor.empty()) AppendLengthPrefixed(checkpoint, cursor);
    std::string key("\0c", 2);
    if (partition > 0) key.append(3, '\0').push_back(static_cast<char>(partition));
    const auto models = store::OpenRocksKeyValue({.path = data + "/read-models"}).value();
    store::WriteBatch batch;
    batch.Put(models->OpenTable(name).value(), key, checkpoint);
    ASSERT_EQ(models->Write(batch, store::Durability::kSynced), absl::OkStatus());
  }
};

inline void MoveContents(const std::filesystem::path& from, const std::filesystem::path& to) {
  const std::vector<std::filesystem::path> entries(std::filesystem::directory_iterator(from), {});
  for (const std::filesystem::path& entry : entries) std::filesystem::rename(entry, to / entry.filename());
}

// Replaces the contents of `to` with a copy of `from`. A folder that exists keeps its birth time, as on a disk image.
inline void CopyFolder(const std::string& from, const std::string& to) {
  const testing::TemporaryDirectory replaced;
  if (std::filesystem::exists(to)) MoveContents(to, replaced.path());
  std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
}

// Lets the data in `other` appear at `data`, as it does on an exact copy of the machine. A second call undoes that.
inline void SwapContents(const std::string& data, const std::string& other) {
  const testing::TemporaryDirectory swapped;
  MoveContents(data, swapped.path());
  MoveContents(other, data);
  MoveContents(swapped.path(), other);
}

// Returns the value that a message advises for --supersede.
inline std::string AdvisedName(const std::string& message) {
  constexpr std::string_view kOption = "--supersede=";
  if (!message.contains(kOption)) return "none in: " + message;
  const std::string rest = message.substr(message.find(kOption) + kOption.size());
  return rest.substr(0, rest.find(". "));
}

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_TESTS_STORED_SERVICE_H_
