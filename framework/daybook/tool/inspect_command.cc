#include "daybook/tool/inspect_command.h"

#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/files.h"
#include "daybook/tool/plain_text.h"
#include "daybook/tool/progress.h"

namespace daybook::tool {

namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr char kInspectUsage[] =
    R"(usage: daybook inspect SERVICE [--json]

Shows what a service has stored: logs, streams, read models, inputs, sizes. SERVICE is the --admin_address of a running
service, the data directory of a stopped one, or a backup.

  daybook inspect 127.0.0.1:9091
  daybook inspect /var/lib/payees --json

It reads the index of each log, which takes about one second per million events.
)";

// When the event at this position was recorded.
absl::StatusOr<std::string> RecordedAt(const store::RocksEventReader& log, Position position) {
  const std::unique_ptr<store::EventCursor> event = log.ReadAll(position);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, event->Next());
  if (!found) return "";
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(event->event().envelope));
  return FormatTimestamp(metadata.recorded_at);
}

void AddRows(const store::StoredRows& rows, json::object& shown) {
  json::array aggregates;
  for (const store::StreamCount& one : rows.streams) {
    aggregates.push_back({{"type", one.category}, {"streams", one.streams}, {"events", one.events}});
  }
  shown["aggregates"] = std::move(aggregates);
  json::array inputs;
  for (const store::InputPosition& input : rows.inputs) {
    if (input.source == "daybook.cursor_secret") continue;  // a key, and this output is often shared
    // A listener's rows include its dead letters, with the data of their events.
    const bool is_private = input.source.starts_with("daybook.listener/");
    inputs.push_back(
        {{"source", absl::CHexEscape(input.source)},
         {"position", is_private ? absl::StrCat("(", input.value.size(), " bytes)") : absl::CHexEscape(input.value)}});
  }
  shown["inputs"] = std::move(inputs);
  shown["deadlines"] = rows.deadlines;
  if (rows.deadlines > 0) shown["next_deadline"] = FormatTimestamp(rows.next_deadline);
}

// Adds what can be read. An error says why something is missing.
absl::Status InspectLog(const fs::path& path, json::object& shown) {
  std::vector<absl::Status> faults;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<store::RocksEventReader> log, OpenLog(path, &faults));
  const json::object head = {{"kind", "events"},
                             {"format", log->format()},
                             {"partition", log->partition().value()},
                             {"writer_epoch", log->epoch().value()},
                             {"events", log->end().value()}};
  shown.insert(head.begin(), head.end());
  if (log->end() != Position()) {
    const absl::StatusOr<std::string> first = RecordedAt(*log, Position(1));
    const absl::StatusOr<std::string> last = RecordedAt(*log, log->end());
    if (first.ok() && last.ok()) {
      shown["first_recorded_at"] = *first;
      shown["last_recorded_at"] = *last;
    } else {
      faults.push_back(first.ok() ? last.status() : first.status());
    }
  }
  const absl::StatusOr<store::StoredRows> rows = log->CountRows();
  if (rows.ok()) {
    AddRows(*rows, shown);
  } else {
    faults.push_back(rows.status());
  }
  return faults.empty() ? absl::OkStatus() : faults.front();
}

absl::Status InspectTables(const fs::path& path, bool has_models, json::object& shown) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<store::KeyValue> store, store::ReadRocksKeyValue(path.string()));
  json::array tables;
  for (const std::string& name : store->TableNames()) {
    json::object table = {{"name", name}};
    if (has_models && name != "served_versions") {
      DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, projection::ReadModel::Open(*store, name));
      DAYBOOK_ASSIGN_OR_RETURN(const Position position, projection::internal::TotalPosition(model));
      DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t parked, model.ParkedEvents());
      table["position"] = position.value();
      table["parked_events"] = parked;
    }
    tables.push_back(std::move(table));
  }
  shown["kind"] = has_models ? "read models" : "tables";
  shown["tables"] = std::move(tables);
  return absl::OkStatus();
}

void PrintLog(const json::object& log, std::ostream& out) {
  out << "event log of partition " << log.at("partition") << ", format " << log.at("format") << ", writer epoch "
      << log.at("writer_epoch") << "\n  " << log.at("events") << " events";
  if (log.contains("first_recorded_at")) {
    out << ", recorded from " << PlainText(log.at("first_recorded_at")) << " to "
        << PlainText(log.at("last_recorded_at"));
  }
  out << "\n";
  if (!log.contains("aggregates")) return;  // they cannot be read
  for (const json::value& one : log.at("aggregates").as_array()) {
    out << "  " << PlainText(one.at("type")) << ": " << one.at("events") << " events in " << one.at("streams")
        << " streams\n";
  }
  for (const json::value& input : log.at("inputs").as_array()) {
    out << "  input " << PlainText(input.at("source")) << " at " << PlainText(input.at("position")) << "\n";
  }
  if (log.contains("next_deadline")) {
    out << "  " << log.at("deadlines") << " deadlines, the next at " << PlainText(log.at("next_deadline")) << "\n";
  }
}

void PrintTables(const json::object& store, std::ostream& out) {
  out << PlainText(store.at("kind")) << "\n";
  for (const json::value& table : store.at("tables").as_array()) {
    out << "  " << PlainText(table.at("name"));
    if (const json::value* const position = table.as_object().if_contains("position")) {
      out << " at position " << *position;
      if (table.at("parked_events") != 0) out << ", " << table.at("parked_events") << " events parked";
    }
    out << "\n";
  }
}

void Print(const json::object& shown, std::ostream& out) {
  out << PlainText(shown.at("source")) << ", as of " << PlainText(shown.at("taken_at")) << "\n";
  for (const json::value& log : shown.at("logs_elsewhere").as_array())
    out << PlainText(log) << ": not here, as --copies allows\n";
  for (const json::value& value : shown.at("stores").as_array()) {
    const json::object& store = value.as_object();
    out << "\n"
        << PlainText(store.at("folder")) << " (" << SizeText(store.at("bytes").to_number<std::uint64_t>()) << "): ";
    if (store.contains("events")) PrintLog(store, out);
    if (store.contains("tables")) PrintTables(store, out);
    if (const json::value* const error = store.if_contains("error")) {
      out << (store.contains("kind") ? "  DAMAGED: " : "CANNOT BE READ: ") << PlainText(*error) << "\n";
    }
  }
}

absl::Status RunInspect(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("inspect", arguments, {"json"}));
  if (call.words().size() != 1) {
    return absl::InvalidArgumentError("name a service, as in: daybook inspect 127.0.0.1:9091");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source, DataSource::Open(call.words()[0]));
  json::array stores;
  absl::Status first;  // what could not be read
  for (const StoreFolder& store : source->stores()) {
    const fs::path path = source->directory() / store.folder;
    json::object shown = {{"folder", store.folder == "." ? path.parent_path().string() : store.folder},
                          {"bytes", BytesIn(path)}};
    const absl::Status read = store.is_log
                                  ? InspectLog(path, shown)
                                  : InspectTables(path, store.folder == store::internal::kReadModelsFolder, shown);
    if (first.ok()) first = read;
    if (!read.ok()) shown["error"] = ReplaceInvalidUtf8(ToStd(read.message()));
    stores.push_back(std::move(shown));
  }
  const json::object shown = {{"source", call.words()[0]},
                              {"taken_at", source->taken_at()},
                              {"stores", std::move(stores)},
                              {"logs_elsewhere", json::value_from(source->logs_elsewhere())}};
  if (call.Has("json")) {
    out << json::serialize(shown) << "\n";
  } else {
    Print(shown, out);
  }
  if (!absl::IsDataLoss(first)) return first;
  return absl::DataLossError("not everything can be read. daybook verify names all damage, and says what to do");
}

}  // namespace

Subcommand InspectCommand() { return {"inspect", "show what a service has stored", kInspectUsage, &RunInspect}; }

}  // namespace daybook::tool
