#include "daybook/api/internal/reads.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/api.h"
#include "daybook/api/internal/pipeline_access.h"
#include "daybook/api/internal/stored_rows.h"
#include "daybook/app/internal/access/condition.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/model_check.h"
#include "daybook/base/hash.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/core/key.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/projection/internal/parked_erasures.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {

namespace {

// True if the row with a key shows the aggregate with this key, and nothing else.
bool ShowsOneAggregate(const ViewPart& view) {
  return view.kind == ViewPart::Kind::kOne && view.KeyVariables() == std::vector<std::string>{"id"};
}

struct StoredRow {
  std::optional<std::string> bytes;
  std::string model;  // the version that it was read from
  bool is_rebuilt = false;
};

absl::StatusOr<StoredRow> ReadStored(Engine& engine, const ViewPart& view, std::string_view key) {
  if (key.starts_with('\0')) return StoredRow();  // the framework's own
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel model, engine.models().Model(view.model));
  while (true) {
    StoredRow row;
    row.model = engine.models().ServedVersion(view.model);
    DAYBOOK_ASSIGN_OR_RETURN(row.bytes, model.Get(key));
    row.is_rebuilt = model.Generation() != 0;
    if (engine.models().ServedVersion(view.model) == row.model) return row;  // not switched meanwhile
  }
}

// A key of one part is stored either as a Key, or as it is, like an aggregate's key.
absl::StatusOr<StoredRow> ReadByKey(Engine& engine, const ViewPart& view, const RowKey& key) {
  if (key.parts.size() != 1) return ReadStored(engine, view, key.text);
  const Key escaped(key.text);
  absl::StatusOr<StoredRow> row = ReadStored(engine, view, escaped);
  const bool has_plain_form = escaped != key.text && key.text.find(daybook::internal::kKeyEscape) == std::string::npos;
  if (!row.ok() || row->bytes || !has_plain_form) return row;
  row = ReadStored(engine, view, key.text);
  if (row.ok() && row->bytes && !codec::internal::TypeMarkIn(*row->bytes).empty()) row->bytes.reset();
  return row;
}

absl::StatusOr<StoredRow> ReadExternal(ExternalSnapshot external, const ViewPart& view, std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(auto rows, external->From(key, 1));
  if (rows.empty() || rows.front().key != key) return StoredRow();
  return StoredRow{std::move(rows.front().value), view.model};
}

// A rebuild or another fold can change a row without its revision, so the ETag then has a hash of the row. That takes
// the place of the model's version, which If-Match ignores in every release.
std::string VersionForTag(Engine& engine, const StoredRow& row) {
  const auto* const external = projection::internal::RunnerAccess::External(engine.models(), row.model);
  const bool is_rebuilt = external != nullptr ? external->WasRebuilt() : row.is_rebuilt;
  if (!is_rebuilt && !EngineCore::Of(engine).gates().HasVersionedFold(row.model)) return row.model;
  return absl::StrCat(".v", Hash64(*row.bytes));
}

// A view does not name its aggregate. If its key is an aggregate's id, each stream with that id is a candidate.
std::string TagOfRow(Engine& engine, const ViewPart& view, std::string_view key, Revision revision,
                     std::string_view model) {
  std::vector<StreamId> streams;
  if (engine.history().timeline() != 0 && ShowsOneAggregate(view)) {
    for (const std::string& category : EngineCore::Of(engine).categories()) streams.emplace_back(category, key);
  }
  return engine.history().TagOf(streams, revision, model);
}

// A row's version is its ETag, so a row that has a revision of this stream changes only with the stream.
bool IsRevisionOf(Engine& engine, const StreamId& stream, Revision revision) {
  return revision != Revision() && revision <= engine.store().Head(stream).value_or(store::StreamHead()).revision;
}

// Returns true unless neither the stream's stored row nor its current state is admitted.
bool MayShowStream(Engine& engine, const std::string& model, const StreamId& stream, ExternalSnapshot external,
                   absl::FunctionRef<bool(const Message&)> admits) {
  const absl::StatusOr<std::unique_ptr<Message>> state =
      EngineCore::Of(engine).command_handler(stream.category()).Load(stream.key());
  if (!state.ok()) return true;
  Message& row = **state;
  const FieldDescriptor* const id = OwnerFieldOf(*row.GetDescriptor(), std::string(kKeyField));
  if (id != nullptr) row.GetReflection()->SetString(&row, id, std::string(stream.key()));
  if (admits(row)) return true;
  const ViewPart view = {.kind = ViewPart::Kind::kOne, .path = "", .model = model, .type = &row};
  const auto stored =
      external != nullptr ? ReadExternal(external, view, stream.key()) : ReadStored(engine, view, stream.key());
  return !stored.ok() || (stored->bytes && (!row.ParseFromString(*stored->bytes) || admits(row)));
}

// Any other projection could change any row with a parked event.
bool MayLackChanges(Engine& engine, const std::string& model, ExternalSnapshot external,
                    absl::FunctionRef<bool(const Message&)> admits) {
  constexpr std::size_t kLoadedStreamsMax = 16;
  const ModelGates& gates = EngineCore::Of(engine).gates();
  // Without the whole log, a load would wait for another process.
  if (!engine.has_whole_log() || EngineCore::Of(engine).has_external_events() ||
      (external == nullptr && !gates.HasStates(model)))
    return true;
  const auto keys = projection::internal::ParkedStreamKeys(engine.models(), model, kLoadedStreamsMax);
  return !keys || std::ranges::any_of(*keys, [&](const std::string& key) {
    const std::optional<StreamId> stream = gates.StreamOf(model, key);
    return !stream || MayShowStream(engine, model, *stream, external, admits);
  });
}

absl::StatusOr<ShownRow> ReadAllowedRow(const Api& api, const ViewRoute& route, const Condition& condition,
                                        const RowKey& key, const WithheldRows& withheld, ExternalSnapshot external) {
  const ViewPart& view = *route.part;
  Engine& engine = api.engine;
  const absl::Status parked = api.pipeline.CheckParked(view.model, key.text);
  const absl::Status complete = CheckComplete(api, view, condition, external);
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRow stored,
                           external != nullptr ? ReadExternal(external, view, key.text) : ReadByKey(engine, view, key));
  ShownRow row;
  if (stored.bytes && !IsOfOtherType(*view.type, *stored.bytes)) {
    row.message.reset(view.type->New());
    DAYBOOK_ASSIGN_OR_RETURN(row.bytes, route.shown.Split(*stored.bytes, *row.message));
    if (IsOfOtherPath(view, key, key.text, *row.message)) row.message.reset();
  }
  // A missing row counts as one without a client.
  DAYBOOK_RETURN_IF_ERROR(condition.CheckRow(row.message == nullptr ? *view.type : *row.message));
  if (withheld.Has(key.text) || (key.parts.size() == 1 && withheld.Has(Key(key.text)))) return ErasuresMissing();
  if (!parked.ok() && ShowsOneAggregate(view)) return parked;
  DAYBOOK_RETURN_IF_ERROR(complete);
  if (row.message == nullptr) return route.row_not_found;
  if (const auto revision = route.shown.RevisionOf(*row.message)) {
    row.tag = TagOfRow(engine, view, key.text, *revision, VersionForTag(engine, stored));
  }
  return row;
}

absl::StatusOr<ShownRow> ReadWholeRow(const Api& api, const ViewRoute& route, const Caller& caller, const RowKey& key,
                                      ExternalSnapshot external) {
  DAYBOOK_ASSIGN_OR_RETURN(const Condition condition, Condition::Bind(route.required, caller));
  const ViewPart& view = *route.part;
  Engine& engine = api.engine;
  const WithheldRows withheld(engine, view);
  DAYBOOK_RETURN_IF_ERROR(withheld.CheckModel());
  const auto read = [&] { return ReadAllowedRow(api, route, condition, key, withheld, external); };
  const absl::Status whole = PipelineAccess(api.pipeline).CheckCaughtUp(view.model);
  if (whole.ok()) return read();

  ModelGates& gates = EngineCore::Of(engine).gates();
  const std::optional<StreamId> stream = gates.StreamOf(view.model, key.text);
  if (!stream || !gates.MayServeRows(whole)) return whole;
  const bool is_state = external != nullptr || gates.HasStates(view.model);
  if (!is_state && !ShowsOneAggregate(view)) return whole;
  DAYBOOK_RETURN_IF_ERROR(gates.CheckRow(view.model, *stream));
  absl::StatusOr<ShownRow> row = read();
  // In any other projection, an unavailable partition could create a row that is missing.
  if (is_state ||
      (row.ok() && IsRevisionOf(engine, *stream, route.shown.RevisionOf(*row->message).value_or(Revision()))))
    return row;
  return whole;
}

}  // namespace

absl::Status BadParameter(std::string_view name, std::string_view what) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", ToAbsl(name), ": ", ToAbsl(what))),
                    "BAD_PARAMETER");
}

absl::Status CheckLimit(std::size_t limit) {
  if (limit >= 1 && limit <= kPageLimitMax) return absl::OkStatus();
  return BadParameter("limit", absl::StrCat("expected an integer from 1 to ", kPageLimitMax, "."));
}

absl::Status CheckNoneParked(const Api& api, const std::string& model, const Caller& caller,
                             absl::FunctionRef<bool(const Message&)> admits, ExternalSnapshot external) {
  if (caller.accepts_partial_results || api.engine.models().ParkedEvents(model) == 0) return absl::OkStatus();
  return MayLackChanges(api.engine, model, external, admits) ? ResultLacksChanges(model) : absl::OkStatus();
}

absl::Status CheckComplete(const Api& api, const ViewPart& view, const Condition& condition,
                           ExternalSnapshot external) {
  const Caller& caller = condition.caller();
  if (caller.accepts_partial_results) return absl::OkStatus();
  if (view.kind != ViewPart::Kind::kOne && WithheldRows(api.engine, view).size() > 0) return ErasuresMissing();
  if (api.engine.models().ParkedEvents(view.model) == 0 || ShowsOneAggregate(view)) return absl::OkStatus();
  const auto admits = [&](const Message& state) {
    return state.GetDescriptor() != view.type->GetDescriptor() || condition.Admits(state);
  };
  return CheckNoneParked(api, view.model, caller, admits, external);
}

std::uint64_t MissingChanges(const Api& api, const ViewPart& view, const Caller& caller) {
  if (!caller.accepts_partial_results) return 0;
  std::uint64_t missing = api.engine.models().ParkedEvents(view.model);
  if (view.kind == ViewPart::Kind::kList) missing += WithheldRows(api.engine, view).size();
  if (missing == 0 || ShowsOneAggregate(view)) return 0;
  return caller.readable.IsAll() ? missing : 1;
}

absl::StatusOr<ShownRow> ReadRow(const Api& api, const ViewRoute& route, const Caller& caller, const RowKey& key,
                                 ExternalSnapshot external) {
  absl::StatusOr<ShownRow> row = ReadWholeRow(api, route, caller, key, external);
  if (!row.ok() || route.shown.is_whole_row()) return row;
  absl::StatusOr<std::string> part = route.shown.Select(row->bytes, key.element_id);
  if (!part.ok()) return absl::IsNotFound(part.status()) ? route.element_not_found : part.status();
  row->bytes = *std::move(part);
  return row;
}

std::string WireOf(const Api& api, const ViewRoute& route, ShownRow row) {
  const ShownPart& part = route.shown;
  return std::move(row.bytes.append(part.EtagField(api.engine, *row.message, part.RevisionOf(*row.message))));
}

}  // namespace daybook::app::internal
