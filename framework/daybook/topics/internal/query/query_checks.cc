#include "daybook/topics/internal/query/query_checks.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/subscriptions/internal/catalog.h"
#include "daybook/topics/internal/publish/publishing.h"

namespace daybook::topics::internal {
namespace {

// A read model reveals its aggregates only by requesting their upcasters when it is added to a runner.
absl::Status CheckModelsNeedNoProcessEvents(const app::internal::ServiceParts& parts) {
  const auto log = store::NewMemoryEventStore();
  const auto rows = store::NewMemoryKeyValue();
  projection::ProjectionRunner scratch(*log, *rows, {});
  for (const app::internal::ModelPart& model : parts.models) {
    if (!model.process.empty()) continue;
    std::string process;
    DAYBOOK_RETURN_IF_ERROR(model.add(scratch, [&](std::string_view category) {
      for (const app::internal::AggregatePart& aggregate : parts.aggregates) {
        if (aggregate.category == category && StoresProcesses(aggregate)) process = category;
      }
      return codec::Upcasters();
    }));
    if (process.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat("the read model ", model.name,
                                                      " needs the events of the process manager ", process,
                                                      ", which are not published. Use --events_from=command_side"));
  }
  return absl::OkStatus();
}

}  // namespace

bool StoresProcesses(const app::internal::AggregatePart& aggregate) {
  return std::any_of(aggregate.events.begin(), aggregate.events.end(), [](const auto& event) {
    return subscriptions::internal::Catalog::IsProcessEvent(event.type->GetTypeName());
  });
}

absl::Status CheckQueryRole(const QueryRoleOptions& options, const app::internal::ServiceParts& parts,
                            const std::string& data_dir) {
  if (data_dir.empty()) return absl::InvalidArgumentError("--data_dir must not be empty");
  if (app::PartitionsIn(data_dir) != 0) {
    return absl::FailedPreconditionError(absl::StrCat(data_dir,
                                                      " holds a log, which a query service would ignore. Start without "
                                                      "--queries_only, or give the query service its own --data_dir"));
  }
  // Only restricted callers get encrypted cursors.
  if (options.restricts_callers && parts.DeclaresLists() && options.cursor_secret.empty()) {
    Log(LogLevel::kWarning,
        "the encrypted list cursors of restricted callers are valid only in this process: give all query services the "
        "same --cursor_secret_file");
  }
  if (options.events_from == EventsFrom::kCommandSide) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckTopicsHaveStoredEvents(parts.aggregates));
  return CheckModelsNeedNoProcessEvents(parts);
}

}  // namespace daybook::topics::internal
