#include "daybook/admin/internal/state_page.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/console_routes.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/console/internal/erased_in_files.h"
#include "daybook/console/internal/source.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/http/query.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/v1/process.pb.h"

namespace daybook::app {

namespace {

// Which state is asked for.
struct Wanted {
  StreamId stream;
  std::optional<Revision> revision;
  std::optional<Timestamp> time;
};

struct Folder {
  std::string category;
  internal::StateFold fold;
};

absl::StatusOr<Wanted> WantedBy(std::string_view stream, std::string_view at) {
  const std::optional<StreamId> id = StreamId::Parse(stream);
  if (!id) return absl::InvalidArgumentError("Name a stream, as in payee/7.");
  Wanted wanted = {*id, std::nullopt, std::nullopt};
  std::uint64_t revision = 0;
  if (at.empty()) return wanted;
  if (absl::SimpleAtoi(ToAbsl(at), &revision)) {
    wanted.revision = Revision(revision);
    return wanted;
  }
  const absl::StatusOr<Timestamp> time = ParseTimestamp(at);
  if (!time.ok()) return absl::InvalidArgumentError("Give a revision, as in 3, or a time, as in 2026-03-01T12:00:00Z.");
  wanted.time = *time;
  return wanted;
}

absl::StatusOr<const internal::StateFold*> FoldFor(const Wanted& wanted, const std::vector<Folder>& folds) {
  const auto found = std::find_if(folds.begin(), folds.end(),
                                  [&](const Folder& one) { return one.category == wanted.stream.category(); });
  if (found != folds.end()) return &found->fold;
  return absl::NotFoundError(absl::StrCat("This service has no aggregate ", ToAbsl(wanted.stream.category()), "."));
}

void AppendState(const internal::StateFold& fold, const internal::Message& state, std::string& out) {
  AppendJson(state, out);
  const auto* const process = dynamic_cast<const v1::ProcessState*>(&state);
  if (process == nullptr || fold.instance_state == nullptr) return;
  out.pop_back();  // reopens the object
  absl::StrAppend(
      &out, ",\"decoded_state\":",
      boost::json::serialize(console::internal::DecodeInstance(
          &internal::DecodedMessage, fold.instance_state->GetTypeName(), process::internal::OwnStateOf(*process))),
      "}");
}

absl::Status AmbiguousTime(const store::EventView& event, const EventMetadata& metadata) {
  return absl::InvalidArgumentError(absl::StrCat("The state at that time is ambiguous. Revision ",
                                                 event.revision.value(), " happened at its source at ",
                                                 FormatTimestamp(*metadata.source_time), ", but was recorded here at ",
                                                 FormatTimestamp(metadata.recorded_at), ". Give a revision instead."));
}

using AddEvent = absl::FunctionRef<absl::Status(const store::EventView&, internal::Message& state)>;

// `events` are those of the stream, from the first one on.
absl::StatusOr<std::string> StateJson(const Wanted& wanted, const internal::StateFold& fold, store::EventCursor& events,
                                      AddEvent add) {
  const std::string& stream = wanted.stream.text();
  const std::unique_ptr<internal::Message> state(fold.empty->New());
  EventMetadata last;
  Revision revision;
  Position position;
  while (!wanted.revision || revision < *wanted.revision) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events.Next());
    if (!more) break;
    const store::EventView& event = events.event();
    DAYBOOK_ASSIGN_OR_RETURN(EventMetadata metadata, codec::DecodeEnvelope(event.envelope));
    if (wanted.time && metadata.recorded_at > *wanted.time) {
      if (metadata.source_time && *metadata.source_time <= *wanted.time) return AmbiguousTime(event, metadata);
      break;
    }
    DAYBOOK_RETURN_IF_ERROR(Annotate(add(event, *state), absl::StrCat(stream, " revision ", event.revision.value())));
    last = std::move(metadata);
    revision = event.revision;
    position = event.position;
  }
  if (revision == Revision() || revision < wanted.revision.value_or(Revision())) {
    return absl::NotFoundError(
        absl::StrCat(stream, " has ", revision.value(), " events", wanted.time ? " at that time." : "."));
  }
  std::string body = "{\"stream\":";
  AppendJsonString(ReplaceInvalidUtf8(stream), body);
  absl::StrAppend(&body, ",\"revision\":", revision.value(), ",\"position\":", position.value(), ",\"recorded_at\":\"",
                  FormatTimestamp(last.recorded_at), "\",\"state\":");
  AppendState(fold, *state, body);
  return body + "}\n";
}

std::vector<Folder> FoldsOf(const std::vector<internal::AggregatePart>& aggregates) {
  std::vector<Folder> folds;
  for (const internal::AggregatePart& one : aggregates) folds.push_back({one.category, one.fold});
  return folds;
}

absl::StatusOr<http::Response> Show(const std::vector<Folder>& folds, store::EventStore& log,
                                    const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  DAYBOOK_ASSIGN_OR_RETURN(const Wanted wanted,
                           WantedBy(query.Last("stream").value_or(""), query.Last("at").value_or("")));
  DAYBOOK_ASSIGN_OR_RETURN(const internal::StateFold* const fold, FoldFor(wanted, folds));
  const auto events = log.ReadStream(wanted.stream, Revision(1), store::Direction::kForwards);
  const auto add = [fold](const store::EventView& event, internal::Message& state) {
    return fold->add(event.type, event.data, state);
  };
  absl::StatusOr<std::string> body = StateJson(wanted, *fold, *events, add);
  if (!body.ok()) return ForOperators(body.status());
  return http::Response(http::StatusCode::kOk, http::kJson, *std::move(body));
}

// Adds an event to a state as if a sweep had rewritten it.
absl::Status AddWithoutPersonalValues(const internal::AggregatePart& aggregate, const store::EventView& event,
                                      internal::Message& state) {
  if (event.type == codec::TypeName<v1::ProcessAdvanced>())
    return aggregate.fold.add(event.type, console::internal::WithoutErasedValues(event.type, event.data, {}), state);
  DAYBOOK_ASSIGN_OR_RETURN(const auto parts, aggregate.upcasters.Apply(event.type, event.data));
  for (const codec::Upcasters::Part& part : parts) {
    const auto known = std::ranges::find_if(
        aggregate.events, [&](const internal::EventPart& one) { return one.type->GetTypeName() == part.type; });
    if (known == aggregate.events.end()) return absl::DataLossError("this release does not know " + part.type);
    const std::unique_ptr<internal::Message> message(known->type->New());
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(part.data, *message));
    codec::internal::ErasePersonalFields(*message);
    DAYBOOK_RETURN_IF_ERROR(aggregate.fold.add(part.type, message->SerializeAsString(), state));
  }
  return absl::OkStatus();
}

}  // namespace

void AddStatePage(const std::vector<internal::AggregatePart>& aggregates, store::EventStore& log,
                  http::Router& router) {
  router.Add(http::Method::kGet, "/state",
             LocalOnly(http::Answering([folds = FoldsOf(aggregates), &log](const http::Request& request) {
               return Show(folds, log, request);
             })));
}

absl::Status PrintState(const std::vector<internal::AggregatePart>& aggregates, const std::string& data_dir,
                        std::string_view stream, std::string_view at, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Wanted wanted, WantedBy(stream, at));
  const std::vector<Folder> folds = FoldsOf(aggregates);
  DAYBOOK_ASSIGN_OR_RETURN(const internal::StateFold* const fold, FoldFor(wanted, folds));
  const std::size_t partitions = PartitionsIn(data_dir);
  if (partitions == 0) return absl::NotFoundError(absl::StrCat(data_dir, " holds no events"));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> logs, EventLogsIn(data_dir, partitions));
  internal::SchemaCheck schemas = {data_dir};
  std::vector<std::unique_ptr<store::RocksEventReader>> readers;
  console::internal::ErasedInFiles::Logs stored;
  for (const std::string& log : logs) {
    DAYBOOK_ASSIGN_OR_RETURN(readers.emplace_back(), store::RocksEventReader::Open(absl::StrCat(data_dir, "/", log)));
    store::RocksEventReader& reader = *readers.back();
    schemas.AddLog(reader, reader.end());
    stored[reader.partition()] = console::internal::PartitionLog::Of(reader, &store::RocksEventReader::end);
  }
  DAYBOOK_RETURN_IF_ERROR(internal::CheckSchemas(aggregates, schemas));
  DAYBOOK_ASSIGN_OR_RETURN(const auto erased, console::internal::ErasedInFiles::Open(
                                                  data_dir, std::move(stored), internal::ErasingTypesOf(aggregates)));
  const auto aggregate = std::ranges::find(aggregates, wanted.stream.category(), &internal::AggregatePart::category);
  absl::StatusOr<std::string> shown;
  for (const auto& reader : readers) {  // the stream is in one of them
    const auto add = [&](const store::EventView& event, internal::Message& state) {
      return erased->Has(reader->partition(), event) ? AddWithoutPersonalValues(*aggregate, event, state)
                                                     : fold->add(event.type, event.data, state);
    };
    shown = StateJson(wanted, *fold, *reader->ReadStream(wanted.stream, Revision(1), store::Direction::kForwards), add);
    if (!absl::IsNotFound(shown.status())) break;
  }
  if (!shown.ok()) return shown.status();
  out << *shown;
  return absl::OkStatus();
}

}  // namespace daybook::app
