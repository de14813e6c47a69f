#include "daybook/host/internal/verify.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "daybook/app/app.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/engine/internal/startup/scratch_copy.h"
#include "daybook/engine/internal/upgrade/placement_guard.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/internal/directory_check.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::app {

namespace {

constexpr std::size_t kFindingsMax = 100;
constexpr absl::Duration kCatchUpMax = absl::Hours(24);
// Each start compares the checkpoints with the logs. They also say how large values are stored, and an earlier release
// may have stored them differently.
constexpr std::string_view kBehindCheckpoints{"\0d", 2};

void Find(VerifyReport& report, std::string finding) {
  if (report.findings.size() < kFindingsMax) report.findings.push_back(std::move(finding));
}

// `which` names the log where there are several.
absl::Status CheckDensity(store::EventStore& events, const std::string& which, VerifyReport& report) {
  StringMap<std::uint64_t> heads;
  const std::unique_ptr<store::EventCursor> cursor = events.ReadAll(Position(1));
  std::uint64_t expected_position = 1;
  std::uint32_t left_of_command = 0;
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor->Next());
    if (!more) break;
    const store::EventView& event = cursor->event();
    ++report.events;
    const std::string place = absl::StrCat(which, "position ", event.position.value(), " (", ToAbsl(event.stream), ")");
    if (event.position.value() != expected_position) {
      Find(report, absl::StrCat(place, ": expected position ", expected_position));
    }
    expected_position = event.position.value() + 1;
    std::uint64_t& head = heads[std::string(event.stream)];
    if (event.revision.value() != head + 1) {
      Find(report, absl::StrCat(place, ": revision ", event.revision.value(), " follows ", head));
    }
    head = event.revision.value();
    const bool begins = event.index == 0;
    if (begins != (left_of_command == 0)) Find(report, absl::StrCat(place, ": a command's events are not contiguous"));
    left_of_command = event.count - event.index - 1;
  }
  if (left_of_command != 0) Find(report, which + "the log ends inside a command");
  report.streams += heads.size();
  return absl::OkStatus();
}

absl::Status CheckDensities(const std::vector<store::EventStore*>& logs, VerifyReport& report) {
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const std::string which = logs.size() == 1 ? "" : absl::StrCat("partition ", i, ", ");
    DAYBOOK_RETURN_IF_ERROR(CheckDensity(*logs[i], which, report));
  }
  return absl::OkStatus();
}

// Returns whether a stream is split. Read models cannot be rebuilt then.
absl::StatusOr<bool> CheckPlaces(const App& app, const std::vector<store::EventStore*>& logs, VerifyReport& report) {
  if (logs.size() == 1) return false;
  const auto read = [&](std::size_t partition) { return logs[partition]->ReadAll(Position(1)); };
  DAYBOOK_ASSIGN_OR_RETURN(const auto splits, store::internal::FindSplitStreams(logs.size(), read));
  for (const auto& split : splits) Find(report, store::internal::DescribeSplit(split));
  if (!splits.empty()) {
    absl::StrAppend(&report.findings.back(), ". ", store::internal::kSplitAdvice);
    return true;
  }
  internal::PlacementGuard placement(internal::PartsOf(app).aggregates, logs, {},
                                     "verify");  // no note has this name, so it reads all
  for (const internal::Finding& finding : placement.Check()) Find(report, finding.text);
  return false;
}

// Lets the service's projections run on `read_models` until they are at the log's end. What they could not apply is a
// finding.
absl::Status CatchUp(const App& app, const std::vector<store::EventStore*>& logs, store::KeyValue& read_models,
                     projection::ProjectorOptions options, VerifyReport& report, std::vector<std::string>& models) {
  projection::ProjectionRunner runner(logs, read_models, std::move(options));
  DAYBOOK_RETURN_IF_ERROR(app.AddModels(read_models, runner));
  auto& rebuilds = projection::internal::Rebuilds::Of(runner);
  rebuilds.Forbid(absl::FailedPreconditionError("--verify replaces no rows"));
  runner.Start();
  LogPlaces ends;
  for (const store::EventStore* const log : logs) {
    ends.push_back({PartitionId(static_cast<std::uint32_t>(ends.size())), log->DurableWatermark()});
  }
  DAYBOOK_RETURN_IF_ERROR(runner.CatchUp(ends, kCatchUpMax));
  runner.Stop();
  for (const projection::ProjectionStatus& status : runner.Status()) {
    (rebuilds.StaysWrong(status.name) ? report.models_to_rebuild : models).push_back(status.name);
    if (status.parked.events == 0) continue;
    Find(report, absl::StrCat(status.name, ": ", status.parked.events, " events could not be applied and are parked"));
  }
  return absl::OkStatus();
}

std::string Named(std::string_view table, std::string_view key) {
  return absl::StrCat(ToAbsl(table), ": key ", absl::CHexEscape(ToAbsl(key)));
}

// Protobuf writes a map's entries in another order each time.
std::string DifferenceOf(std::string stored, std::string rebuilt) {
  std::ranges::sort(stored);
  std::ranges::sort(rebuilt);
  if (stored != rebuilt) return " differs from a rebuild";
  return " differs from a rebuild, but has the same bytes in another order. If the row has a map, serialize it with "
         "daybook::codec::SerializeDeterministically, and rebuild the read model";
}

// Whether this is the folded state that an earlier release stored beside a row of projection::States, and agrees with
// the rebuilt row. It stays until its stream changes.
bool IsOldStateRow(std::string_view key, std::string_view value, const projection::ReadModel& rebuilt) {
  if (!key.starts_with(projection::internal::kStatePrefix)) return false;
  const std::optional<StreamId> stream = StreamId::Parse(key.substr(projection::internal::kStatePrefix.size()));
  std::uint64_t revision = 0;
  std::string_view memo;
  if (!stream || !ConsumeVarint(value, revision) || !ConsumeLengthPrefixed(value, memo)) return false;
  const std::optional<std::string> row = rebuilt.Get(stream->key()).value_or(std::nullopt);
  return row && row->starts_with(value);
}

// Walks over both tables at once; entries come in the order of their keys.
absl::Status CompareTable(const std::string& name, store::KeyValue& have, store::KeyValue& want, VerifyReport& report) {
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel have_model, projection::ReadModel::Open(have, name));
  DAYBOOK_ASSIGN_OR_RETURN(const projection::ReadModel want_model, projection::ReadModel::Open(want, name));
  const std::unique_ptr<store::KeyValueCursor> a = have_model.Scan(kBehindCheckpoints, "");
  const std::unique_ptr<store::KeyValueCursor> b = want_model.Scan(kBehindCheckpoints, "");
  DAYBOOK_ASSIGN_OR_RETURN(bool more_a, a->Next());
  DAYBOOK_ASSIGN_OR_RETURN(bool more_b, b->Next());
  while (more_a || more_b) {
    ++report.rows;
    const int order = !more_a ? 1 : !more_b ? -1 : a->key().compare(b->key());
    if (order < 0 && !IsOldStateRow(a->key(), a->value(), want_model)) {
      Find(report, Named(name, a->key()) + " is there, but a rebuild does not have it");
    }
    if (order > 0) Find(report, Named(name, b->key()) + " is missing; a rebuild has it");
    if (order == 0 && a->value() != b->value()) {
      Find(report, Named(name, a->key()) + DifferenceOf(std::string(a->value()), std::string(b->value())));
    }
    if (order <= 0) {
      DAYBOOK_ASSIGN_OR_RETURN(more_a, a->Next());
    }
    if (order >= 0) {
      DAYBOOK_ASSIGN_OR_RETURN(more_b, b->Next());
    }
  }
  return absl::OkStatus();
}

// The marks of the read models that the service has.
absl::StatusOr<std::vector<store::internal::ModelMark>> MarksOfModels(const App& app, store::KeyValue& stored) {
  DAYBOOK_ASSIGN_OR_RETURN(auto marks, projection::internal::ReadModelMarks(stored));
  const std::unique_ptr<store::EventStore> no_events = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> no_rows = store::NewMemoryKeyValue();
  projection::ProjectionRunner runner(std::vector{no_events.get()}, *no_rows, {});
  DAYBOOK_RETURN_IF_ERROR(app.AddModels(*no_rows, runner));
  const std::vector<std::string> names = no_rows->TableNames();
  std::erase_if(marks, [&](const auto& mark) { return std::ranges::count(names, mark.model) == 0; });
  return marks;
}

absl::StatusOr<store::internal::DirectoryCheck> LockAndCheck(const App& app, const std::string& data_dir) {
  const auto locks = store::internal::LockLogs(data_dir);
  if (!locks.ok()) return Annotate(locks.status(), "stop the service first");
  return store::internal::CheckDirectory(store::internal::StoredLogs::Open(data_dir),
                                         [&](store::KeyValue& stored) { return MarksOfModels(app, stored); });
}

absl::StatusOr<VerifyReport> OpenAndVerify(const App& app, const std::string& data_dir,
                                           const std::vector<std::string>& folders,
                                           const store::internal::DirectoryCheck& check) {
  std::vector<std::unique_ptr<store::EventStore>> events;
  std::vector<store::EventStore*> logs;
  VerifyReport partial;
  for (const std::string& folder : folders) {
    store::RocksEventStoreOptions options;
    options.path = absl::StrCat(data_dir, "/", folder);
    options.partition = PartitionId(static_cast<std::uint32_t>(logs.size()));
    std::error_code error;
    if (std::filesystem::exists(options.path, error) || error) {
      DAYBOOK_ASSIGN_OR_RETURN(events.emplace_back(), store::OpenRocksEventStore(options));
    } else {
      events.push_back(store::NewMemoryEventStore());
      if (check.is_replica) partial.partitions_elsewhere.push_back(options.partition.value());
    }
    logs.push_back(events.back().get());
  }
  internal::SchemaCheck schemas = {data_dir};
  for (store::EventStore* const log : logs) schemas.AddLog(*log, log->DurableWatermark());
  DAYBOOK_RETURN_IF_ERROR(
      internal::CheckSchemas(internal::PartsOf(app).aggregates, schemas));  // before the read models catch up
  if (!partial.partitions_elsewhere.empty()) {
    DAYBOOK_RETURN_IF_ERROR(CheckDensities(logs, partial));
    DAYBOOK_RETURN_IF_ERROR(CheckPlaces(app, logs, partial).status());
    return partial;
  }
  // Such read models can be compared only after the replica has caught up with the journal.
  if (check.models_are_ahead) return VerifyStores(app, logs, *store::NewMemoryKeyValue());
  DAYBOOK_ASSIGN_OR_RETURN(const auto read_models,
                           store::OpenRocksKeyValue({.path = data_dir + "/" + store::internal::kReadModelsFolder}));
  for (const std::string& name : read_models->TableNames()) {  // a partial to-do list is completed by rebuilding it
    const auto model = projection::ReadModel::Open(*read_models, name);
    if (model.ok() && projection::internal::LacksLocalRows(*model))
      DAYBOOK_RETURN_IF_ERROR(read_models->DropTable(name));
  }
  return VerifyStores(app, logs, *read_models);
}

}  // namespace

absl::StatusOr<VerifyReport> VerifyStores(const App& app, const std::vector<store::EventStore*>& logs,
                                          store::KeyValue& read_models) {
  VerifyReport report;
  DAYBOOK_RETURN_IF_ERROR(CheckDensities(logs, report));
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_splits, CheckPlaces(app, logs, report));
  if (has_splits) return report;
  std::vector<std::string> models;  // without versions that were removed
  DAYBOOK_RETURN_IF_ERROR(CatchUp(app, logs, read_models, {}, report, models));
  const std::unique_ptr<store::KeyValue> rebuilt = store::NewMemoryKeyValue();
  VerifyReport same;  // a rebuild meets the same events again
  std::vector<std::string> all;
  DAYBOOK_RETURN_IF_ERROR(
      Annotate(CatchUp(app, logs, *rebuilt, {.builds_old_versions = true}, same, all), "rebuilding"));
  for (const std::string& table : models) {
    DAYBOOK_RETURN_IF_ERROR(CompareTable(table, read_models, *rebuilt, report));
  }
  return report;
}

absl::StatusOr<VerifyReport> Verify(const App& app, const std::string& data_dir) {
  const auto layout = store::internal::DataLayout::Read(data_dir);
  if (!layout.has_log) return absl::NotFoundError(absl::StrCat(data_dir, " holds no events"));
  // Before any store is opened for writing, which would create a missing one.
  DAYBOOK_ASSIGN_OR_RETURN(const store::internal::DirectoryCheck check, LockAndCheck(app, data_dir));
  if (!check.conflicts.empty()) {
    VerifyReport report;
    for (const std::string& conflict : check.conflicts) Find(report, conflict);
    report.findings.back() += ". " + check.advice;
    return report;
  }
  if (!store::internal::IsInBackup(data_dir)) return OpenAndVerify(app, data_dir, layout.logs, check);
  DAYBOOK_ASSIGN_OR_RETURN(const auto copy, internal::MakeScratchCopy(data_dir));
  absl::StatusOr<VerifyReport> report = OpenAndVerify(app, *copy, layout.logs, check);
  if (report.ok()) return report;
  return absl::Status(report.status().code(), absl::StrReplaceAll(report.status().message(), {{*copy, data_dir}}));
}

absl::Status PrintVerification(const App& app, const std::string& data_dir, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const VerifyReport report, Verify(app, data_dir));
  for (const std::string& finding : report.findings) out << finding << '\n';
  if (!report.partitions_elsewhere.empty()) {
    out << "NOT CHECKED: the read models, and partitions " << absl::StrJoin(report.partitions_elsewhere, ", ")
        << ", which are on other instances. Verify a backup to check everything.\n";
  }
  for (const std::string& model : report.models_to_rebuild) {
    out << "NOT CHECKED: the read model " << model << ", which this program rebuilds when it starts.\n";
  }
  out << report.events << " events of " << report.streams << " streams, " << report.rows
      << " rows of read models: " << (report.findings.empty() ? "sound" : "NOT SOUND") << std::endl;
  return report.findings.empty() ? absl::OkStatus() : absl::DataLossError(data_dir + " is not sound");
}

}  // namespace daybook::app
