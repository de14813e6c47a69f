#ifndef DAYBOOK_APP_INTERNAL_ENGINE_HOOKS_H_
#define DAYBOOK_APP_INTERNAL_ENGINE_HOOKS_H_

#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/internal/shared_log.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// How the framework's own extensions take part in an engine's start. Each function may be empty, and its error prevents
// the start.
struct EngineHooks {
  const ServiceParts* parts = nullptr;  // App::Start sets it, for the extensions
  bool is_gated = false;  // execute no commands until EngineCore::gate() opens; ignored if the log is shared
  bool log_only = false;  // neither create nor open the read models in the data directory
  // Called with the first log before anything is written.
  std::function<absl::Status(const DataDirectory&, store::EventStore&)> check_log = {};
  // Called before a shared log is opened.
  std::function<void(SharedLog&)> prepare_shared_log = {};
  // Called before the read models and the process managers start.
  std::function<absl::Status(Engine&)> prepare_erasure = {};
  // They add the read models of App::ProjectTo to Engine::models().
  std::vector<std::function<absl::Status(Engine&)>> add_external_models = {};
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ENGINE_HOOKS_H_
