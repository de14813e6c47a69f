#include "daybook/capture/internal/stored_missing_rows.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/executor_sink.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::capture {

namespace {

constexpr char kReplayTopic[] = "missing-rows";  // no topic: a place of its own for what is made here
constexpr absl::Duration kDrainTimeout = absl::Minutes(10);

absl::StatusOr<MissingRows> Look(const std::string& instance, cdc::Gateway& engine) {
  for (bool done = false; !done;) {
    DAYBOOK_ASSIGN_OR_RETURN(done, engine.CheckSnapshot(kSnapshotRowsPerStep));
  }
  return MissingRowsOf(instance, engine.snapshot_check());
}

absl::Status Forget(const cdc::Catalog& catalog, const std::vector<std::string>& rows, std::uint64_t lsn,
                    cdc::Gateway& engine) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Deletion> deletions, DeletionsOf(catalog, rows, lsn));
  const std::optional<cdc::InputPosition> position = engine.PositionIn(kReplayTopic, 0);
  std::vector<cdc::Record> records;
  records.reserve(deletions.size());
  for (const Deletion& deletion : deletions) {
    const auto number = static_cast<std::int64_t>(records.size());
    cdc::Record& record = records.emplace_back();
    record.topic = kReplayTopic;
    record.offset = (position ? position->offset + 1 : 0) + number;
    record.key = deletion.key;
    record.value = deletion.value;
  }
  DAYBOOK_RETURN_IF_ERROR(engine.Ingest(records));
  DAYBOOK_RETURN_IF_ERROR(engine.Flush());
  return engine.Drain(kDrainTimeout);
}

}  // namespace

absl::Status HandleStoredMissingRows(const App& app, const Database& database, const std::string& data_dir,
                                     const std::string& instance, MissingRowsAction action, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(CheckInstance(instance));
  store::RocksKeyValueOptions rows;
  rows.path = absl::StrCat(data_dir, "/gateway/", instance);
  std::error_code error;
  if (!std::filesystem::is_directory(rows.path, error)) {
    return absl::NotFoundError(absl::StrCat(rows.path, " does not exist: check --data_dir and --",
                                            SettingName("instance"), ", which the service has too"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<app::Engine> engine,
                           app::internal::EngineCore::Open(app::internal::PartsOf(app), {.data_dir = data_dir}));
  DAYBOOK_RETURN_IF_ERROR(engine->conflict());
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<store::KeyValue> kept, store::OpenRocksKeyValue(rows));
  ExecutorSink sink(engine->router(), database.actor());
  InstanceGatewayOptions gateway_options;
  gateway_options.database = &database;
  gateway_options.data_dir = data_dir;
  gateway_options.instance = instance;
  gateway_options.replay_topic = kReplayTopic;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<InstanceGateway> gateway,
                           InstanceGateway::Open(gateway_options, kept.get(), &sink));
  DAYBOOK_ASSIGN_OR_RETURN(MissingRows missing, Look(instance, gateway->engine()));
  PrintMissingRows(missing, out);
  std::size_t forgotten = 0;
  // Not all of them are named at once.
  for (std::vector<std::string> named = RowsToForget(missing, action); !named.empty();) {
    DAYBOOK_RETURN_IF_ERROR(Forget(database.catalog, named, missing.lsn, gateway->engine()));
    forgotten += named.size();
    DAYBOOK_ASSIGN_OR_RETURN(missing, Look(instance, gateway->engine()));
    std::vector<std::string> next = RowsToForget(missing, action);
    if (next == named) return absl::InternalError(absl::StrCat(named.front(), " could not be forgotten"));
    named = std::move(next);
  }
  if (forgotten > 0) out << instance << ": rows forgotten: " << forgotten << std::endl;
  engine->Stop(kDrainTimeout);
  return absl::OkStatus();
}

}  // namespace daybook::capture
