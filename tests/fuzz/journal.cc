// The records of a cluster's journal, the batches in them, a replica's position, and the commits of a backup.
#include <string>
#include <string_view>
#include <vector>

#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/cluster/internal/journal_batch.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/cluster/internal/journal_record.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/fields.h"
#include "daybook/store/memory/memory_event_store.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

std::string BytesOf(const store::Batch& batch) {
  std::vector<Revision> revisions;
  for (const store::StreamAppend& append : batch.appends) revisions.push_back(append.expected.revision());
  return cluster::EncodeBatch(batch, batch.first_position, revisions);
}

bool ApplyBatch(std::string_view input) {
  auto batch = cluster::DecodeBatch(input);
  if (!batch.ok()) return false;
  const std::string bytes = BytesOf(*batch);
  DAYBOOK_CHECK(BytesOf(cluster::DecodeBatch(bytes).value()) == bytes, "a batch round-trips");
  const auto replica = store::NewMemoryEventStore();
  batch->epoch = replica->ClaimEpoch().value();
  return replica->Append(*batch).ok();
}

bool ParseJournalRecord(std::string_view input) {
  const auto record = cluster::DecodeRecord(input);
  if (!record.ok()) return false;
  const std::string bytes = cluster::EncodeRecord(*record);
  DAYBOOK_CHECK(cluster::EncodeRecord(cluster::DecodeRecord(bytes).value()) == bytes, "a record round-trips");
  return true;
}

// Each record follows its length, and lacks its checksum.
bool FollowJournal(std::string_view input) {
  cluster::JournalRules rules;
  bool is_applied = false;
  for (std::string_view body; ConsumeLengthPrefixed(input, body);) {
    std::string sealed(body);
    AppendBigEndian64(sealed, Hash64(body));
    const ExactCopy value(sealed);
    if (!ParseJournalRecord(value.view())) return false;
    const WriterEpoch before = rules.term().epoch;
    const cluster::Judgement judged = rules.Judge(cluster::DecodeRecord(value.view()).value());
    DAYBOOK_CHECK(rules.term().epoch >= before, "the epoch never falls");
    if (judged.kind == cluster::Judgement::Kind::kBatch) is_applied = ApplyBatch(judged.batch);
  }
  return is_applied;
}

std::string JournalOf(const std::vector<cluster::JournalRecord>& records) {
  std::string journal;
  for (const cluster::JournalRecord& record : records) {
    const std::string value = cluster::EncodeRecord(record);
    AppendLengthPrefixed(journal, value.substr(0, value.size() - sizeof(std::uint64_t)));
  }
  return journal;
}

bool ParseJournalPlace(std::string_view input) {
  const auto place = cluster::DecodePlace(input);
  if (!place.ok()) return false;
  const std::string bytes = cluster::EncodePlace(*place).value;
  DAYBOOK_CHECK(cluster::EncodePlace(cluster::DecodePlace(bytes).value()).value == bytes, "a position round-trips");
  return true;
}

bool ReplayChain(std::string_view input) {
  bool is_applied = false;
  while (const auto commit = store::internal::ConsumeCommit(input)) is_applied = ApplyBatch(commit->batch);
  return is_applied;
}

std::string ChainOf(std::string_view batch) {
  std::string chain;
  store::internal::AppendTime(chain, Timestamp::FromMicros(1));
  AppendVarint(chain, 0);
  AppendLengthPrefixed(chain, batch);
  return chain;
}

}  // namespace

std::vector<Entry> Journal() {
  const std::string bytes = BytesOf(SampleBatch());
  const std::string_view batch = bytes;
  const cluster::OpenRecord open = {WriterEpoch(1), SampleId(), bus::Generation(3), "leader:1"};
  const cluster::BatchRecord whole = {open.epoch, open.writer, cluster::RecordNumber(1), true, batch};
  const cluster::BatchRecord first = {open.epoch, open.writer, cluster::RecordNumber(1), false, batch.substr(0, 9)};
  const cluster::BatchRecord last = {open.epoch, open.writer, cluster::RecordNumber(2), true, batch.substr(9)};
  return {{"journal", FollowJournal, {JournalOf({open, whole}), JournalOf({open, first, first, open, last})}},
          {"record", ParseJournalRecord, {cluster::EncodeRecord(open)}},
          {"batch", ApplyBatch, {bytes}},
          {"position", ParseJournalPlace, {cluster::EncodePlace({.journal = {"journal"}}).value}},
          {"chain", ReplayChain, {ChainOf(batch)}}};
}

}  // namespace daybook::fuzz
