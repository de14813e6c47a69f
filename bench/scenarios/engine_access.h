#ifndef DAYBOOK_BENCH_SCENARIOS_ENGINE_ACCESS_H_
#define DAYBOOK_BENCH_SCENARIOS_ENGINE_ACCESS_H_

#include "absl/status/status.h"
#include "daybook/app/extension.h"

namespace daybook::bench {

// Gives a benchmark the engine of the app that it starts.
class EngineAccess final : public app::Extension {
 public:
  explicit EngineAccess(app::Engine*& engine) : engine_(engine) {}
  absl::Status Start(app::Engine& engine, app::Host& /*host*/) override {
    engine_ = &engine;
    return absl::OkStatus();
  }

 private:
  app::Engine*& engine_;
};

}  // namespace daybook::bench

#endif  // DAYBOOK_BENCH_SCENARIOS_ENGINE_ACCESS_H_
