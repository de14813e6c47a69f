#ifndef DAYBOOK_PROJECTION_INTERNAL_RUNNER_ACCESS_H_
#define DAYBOOK_PROJECTION_INTERNAL_RUNNER_ACCESS_H_

#include <memory>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "daybook/projection/projector.h"

namespace daybook::projection::internal {

// What the framework needs of a runner beyond its public methods. Thread safety: as ProjectionRunner.
class RunnerAccess {
 public:
  // Gives the projection `name` a secondary index, which is built before it counts as caught up.
  // Preconditions (checked): it was added, and the runner has not started.
  static void Index(ProjectionRunner& runner, std::string_view name, const RowIndex& index) {
    runner.Index(name, index);
  }

  // Returns what tells live reads of changed rows.
  static ChangeSignal& Changes(const ProjectionRunner& runner) { return runner.Changes(); }

  // Adds a read model whose rows are in another database. Call it after the last Add, and before Start.
  // kAlreadyExists: the name was added.
  static absl::Status AddExternal(ProjectionRunner& runner, std::shared_ptr<ExternalModel> model) {
    return runner.AddExternal(std::move(model));
  }
  // Returns null unless AddExternal has added this read model.
  static ExternalModel* External(const ProjectionRunner& runner, std::string_view name) {
    return runner.External(name);
  }
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_RUNNER_ACCESS_H_
