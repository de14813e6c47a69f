// Debezium's change records in JSON, and the files that they are recorded in.
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/cdc/internal/change_record.h"
#include "daybook/cdc/internal/record_file.h"
#include "daybook/cdc/tests/change_maker.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

struct SampleColumn {
  const char* name;
  cdc::ColumnType type;
  const char* json;
};

constexpr SampleColumn kSampleColumns[] = {
    {"flag", cdc::ColumnType::kBool, "true"},
    {"text", cdc::ColumnType::kText, R"("__debezium_unavailable_value")"},
    {"padded", cdc::ColumnType::kPaddedText, R"("\u00e9 ")"},
    {"digits", cdc::ColumnType::kDecimal, R"("-12.50")"},
    {"binary", cdc::ColumnType::kDecimal, R"("/wE=")"},
    {"number", cdc::ColumnType::kDecimal, "12"},
    {"scaled", cdc::ColumnType::kDecimal, R"({"scale":3,"value":"AQI="})"},
    {"zoned", cdc::ColumnType::kTimestampTz, R"("2026-01-02T03:04:05.6+01:00")"},
    {"micros", cdc::ColumnType::kTimestampMicros, "1700000000000000"},
    {"millis", cdc::ColumnType::kTimestampMillis, "1700000000000"},
    {"date", cdc::ColumnType::kDate, "20000"},
    {"real", cdc::ColumnType::kFloat, "1.5E-7"},
    {"bytes", cdc::ColumnType::kBytes, R"("AAE=")"},
};

// A table with every type of column, and one of the fixtures' tables.
cdc::Catalog SampleCatalog() {
  const cdc::Column id = {"id", cdc::ColumnType::kInt64};
  cdc::Table kinds = {"public.kinds", {id}, {"id"}, {"skipped"}};
  for (const SampleColumn& column : kSampleColumns) {
    kinds.columns.push_back({column.name, column.type, cdc::Nullability::kNull, cdc::Presence::kOptional, 2});
  }
  return cdc::Catalog::Make({kinds, {"public.core_bankaccount", {id}, {"id"}}},
                            {{"kinds", "public.kinds", {}}, {"account", "public.core_bankaccount", {}}})
      .value();
}

// The lines are the topic, the key and the value. An empty key or value is null.
bool ParseChange(const cdc::Catalog& catalog, const cdc::ChangeParserOptions& options, std::string_view input) {
  cdc::Record record = {.topic = TakeLine(input)};
  if (const std::string_view key = TakeLine(input); !key.empty()) {
    record.key = key;
    record.headers = {{"__debezium.newkey", key}, {"__debezium.oldkey", key}};
  }
  if (!input.empty()) record.value = input;
  cdc::ChangeParser parser(&catalog, options);
  absl::Status status;
  for (int pass = 0; pass < 2; ++pass) {  // the parser learns the topic's table, its schema and its column order
    cdc::Change change;
    status = parser.Parse(record, change);
    DAYBOOK_CHECK(status.ok() || absl::IsInvalidArgument(status), status.ToString());
    if (!status.ok() || change.kind != cdc::Change::Kind::kRow) continue;
    cdc::KeyText(change.key);
    DAYBOOK_CHECK(change.operation == cdc::Operation::kDelete ||
                      change.values.size() == catalog.tables().at(change.table).columns.size(),
                  "a row has a value for each column");
  }
  return status.ok();
}

std::string LinesOf(const cdc::Record& record) {
  return absl::StrCat(ToAbsl(record.topic), "\n", ToAbsl(record.key.value_or("")), "\n",
                      ToAbsl(record.value.value_or("")));
}

// Adds the first record of each topic in a recording.
void AddRecorded(const std::string& name, std::vector<std::string>& seeds) {
  const auto file = cdc::RecordFile::Open(DAYBOOK_FIXTURES "/" + name + "/records.ndjson.gz").value();
  std::set<std::string> topics;
  for (cdc::RecordBatch batch; file->Read(100, batch).value();) {
    for (const cdc::Record& record : batch.records()) {
      if (topics.emplace(record.topic).second) seeds.push_back(LinesOf(record));
    }
  }
}

std::vector<std::string> ChangeSeeds() {
  cdc::test::ChangeMaker make;
  std::vector<std::string> seeds = {LinesOf(make.Delete("kinds", 1, 7, "70")), LinesOf(make.End("70", {{"kinds", 1}})),
                                    LinesOf(make.Message("audit", "YW5u", "70"))};
  for (const SampleColumn& column : kSampleColumns) {
    const std::string row = absl::StrCat(R"({"id":1,")", column.name, "\":", column.json, "}");
    seeds.push_back(LinesOf(make.Make({.table = "kinds", .key = R"({"id":1})", .after = row})));
  }
  const auto add = [&](const char* value) {
    seeds.push_back(LinesOf(make.Raw("db.public.kinds", R"({"payload":{"id":1},"schema":{}})", value)));
  };
  add("");
  add(R"({"payload":{"op":"r","after":{"id":1,"binary":"AQI=","micros":1},"source":{"schema":"public","table":"kinds"}},)"
      R"("schema":{"fields":[{"field":"after","fields":[{"field":"micros","name":"io.debezium.time.NanoTimestamp"},)"
      R"({"field":"binary","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"3"}}]}]}})");
  add(R"({"specversion":"1.0","iodebeziumop":"u","iodebeziumtsms":"1","iodebeziumschema":"public",)"
      R"("iodebeziumtable":"kinds","iodebeziumlsn":29,"iodebeziumtransactionid":"7:1","data":{"after":{"id":1}}})");
  AddRecorded("sample", seeds);
  AddRecorded("bos-b", seeds);
  return seeds;
}

bool ParseRecordFile(std::string_view input) {
  const auto file =
      cdc::RecordFile::Open(FileWith("records", input), {.line_bytes_max = 4096, .bad_line_bytes_max = 64});
  if (!file.ok()) return false;
  for (cdc::RecordBatch batch; (*file)->Read(100, batch).value_or(false);) {
    for (const cdc::Record& record : batch.records()) LinesOf(record);  // reads each view
  }
  return (*file)->progress().records > 0;
}

}  // namespace

std::vector<Entry> ChangeRecords() {
  const std::vector<std::string> seeds = ChangeSeeds();
  const std::string line =
      R"({"topic":"t","partition":0,"offset":1,"timestamp":2,"key_base64":"AA==","value":"{}","headers":[["a","b"]]})";
  const std::string kcat =
      R"({"topic":"t","partition":0,"offset":1,"ts":2,"key":null,"payload":{},"headers":["a","b"]})";
  return {{"change", std::bind_front(ParseChange, SampleCatalog(), cdc::ChangeParserOptions()), seeds},
          {"mirrored change",
           std::bind_front(ParseChange, SampleCatalog(), cdc::ChangeParserOptions{.is_mirror = true}), seeds},
          {"file", ParseRecordFile, {line + "\n" + kcat, "[\n" + line + ",\n" + kcat + "]", InUtf16(line)}}};
}

}  // namespace daybook::fuzz
