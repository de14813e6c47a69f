#include "daybook/subscriptions/internal/conversion.h"

#include <cstddef>
#include <exception>
#include <memory>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"

namespace daybook::subscriptions::internal {

absl::Status ConvertEvent(const store::EventView& event, const Catalog::Aggregate& aggregate, StateCache& states,
                          store::EventStore& log, std::string& type, std::string& data) try {
  std::string_view stored = event.data;
  std::string upcast;
  std::size_t index = aggregate.table.Find(event.type);
  if (index == codec::internal::TypeTable::kUnknown) {
    DAYBOOK_ASSIGN_OR_RETURN(index, aggregate.table.Upcast(event.type, stored, upcast));
  }
  const app::internal::EventPart& current = aggregate.part.events[index];
  std::unique_ptr<google::protobuf::Message> message(current.type->New());
  DAYBOOK_RETURN_IF_ERROR(aggregate.table.Parse(index, stored, *message));
  StateCache::State state;
  if (current.needs_state) {
    DAYBOOK_ASSIGN_OR_RETURN(state, states.After(event, aggregate.part.fold, log));
  }
  if (current.to_public != nullptr) message = current.to_public(state.get(), *message);
  type.clear();
  if (message == nullptr) return absl::OkStatus();
  if (const absl::Status valid = codec::CheckStrings(*message); !valid.ok())
    return absl::InternalError(valid.message());
  type = message->GetDescriptor()->full_name();
  data.clear();
  codec::AppendDeterministically(*message, data);
  return absl::OkStatus();
} catch (const std::exception& thrown) {
  return absl::InternalError(absl::StrCat("PublicEventOf, Evolve or an upcaster threw: ", thrown.what()));
} catch (...) {
  return absl::InternalError("PublicEventOf, Evolve or an upcaster threw");
}

}  // namespace daybook::subscriptions::internal
