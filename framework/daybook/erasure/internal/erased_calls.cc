#include "daybook/erasure/internal/erased_calls.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/erased_event.h"
#include "daybook/erasure/internal/sweep/rewrite.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/options.pb.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

// Adds them in lower case.
void AddPersonalTexts(const google::protobuf::Message& root, std::set<std::string>& texts) {
  using google::protobuf::FieldDescriptor;
  for (std::vector<std::pair<const google::protobuf::Message*, bool>> pending = {{&root, false}}; !pending.empty();) {
    const auto [message, is_inside_personal] = pending.back();
    pending.pop_back();
    const google::protobuf::Reflection& access = *message->GetReflection();
    std::vector<const FieldDescriptor*> fields;
    access.ListFields(*message, &fields);
    for (const FieldDescriptor* const field : fields) {
      const bool is_personal = is_inside_personal || field->options().GetExtension(v1::personal);
      const bool is_list = field->is_repeated();
      for (int i = 0; i < (is_list ? access.FieldSize(*message, field) : 1); ++i) {
        if (field->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
          pending.emplace_back(
              is_list ? &access.GetRepeatedMessage(*message, field, i) : &access.GetMessage(*message, field),
              is_personal);
        } else if (is_personal && field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
          texts.insert(absl::AsciiStrToLower(is_list ? access.GetRepeatedString(*message, field, i)
                                                     : access.GetString(*message, field)));
        }
      }
    }
  }
  texts.erase("");
}

// "Dear Ann" contains "Ann", but "Joanna" does not.
bool ContainsWords(std::string_view text, std::string_view words) {
  for (auto at = text.find(words); at != std::string_view::npos; at = text.find(words, at + 1)) {
    const auto end = at + words.size();
    const auto is_letter = [&](auto index) { return absl::ascii_isalnum(static_cast<unsigned char>(text[index])); };
    if ((at == 0 || !is_letter(at - 1)) && (end == text.size() || !is_letter(end))) return true;
  }
  return false;
}

bool Carries(const v1::SentCall& call, const std::set<std::string>& erased) {
  const auto* const type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(call.type());
  if (type == nullptr) return false;
  auto* const factory = google::protobuf::MessageFactory::generated_factory();
  const std::unique_ptr<google::protobuf::Message> request(factory->GetPrototype(type)->New());
  std::set<std::string> texts;
  if (request->ParseFromString(call.payload())) AddPersonalTexts(*request, texts);
  return std::ranges::any_of(texts, [&](const std::string& text) {
    return std::ranges::any_of(erased, [&](const std::string& one) { return ContainsWords(text, one); });
  });
}

}  // namespace

absl::StatusOr<std::set<std::string>> ErasedTexts(store::EventStore& log, const Rules& rules,
                                                  const ErasureNote& erasure) {
  std::set<std::string> texts;
  const auto add = [&](const store::EventView& event) {
    const auto decode = [&] {
      const auto parts = app::internal::DecodeParts(*rules.AggregateOf(event.stream), event.type, event.data);
      if (!parts.ok()) return;
      for (const std::unique_ptr<google::protobuf::Message>& part : *parts) AddPersonalTexts(*part, texts);
    };
    return runtime::internal::GuardUserCode("an upcaster", decode);
  };
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  DAYBOOK_RETURN_IF_ERROR(VisitStream(log, stream, Revision(erasure.revision() - 1), add));
  return texts;
}

absl::StatusOr<bool> ErasedCalls::Has(store::EventStore& log, const StreamId& instance,
                                      std::string_view call_id) const {
  v1::ProcessAdvanced step;
  for (const auto events = log.ReadStream(instance, Revision(), store::Direction::kBackwards);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_event, events->Next());
    if (!has_event) return false;
    if (events->event().type != codec::TypeName<v1::ProcessAdvanced>()) continue;
    DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(events->event().data, step));
    for (const v1::SentCall& call : step.calls()) {
      if (call.id() == call_id) return events->event().revision < boundary && Carries(call, texts);
    }
  }
}

}  // namespace daybook::erasure::internal
