#ifndef DAYBOOK_PROCESS_INTERNAL_UPCAST_INPUT_H_
#define DAYBOOK_PROCESS_INTERNAL_UPCAST_INPUT_H_

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/upcasters.h"
#include "daybook/v1/process.pb.h"

// How upcasters apply to the inputs of process managers. Thread safety: free functions.
namespace daybook::process::internal {

using UpcastersByCategory = std::map<std::string, codec::Upcasters, std::less<>>;

template <class P>
std::vector<std::string> InputTypesOf() {
  return codec::internal::Alternatives<typename P::Input>::Names();
}

// kInvalidArgument: a stored event can become more than one of the process manager's inputs.
absl::Status CheckTakesOnePart(std::string_view process, const std::vector<std::string>& input_types,
                               const codec::Upcasters& upcasters);

// Converts an input that an earlier release has listed, and keeps its route. It stays as it is if the process manager
// takes none of its parts, and is then recorded as not taken. Errors as Upcasters::Apply.
absl::Status UpcastInput(const UpcastersByCategory& upcasters, const std::vector<std::string>& input_types,
                         v1::ProcessInput& input);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_UPCAST_INPUT_H_
