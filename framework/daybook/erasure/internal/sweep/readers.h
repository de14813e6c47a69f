#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/peers/resumed_models.h"

namespace daybook::erasure::internal {

// How far this instance's readers of the log had come at one moment.
// Thread safety: one thread at a time, after the host has started.
class Readers {
 public:
  // `resumed` is null without --copies.
  Readers(app::Engine& engine, app::Host& host, const ResumedModels* resumed)
      : engine_(engine), models_(engine.models()), host_(host), resumed_(resumed) {}

  // Also makes the read models durable, so that none can need the original events again after a crash.
  absl::Status Refresh();
  absl::Status CheckModels(LogPlace place) const;
  // kUnavailable: a reader still needs the original events, or has not removed its own copy.
  absl::Status CheckAll(const ErasureNote& erasure) const;

 private:
  absl::Status ReadInputs(const std::string& todo_list);

  app::Engine& engine_;
  projection::ProjectionRunner& models_;
  app::Host& host_;
  const ResumedModels* const resumed_;
  absl::Status settled_;  // an error while a to-do list adapts to a replica that has come or gone
  std::vector<projection::ProjectionStatus> statuses_;
  std::map<std::string, std::uint64_t> inputs_;  // by stream: the first revision that a process has yet to handle
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_
