// The write-ahead log, as the store inspects it before RocksDB recovers from it.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/store/rocks/internal/crc32c.h"
#include "daybook/store/rocks/internal/log_file.h"
#include "daybook/store/rocks/internal/log_tail.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

constexpr std::size_t kLogBlockBytes = 32 * 1024;
constexpr std::size_t kLogHeaderBytes = 7;  // checksum 4, length 2, type 1
enum class Fragment : char { kFull = 1, kFirst = 2, kLast = 4 };

std::size_t PayloadSizeAt(std::string_view log, std::size_t at) {
  return static_cast<std::uint8_t>(log[at + 4]) + std::size_t{256} * static_cast<std::uint8_t>(log[at + 5]);
}

std::string LogRecordOf(Fragment type, const std::string& payload) {
  return std::string("crc?") + static_cast<char>(payload.size()) + static_cast<char>(payload.size() >> 8) +
         static_cast<char>(type) + payload;
}

// Corrects each checksum unless its first byte is 0, so that the fuzzer can also damage a record.
std::string WithChecksums(std::string log) {
  for (std::size_t at = 0; at + kLogHeaderBytes <= log.size();) {
    const std::size_t size = kLogHeaderBytes + PayloadSizeAt(log, at);
    if (at + size > log.size() || at % kLogBlockBytes + size > kLogBlockBytes) {
      ++at;
      continue;
    }
    if (log[at] != 0) {
      const std::uint32_t crc = store::internal::ExtendCrc32c(0, std::string_view(log).substr(at + 6, size - 6));
      const std::uint32_t masked = (crc >> 15 | crc << 17) + 0xa282ead8U;
      for (std::size_t i = 0; i < 4; ++i) log[at + i] = static_cast<char>(masked >> (8 * i));
    }
    at += size;
  }
  return log;
}

bool InspectLog(std::string_view input) {
  const ExactCopy log(WithChecksums(std::string(input)));
  store::internal::LogFile file(log.view());
  std::uint64_t end = 0;
  for (; file.Next(); end = file.offset()) {
    DAYBOOK_CHECK(file.begin() == end && file.offset() > end, "each batch follows the previous one");
  }
  DAYBOOK_CHECK(file.offset() <= input.size(), "the log ends within its file");
  const bool is_whole = file.offset() == input.size();
  for (const auto numbers : {store::internal::LogNumbers::kDense, store::internal::LogNumbers::kWithIngests}) {
    store::internal::LogDamageFinder finder(numbers);
    finder.Add("1.log", log.view());
    DAYBOOK_CHECK(is_whole || (finder.found() && finder.offset() <= file.offset()), "damage is found");
    finder.Add("2.log", log.view().substr(file.begin()));
  }
  return is_whole && end > 0;
}

// The first byte says how far before the end of a block the other bytes begin.
bool InspectAcrossBlocks(std::string_view input) {
  if (input.empty()) return false;
  const std::string filler(kLogBlockBytes - kLogHeaderBytes - static_cast<std::uint8_t>(input[0]), '\0');
  return InspectLog(LogRecordOf(Fragment::kFull, filler).append(input.substr(1)));
}

// Returns an input for InspectAcrossBlocks, in which a block ends within the first batch's marker.
std::string SplitFirstBatch(const std::string& log) {
  constexpr std::size_t kFirstBytes = 20;
  const std::string batch = log.substr(kLogHeaderBytes, PayloadSizeAt(log, 0));
  return static_cast<char>(kLogHeaderBytes + kFirstBytes) +
         LogRecordOf(Fragment::kFirst, batch.substr(0, kFirstBytes)) +
         LogRecordOf(Fragment::kLast, batch.substr(kFirstBytes)) + log.substr(kLogHeaderBytes + batch.size());
}

std::string LogOfNewStore() {
  const auto events = store::OpenRocksEventStore({.path = "events"}).value();
  store::Batch batch = SampleBatch();
  batch.epoch = events->ClaimEpoch().value();
  DAYBOOK_CHECK(events->Append(batch).ok() && events->WriteSnapshots(batch.snapshots).ok(), "the sample is stored");
  std::string longest;
  for (const auto& entry : std::filesystem::directory_iterator("events")) {
    if (entry.path().extension() != ".log") continue;
    std::string bytes(kLogBlockBytes, '\0');
    std::ifstream(entry.path(), std::ios::binary).read(bytes.data(), kLogBlockBytes);
    for (store::internal::LogFile file(bytes); file.Next();) {
      if (file.offset() > longest.size()) longest = bytes.substr(0, file.offset());
    }
  }
  DAYBOOK_CHECK(!longest.empty(), "the store has a write-ahead log");
  return longest;
}

}  // namespace

std::vector<Entry> WriteAheadLog() {
  const std::string log = LogOfNewStore();
  std::vector<Entry> entries = StoredRows();
  entries.push_back({"log", InspectLog, {log}});
  entries.push_back({"log across blocks", InspectAcrossBlocks, {SplitFirstBatch(log)}});
  return entries;
}

}  // namespace daybook::fuzz
