#include "daybook/cluster/internal/journal_record.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/fields.h"

namespace daybook::cluster {
namespace {

using store::internal::FieldReader;

constexpr std::uint8_t kRecordVersion = 1;
constexpr std::uint8_t kOpen = 1;
constexpr std::uint8_t kBatch = 2;
constexpr std::size_t kChecksumSize = 8;

void Append(std::string& out, const OpenRecord& open) {
  out.push_back(static_cast<char>(kOpen));
  AppendVarint(out, open.epoch.value());
  out.append(open.writer.raw());
  store::internal::AppendFixed64(out, open.generation.value());
  AppendLengthPrefixed(out, open.address);
}

void Append(std::string& out, const BatchRecord& batch) {
  out.reserve(batch.bytes.size() + kBatchRecordOverhead);
  out.push_back(static_cast<char>(kBatch));
  AppendVarint(out, batch.epoch.value());
  out.append(batch.writer.raw());
  AppendVarint(out, batch.number.value());
  out.push_back(batch.is_last ? 1 : 0);
  out.append(batch.bytes);
}

OpenRecord ReadOpen(FieldReader& fields) {
  OpenRecord open;
  open.epoch = WriterEpoch(fields.Number());
  open.writer = fields.Id();
  open.generation = bus::Generation(static_cast<std::int32_t>(fields.Fixed64()));
  open.address = fields.Text();
  return open;
}

BatchRecord ReadBatch(FieldReader& fields) {
  BatchRecord batch;
  batch.epoch = WriterEpoch(fields.Number());
  batch.writer = fields.Id();
  batch.number = RecordNumber(fields.Number());
  batch.is_last = fields.Byte() != 0;
  batch.bytes = fields.Rest();
  return batch;
}

}  // namespace

std::string EncodeRecord(const JournalRecord& record) {
  std::string value(1, static_cast<char>(kRecordVersion));
  std::visit([&](const auto& one) { Append(value, one); }, record);
  AppendBigEndian64(value, Hash64(value));
  return value;
}

std::uint64_t ChecksumOf(std::string_view value) {
  return value.size() < kChecksumSize ? 0 : ReadBigEndian64(value.data() + value.size() - kChecksumSize);
}

absl::StatusOr<JournalRecord> DecodeRecord(std::string_view value) {
  if (value.size() < 2 + kChecksumSize) {
    return absl::DataLossError(absl::StrCat("a value of ", value.size(), " bytes is not a record of a journal"));
  }
  // Before the checksum, which another version may have elsewhere.
  const auto version = static_cast<std::uint8_t>(value.front());
  if (version != kRecordVersion) {
    return absl::FailedPreconditionError(absl::StrCat("the record has version ", version, ", and this release reads ",
                                                      kRecordVersion, " only: update this instance"));
  }
  const std::string_view sealed = value.substr(0, value.size() - kChecksumSize);
  if (ChecksumOf(value) != Hash64(sealed)) {
    return absl::DataLossError("the record's checksum does not match its bytes");
  }
  FieldReader fields(sealed.substr(1));
  const std::uint8_t kind = fields.Byte();
  JournalRecord record;
  if (kind == kOpen) {
    record = ReadOpen(fields);
  } else if (kind == kBatch) {
    record = ReadBatch(fields);
  } else {
    return absl::FailedPreconditionError(
        absl::StrCat("the record is of kind ", kind, ", which this release does not know: update this instance"));
  }
  if (!fields.at_end()) return absl::DataLossError("the record's fields do not fill its bytes");
  return record;
}

}  // namespace daybook::cluster
