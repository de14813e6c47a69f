#ifndef DAYBOOK_ENGINE_INTERNAL_MODEL_GATES_H_
#define DAYBOOK_ENGINE_INTERNAL_MODEL_GATES_H_

#include <atomic>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/core/stream_id.h"
#include "daybook/engine/internal/log_backend.h"
#include "daybook/projection/projector.h"

namespace daybook::app::internal {

// Decides which reads a read model can serve. A result that may depend on any aggregate needs all partitions, while
// the row of one aggregate needs only that aggregate's partition.
//
// Thread safety: Open first; everything else from any thread.
class ModelGates {
 public:
  explicit ModelGates(const LogBackend& backend) : backend_(backend) {}

  // Call it once `models` has all read models. It must outlive their use.
  void Open(const ServiceParts& parts, const projection::ProjectionRunner& models);

  // Returns the error of the first unreachable partition.
  absl::Status CheckPartitions() const;
  // Like CheckPartitions, and also refuses a model whose rows are known to be wrong.
  absl::Status CheckAvailable(std::string_view model) const;
  // Like Engine::CheckModel, except for withheld rows.
  absl::Status CheckWhole(std::string_view model);

  // Returns whether CheckRow can pass although CheckWhole has returned `refusal`.
  bool MayServeRows(const absl::Status& refusal) const;
  // Like CheckWhole, for a row that only this stream changes.
  absl::Status CheckRow(std::string_view model, const StreamId& stream);
  // Returns the result of CheckRow for each partition.
  std::vector<absl::Status> CheckEach(std::string_view model);
  // Returns the partition of StreamOf; nullopt if there is no such stream.
  std::optional<PartitionId> PartitionOf(std::string_view model, std::string_view key) const;
  // Returns the stream with this key, if the read model follows one aggregate.
  std::optional<StreamId> StreamOf(std::string_view model, std::string_view key) const;
  // Returns whether each row of an embedded model is known to be the state of StreamOf its key.
  bool HasStates(std::string_view model) const;
  // Returns whether this version of a model holds the states of an aggregate that declares a kFoldVersion.
  bool HasVersionedFold(std::string_view version) const;

 private:
  struct Gate {
    std::vector<std::string> categories;
    bool has_versioned_fold = false;
    std::atomic<bool> is_open = false;          // it has caught up since the start
    std::vector<std::atomic<bool>> is_open_in;  // the same, by partition
  };

  Gate& GateOf(const std::string& served);
  absl::Status CheckNotWrong(std::string_view model) const;
  absl::Status CheckIn(std::string_view model, PartitionId partition);
  void OpenReachable(const std::string& served, Gate& gate) const;

  const LogBackend& backend_;
  const projection::ProjectionRunner* models_ = nullptr;
  std::map<std::string, Gate, std::less<>> gates_;  // by version; the keys are constant after Open
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_MODEL_GATES_H_
