#include "daybook/cluster/internal/journal_place.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/fields.h"
#include "daybook/store/internal/history.h"

namespace daybook::cluster {
namespace {

constexpr std::uint8_t kPlaceVersion = 1;
static_assert(kJournalInput == store::internal::kJournalSource);

}  // namespace

store::InputPosition EncodePlace(const JournalPlace& place) {
  std::string value(1, static_cast<char>(kPlaceVersion));
  AppendLengthPrefixed(value, place.journal.topic);
  AppendVarint(value, static_cast<std::uint64_t>(place.journal.partition.value()));
  store::internal::AppendFixed64(value, place.last.offset.value());
  store::internal::AppendTime(value, place.last.timestamp);
  AppendVarint(value, place.term.epoch.value());
  value.append(place.term.writer.raw());
  AppendVarint(value, place.term.next.value());
  store::internal::AppendFixed64(value, place.term.generation.value());
  AppendLengthPrefixed(value, place.term.address);
  return {std::string(kJournalInput), std::move(value)};
}

absl::StatusOr<std::optional<JournalPlace>> FindPlace(store::EventStore& store) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, store.FindInputPosition(kJournalInput));
  if (!value.has_value()) return std::optional<JournalPlace>();
  DAYBOOK_ASSIGN_OR_RETURN(JournalPlace place, DecodePlace(*value));
  return place;
}

absl::StatusOr<JournalPlace> DecodePlace(std::string_view value) {
  if (value == store::internal::kLeftCluster) {
    return WithReason(absl::FailedPreconditionError(
                          "this data directory was taken out of its cluster with --leave_cluster, and cannot rejoin. "
                          "Keep it. Start the instance with a new --data_dir, or give this directory to "
                          "--cluster_import to begin a new cluster from it"),
                      "REPLICA_MISMATCH");
  }
  store::internal::FieldReader fields(value);
  if (const std::uint8_t version = fields.Byte(); version != kPlaceVersion) {
    return absl::FailedPreconditionError(absl::StrCat("the replica's position in its journal has version ", version,
                                                      ", and this release reads ", kPlaceVersion,
                                                      " only: use the release that wrote it, or a later one"));
  }
  JournalPlace place;
  place.journal.topic = fields.Text();
  place.journal.partition = bus::BusPartition(static_cast<std::int32_t>(fields.Number()));
  place.last.offset = bus::Offset(fields.Fixed64());
  place.last.timestamp = fields.Time();
  place.term.epoch = WriterEpoch(fields.Number());
  place.term.writer = fields.Id();
  place.term.next = RecordNumber(fields.Number());
  place.term.generation = bus::Generation(static_cast<std::int32_t>(fields.Fixed64()));
  place.term.address = fields.Text();
  if (!fields.at_end()) return absl::DataLossError("the replica's position in its journal is damaged");
  return place;
}

}  // namespace daybook::cluster
