#include "daybook/store/internal/batch_encoding.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/fields.h"

namespace daybook::store::internal {
namespace {

void Append(std::string& out, const EventData& event) {
  AppendLengthPrefixed(out, event.type);
  AppendLengthPrefixed(out, event.envelope);
  AppendLengthPrefixed(out, event.data);
  AppendVarint(out, event.tags.size());
  for (const std::string& tag : event.tags) AppendLengthPrefixed(out, tag);
}

void Append(std::string& out, const OutcomeRow& row) {
  out.append(row.command_id.uuid().raw());
  AppendTime(out, row.decided_at);
  AppendLengthPrefixed(out, row.value);
}

void Append(std::string& out, const SnapshotRow& row) {
  AppendLengthPrefixed(out, row.stream.text());
  AppendVarint(out, row.revision.value());
  AppendVarint(out, row.position.value());
  AppendBigEndian64(out, row.fingerprint);
  AppendLengthPrefixed(out, row.state);
}

void Append(std::string& out, const DeadlineRow& row) {
  AppendTime(out, row.due);
  AppendLengthPrefixed(out, row.owner);
  AppendLengthPrefixed(out, row.key);
  AppendLengthPrefixed(out, row.payload);
}

void Append(std::string& out, const InputPosition& input) {
  AppendLengthPrefixed(out, input.source);
  AppendLengthPrefixed(out, input.value);
}

template <class Row>
void AppendAll(std::string& out, const std::vector<Row>& rows) {
  AppendVarint(out, rows.size());
  for (const Row& row : rows) Append(out, row);
}

StreamId ReadStream(FieldReader& fields) { return StreamId::Parse(fields.Text()).value_or(StreamId()); }

void Read(FieldReader& fields, EventData& event) {
  event.type = fields.Text();
  event.envelope = fields.Text();
  event.data = fields.Text();
  for (std::uint64_t left = fields.Count(); left > 0 && fields.ok(); --left) event.tags.emplace_back(fields.Text());
}

void Read(FieldReader& fields, OutcomeRow& row) {
  row.command_id = CommandId(fields.Id());
  row.decided_at = fields.Time();
  row.value = fields.Text();
}

void Read(FieldReader& fields, SnapshotRow& row) {
  row.stream = ReadStream(fields);
  row.revision = Revision(fields.Number());
  row.position = Position(fields.Number());
  row.fingerprint = static_cast<std::uint64_t>(fields.Fixed64());
  row.state = fields.Text();
}

void Read(FieldReader& fields, DeadlineRow& row) {
  row.due = fields.Time();
  row.owner = fields.Text();
  row.key = fields.Text();
  row.payload = fields.Text();
}

void Read(FieldReader& fields, InputPosition& input) {
  input.source = fields.Text();
  input.value = fields.Text();
}

template <class Row>
void ReadAll(FieldReader& fields, std::vector<Row>& rows) {
  for (std::uint64_t left = fields.Count(); left > 0 && fields.ok(); --left) Read(fields, rows.emplace_back());
}

void ReadAppends(FieldReader& fields, std::vector<StreamAppend>& appends) {
  for (std::uint64_t left = fields.Count(); left > 0 && fields.ok(); --left) {
    StreamAppend& append = appends.emplace_back();
    append.stream = ReadStream(fields);
    append.expected = ExpectedRevision::Exactly(Revision(fields.Number()));
    ReadAll(fields, append.events);
  }
}

std::size_t SizeOf(const Batch& batch) {
  std::size_t size = 64;
  for (const StreamAppend& append : batch.appends) {
    size += append.stream.text().size() + 16;
    for (const EventData& event : append.events) {
      size += event.type.size() + event.envelope.size() + event.data.size() + 16;
    }
  }
  for (const OutcomeRow& row : batch.outcomes) size += row.value.size() + 32;
  return size;
}

}  // namespace

std::string EncodeBatch(const Batch& batch, Position first_position, std::span<const Revision> revisions,
                        std::span<const SnapshotRow> snapshots) {
  DAYBOOK_CHECK(revisions.size() == batch.appends.size(), "one revision for each append");
  std::string out;
  out.reserve(SizeOf(batch));
  AppendVarint(out, first_position.value());
  AppendVarint(out, batch.appends.size());
  for (std::size_t i = 0; i < revisions.size(); ++i) {
    AppendLengthPrefixed(out, batch.appends[i].stream.text());
    AppendVarint(out, revisions[i].value());
    AppendAll(out, batch.appends[i].events);
  }
  AppendAll(out, batch.outcomes);
  AppendVarint(out, batch.snapshots.size() + snapshots.size());
  for (const SnapshotRow& row : batch.snapshots) Append(out, row);
  for (const SnapshotRow& row : snapshots) Append(out, row);
  AppendAll(out, batch.deadlines_set);
  AppendAll(out, batch.deadlines_cleared);
  AppendAll(out, batch.inputs);
  return out;
}

absl::StatusOr<Batch> DecodeBatch(std::string_view bytes) {
  FieldReader fields(bytes);
  Batch batch;
  batch.first_position = Position(fields.Number());
  ReadAppends(fields, batch.appends);
  ReadAll(fields, batch.outcomes);
  ReadAll(fields, batch.snapshots);
  ReadAll(fields, batch.deadlines_set);
  ReadAll(fields, batch.deadlines_cleared);
  ReadAll(fields, batch.inputs);
  if (!fields.at_end()) return absl::DataLossError("the fields of an encoded batch do not fill its bytes");
  return batch;
}

}  // namespace daybook::store::internal
