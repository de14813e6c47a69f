#ifndef DAYBOOK_PROCESS_INTERNAL_TODO_LIST_H_
#define DAYBOOK_PROCESS_INTERNAL_TODO_LIST_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/process_manager.h"
#include "daybook/core/projection.h"
#include "daybook/core/reaction.h"
#include "daybook/process/internal/todo.h"
#include "daybook/process/internal/upcast_input.h"
#include "daybook/v1/process.pb.h"

namespace daybook::process {

// Where in the log a process manager or an outbox's timers start.
enum class From {
  kNow,        // at the events stored after its first run; older events are ignored
  kBeginning,  // at the first event of the log
};

// The prefix of the names of all to-do lists.
inline constexpr std::string_view kTodoListPrefix = "todo.";

// A read model of the pending work of P's instances: events to handle, commands to send and deadlines to wait for. It
// is derived from the log alone, so a crash neither loses nor duplicates entries. ProcessRunner executes them.
template <RunnableProcess P, From kFrom>
struct TodoList {
  // "todo.onboarding", or "todo.onboarding.now"
  static constexpr auto kNameText = internal::TodoName<P>(kFrom == From::kNow);
  static constexpr std::string_view kName = kNameText.view();

  // Rows are keyed by position, so P can take only one part of a split event.
  static absl::Status CheckUpcasters(const codec::Upcasters& upcasters) {
    return internal::CheckTakesOnePart(P::kCategory, internal::InputTypesOf<P>(), upcasters);
  }

  template <class E>
  static void On(const Recorded<E>& recorded, ViewWriter& out) {
    if constexpr (daybook::internal::IsAlternativeOf<E, typename P::Input>::value) {
      if (kFrom == From::kNow && !internal::IsDeclared(recorded.partition, out)) return;
      const Route route = P::RouteOf(recorded);
      if (route.verb() == Route::Verb::kIgnore) return;
      internal::AddInput(route, P::kCategory, recorded.event, recorded, out);
    }
  }
  static void On(const Recorded<v1::ProcessAdvanced>& recorded, ViewWriter& out) {
    if (recorded.stream.category() != P::kCategory) return;
    const bool lists_inputs =
        recorded.partitions == 1 || kFrom == From::kBeginning || internal::IsDeclared(recorded.partition, out);
    internal::Advance(recorded, lists_inputs, out);
  }
  static void On(const Recorded<v1::ProcessDeclared>& recorded, ViewWriter& out) {
    if (recorded.stream.category() == P::kCategory) internal::Declare(recorded, out);
  }
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_INTERNAL_TODO_LIST_H_
