#include "daybook/admin/internal/state_page.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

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
#include "daybook/codec/internal/personal_data.h"
#include "daybook/codec/message_codec.h"
#include "daybook/console/internal/erased_in_files.h"
#include "daybook/console/internal/source.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/past_state.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/http/query.h"
#include "daybook/process/internal/pending_work.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/v1/process.pb.h"

namespace daybook::app {

namespace {

struct WantedState {
  StreamId stream;
  const internal::AggregatePart* aggregate;
  internal::StatePoint point = {};
};

absl::StatusOr<WantedState> WantedBy(const std::vector<internal::AggregatePart>& aggregates, std::string_view stream,
                                     std::string_view at) {
  const std::optional<StreamId> id = StreamId::Parse(stream);
  if (!id) return absl::InvalidArgumentError("Name a stream, as in payee/7.");
  const auto aggregate = std::ranges::find(aggregates, id->category(), &internal::AggregatePart::category);
  if (aggregate == aggregates.end()) {
    return absl::NotFoundError(absl::StrCat("This service has no aggregate ", ToAbsl(id->category()), "."));
  }
  if (at.empty()) return WantedState{*id, &*aggregate};
  if (std::uint64_t revision = 0; absl::SimpleAtoi(ToAbsl(at), &revision)) {
    return WantedState{*id, &*aggregate, {.revision = Revision(revision)}};
  }
  const absl::StatusOr<Timestamp> time = ParseTimestamp(at);
  if (!time.ok()) return absl::InvalidArgumentError("Give a revision, as in 3, or a time, as in 2026-03-01T12:00:00Z.");
  return WantedState{*id, &*aggregate, {.time = *time}};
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

absl::StatusOr<std::string> StateJson(const WantedState& wanted, const absl::StatusOr<internal::PastState>& past) {
  if (absl::IsOutOfRange(past.status())) return absl::NotFoundError(past.status().message());
  DAYBOOK_RETURN_IF_ERROR(past.status());
  std::string body = "{\"stream\":";
  AppendJsonString(ReplaceInvalidUtf8(wanted.stream.text()), body);
  absl::StrAppend(&body, ",\"revision\":", past->revision.value(), ",\"position\":", past->position.value(),
                  ",\"recorded_at\":\"", FormatTimestamp(past->metadata.recorded_at), "\",\"state\":");
  AppendState(wanted.aggregate->fold, *past->state, body);
  return body + "}\n";
}

absl::StatusOr<http::Response> Show(Engine& engine, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  DAYBOOK_ASSIGN_OR_RETURN(const WantedState wanted,
                           WantedBy(internal::EngineCore::Of(engine).aggregates(), query.Last("stream").value_or(""),
                                    query.Last("at").value_or("")));
  absl::StatusOr<std::string> body = StateJson(wanted, internal::ReadPastState(engine, wanted.stream, wanted.point));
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

void AddStatePage(Engine& engine, http::Router& router) {
  router.Add(http::Method::kGet, "/state",
             LocalOnly(http::Answering([&engine](const http::Request& request) { return Show(engine, request); })));
}

absl::Status PrintState(const std::vector<internal::AggregatePart>& aggregates, const std::string& data_dir,
                        std::string_view stream, std::string_view at, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const WantedState wanted, WantedBy(aggregates, stream, at));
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
  const internal::AggregatePart& aggregate = *wanted.aggregate;
  absl::StatusOr<internal::PastState> past;
  for (const auto& reader : readers) {  // the stream is in one of them
    const auto read = [&](Revision from, store::Direction to) { return reader->ReadStream(wanted.stream, from, to); };
    const auto fold = [&](const store::EventView& event, internal::Message& state) {
      return erased->Has(reader->partition(), event) ? AddWithoutPersonalValues(aggregate, event, state)
                                                     : aggregate.fold.add(event.type, event.data, state);
    };
    past = internal::Replay({wanted.stream, aggregate.fold.empty, read, fold}, wanted.point);
    if (!absl::IsNotFound(past.status())) break;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::string shown, StateJson(wanted, past));
  out << shown;
  return absl::OkStatus();
}

}  // namespace daybook::app
