#include "daybook/cdc/internal/change_record.h"

#include <simdjson.h>

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/hex.h"
#include "daybook/base/internal/shape.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/cdc/internal/column_reader.h"
#include "daybook/cdc/internal/column_text.h"
#include "daybook/cdc/internal/likely_cause.h"
#include "daybook/cdc/internal/misread.h"
#include "daybook/cdc/internal/padded_copy.h"

namespace daybook::cdc {
namespace {

namespace json = simdjson::ondemand;
using internal::ColumnForms;
using internal::Misread;

constexpr std::string_view kNewKeyHeader = "__debezium.newkey";
constexpr std::string_view kOldKeyHeader = "__debezium.oldkey";
// Debezium nests at most two, and each one takes a stack frame.
constexpr int kPayloadDepthMax = 8;

// The transaction part of "txid:lsn". Ids that are no numbers (other connectors) are hashed; the top bit keeps the two
// kinds apart.
std::uint64_t TransactionNumber(std::string_view id) {
  const std::string_view head = id.substr(0, id.find(':'));
  std::uint64_t number = 0;
  if (absl::SimpleAtoi(ToAbsl(head), &number) && number < (std::uint64_t{1} << 63)) return number;
  return Hash64(head) | (std::uint64_t{1} << 63);
}

SnapshotPhase PhaseOf(std::string_view text) {
  if (text == "false" || text.empty()) return SnapshotPhase::kNone;
  if (text == "first") return SnapshotPhase::kFirst;
  if (text == "last") return SnapshotPhase::kLast;
  if (text == "incremental") return SnapshotPhase::kIncremental;
  return SnapshotPhase::kRead;
}

// What the envelope's own members say, before they are made a Change.
struct Envelope {
  std::string operation;
  bool has_source = false;
  bool has_values = false;   // `after` was an object
  bool values_read = false;  // and is decoded into Change::values by the hinted table
  bool has_tables_changed = false;
  bool has_time = false;
  bool has_others = false;   // members that no kind of record here has
  bool schema_late = false;  // the schema came behind the row that it describes
  std::string schema_name;
  std::string table_name;
  std::string snapshot;
  std::string connector;
  std::string version;
  std::string database;
  std::optional<std::uint64_t> lsn;
  std::optional<std::uint64_t> committed_before;
  std::optional<std::int64_t> time_ms;
  std::optional<std::int64_t> time_us;
  std::optional<std::string> transaction;
  std::int64_t collection_order = 0;
  // Transaction records.
  std::string status;
  std::string id;
  bool has_counts = false;
  // CloudEvents.
  bool is_cloud_event = false;
};

// A time that no event can carry counts as absent, like one that is not a number.
std::int64_t CommitMicros(const Envelope& envelope) {
  constexpr std::int64_t kYear10000Micros = 253'402'300'800'000'000;
  const std::int64_t micros =
      envelope.time_us ? *envelope.time_us
                       : internal::MicrosFromNumber(envelope.time_ms.value_or(0), internal::TimeUnit::kMillis);
  return micros > -kYear10000Micros && micros < kYear10000Micros ? micros : 0;
}

// The first element of Debezium's `sequence`, ["end of the last commit","lsn"] as text. nullopt: null, or not that.
std::optional<std::uint64_t> FirstOfSequence(std::string_view text) {
  if (text.substr(0, 2) != "[\"") return std::nullopt;
  text.remove_prefix(2);
  std::uint64_t first = 0;
  if (!absl::SimpleAtoi(ToAbsl(text.substr(0, text.find('"'))), &first)) return std::nullopt;
  return first;
}

// Content of a logical message: in base64, unless it is hexadecimal (binary.handling.mode) and only that makes text.
std::string MessageContent(std::string_view text) {
  std::string content;
  if (!absl::Base64Unescape(ToAbsl(text), &content) && !absl::WebSafeBase64Unescape(ToAbsl(text), &content)) {
    content.clear();
  }
  if (!content.empty() && IsValidUtf8(content)) return content;
  const std::optional<std::string> bytes = daybook::internal::DecodeHex(text);
  return bytes && IsValidUtf8(*bytes) ? *bytes : content;
}

}  // namespace

struct ChangeParser::Impl {
  Impl(const Catalog* c, ChangeParserOptions o) : catalog(c), is_mirror(o.is_mirror) {
    column_order.resize(catalog->tables().size());
  }

  absl::Status ParseValue(const Record& record, Change& change);
  int TableOfEnvelope(std::string_view topic, int hint);
  absl::Status ReadAgainWithoutRow(simdjson::padded_string_view text, Change& change);
  absl::Status ReadEnvelope(json::object object, int table, int depth, Change& change);
  absl::Status ReadEnvelopeMember(json::field& field, int table, Change& change, bool& known);
  absl::Status ReadPayload(json::value value, int table, int depth, Change& change);
  absl::Status ReadCloudEventMember(json::field& field, int table, Change& change);
  absl::Status ReadSource(json::value value);
  absl::Status ReadTransactionBlock(json::value value);
  absl::Status ReadMessage(json::value value, Change& change);
  absl::Status ReadCounts(json::value value, Change& change);
  absl::Status ReadRow(json::object row, int table, Change& change);
  absl::Status ReadSchema(json::value value);
  absl::Status ReadKey(std::string_view text, std::string_view place, int table, std::string& out);
  absl::Status ReadKeyObject(json::object object, std::string_view place, int table, int depth, std::string& out);
  absl::Status Finish(const Record& record, Change& change);
  absl::Status FinishRow(const Record& record, Change& change);
  absl::Status FinishTransaction(Change& change);
  absl::Status FinishWithoutOperation(const Record& record, Change& change);
  absl::Status FinishOtherTable(const Record& record, Change& change);
  absl::Status ParseTombstone(const Record& record, Change& change);
  int TableOfTopic(std::string_view topic) const;

  const Catalog* catalog;
  const bool is_mirror;
  internal::ColumnReader columns;
  simdjson::ondemand::parser parser;
  simdjson::ondemand::parser key_parser;
  internal::PaddedCopy value_copy;
  internal::PaddedCopy key_copy;
  Envelope envelope;
  StringMap<int> table_of_topic;               // learned from `source`; saves a second pass over the record
  std::vector<std::vector<int>> column_order;  // per table: the column last seen at each place of a row
  absl::flat_hash_map<std::uint64_t, ColumnForms> forms_by_schema;  // by the hash of its text
  std::vector<bool> seen;
  std::string collection;
};

absl::Status ChangeParser::Impl::ReadRow(json::object row, int table_index, Change& change) {
  const Table& table = catalog->tables()[static_cast<std::size_t>(table_index)];
  std::vector<int>& order = column_order[static_cast<std::size_t>(table_index)];
  change.values.assign(table.columns.size(), Value());
  change.placeholders.clear();
  change.unknown_columns = 0;
  change.mismatch.clear();
  seen.assign(table.columns.size(), false);
  const auto is_tolerated = [&](const Column& column) {
    return is_mirror && std::count(table.primary_key.begin(), table.primary_key.end(), column.name) == 0;
  };
  std::size_t place = 0;
  for (auto member : row) {
    json::field field;
    DAYBOOK_CDC_JSON("row", std::move(member).get(field));
    const json::raw_json_string name = field.key();
    int index = place < order.size() ? order[place] : -1;
    if (index < 0 || !(name == std::string_view(table.columns[static_cast<std::size_t>(index)].name))) {
      index = -1;
      for (std::size_t i = 0; i < table.columns.size() && index < 0; ++i) {
        if (name == std::string_view(table.columns[i].name)) index = static_cast<int>(i);
      }
      if (order.size() <= place && place < 1024) order.resize(place + 1, -1);
      if (place < order.size()) order[place] = index;
    }
    ++place;
    if (index < 0) {
      const auto is_named = [&name](const std::string& skipped) { return name == std::string_view(skipped); };
      if (std::any_of(table.skipped_columns.begin(), table.skipped_columns.end(), is_named)) continue;
      ++change.unknown_columns;
      if (!is_mirror) continue;
      std::string_view unknown;
      DAYBOOK_CDC_JSON("row", field.unescaped_key().get(unknown));
      change.mismatch = absl::StrCat(table.name, ".", ToAbsl(unknown), ": unknown column");
      continue;
    }
    seen[static_cast<std::size_t>(index)] = true;
    bool is_left_out = false;
    const auto at = static_cast<std::size_t>(index);
    if (auto status = columns.Read(field.value(), table.columns[at], change.values[at], is_left_out); !status.ok()) {
      if (!is_tolerated(table.columns[at])) return Annotate(status, "after");
      change.mismatch = absl::StrCat(table.name, ".", status.message());
    }
    if (is_left_out) change.placeholders.push_back(index);
  }
  for (std::size_t i = 0; i < seen.size(); ++i) {
    const Column& column = table.columns[i];
    if (seen[i] || column.presence != Presence::kMandatory) continue;
    if (!is_tolerated(column)) return Misread(absl::StrCat("after.", column.name), "a mandatory column is missing");
    change.mismatch = absl::StrCat(table.name, ".", column.name, ": missing column");
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadSource(json::value value) {
  json::object source;
  if (value.get_object().get(source) != simdjson::SUCCESS) {
    std::string_view text;
    if (value.get_string().get(text) == simdjson::SUCCESS) return absl::OkStatus();  // a CloudEvent's own attribute
    return Misread("source", "expected an object");
  }
  envelope.has_source = true;
  for (auto member : source) {
    json::field field;
    DAYBOOK_CDC_JSON("source", std::move(member).get(field));
    const json::raw_json_string name = field.key();
    std::string_view text;
    if (name == "schema") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.schema_name = std::string(text);
    } else if (name == "table") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.table_name = std::string(text);
    } else if (name == "connector") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.connector = std::string(text);
    } else if (name == "version") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.version = std::string(text);
    } else if (name == "db") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.database = std::string(text);
    } else if (name == "sequence") {
      if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.committed_before = FirstOfSequence(text);
    } else if (name == "lsn") {
      std::uint64_t lsn = 0;
      if (field.value().get_uint64().get(lsn) == simdjson::SUCCESS) envelope.lsn = lsn;
    } else if (name == "ts_ms" || name == "ts_us") {
      std::int64_t time = 0;
      if (field.value().get_int64().get(time) == simdjson::SUCCESS) {
        (name == "ts_ms" ? envelope.time_ms : envelope.time_us) = time;
      }
    } else if (name == "snapshot") {
      bool flag = false;  // older connectors: true, false
      if (field.value().get_bool().get(flag) == simdjson::SUCCESS) {
        envelope.snapshot = flag ? "true" : "false";
      } else if (field.value().get_string().get(text) == simdjson::SUCCESS) {
        envelope.snapshot = std::string(text);
      }
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadTransactionBlock(json::value value) {
  bool null = false;
  DAYBOOK_CDC_JSON("transaction", value.is_null().get(null));
  if (null) return absl::OkStatus();
  json::object block;
  if (value.get_object().get(block) != simdjson::SUCCESS) return Misread("transaction", "expected an object");
  for (auto member : block) {
    json::field field;
    DAYBOOK_CDC_JSON("transaction", std::move(member).get(field));
    const json::raw_json_string name = field.key();
    if (name == "id") {
      std::string_view id;
      if (field.value().get_string().get(id) != simdjson::SUCCESS) return Misread("transaction.id", "expected text");
      envelope.transaction = std::string(id);
    } else if (name == "data_collection_order") {
      if (field.value().get_int64().get(envelope.collection_order) != simdjson::SUCCESS) {
        return Misread("transaction.data_collection_order", "expected an integer");
      }
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadMessage(json::value value, Change& change) {
  json::object message;
  std::string_view prefix;
  std::string_view content;
  if (value.get_object().get(message) != simdjson::SUCCESS) return absl::OkStatus();  // another connector's own word
  if (message["prefix"].get_string().get(prefix) != simdjson::SUCCESS) return absl::OkStatus();
  change.message_prefix = std::string(prefix);
  if (message["content"].get_string().get(content) != simdjson::SUCCESS) return absl::OkStatus();
  change.message_content = MessageContent(content);
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadCounts(json::value value, Change& change) {
  bool null = false;
  DAYBOOK_CDC_JSON("data_collections", value.is_null().get(null));
  envelope.has_counts = true;
  if (null) return absl::OkStatus();
  json::array list;
  if (value.get_array().get(list) != simdjson::SUCCESS) return Misread("data_collections", "expected a list");
  for (auto element : list) {
    json::object entry;
    std::string_view collection;
    std::int64_t count = 0;
    if (element.get_object().get(entry) != simdjson::SUCCESS ||
        entry["data_collection"].get_string().get(collection) != simdjson::SUCCESS ||
        entry["event_count"].get_int64().get(count) != simdjson::SUCCESS) {
      return Misread("data_collections", "expected {data_collection, event_count}");
    }
    change.event_counts.emplace_back(std::string(collection), count);
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadSchema(json::value value) {
  json::object object;
  if (value.get_object().get(object) != simdjson::SUCCESS) return absl::OkStatus();  // null: nothing to learn
  std::string_view raw;
  DAYBOOK_CDC_JSON("schema", object.raw_json().get(raw));
  const std::uint64_t hash = Hash64(raw);
  auto found = forms_by_schema.find(hash);
  if (found == forms_by_schema.end()) {
    DAYBOOK_ASSIGN_OR_RETURN(ColumnForms learned, internal::ReadColumnForms(raw));
    if (forms_by_schema.size() > 4096) forms_by_schema.clear();  // schemas change a few times in a table's life
    found = forms_by_schema.emplace(hash, std::move(learned)).first;
  }
  envelope.schema_late = envelope.has_values && columns.forms() != &found->second;
  columns.set_forms(&found->second);
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadPayload(json::value value, int table, int depth, Change& change) {
  json::object object;
  if (value.get_object().get(object) != simdjson::SUCCESS) {
    bool null = false;
    envelope.has_others = value.is_null().get(null) != simdjson::SUCCESS || !null;  // null: as a tombstone
    return absl::OkStatus();
  }
  if (depth == kPayloadDepthMax) return Misread("payload", "nested too deeply");
  return ReadEnvelope(object, table, depth + 1, change);
}

absl::Status ChangeParser::Impl::ReadCloudEventMember(json::field& field, int table, Change& change) {
  const json::raw_json_string name = field.key();
  std::string_view text;
  if (name == "data") return ReadPayload(field.value(), table, 0, change);
  if (name == "iodebeziumop") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.operation = std::string(text);
  } else if (name == "iodebeziumschema") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.schema_name = std::string(text);
  } else if (name == "iodebeziumtable") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.table_name = std::string(text);
    envelope.has_source = true;
  } else if (name == "iodebeziumversion") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.version = std::string(text);
  } else if (name == "iodebeziumdb") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.database = std::string(text);
  } else if (name == "iodebeziumsequence") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.committed_before = FirstOfSequence(text);
  } else if (name == "iodebeziumsnapshot") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.snapshot = std::string(text);
  } else if (name == "iodebeziumlsn" || name == "iodebeziumtsms" ||
             name == "iodebeziumtransactiondatacollectionorder") {
    std::string_view raw;  // CloudEvents has only 32-bit integers, so these come as text or as numbers
    std::int64_t number = 0;
    json::value value = field.value();
    if (value.get_int64().get(number) != simdjson::SUCCESS &&
        (value.get_string().get(raw) != simdjson::SUCCESS || !absl::SimpleAtoi(ToAbsl(raw), &number))) {
      return absl::OkStatus();
    }
    if (name == "iodebeziumlsn") envelope.lsn = static_cast<std::uint64_t>(number);
    if (name == "iodebeziumtsms") envelope.time_ms = number;
    if (name == "iodebeziumtransactiondatacollectionorder") envelope.collection_order = number;
  } else if (name == "iodebeziumtransactionid") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.transaction = std::string(text);
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadEnvelopeMember(json::field& field, int table, Change& change, bool& known) {
  const json::raw_json_string name = field.key();
  known = true;
  if (name == "after") {
    json::object row;
    if (field.value().get_object().get(row) != simdjson::SUCCESS) return absl::OkStatus();
    envelope.has_values = true;
    if (table < 0) return absl::OkStatus();
    envelope.values_read = true;
    return ReadRow(row, table, change);
  }
  std::string_view text;
  if (name == "source") return ReadSource(field.value());
  if (name == "transaction") return ReadTransactionBlock(field.value());
  if (name == "data_collections") return ReadCounts(field.value(), change);
  if (name == "message") return ReadMessage(field.value(), change);
  if (name == "op") {
    if (field.value().get_string().get(text) != simdjson::SUCCESS) return Misread("op", "expected text");
    envelope.operation = std::string(text);
  } else if (name == "status") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.status = std::string(text);
  } else if (name == "id") {
    if (field.value().get_string().get(text) == simdjson::SUCCESS) envelope.id = std::string(text);
  } else if (name == "ddl" || name == "tableChanges") {
    envelope.has_tables_changed = true;
  } else if (name == "ts_ms" || name == "ts_us" || name == "ts_ns") {
    envelope.has_time = true;
  } else {
    known = false;
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadEnvelope(json::object object, int table, int depth, Change& change) {
  for (auto member : object) {
    json::field field;
    DAYBOOK_CDC_JSON("", std::move(member).get(field));
    const json::raw_json_string name = field.key();
    if (name == "schema") {
      DAYBOOK_RETURN_IF_ERROR(ReadSchema(field.value()));
    } else if (name == "payload") {
      DAYBOOK_RETURN_IF_ERROR(ReadPayload(field.value(), table, depth, change));
    } else if (depth == 0 && name == "specversion") {
      envelope.is_cloud_event = true;
    } else {
      bool known = false;
      DAYBOOK_RETURN_IF_ERROR(ReadEnvelopeMember(field, table, change, known));
      envelope.has_others = envelope.has_others || !known;
      if (!known && depth == 0) DAYBOOK_RETURN_IF_ERROR(ReadCloudEventMember(field, table, change));
    }
  }
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadKeyObject(json::object object, std::string_view place, int table, int depth,
                                               std::string& out) {
  const std::vector<int>& key_columns = catalog->key_columns(table);
  const Table& schema = catalog->tables()[static_cast<std::size_t>(table)];
  std::vector<Value> parts(key_columns.size());
  std::size_t members = 0;
  for (auto member : object) {
    ++members;
    json::field field;
    DAYBOOK_CDC_JSON(place, std::move(member).get(field));
    const json::raw_json_string name = field.key();
    if (json::object inner;  // key columns can have these names too
        (name == "payload" || name == "schema") && field.value().get_object().get(inner) == simdjson::SUCCESS) {
      if (name == "schema") continue;
      if (depth == kPayloadDepthMax) return Misread(place, "nested too deeply");
      return ReadKeyObject(inner, place, table, depth + 1, out);
    }
    for (std::size_t i = 0; i < key_columns.size(); ++i) {
      const Column& column = schema.columns[static_cast<std::size_t>(key_columns[i])];
      if (!(name == std::string_view(column.name))) continue;
      bool is_left_out = false;
      if (absl::Status s = columns.Read(field.value(), column, parts[i], is_left_out); !s.ok()) {
        return Annotate(s, place);
      }
    }
  }
  for (std::size_t i = 0; i < key_columns.size(); ++i) {
    if (IsNull(parts[i])) {
      return Misread(place, absl::StrCat("key column ", schema.columns[static_cast<std::size_t>(key_columns[i])].name,
                                         " is missing"));
    }
  }
  if (is_mirror && members > parts.size()) return Misread(place, "has more columns than the declared primary key");
  out.clear();
  for (const Value& part : parts) AppendKeyPart(part, out);
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::ReadKey(std::string_view text, std::string_view place, int table, std::string& out) {
  json::document document;
  json::object object;
  if (key_parser.iterate(key_copy.Of(text)).get(document) != simdjson::SUCCESS) {
    return Misread(place, internal::LikelyCause(text));
  }
  if (document.get_object().get(object) != simdjson::SUCCESS) {
    return Misread(place, absl::StrCat("expected an object: ", internal::LikelyCause(text)));
  }
  return ReadKeyObject(object, place, table, 0, out);
}

absl::Status ChangeParser::Impl::FinishTransaction(Change& change) {
  const std::string_view id = envelope.id;
  change.transaction = TransactionNumber(id);
  const std::size_t colon = id.find(':');
  std::uint64_t lsn = 0;
  if (colon != std::string_view::npos && absl::SimpleAtoi(ToAbsl(id.substr(colon + 1)), &lsn)) change.lsn = lsn;
  if (envelope.status == "BEGIN") {
    change.ignored = "transaction begin";
    return absl::OkStatus();
  }
  if (envelope.status != "END")
    return Misread("status", absl::StrCat("neither BEGIN nor END: ", ShapeOf(envelope.status)));
  change.kind = Change::Kind::kTransactionEnd;
  return absl::OkStatus();
}

absl::Status ChangeParser::Impl::FinishRow(const Record& record, Change& change) {
  change.kind = Change::Kind::kRow;
  change.lsn = envelope.lsn;
  change.committed_before = envelope.committed_before;
  change.snapshot = PhaseOf(envelope.snapshot);
  const std::string& op = envelope.operation;
  if (op == "c") change.operation = Operation::kCreate;
  if (op == "u") change.operation = Operation::kUpdate;
  if (op == "d") change.operation = Operation::kDelete;
  if (op == "r") change.operation = Operation::kSnapshotRead;
  if (op != "r" && !change.lsn) return Misread("source.lsn", "missing, and only snapshot records may lack it");
  if (op == "d") {
    if (!record.key) return Misread("key", "null in a delete");
    DAYBOOK_RETURN_IF_ERROR(ReadKey(*record.key, "key", change.table, change.key));
  } else {
    if (!envelope.values_read) return Misread("after", "expected an object");
    // If the source has another primary key than the catalog, different rows could overwrite each other.
    if (is_mirror) DAYBOOK_RETURN_IF_ERROR(ReadKey(record.key.value_or("{}"), "key", change.table, change.key));
    change.key.clear();
    for (const int column : catalog->key_columns(change.table)) {
      AppendKeyPart(change.values[static_cast<std::size_t>(column)], change.key);
    }
  }
  for (const RecordHeader& header : record.headers) {
    if (op == "d" && header.name == kNewKeyHeader) {
      DAYBOOK_RETURN_IF_ERROR(ReadKey(header.value, kNewKeyHeader, change.table, change.new_key.emplace()));
    } else if (op == "c" && header.name == kOldKeyHeader) {
      DAYBOOK_RETURN_IF_ERROR(ReadKey(header.value, kOldKeyHeader, change.table, change.old_key.emplace()));
    }
  }
  return absl::OkStatus();
}

// The kinds of record that are no changes, and are ignored; the same whatever came before. All others are errors.
absl::Status ChangeParser::Impl::FinishWithoutOperation(const Record& record, Change& change) {
  if (!envelope.status.empty() && !envelope.id.empty() && envelope.has_counts) return FinishTransaction(change);
  if (envelope.has_tables_changed && envelope.has_source) {
    change.ignored = "schema change";
    return absl::OkStatus();
  }
  const bool is_empty = !envelope.has_others && !envelope.has_source && !envelope.has_values && envelope.id.empty() &&
                        envelope.status.empty() && !envelope.has_tables_changed;
  if (!is_empty) return Misread("op", absl::StrCat("missing: ", internal::LikelyCause(*record.value)));
  change.ignored = envelope.has_time ? "heartbeat" : "tombstone";  // the latter inside a schema
  return absl::OkStatus();
}

// Of a table that is not captured, unless it is a captured one under another name.
absl::Status ChangeParser::Impl::FinishOtherTable(const Record& record, Change& change) {
  collection.assign(envelope.schema_name).append(1, '.').append(envelope.table_name);
  const int by_topic = TableOfTopic(record.topic);
  if (by_topic >= 0) {
    return Misread("source.table",
                   absl::StrCat(collection, " is not captured, but its topic is that of ",
                                catalog->tables()[static_cast<std::size_t>(by_topic)].name,
                                ". If it is a partition of it, set publish_via_partition_root = true for the "
                                "publication"));
  }
  for (const Table& table : catalog->tables()) {
    const bool is_partition = internal::LooksLikePartition(collection, table.name);
    if (!is_partition && !(internal::HasRelatedName(collection, table.name) && internal::HasRowOf(table, record))) {
      continue;
    }
    return Misread("source.table",
                   absl::StrCat(collection, " is not captured and looks like ", table.name,
                                " under another name. If it is a partition of it, set publish_via_partition_root = "
                                "true for the publication"));
  }
  change.ignored = "table not captured";
  return absl::OkStatus();
}

// The captured table whose records a topic "prefix.schema.table" carries; -1 = none.
int ChangeParser::Impl::TableOfTopic(std::string_view topic) const {
  const std::size_t table = topic.rfind('.');
  if (table == std::string_view::npos || table == 0) return -1;
  const std::size_t schema = topic.rfind('.', table - 1);
  return catalog->FindTable(schema == std::string_view::npos ? topic : topic.substr(schema + 1));
}

absl::Status ChangeParser::Impl::ParseTombstone(const Record& record, Change& change) {
  change.ignored = "tombstone";
  change.table = TableOfTopic(record.topic);
  if (change.table < 0 || !record.key) return absl::OkStatus();
  return ReadKey(*record.key, "key", change.table, change.key);
}

absl::Status ChangeParser::Impl::Finish(const Record& record, Change& change) {
  change.source_time_us = CommitMicros(envelope);
  change.database = envelope.database;
  change.connector_version = envelope.version;
  if (envelope.transaction) {
    change.mark = TransactionMark{TransactionNumber(*envelope.transaction), envelope.collection_order};
  }
  const std::string& op = envelope.operation;
  change.kind = Change::Kind::kIgnored;
  if (op.empty()) return FinishWithoutOperation(record, change);
  if (!envelope.connector.empty() && envelope.connector != "postgresql") {
    return Misread("source.connector", internal::UnsupportedConnector(envelope.connector));
  }
  if (op == "m") {
    change.kind = Change::Kind::kMessage;
    return absl::OkStatus();
  }
  if (!envelope.has_source || envelope.table_name.empty()) {
    return Misread("source.table", absl::StrCat("missing: ", internal::LikelyCause(*record.value)));
  }
  if (change.table < 0) return FinishOtherTable(record, change);
  if (op == "t") {
    change.kind = Change::Kind::kTruncate;
    change.operation = Operation::kDelete;
    change.lsn = envelope.lsn;
    return absl::OkStatus();
  }
  if (op != "c" && op != "u" && op != "d" && op != "r")
    return Misread("op", absl::StrCat("unknown operation ", ShapeOf(op)));
  return FinishRow(record, change);
}

absl::Status ChangeParser::Impl::ReadAgainWithoutRow(simdjson::padded_string_view text, Change& change) {
  envelope = Envelope();
  change.event_counts.clear();
  json::document document;
  json::object object;
  DAYBOOK_CDC_JSON("", parser.iterate(text).get(document));
  DAYBOOK_CDC_JSON("", document.get_object().get(object));
  return ReadEnvelope(object, -1, 0, change);
}

// `hint`: the table that the topic had before, usually right.
int ChangeParser::Impl::TableOfEnvelope(std::string_view topic, int hint) {
  if (envelope.table_name.empty()) return -1;
  collection.assign(envelope.schema_name).append(1, '.').append(envelope.table_name);
  if (hint >= 0 && catalog->tables()[static_cast<std::size_t>(hint)].name == collection) return hint;
  const int table = catalog->FindTable(collection);
  if (table >= 0 && table_of_topic.size() < 10'000) table_of_topic[std::string(topic)] = table;
  return table;
}

absl::Status ChangeParser::Impl::ParseValue(const Record& record, Change& change) {
  const auto hint = table_of_topic.find(record.topic);
  int table = hint == table_of_topic.end() ? -1 : hint->second;
  const simdjson::padded_string_view text = value_copy.Of(*record.value);
  columns.set_forms(nullptr);
  for (int pass = 0; pass < 3; ++pass) {
    envelope = Envelope();
    change.event_counts.clear();
    json::document document;
    json::object object;
    if (parser.iterate(text).get(document) != simdjson::SUCCESS ||
        document.get_object().get(object) != simdjson::SUCCESS) {
      return Misread("", absl::StrCat("not a change event: ", internal::LikelyCause(*record.value)));
    }
    const absl::Status read = ReadEnvelope(object, table, 0, change);
    // Even if a column was bad: whose record it is decides what becomes of it, and `source` follows `after`.
    if (!read.ok() && table >= 0 && !ReadAgainWithoutRow(text, change).ok()) {
      change.table = table;
      return read;
    }
    const int actual = TableOfEnvelope(record.topic, table);
    change.table = actual;
    if (!read.ok() && actual == table && !envelope.schema_late) {
      if (envelope.transaction) {
        change.mark = TransactionMark{TransactionNumber(*envelope.transaction), envelope.collection_order};
      }
      return read;
    }
    if (!read.ok() && table < 0) return read;
    if (actual < 0 || !envelope.has_values || (actual == table && !envelope.schema_late)) break;
    table = actual;  // the topic's usual table is not this record's
  }
  return Finish(record, change);
}

ChangeParser::ChangeParser(const Catalog* catalog, ChangeParserOptions options)
    : impl_(std::make_unique<Impl>(catalog, options)) {}
ChangeParser::~ChangeParser() = default;

absl::Status ChangeParser::Parse(const Record& record, Change& change) {
  change.kind = Change::Kind::kIgnored;
  change.ignored = {};
  change.table = -1;
  change.mark.reset();
  change.source_time_us = 0;
  change.database.clear();
  change.connector_version.clear();
  change.snapshot = SnapshotPhase::kNone;
  change.new_key.reset();
  change.old_key.reset();
  change.lsn.reset();
  change.committed_before.reset();
  change.unknown_columns = 0;
  change.mismatch.clear();
  change.transaction = 0;
  change.message_prefix.clear();
  change.message_content.clear();
  absl::Status status = record.value ? impl_->ParseValue(record, change) : impl_->ParseTombstone(record, change);
  if (status.ok()) return status;
  return Annotate(status, absl::StrCat(ToAbsl(record.topic), "[", record.partition, "]@", record.offset));
}

}  // namespace daybook::cdc
