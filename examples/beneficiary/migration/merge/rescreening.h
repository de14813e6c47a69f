#ifndef BENEFICIARY_MIGRATION_MERGE_RESCREENING_H_
#define BENEFICIARY_MIGRATION_MERGE_RESCREENING_H_

#include <vector>

#include "beneficiary/domain/beneficiary.h"

namespace beneficiary {

// Like AddPending, for the events of a merge with this image. They can include a screening result of BOS's own.
void AddPendingForImage(const Beneficiary::State& s, const types::v1::BosImage& image, const daybook::Context& context,
                        std::vector<Beneficiary::Event>& events);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MERGE_RESCREENING_H_
