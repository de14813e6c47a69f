#ifndef DAYBOOK_API_INTERNAL_PIPELINE_ACCESS_H_
#define DAYBOOK_API_INTERNAL_PIPELINE_ACCESS_H_

#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/pipeline.h"

namespace daybook::app::internal {

// Lets the declared API call the private methods of a pipeline, which documents them. Thread safety: as Pipeline.
class PipelineAccess {
 public:
  using Submit = Pipeline::Submit;

  explicit PipelineAccess(const Pipeline& pipeline) : pipeline_(pipeline) {}

  void ExecuteWith(std::string_view category, Submit submit, Write write, WriteHandler done) const {
    pipeline_.ExecuteWith(category, std::move(submit), std::move(write), std::move(done));
  }
  absl::Status CheckCaughtUp(std::string_view model) const { return pipeline_.CheckCaughtUp(model); }
  absl::StatusOr<StateGuard> GuardOf(const Caller& caller, std::string_view category, const Message& command,
                                     std::string_view key) const {
    return pipeline_.GuardOf(caller, category, command, key);
  }

 private:
  const Pipeline& pipeline_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_PIPELINE_ACCESS_H_
