#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_LOG_SWEEP_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_LOG_SWEEP_H_

#include <functional>
#include <stop_token>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/erasure/internal/erased_processes.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/hidden_events.h"
#include "daybook/erasure/internal/peers/local_replicas.h"
#include "daybook/erasure/internal/peers/noted_exposures.h"
#include "daybook/erasure/internal/peers/peer_survey.h"
#include "daybook/erasure/internal/peers/resumed_models.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/erasure/internal/sweep/purged_erasures.h"

// The steps of one sweep. Thread safety: one sweep at a time, after the host has started.
namespace daybook::erasure::internal {

struct SweepContext {
  app::Host& host;
  std::stop_token stop;
  std::function<void(std::string)> set_activity;  // for the report
};

struct SweptLog {
  app::Engine& engine;
  const Rules& rules;
  ErasureList& list;
  HiddenEvents& hidden;
  PurgedErasures& purged;
  NotedExposures& exposures;
  PeerSurvey& peers;
  ErasedProcesses& processes;
  // Both are null without --copies.
  LocalReplicas* replicas;
  const ResumedModels* resumed;
};

enum class SweepEnd { kDone, kErasuresWait };

// Rewrites the streams of the pending erasures, and purges the host's stores. It skips an erasure that is waiting or
// blocked, and records the reason in the list.
absl::StatusOr<SweepEnd> SweepLog(const SweptLog& log, const SweepContext& context);

// Removes deleted, overwritten and replaced data from the files of the host's stores. It skips movable logs.
absl::Status PurgeStores(const SweepContext& context);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_LOG_SWEEP_H_
