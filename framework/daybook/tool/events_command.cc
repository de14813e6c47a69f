#include "daybook/tool/events_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/console/internal/erased_in_files.h"
#include "daybook/console/internal/source.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/current_events.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/event_follower.h"
#include "daybook/tool/event_selection.h"
#include "daybook/tool/message_reader.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/terminal_text.h"

namespace daybook::tool {

namespace {

constexpr char kEventsUsage[] =
    R"(usage: daybook events SERVICE [OPTIONS]

Shows the events of a service, the oldest first. SERVICE is the --admin_address of a running service, the data directory
of a stopped one, or a backup. Erased personal values are left out.

  daybook events 127.0.0.1:9091 --stream=payee/7                  one aggregate
  daybook events 127.0.0.1:9091 --stream=payee --last=20          the last events of all payees
  daybook events 127.0.0.1:9091 --last=1 --follow                 new events as they are stored
  daybook events /backup/payees --from=2026-03-01T12:00:00Z --to=2026-03-01T12:05:00Z --json

  --stream=NAME      only the events of one aggregate, such as payee/7, or of all aggregates of a type, such as payee
  --type=NAME        only events of this type: payee.v1.Renamed, or Renamed; also old events that are read as it
  --from=PLACE       from this position or time on, inclusive
  --to=PLACE         up to this position or time, inclusive
  --first=NUMBER     only the oldest ones, at most this many
  --last=NUMBER      only the newest ones, at most this many
  --follow           then show new events as the service stores them, until it is interrupted (Ctrl-C)
  --local            read only the partitions of this instance, if it has --copies
  --stored           show old events as they were stored, instead of as today's types, and process states as base64
  --schemas=PATH     for a directory without schemas.binpb: that file from another one
  --json             one JSON object per line, with everything that is stored about the event
)";

absl::StatusOr<Bound> BoundOf(const Arguments& call, const std::string& option) {
  const std::optional<std::string> text = call.Value(option);
  Bound bound;
  std::uint64_t position = 0;
  if (!text) return bound;
  if (absl::SimpleAtoi(*text, &position)) {
    bound.position = Position(position);
    return bound;
  }
  const absl::StatusOr<Timestamp> time = ParseTimestamp(*text);
  if (!time.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--", option, "=", *text, ": give a position, such as 1200, or a time, such as 2026-03-01T12:00:00Z"));
  }
  bound.time = *time;
  return bound;
}

absl::StatusOr<EventSelection> SelectionOf(const Arguments& call) {
  EventSelection selection;
  const std::string stream = call.Value("stream").value_or("");
  if (stream.find('/') == std::string::npos) {
    selection.category = stream;
  } else {
    selection.stream = StreamId::Parse(stream);
    if (!selection.stream) {
      return absl::InvalidArgumentError(absl::StrCat("--stream=", stream, ": name it as in payee/7"));
    }
  }
  selection.type = call.Value("type").value_or("");
  DAYBOOK_ASSIGN_OR_RETURN(selection.from, BoundOf(call, "from"));
  DAYBOOK_ASSIGN_OR_RETURN(selection.to, BoundOf(call, "to"));
  return selection;
}

boost::json::object JsonOf(const SelectedEvent& selected, const ShownEvent& one, boost::json::value message) {
  const auto& [partition, event, metadata] = selected;
  boost::json::object shown = console::internal::EventJson(partition, event, metadata);
  shown["type"] = one.type;
  shown["event_id"] = codec::internal::PartIdOf(metadata.event_id, one.part).ToString();
  if (one.type != event.type) shown["stored_type"] = std::string(event.type);
  if (!one.note.empty()) shown["not_upcast"] = one.note;
  if (message.is_null()) shown["data"] = absl::Base64Escape(one.data);
  shown["event"] = std::move(message);
  return shown;
}

std::string TextOf(const SelectedEvent& selected, const ShownEvent& one, const boost::json::value& message,
                   bool several) {
  const store::EventView& event = selected.event;
  return absl::StrCat(FormatTimestamp(selected.metadata.recorded_at), "  ",
                      several ? absl::StrCat(selected.partition.value(), ":") : "", event.position.value(), "  ",
                      absl::CHexEscape(ToAbsl(event.stream)), " #", event.revision.value(), "  ", one.type, "  ",
                      message.is_null() ? absl::StrCat("(", one.data.size(), " bytes of a type that is not known here)")
                                        : boost::json::serialize(message),
                      one.note.empty() ? "" : absl::StrCat("  (as stored: ", one.note, ")"));
}

// Turns stored events into lines of output.
struct EventPrinter {
  // Returns "" if the event has no part of the wanted type. Its stored type selects all parts.
  absl::StatusOr<std::string> LinesOf(const SelectedEvent& selected) {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<ShownEvent> parts, current.Of(selected));
    const bool is_erased = erased != nullptr && erased->Has(selected.partition, selected.event);
    const auto is_wanted = [this](std::string_view name) { return IsNamed(name, type); };
    std::string lines;
    for (ShownEvent& one : parts) {
      if (!is_wanted(selected.event.type) && !is_wanted(one.type) && std::ranges::none_of(one.candidates, is_wanted)) {
        continue;
      }
      if (is_erased) {
        one.data = console::internal::WithoutErasedValues(
            one.type, one.data, std::bind_front(&MessageReader::WithoutPersonalValues, &messages));
      }
      boost::json::value message = messages.ToJson(one.type, one.data);
      if (one.type == codec::TypeName<v1::ProcessAdvanced>() && message.is_object()) {
        store::EventView step = selected.event;
        step.data = one.data;
        console::internal::DecodeStep(schemas, step, message.as_object());
      }
      lines += TerminalText(is_json ? boost::json::serialize(JsonOf(selected, one, message))
                                    : TextOf(selected, one, message, several));
      lines += '\n';
    }
    return lines;
  }

  MessageReader& messages;
  console::internal::Source schemas;
  CurrentEvents current;
  std::unique_ptr<console::internal::ErasedInFiles> erased;  // null if the service has hidden the values
  std::string type;
  bool is_json = false;
  bool several = false;  // partitions
};

// What comes behind these logs, which are those of the source.
std::vector<FollowedLog> NextOf(const DataSource& source,
                                const std::vector<std::unique_ptr<store::RocksEventReader>>& logs) {
  std::vector<FollowedLog> next;
  auto log = logs.begin();
  for (const StoreFolder& store : source.stores()) {
    if (!store.is_log) continue;
    next.push_back({store.folder, (*log)->partition(), (*log)->end().Next()});
    ++log;
  }
  return next;
}

// How many events are wanted, and from which end.
struct Amount {
  std::optional<std::uint64_t> first;
  std::optional<std::uint64_t> last;
  bool follows = false;
};

absl::StatusOr<Amount> AmountOf(const Arguments& call) {
  Amount amount;
  DAYBOOK_ASSIGN_OR_RETURN(amount.first, call.Number("first", 1));
  DAYBOOK_ASSIGN_OR_RETURN(amount.last, call.Number("last", 1));
  amount.follows = call.Has("follow");
  if (amount.first && amount.last) return absl::InvalidArgumentError("give either --first or --last");
  if (amount.follows && call.Has("to")) return absl::InvalidArgumentError("give either --follow or --to");
  if (amount.follows && !IsAdminAddress(call.words()[0])) {
    return absl::FailedPreconditionError(absl::StrCat("--follow needs a running service, and ", call.words()[0],
                                                      " is not an address: give the service's --admin_address"));
  }
  return amount;
}

absl::StatusOr<std::unique_ptr<MessageReader>> MessagesOf(const DataSource& source, const Arguments& call) {
  const std::string schemas = call.Value("schemas").value_or((source.directory() / codec::kSchemasFile).string());
  const bool exists = std::filesystem::exists(schemas);
  absl::StatusOr<std::unique_ptr<MessageReader>> reader = MessageReader::Open(schemas);
  if (call.Has("schemas") && (!exists || !reader.ok())) {
    return absl::NotFoundError(absl::StrCat("--schemas=", schemas,
                                            exists ? ": no schemas can be read from it" : ": there is no such file",
                                            ". Name the file ", codec::kSchemasFile, " of a data directory"));
  }
  if (!exists) {
    std::cerr << call.words()[0] << " has no " << codec::kSchemasFile
              << ". To see what the events hold, name that file of another data directory with --schemas" << std::endl;
  }
  return reader;
}

// Returns what decodes the messages within the events of process instances.
console::internal::Source SchemasOf(MessageReader& messages, const Arguments& call) {
  console::internal::Source schemas;
  schemas.program = messages.program();
  schemas.decode = [&messages, is_stored = call.Has("stored")](std::string_view type, std::string_view bytes) {
    return is_stored ? boost::json::value() : messages.ToJson(type, bytes);
  };
  return schemas;
}

absl::StatusOr<std::unique_ptr<console::internal::ErasedInFiles>> FindErased(
    const DataSource& source, const std::vector<std::unique_ptr<store::RocksEventReader>>& logs,
    const MessageReader& messages) {
  console::internal::ErasedInFiles::Logs stored;
  for (const auto& log : logs)
    stored[log->partition()] = console::internal::PartitionLog::Of(*log, &store::RocksEventReader::end);
  return console::internal::ErasedInFiles::Open(source.directory(), std::move(stored), messages.erasing_types());
}

absl::StatusOr<std::unique_ptr<DataSource>> OpenEvents(const Arguments& call) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<DataSource> source, DataSource::Open(call.words()[0]));
  if (call.Has("local")) return source;
  DAYBOOK_RETURN_IF_ERROR(
      CheckHasAllLogs(*source, call.words()[0],
                      "For all events, use the console or a backup. For those of its own partitions, add --local"));
  return source;
}

absl::Status RunEvents(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Arguments call,
      Arguments::Parse(
          "events", arguments,
          {"stream=", "type=", "from=", "to=", "first=", "last=", "schemas=", "follow", "json", "stored", "local"}));
  if (call.words().size() != 1) {
    return absl::InvalidArgumentError("name a service, as in: daybook events 127.0.0.1:9091 --stream=payee/7");
  }
  DAYBOOK_ASSIGN_OR_RETURN(EventSelection selection, SelectionOf(call));
  DAYBOOK_ASSIGN_OR_RETURN(const Amount amount, AmountOf(call));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<DataSource> source, OpenEvents(call));
  std::vector<absl::Status> faults;
  DAYBOOK_ASSIGN_OR_RETURN(auto logs, OpenLogs(*source, &faults));
  if (logs.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(call.words()[0], " has no event log. Use the service that executes the commands"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto messages, MessagesOf(*source, call));
  DAYBOOK_ASSIGN_OR_RETURN(auto erased, FindErased(*source, logs, *messages));
  const std::string address = IsAdminAddress(call.words()[0]) ? call.words()[0] : "";
  EventPrinter printer = {*messages,
                          SchemasOf(*messages, call),
                          CurrentEvents(call.Has("stored") ? v1::SchemaVersion() : messages->program(), address),
                          std::move(erased),
                          selection.type,
                          call.Has("json"),
                          logs.size() > 1};
  selection.old_types = printer.current.OldTypesOf(selection.type);
  if (selection.old_types.empty()) selection.last = amount.last.value_or(0);  // an old event may not match after all
  std::uint64_t found = 0;
  std::optional<std::deque<std::string>> newest;  // while they are being collected
  if (amount.last) newest.emplace();
  std::uint64_t stored = 0;
  for (const auto& log : logs) stored += log->end().value();
  Progress progress("read", stored, &CountText);  // with --last, nothing is shown for a while
  absl::Status upcast;
  const auto take = [&](const SelectedEvent& selected) {
    absl::StatusOr<std::string> lines = printer.LinesOf(selected);
    upcast = lines.status();
    if (!lines.ok() || lines->empty()) return lines.ok();
    if (newest) {
      newest->push_back(*std::move(lines));
      if (newest->size() > *amount.last) newest->pop_front();
    } else {
      out << *lines;
      if (amount.follows) out.flush();
    }
    return ++found != amount.first && out.good();
  };
  absl::Status read = SelectEvents(logs, selection, take, amount.last ? &progress : nullptr);
  read.Update(upcast);
  if (newest) out << absl::StrJoin(*std::exchange(newest, std::nullopt), "") << std::flush;
  if (!faults.empty()) {
    return absl::DataLossError(absl::StrCat("not all events can be read: ", faults.front().message(),
                                            ". daybook verify names all damage, and says what to do"));
  }
  if (!read.ok() || !amount.follows || found == amount.first) return read;
  std::vector<FollowedLog> followed = NextOf(*source, logs);
  printer.erased.reset();
  logs.clear();
  source.reset();  // removes the copy of the data
  DAYBOOK_RETURN_IF_ERROR(FollowEvents(address, std::move(followed), selection, take));
  return upcast;
}

}  // namespace

Subcommand EventsCommand() { return {"events", "show the events of a service", kEventsUsage, &RunEvents}; }

}  // namespace daybook::tool
