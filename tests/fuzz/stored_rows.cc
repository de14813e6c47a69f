// The pages and rows that the store recovers from its write-ahead log.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

namespace rows = store::internal;

constexpr std::uint64_t kPageEnd = 1000;

std::string WithEventChecksums(std::string_view rest) {
  std::string page(rest);
  std::uint64_t events = 0;
  if (!ConsumeVarint(rest, events)) return page;
  for (std::uint64_t position = kPageEnd - events + 1; rest.size() >= 4; ++position) {
    const std::size_t at = page.size() - rest.size();
    rest.remove_prefix(4);
    std::string_view body;
    if (!ConsumeLengthPrefixed(rest, body)) break;
    std::string checksum;
    AppendBigEndian32(checksum, static_cast<std::uint32_t>((Hash64(body) + position * 0x9E3779B97F4A7C15) >> 32));
    page.replace(at, 4, checksum);
  }
  return page;
}

bool ParsePage(std::string_view input) {
  const ExactCopy page(WithEventChecksums(input));
  auto reader = rows::PageReader::Open(page.view(), Position(kPageEnd));
  if (!reader.ok()) return false;
  const bool can_skip = rows::PageReader(*reader).SkipTo(reader->last()).ok();
  for (store::EventView event; !reader->at_end();) {
    if (!reader->Read(event).ok()) return false;
  }
  DAYBOOK_CHECK(can_skip, "readable events can be skipped");
  return true;
}

bool ParseRecent(std::string_view key, std::string_view value) {
  auto row = rows::ParseRecentRow(key, value);
  if (!row.ok()) return false;
  for (std::string_view id, outcome; row->NextOutcome(id, outcome).value_or(false);) rows::ParseOutcome(id, outcome);
  for (rows::TagRow tag; row->NextTag(tag).value_or(false);) {
  }
  return row->entries().empty();
}

// The key follows its length, and the value lacks its seal. The row is read as one of each table.
bool ParseStoredRow(std::string_view input) {
  std::string_view given_key;
  if (!ConsumeLengthPrefixed(input, given_key)) return false;
  std::string sealed(input);
  rows::AppendSeal(given_key, sealed);
  const ExactCopy key(given_key);
  const ExactCopy value(sealed);
  std::vector<std::string> written;
  if (const auto row = rows::ParseHeadValue(key.view(), value.view())) {
    rows::SetHeadValue(key.view(), *row, written.emplace_back());
  }
  if (const auto row = rows::ParseCommitValue(value.view(), key.view())) {
    rows::SetCommitValue(*row, written.emplace_back(), key.view());
  }
  if (const auto row = rows::ParseNumberValue(key.view(), value.view())) {
    written.push_back(rows::NumberValue(key.view(), *row));
  }
  if (const auto row = rows::ParseDeadline(key.view(), value.view())) {
    written.push_back(rows::DeadlineValue(rows::DeadlineKey(*row), row->payload));
  }
  if (const auto row = rows::ParseOutcome(key.view(), value.view()))
    rows::SetOutcomeValue(*row, written.emplace_back());
  if (const auto row = rows::ParseSnapshot(SampleStream(), value.view())) {
    rows::SetSnapshotValue(*row, written.emplace_back());
  }
  for (const std::string& again : written) DAYBOOK_CHECK(again == sealed, "a row round-trips");
  return ParseRecent(key.view(), value.view()) || !written.empty();
}

std::vector<std::string> RowSeeds(const store::Batch& batch) {
  std::vector<std::string> seeds;
  const auto add = [&](std::string_view key, std::string_view value) {
    AppendLengthPrefixed(seeds.emplace_back(), key);
    seeds.back().append(rows::OpenSeal(key, value).value());
  };
  std::string key = rows::DeadlineKey(batch.deadlines_set[0]);
  add(key, rows::DeadlineValue(key, "payload"));
  add(rows::kMetaEpoch, rows::NumberValue(rows::kMetaEpoch, 1));
  std::string value;
  rows::SetRecentRow({1, Position(1)}, batch.outcomes, rows::TagsOf(batch, Position(1)), key, value);
  add(key, value);
  rows::SetOutcomeValue(batch.outcomes[0], value);
  add(SampleId().raw(), value);
  rows::SetSnapshotValue(batch.snapshots[0], value);
  add(SampleStream().text(), value);
  rows::SetCommitValue({1, Position(1)}, value);
  add(rows::kMetaCommit, value);
  return seeds;
}

}  // namespace

std::vector<Entry> StoredRows() {
  const store::Batch batch = SampleBatch();
  rows::PageBuilder page;
  page.Add(SampleStream(), Revision(1), 0, 2, batch.appends[0].events[0], Position(kPageEnd - 1));
  page.Add(SampleStream(), Revision(2), 1, 2, batch.appends[0].events[0], Position(kPageEnd));
  return {{"page", ParsePage, {std::string(page.Finish())}}, {"row", ParseStoredRow, RowSeeds(batch)}};
}

}  // namespace daybook::fuzz
