#include "daybook/process/internal/upcast_input.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::process::internal {

absl::Status CheckTakesOnePart(std::string_view process, const std::vector<std::string>& input_types,
                               const codec::Upcasters& upcasters) {
  for (const std::string& old : upcasters.OldTypes()) {
    std::vector<std::string> taken = upcasters.CurrentTypes(old);
    std::erase_if(taken,
                  [&](const auto& type) { return std::count(input_types.begin(), input_types.end(), type) == 0; });
    if (taken.size() <= 1) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the process manager ", ToAbsl(process), " takes several parts of the split event ", old, " (",
        absl::StrJoin(taken, ", "), "), but can take only one input for each stored event. ",
        "Keep the old type in Event and Input instead of splitting it, or use one process manager for each part"));
  }
  return absl::OkStatus();
}

absl::Status UpcastInput(const UpcastersByCategory& upcasters, const std::vector<std::string>& input_types,
                         v1::ProcessInput& input) {
  const std::string_view stream = input.stream();
  const auto found = upcasters.find(stream.substr(0, stream.find('/')));
  if (found == upcasters.end() || !found->second.Has(input.type())) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto parts, found->second.Apply(input.type(), input.event()));
  for (std::uint32_t i = 0; i < parts.size(); ++i) {
    if (std::count(input_types.begin(), input_types.end(), parts[i].type) == 0) continue;
    DAYBOOK_ASSIGN_OR_RETURN(EventMetadata metadata, codec::DecodeEnvelope(input.envelope()));
    metadata.event_id = codec::internal::PartIdOf(metadata.event_id, i);
    input.clear_envelope();
    codec::EncodeEnvelope(metadata, *input.mutable_envelope());
    input.set_type(parts[i].type);
    input.set_event(parts[i].data);
    break;
  }
  return absl::OkStatus();
}

}  // namespace daybook::process::internal
