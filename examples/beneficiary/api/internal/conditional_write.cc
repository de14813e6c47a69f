#include "beneficiary/api/internal/conditional_write.h"

#include <optional>
#include <string>
#include <utility>

#include "daybook/base/reason.h"

namespace beneficiary::api::internal {

void WriteIf(Service& service, const daybook::app::Caller& caller, WriteRequest write,
             daybook::app::Preconditions conditions, WriteHandler done) {
  if (const std::optional<std::string> why = conditions.WhyNever()) {
    return done(daybook::WithReason(absl::AbortedError(*why), "REVISION_CONFLICT"));
  }
  if (conditions.if_match || conditions.if_none_match) {
    const daybook::StreamId stream(Beneficiary::kCategory, write.beneficiary_id);
    write.options.admits = [valid = service.history().WithoutLostTags(std::move(conditions), stream)](
                               daybook::Revision now) { return valid.AllowRevision(now); };
  }
  service.Write(caller, std::move(write), std::move(done));
}

}  // namespace beneficiary::api::internal
