#include "daybook/cdc/internal/record_file.h"

#include <simdjson.h>
#include <sys/stat.h>

#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/record_text.h"

namespace daybook::cdc {
namespace {

namespace json = simdjson::ondemand;

static_assert(internal::RecordText::kRoomBehind >= simdjson::SIMDJSON_PADDING);

constexpr std::size_t kBatchBytesMax = 4 * 1024 * 1024;

// A stretch of RecordBatch::bytes_, which moves while it grows.
struct Stretch {
  std::size_t begin = 0;
  std::size_t size = 0;
};

struct RawRecord {
  Stretch topic;
  std::int64_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = 0;
  std::optional<Stretch> key;
  std::optional<Stretch> value;
  std::vector<std::pair<Stretch, Stretch>> headers;
};

Stretch Keep(std::string_view text, std::string& bytes) {
  const Stretch stretch{bytes.size(), text.size()};
  bytes.append(text);
  return stretch;
}

absl::Status Bad(std::string_view member, std::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(ToAbsl(member), ": ", ToAbsl(what)));
}

// Text, or null for "no key" and "no value".
absl::Status ReadText(std::string_view member, json::value value, std::string& bytes, std::optional<Stretch>& out) {
  bool null = false;
  if (value.is_null().get(null) == simdjson::SUCCESS && null) return absl::OkStatus();
  std::string_view text;
  if (const auto error = value.get_string().get(text); error != simdjson::SUCCESS) {
    return Bad(member,
               error == simdjson::INCORRECT_TYPE ? "expected a string or null" : simdjson::error_message(error));
  }
  out = Keep(text, bytes);
  return absl::OkStatus();
}

// A key or value. Tools that show JSON as JSON write the object itself.
absl::Status ReadBytes(std::string_view member, json::value value, std::string& bytes, std::optional<Stretch>& out) {
  json::object object;
  std::string_view raw;
  json::json_type type = json::json_type::null;
  if (value.type().get(type) != simdjson::SUCCESS || type != json::json_type::object) {
    return ReadText(member, value, bytes, out);
  }
  if (value.get_object().get(object) != simdjson::SUCCESS || object.raw_json().get(raw) != simdjson::SUCCESS) {
    return Bad(member, "not valid JSON");
  }
  out = Keep(raw, bytes);
  return absl::OkStatus();
}

absl::Status ReadBase64(std::string_view member, json::value value, std::string& bytes, std::optional<Stretch>& out) {
  std::string_view text;
  std::string raw;
  if (value.get_string().get(text) != simdjson::SUCCESS || !absl::Base64Unescape(ToAbsl(text), &raw)) {
    return Bad(member, "expected base64");
  }
  out = Keep(raw, bytes);
  return absl::OkStatus();
}

absl::Status ReadNumber(std::string_view member, json::value value, std::int64_t& out) {
  if (value.get_int64().get(out) != simdjson::SUCCESS) return Bad(member, "expected an integer");
  return absl::OkStatus();
}

// A time that overflows as microseconds counts as unknown.
absl::Status ReadMillis(std::string_view member, json::value value, std::int64_t& out) {
  DAYBOOK_RETURN_IF_ERROR(ReadNumber(member, value, out));
  if (out < INT64_MIN / 1000 || out > INT64_MAX / 1000) out = 0;
  return absl::OkStatus();
}

using HeaderParts = std::optional<Stretch>[2];

// {"key","value"}, as rpk writes a header.
absl::Status ReadHeaderObject(json::object object, std::string& bytes, HeaderParts& parts) {
  for (auto member : object) {
    json::field field;
    if (std::move(member).get(field) != simdjson::SUCCESS) return Bad("headers", "expected [name, value]");
    const json::raw_json_string name = field.key();
    if (name == "key") DAYBOOK_RETURN_IF_ERROR(ReadText("headers", field.value(), bytes, parts[0]));
    if (name == "value") DAYBOOK_RETURN_IF_ERROR(ReadText("headers", field.value(), bytes, parts[1]));
  }
  return absl::OkStatus();
}

absl::Status ReadHeaderPair(json::array pair, std::string& bytes, HeaderParts& parts) {
  std::size_t count = 0;
  for (auto part : pair) {
    json::value text;
    if (count == 2 || std::move(part).get(text) != simdjson::SUCCESS) return Bad("headers", "expected [name, value]");
    DAYBOOK_RETURN_IF_ERROR(ReadText("headers", text, bytes, parts[count++]));
  }
  return absl::OkStatus();
}

// A list of pairs, or of names and values in turn as kcat writes it.
absl::Status ReadHeaders(json::value value, std::string& bytes, RawRecord& record) {
  json::array list;
  bool null = false;
  if (value.is_null().get(null) == simdjson::SUCCESS && null) return absl::OkStatus();
  if (value.get_array().get(list) != simdjson::SUCCESS) return Bad("headers", "expected a list");
  std::optional<Stretch> name;  // that waits for its value
  for (auto element : list) {
    json::value header;
    json::json_type type = json::json_type::null;
    if (std::move(element).get(header) != simdjson::SUCCESS || header.type().get(type) != simdjson::SUCCESS) {
      return Bad("headers", "expected [name, value]");
    }
    HeaderParts parts;
    if (type == json::json_type::array) {
      DAYBOOK_RETURN_IF_ERROR(ReadHeaderPair(header.get_array(), bytes, parts));
    } else if (type == json::json_type::object) {
      DAYBOOK_RETURN_IF_ERROR(ReadHeaderObject(header.get_object(), bytes, parts));
    } else {
      DAYBOOK_RETURN_IF_ERROR(ReadText("headers", header, bytes, parts[1]));
      if (!name) {
        name = parts[1];
        if (name) continue;
      }
      parts[0] = std::exchange(name, std::nullopt);
    }
    if (!parts[0] || name) return Bad("headers", "expected [name, value]");
    record.headers.emplace_back(*parts[0], parts[1].value_or(Stretch{}));
  }
  return name ? Bad("headers", "a name without a value") : absl::OkStatus();
}

// What a line says besides its record's bytes.
struct Seen {
  std::optional<Stretch> topic;
  bool partition = false;
  bool offset = false;
};

// Under the names of this project's recordings or those of kcat -J.
absl::Status ReadMember(json::field& field, std::string& bytes, RawRecord& record, Seen& seen) {
  const json::raw_json_string name = field.key();
  json::value value = field.value();
  if (name == "topic") return ReadText("topic", value, bytes, seen.topic);
  if (name == "partition") {
    seen.partition = true;
    return ReadNumber("partition", value, record.partition);
  }
  if (name == "offset") {
    seen.offset = true;
    return ReadNumber("offset", value, record.offset);
  }
  if (name == "timestamp") return ReadMillis("timestamp", value, record.timestamp_ms);
  if (name == "ts") return ReadMillis("ts", value, record.timestamp_ms);
  if (name == "key") return ReadBytes("key", value, bytes, record.key);
  if (name == "value") return ReadBytes("value", value, bytes, record.value);
  if (name == "payload") return ReadBytes("payload", value, bytes, record.value);
  if (name == "key_base64") return ReadBase64("key_base64", value, bytes, record.key);
  if (name == "value_base64") return ReadBase64("value_base64", value, bytes, record.value);
  if (name == "headers") return ReadHeaders(value, bytes, record);
  return absl::OkStatus();
}

absl::Status ReadRecord(json::parser& parser, simdjson::padded_string_view text, std::string& bytes,
                        RawRecord& record) {
  json::document document;
  json::object object;
  if (const auto error = parser.iterate(text).get(document); error != simdjson::SUCCESS) {
    return absl::InvalidArgumentError(simdjson::error_message(error));
  }
  if (const auto error = document.get_object().get(object); error != simdjson::SUCCESS) {
    return absl::InvalidArgumentError("expected a JSON object");
  }
  Seen seen;
  for (auto member : object) {
    json::field field;
    if (const auto error = std::move(member).get(field); error != simdjson::SUCCESS) {
      return absl::InvalidArgumentError(simdjson::error_message(error));
    }
    DAYBOOK_RETURN_IF_ERROR(ReadMember(field, bytes, record, seen));
  }
  if (!seen.topic || seen.topic->size == 0) return Bad("topic", "missing");
  if (!seen.partition || record.partition < 0 || record.partition > INT32_MAX) return Bad("partition", "missing");
  if (!seen.offset || record.offset < 0) return Bad("offset", "missing");
  const char* rest = nullptr;
  if (document.current_location().get(rest) == simdjson::SUCCESS) {
    return absl::InvalidArgumentError("more than one JSON value on the line");
  }
  record.topic = *seen.topic;
  return absl::OkStatus();
}

}  // namespace

struct RecordFile::Impl {
  std::string path;
  RecordFileOptions options;
  std::unique_ptr<internal::RecordText> text;
  json::parser parser;
  std::vector<RawRecord> raw;
  RecordFileProgress progress;
};

RecordFile::RecordFile(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RecordFile::~RecordFile() = default;

absl::StatusOr<std::unique_ptr<RecordFile>> RecordFile::Open(const std::string& path, RecordFileOptions options) {
  auto impl = std::make_unique<Impl>();
  impl->path = path;
  impl->options = options;
  DAYBOOK_ASSIGN_OR_RETURN(
      impl->text, internal::RecordText::Open(
                      path, {.piece_bytes_max = options.line_bytes_max, .head_bytes_max = options.bad_line_bytes_max}));
  struct stat info = {};
  if (::stat(path.c_str(), &info) == 0) impl->progress.bytes_total = static_cast<std::uint64_t>(info.st_size);
  return std::unique_ptr<RecordFile>(new RecordFile(std::move(impl)));
}

absl::StatusOr<bool> RecordFile::Read(std::size_t lines_max, RecordBatch& batch) {
  batch.records_.clear();
  batch.bad_lines_.clear();
  batch.bytes_.clear();
  impl_->raw.clear();
  std::size_t pieces = 0;
  for (; pieces < lines_max && batch.bytes_.size() < kBatchBytesMax; ++pieces) {
    internal::RecordPiece piece;
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, impl_->text->Next(piece));
    if (!more) break;
    const std::string_view text = piece.text;
    if (text.find_first_not_of(" \t\r") == std::string_view::npos) continue;
    RawRecord raw;
    const std::size_t mark = batch.bytes_.size();
    const absl::Status status =
        piece.too_long ? absl::OutOfRangeError(absl::StrCat("longer than ", impl_->options.line_bytes_max, " bytes"))
                       : ReadRecord(impl_->parser,
                                    simdjson::padded_string_view(text.data(), text.size(),
                                                                 text.size() + simdjson::SIMDJSON_PADDING),
                                    batch.bytes_, raw);
    if (status.ok()) {
      impl_->raw.push_back(std::move(raw));
      continue;
    }
    batch.bytes_.resize(mark);
    batch.bad_lines_.push_back({piece.line, std::string(text.substr(0, impl_->options.bad_line_bytes_max)),
                                Annotate(status, absl::StrCat(impl_->path, ":", piece.line))});
  }
  impl_->progress.lines = impl_->text->lines();
  impl_->progress.bytes_read = impl_->text->bytes_read();
  const auto view = [&batch](const Stretch& s) { return std::string_view(batch.bytes_).substr(s.begin, s.size); };
  for (const RawRecord& raw : impl_->raw) {
    Record& record = batch.records_.emplace_back();
    record.topic = view(raw.topic);
    record.partition = static_cast<std::int32_t>(raw.partition);
    record.offset = raw.offset;
    record.timestamp_ms = raw.timestamp_ms;
    if (raw.key) record.key = view(*raw.key);
    if (raw.value) record.value = view(*raw.value);
    for (const auto& [name, value] : raw.headers) record.headers.push_back({view(name), view(value)});
  }
  impl_->progress.records += batch.records_.size();
  return pieces > 0;
}

RecordFileProgress RecordFile::progress() const { return impl_->progress; }

}  // namespace daybook::cdc
