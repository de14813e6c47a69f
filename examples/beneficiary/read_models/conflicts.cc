#include "beneficiary/read_models/conflicts.h"

#include <array>
#include <memory>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "beneficiary/read_models/internal/cursor.h"
#include "beneficiary/read_models/render.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace beneficiary {

using daybook::Recorded;
using daybook::ViewWriter;
using daybook::projection::ReadModel;
using events::v1::ConflictResolved;

namespace {

// The kinds of rows. A place is the same for all rows of a conflict, and smaller for newer ones.
constexpr char kRow = 'r';       // place: the conflict
constexpr char kOfClient = 'c';  // client, place: empty
constexpr char kLatest = 'b';    // beneficiary: the place of its latest one
constexpr char kCount = 'n';     // rule: how many there have been
constexpr std::size_t kPlaceSize = 8 + 4 + 8;

constexpr std::string_view kMasked = "beneficiary.masked";  // what BOS calls the change

template <class Event>
std::string PlaceOf(const Recorded<Event>& recorded) {
  std::string out;
  daybook::AppendBigEndian64(out, ~static_cast<std::uint64_t>(recorded.metadata.recorded_at.micros()));
  daybook::AppendBigEndian32(out, static_cast<std::uint32_t>(recorded.partition.value()));
  daybook::AppendBigEndian64(out, ~recorded.position.value());
  return out;
}

std::string Key(char kind, std::string_view rest) { return std::string(1, kind).append(rest); }

std::string ClientPrefix(std::string_view client_id) {
  std::string out(1, kOfClient);
  daybook::AppendLengthPrefixed(out, client_id);
  return out;
}

struct Row {
  std::string previous;  // the place of the same beneficiary's conflict before; "" = there was none
  Conflict conflict;

  std::string Encode() const;
  // False: damaged.
  bool Decode(std::string_view bytes);
};

std::string Row::Encode() const {
  std::string out;
  daybook::AppendLengthPrefixed(out, previous);
  daybook::AppendLengthPrefixed(out, conflict.beneficiary_id);
  daybook::AppendBigEndian64(out, static_cast<std::uint64_t>(conflict.resolved_at.micros()));
  out.push_back(conflict.is_erased ? '\1' : '\0');
  return out.append(conflict.event.SerializeAsString());
}

bool Row::Decode(std::string_view bytes) {
  std::string_view place;
  std::string_view id;
  if (!daybook::ConsumeLengthPrefixed(bytes, place) || !daybook::ConsumeLengthPrefixed(bytes, id)) return false;
  if (bytes.size() < 9) return false;
  previous = place;
  conflict.beneficiary_id = id;
  conflict.resolved_at =
      daybook::Timestamp::FromMicros(static_cast<std::int64_t>(daybook::ReadBigEndian64(bytes.data())));
  conflict.is_erased = bytes[8] != '\0';
  bytes.remove_prefix(9);
  return conflict.event.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

// Takes the values out of all conflicts of the beneficiary.
void Erase(std::string_view beneficiary, ViewWriter& out) {
  std::string place = out.Get(Key(kLatest, beneficiary)).value_or("");
  while (!place.empty()) {
    const std::string key = Key(kRow, place);
    Row row;
    if (!row.Decode(out.Get(key).value_or(""))) return out.Fail("a row is damaged");
    if (row.conflict.is_erased) return;  // and so are those before
    row.conflict.is_erased = true;
    row.conflict.event.clear_value_at_bos();
    row.conflict.event.clear_value_here();
    out.Put(key, row.Encode());
    place = row.previous;
  }
}

std::uint64_t CountIn(const std::optional<std::string>& row) {
  return row && row->size() == 8 ? daybook::ReadBigEndian64(row->data()) : 0;
}

std::string CountKey(types::v1::ConflictRule rule) { return Key(kCount, RuleName(rule)); }

absl::StatusOr<Conflict> Read(const ReadModel& model, std::string_view place) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, model.Get(Key(kRow, place)));
  Row row;
  if (!bytes || !row.Decode(*bytes)) return absl::DataLossError("conflicts.v1: a row is damaged");
  return std::move(row.conflict);
}

}  // namespace

void ConflictProjection::On(const Recorded<ConflictResolved>& recorded, ViewWriter& out) {
  const std::string place = PlaceOf(recorded);
  const std::string latest = Key(kLatest, recorded.stream.key());
  Row row;
  row.previous = out.Get(latest).value_or("");
  row.conflict.event = recorded.event;
  row.conflict.beneficiary_id = std::string(recorded.stream.key());
  row.conflict.resolved_at = recorded.metadata.recorded_at;
  out.Put(Key(kRow, place), row.Encode());
  out.Put(ClientPrefix(recorded.event.client_id()).append(place), "");
  out.Put(latest, place);
  std::string count;
  const std::string count_key = CountKey(recorded.event.rule());
  daybook::AppendBigEndian64(count, CountIn(out.Get(count_key)) + 1);
  out.Put(count_key, count);
}

void ConflictProjection::On(const Recorded<events::v1::BeneficiaryPurged>& recorded, ViewWriter& out) {
  Erase(recorded.stream.key(), out);
}

void ConflictProjection::On(const Recorded<events::v1::BeneficiaryMasked>& recorded, ViewWriter& out) {
  Erase(recorded.stream.key(), out);
}

// Without --erase_masked, only the label of BOS's transaction tells of a masking.
void ConflictProjection::On(const Recorded<events::v1::SyncedFromBos>& recorded, ViewWriter& out) {
  if (recorded.metadata.source_change == kMasked) Erase(recorded.stream.key(), out);
}

absl::StatusOr<ConflictPage> ConflictQuery::Page(const ConflictsRequest& request) const {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckLimit(request.limit));
  const std::string prefix = request.client_id.empty() ? std::string(1, kRow) : ClientPrefix(request.client_id);
  const std::uint64_t hash = daybook::Hash64(absl::StrCat("conflicts ", prefix));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string after, internal::DecodeCursor(request.cursor, hash));
  const ReadModel now = model_.Snapshot();
  const std::string begin = after.empty() ? prefix : absl::StrCat(prefix, after, std::string(1, '\0'));
  const auto rows = now.Scan(begin, daybook::store::PrefixEnd(prefix));
  ConflictPage page;
  std::string last;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return page;
    const std::string place(rows->key().substr(prefix.size()));
    if (place.size() != kPlaceSize) return absl::DataLossError("conflicts.v1: a key is damaged");
    DAYBOOK_ASSIGN_OR_RETURN(Conflict conflict, Read(now, place));
    if (!request.may_read(conflict.event.client_id())) continue;
    if (page.items.size() == request.limit) break;
    page.items.push_back(std::move(conflict));
    last = place;
  }
  page.next_cursor = internal::EncodeCursor(hash, last);
  return page;
}

absl::StatusOr<std::uint64_t> ConflictQuery::Count(types::v1::ConflictRule rule) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, model_.Get(CountKey(rule)));
  return CountIn(row);
}

std::string RuleName(types::v1::ConflictRule rule) {
  const std::string& name = types::v1::ConflictRule_Name(rule);
  constexpr std::string_view kPrefix = "CONFLICT_RULE_";
  return name.starts_with(kPrefix) ? absl::AsciiStrToLower(name.substr(kPrefix.size())) : "unspecified";
}

namespace {

// `micros`: 0 = unknown.
std::string TimeText(std::int64_t micros) {
  return micros == 0 ? "" : daybook::FormatTimestamp(daybook::Timestamp::FromMicros(micros));
}

void AppendJson(const Conflict& conflict, std::string& out) {
  const ConflictResolved& event = conflict.event;
  const std::array<std::pair<std::string_view, std::string>, 10> members = {{
      {"resolved_at", daybook::FormatTimestamp(conflict.resolved_at)},
      {"client_id", event.client_id()},
      {"beneficiary_id", conflict.beneficiary_id},
      {"field", event.field()},
      {"bos_value", event.value_at_bos()},
      {"daybook_value", event.value_here()},
      {"winner", event.winner() == types::v1::SIDE_DAYBOOK ? "daybook" : "bos"},
      {"rule", RuleName(event.rule())},
      {"bos_changed_at", TimeText(event.changed_at_bos_us())},
      {"daybook_changed_at", TimeText(event.changed_here_at_us())},
  }};
  out.push_back('{');
  for (const auto& [name, text] : members) {
    out.append("\"").append(name).append("\":");
    if (text.empty()) {
      out.append("null");
    } else {
      AppendJsonString(text, LineSeparators::kRaw, out);
    }
    out.push_back(',');
  }
  out.append(conflict.is_erased ? "\"erased\":true}" : "\"erased\":false}");
}

}  // namespace

void AppendJson(const ConflictPage& page, std::string& out) {
  out.append(R"({"items":[)");
  for (std::size_t i = 0; i < page.items.size(); ++i) {
    if (i > 0) out.push_back(',');
    AppendJson(page.items[i], out);
  }
  internal::AppendNextCursor(page.next_cursor, out);
}

}  // namespace beneficiary
