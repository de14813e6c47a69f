#include "daybook/codec/internal/field_rules.h"

#include <re2/re2.h>

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/violations.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/update_mask.h"
#include "daybook/v1/options.pb.h"

namespace daybook::codec::internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Protobuf applies a mask recursively, so a caller must not choose the depth.
constexpr std::size_t kMaskDepthMax = 32;

// A field that has a rule, or whose messages contain one.
struct RuledField {
  const FieldDescriptor* field;
  const v1::FieldRule* rule;
  std::unique_ptr<const RE2> pattern = nullptr;
  const std::vector<RuledField>* nested = nullptr;
};
using RuledFields = std::vector<RuledField>;

// --- Declarations ----------------------------------------------------------------------------------------------------

const FieldDescriptor& ValueFieldOf(const FieldDescriptor& field) {
  return field.is_map() ? *field.message_type()->map_value() : field;
}

bool ContainsRules(const Descriptor& type) {
  std::set<const Descriptor*> seen = {&type};
  for (std::vector<const Descriptor*> pending = {&type}; !pending.empty();) {
    const Descriptor& next = *pending.back();
    pending.pop_back();
    for (int i = 0; i < next.field_count(); ++i) {
      if (next.field(i)->options().HasExtension(v1::rule)) return true;
      const Descriptor* const nested = next.field(i)->message_type();
      if (nested != nullptr && seen.insert(nested).second) pending.push_back(nested);
    }
  }
  return false;
}

// Returns nullopt if the field is not a number.
std::optional<bool> CanHold(const FieldDescriptor& field, std::int64_t bound) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return std::in_range<std::int32_t>(bound);
    case FieldDescriptor::CPPTYPE_UINT32:
      return std::in_range<std::uint32_t>(bound);
    case FieldDescriptor::CPPTYPE_UINT64:
      return bound >= 0;
    case FieldDescriptor::CPPTYPE_INT64:
    case FieldDescriptor::CPPTYPE_FLOAT:
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return true;
    default:
      return std::nullopt;
  }
}

// Returns "" if the rule can work.
std::string FindRuleMistake(const RuledField& ruled) {
  const v1::FieldRule& rule = *ruled.rule;
  const FieldDescriptor& value = ValueFieldOf(*ruled.field);
  const auto misfit = [&](const char* needs) {
    return absl::StrCat(needs, ", but the field's type is ", value.type_name());
  };
  if ((rule.has_min_len() || rule.has_max_len()) && value.cpp_type() != FieldDescriptor::CPPTYPE_STRING) {
    return misfit("min_len and max_len need a string or bytes");
  }
  if (rule.has_pattern() && value.type() != FieldDescriptor::TYPE_STRING) return misfit("pattern needs a string");
  if (rule.has_gte() || rule.has_lte()) {
    if (!CanHold(value, 0).has_value()) return misfit("gte and lte need a number");
    if (CanHold(value, rule.gte()) == false || CanHold(value, rule.lte()) == false) {
      return absl::StrCat("gte or lte is outside the range of ", value.type_name());
    }
  }
  if (rule.has_max_items() && !ruled.field->is_repeated()) return "max_items needs a repeated field or a map";
  if (rule.has_max_len() && rule.min_len() > rule.max_len()) return "min_len is greater than max_len";
  if (rule.has_gte() && rule.has_lte() && rule.gte() > rule.lte()) return "gte is greater than lte";
  if (rule.required() &&
      ((rule.has_max_len() && rule.max_len() == 0) || (rule.has_max_items() && rule.max_items() == 0))) {
    return "it requires a value, but its maximum is 0";
  }
  if (ruled.pattern && !ruled.pattern->ok())
    return absl::StrCat("RE2 refuses the pattern (", ruled.pattern->error(), ")");
  return "";
}

RuledField CompileRule(const FieldDescriptor& field) {
  RuledField ruled = {&field, &field.options().GetExtension(v1::rule)};
  if (ruled.rule->has_pattern()) ruled.pattern = std::make_unique<const RE2>(ruled.rule->pattern(), RE2::Quiet);
  return ruled;
}

// --- Values ----------------------------------------------------------------------------------------------------------

bool IsBlank(const std::string& text) {
  if (text.empty()) return true;
  if (absl::ascii_isgraph(static_cast<unsigned char>(text.front()))) return false;
  static const RE2& blank = *new RE2(R"([\t-\r\x{85}\p{Z}]*)");
  return RE2::FullMatch(text, blank);
}

template <class Integer>
std::partial_ordering CompareToBound(Integer value, std::int64_t bound) {
  if (std::cmp_equal(value, bound)) return std::partial_ordering::equivalent;
  return std::cmp_less(value, bound) ? std::partial_ordering::less : std::partial_ordering::greater;
}

// On x86-64 and ARM64, a long double holds each of the two exactly.
std::partial_ordering CompareToBound(double value, std::int64_t bound) {
  return static_cast<long double>(value) <=> static_cast<long double>(bound);
}

std::string MapKeyOf(const Message& entry) {
  const FieldDescriptor* const key = entry.GetDescriptor()->map_key();
  const Reflection& access = *entry.GetReflection();
  switch (key->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return absl::StrReplaceAll(ReplaceInvalidUtf8(access.GetString(entry, key)), {{"~", "~0"}, {"/", "~1"}});
    case FieldDescriptor::CPPTYPE_BOOL:
      return access.GetBool(entry, key) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::StrCat(access.GetInt32(entry, key));
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrCat(access.GetInt64(entry, key));
    case FieldDescriptor::CPPTYPE_UINT32:
      return absl::StrCat(access.GetUInt32(entry, key));
    default:
      return absl::StrCat(access.GetUInt64(entry, key));
  }
}

// A place in a command. It becomes a JSON pointer only for a violation.
struct RulePlace {
  static constexpr int kWhole = -1;

  bool IsPersonal() const {
    return field->options().GetExtension(v1::personal) || (parent != nullptr && parent->IsPersonal());
  }

  std::string Pointer() const {
    for (const RulePlace* outer = parent; outer != nullptr; outer = outer->parent) {
      if (outer->entry != nullptr && outer->IsPersonal()) return outer->Pointer();
    }
    std::string pointer = absl::StrCat(parent != nullptr ? parent->Pointer() : "", "/", field->name());
    if (entry != nullptr) return IsPersonal() ? pointer : absl::StrCat(pointer, "/", MapKeyOf(*entry));
    return index == kWhole ? pointer : absl::StrCat(pointer, "/", index);
  }

  const RulePlace* parent;
  const FieldDescriptor* field;
  int index = kWhole;
  const Message* entry = nullptr;  // of a map
};

// Collects the violations of one command. No detail contains a field's value.
class RuleCheck {
 public:
  void CheckMessage(const Message& message, const RuledFields& fields, const RulePlace* parent) {
    for (const RuledField& ruled : fields) CheckField(message, ruled, parent);
  }

  // Checks the field at the end of `path`.
  void CheckPath(const Message& message, const RuledFields& fields, std::span<const FieldDescriptor* const> path,
                 const RulePlace* parent) {
    const auto ruled = std::ranges::find(fields, path.front(), &RuledField::field);
    if (ruled == fields.end()) return;
    if (path.size() == 1) return CheckField(message, *ruled, parent);
    if (ruled->nested == nullptr) return;
    const RulePlace place = {parent, ruled->field};
    CheckPath(message.GetReflection()->GetMessage(message, ruled->field), *ruled->nested, path.subspan(1), &place);
  }

  void CheckField(const Message& message, const RuledField& ruled, const RulePlace* parent) {
    const FieldDescriptor& field = *ruled.field;
    const RulePlace place = {parent, &field};
    if (field.is_repeated()) return CheckElements(message, ruled, place);
    if ((ruled.rule->required() || field.has_presence()) && !message.GetReflection()->HasField(message, &field)) {
      if (ruled.rule->required()) ReportMissing(place);
      return;
    }
    CheckValue(message, field, RulePlace::kWhole, ruled, place);
  }

  void Report(const RulePlace& place, std::string_view code, std::string_view detail) {
    if (!violations_.empty() && violations_.back().code == "TOO_MANY_ERRORS") return;
    daybook::internal::AddViolation(violations_, place.Pointer(), code, detail);
  }

  std::vector<Violation>& violations() { return violations_; }

 private:
  void ReportMissing(const RulePlace& place) {
    const FieldDescriptor& field = *place.field;
    const char* detail = "Provide a value.";
    if (field.is_repeated()) {
      detail = "Provide at least one element.";
    } else if (!field.has_presence() && field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
      detail = "Set this to true.";
    } else if (!field.has_presence() && CanHold(field, 0).has_value()) {
      detail = "Provide a number other than 0.";
    }
    Report(place, "REQUIRED", detail);
  }

  void CheckElements(const Message& message, const RuledField& ruled, RulePlace place) {
    const FieldDescriptor& field = *ruled.field;
    const int size = message.GetReflection()->FieldSize(message, &field);
    if (size == 0 && ruled.rule->required()) ReportMissing(place);
    if (ruled.rule->has_max_items() && std::cmp_greater(size, ruled.rule->max_items())) {
      Report(place, "TOO_MANY", absl::StrCat("Provide at most ", Counted(ruled.rule->max_items(), "element"), "."));
    }
    for (place.index = 0; place.index < size; ++place.index) {
      if (field.is_map()) {
        place.entry = &message.GetReflection()->GetRepeatedMessage(message, &field, place.index);
        CheckValue(*place.entry, ValueFieldOf(field), RulePlace::kWhole, ruled, place);
      } else {
        CheckValue(message, field, place.index, ruled, place);
      }
    }
  }

  void CheckValue(const Message& message, const FieldDescriptor& field, int index, const RuledField& ruled,
                  const RulePlace& place) {
    const Reflection& access = *message.GetReflection();
    const auto get = [&](auto one, auto element, auto... more) -> decltype(auto) {
      return index == RulePlace::kWhole ? (access.*one)(message, &field, more...)
                                        : (access.*element)(message, &field, index, more...);
    };
    using R = Reflection;
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
        return CheckNumber(get(&R::GetInt32, &R::GetRepeatedInt32), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_INT64:
        return CheckNumber(get(&R::GetInt64, &R::GetRepeatedInt64), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_UINT32:
        return CheckNumber(get(&R::GetUInt32, &R::GetRepeatedUInt32), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_UINT64:
        return CheckNumber(get(&R::GetUInt64, &R::GetRepeatedUInt64), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_FLOAT:
        return CheckNumber(static_cast<double>(get(&R::GetFloat, &R::GetRepeatedFloat)), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return CheckNumber(get(&R::GetDouble, &R::GetRepeatedDouble), *ruled.rule, place);
      case FieldDescriptor::CPPTYPE_STRING:
        return CheckText(get(&R::GetStringReference, &R::GetRepeatedStringReference, &scratch_), ruled, place);
      case FieldDescriptor::CPPTYPE_MESSAGE:
        if (ruled.nested == nullptr) return;
        return CheckMessage(index == RulePlace::kWhole ? access.GetMessage(message, &field)
                                                       : access.GetRepeatedMessage(message, &field, index),
                            *ruled.nested, &place);
      default:
        return;
    }
  }

  // NaN is unordered, so it violates either bound.
  template <class Number>
  void CheckNumber(Number value, const v1::FieldRule& rule, const RulePlace& place) {
    if (rule.has_gte() && !std::is_gteq(CompareToBound(value, rule.gte()))) {
      Report(place, "TOO_SMALL", absl::StrCat("Use a number of at least ", rule.gte(), "."));
    } else if (rule.has_lte() && !std::is_lteq(CompareToBound(value, rule.lte()))) {
      Report(place, "TOO_LARGE", absl::StrCat("Use a number of at most ", rule.lte(), "."));
    }
  }

  void CheckText(const std::string& text, const RuledField& ruled, const RulePlace& place) {
    const v1::FieldRule& rule = *ruled.rule;
    const bool is_bytes = ValueFieldOf(*ruled.field).type() == FieldDescriptor::TYPE_BYTES;
    if (rule.required() && (is_bytes ? text.empty() : IsBlank(text))) {
      return Report(place, "REQUIRED", "Provide a value that is not blank.");
    }
    const auto begins_character = [](unsigned char byte) { return (byte & 0xC0) != 0x80; };
    const std::size_t length =
        is_bytes ? text.size() : static_cast<std::size_t>(std::ranges::count_if(text, begins_character));
    const char* const unit = is_bytes ? "byte" : "character";
    if (length < rule.min_len()) {
      Report(place, "TOO_SHORT", absl::StrCat("Use at least ", Counted(rule.min_len(), unit), "."));
    } else if (rule.has_max_len() && length > rule.max_len()) {
      Report(place, "TOO_LONG", absl::StrCat("Use at most ", Counted(rule.max_len(), unit), "."));
    } else if (ruled.pattern && !RE2::PartialMatch(text, *ruled.pattern)) {
      Report(place, "PATTERN_MISMATCH", absl::StrCat("Use a value that matches the pattern ", rule.pattern()));
    }
  }

  static std::string Counted(std::uint32_t count, const char* unit) {
    return absl::StrCat(count, " ", unit, count == 1 ? "" : "s");
  }

  std::vector<Violation> violations_;
  std::string scratch_;
};

// --- Commands --------------------------------------------------------------------------------------------------------

// Returns the fields along a path of a mask, or none if the command has no such path.
std::vector<const FieldDescriptor*> ResolveMaskPath(const FieldDescriptor& mask, const std::string& path) {
  std::vector<const FieldDescriptor*> fields;
  const Descriptor* type = mask.containing_type();
  for (const absl::string_view name : absl::StrSplit(path, '.')) {
    const FieldDescriptor* const field = type != nullptr ? type->FindFieldByName(std::string(name)) : nullptr;
    if (field == nullptr || field == &mask || fields.size() == kMaskDepthMax) return {};
    fields.push_back(field);
    type = IsPatchedByMember(*field) ? field->message_type() : nullptr;
  }
  return fields;
}

class CompiledRules final : public daybook::internal::CommandRules {
 public:
  explicit CompiledRules(const Descriptor& command) : mask_(UpdateMaskOf(command)), root_(Compile(command)) {}

  const absl::Status& mistake() const { return mistake_; }
  bool empty() const { return mask_ == nullptr && root_.empty(); }

  std::optional<Reject> Check(const Message& command) const override {
    RuleCheck check;
    mask_ != nullptr ? CheckMasked(command, check) : check.CheckMessage(command, root_, nullptr);
    if (check.violations().empty()) return std::nullopt;
    return Reject{Code::kInvalidArgument, "VALIDATION_FAILED", "Correct the listed fields.",
                  std::move(check.violations())};
  }

 private:
  // A type is added before its fields, because it can contain itself.
  const RuledFields& Compile(const Descriptor& type) {
    const auto [place, is_new] = types_.try_emplace(&type);
    RuledFields& fields = place->second;
    for (int i = 0; is_new && i < type.field_count(); ++i) {
      const FieldDescriptor& field = *type.field(i);
      RuledField ruled = CompileRule(field);
      if (const std::string mistake = FindRuleMistake(ruled); !mistake.empty()) {
        mistake_.Update(absl::InvalidArgumentError(absl::StrCat("The rule on the field ", field.full_name(),
                                                                " cannot work: ", mistake, ". Correct it in ",
                                                                field.file()->name(), ".")));
      }
      const Descriptor* const nested = ValueFieldOf(field).message_type();
      if (nested != nullptr && ContainsRules(*nested)) ruled.nested = &Compile(*nested);
      if (ruled.nested != nullptr || field.options().HasExtension(v1::rule)) fields.push_back(std::move(ruled));
    }
    return fields;
  }

  void CheckMasked(const Message& command, RuleCheck& check) const {
    std::optional<std::string> covered;  // the paths below a field come right after it
    for (const std::string& path : MaskedPaths(command, *mask_)) {
      const std::vector<const FieldDescriptor*> fields = ResolveMaskPath(*mask_, path);
      if (fields.empty()) {
        check.Report({nullptr, mask_}, "UNKNOWN_FIELD",
                     absl::StrCat("The path \"", absl::CHexEscape(path.substr(0, 100)), "\" names no field of ",
                                  mask_->containing_type()->name(), " that can be updated. Correct or remove it."));
      } else if (!covered || !path.starts_with(*covered)) {
        covered = path + ".";
        check.CheckPath(command, root_, fields, nullptr);
      }
    }
  }

  std::map<const Descriptor*, RuledFields> types_;
  absl::Status mistake_;
  const FieldDescriptor* const mask_;
  const RuledFields& root_;
};

const CompiledRules& CompiledRulesOf(const Descriptor& command) {
  static auto& mutex = *new absl::Mutex();
  static auto& all = *new std::map<const Descriptor*, CompiledRules>();
  const absl::MutexLock lock(&mutex);
  return all.try_emplace(&command, command).first->second;
}

}  // namespace

absl::Status CheckRuleDeclarations(const Message& command) {
  return CompiledRulesOf(*command.GetDescriptor()).mistake();
}

const daybook::internal::CommandRules* RulesOf(const Message& command) {
  const CompiledRules& rules = CompiledRulesOf(*command.GetDescriptor());
  DAYBOOK_CHECK(rules.mistake().ok(), std::string(rules.mistake().message()));
  return rules.empty() ? nullptr : &rules;
}

bool NeedsValue(const FieldDescriptor& field) {
  RuleCheck check;
  const Message& empty = *google::protobuf::MessageFactory::generated_factory()->GetPrototype(field.containing_type());
  check.CheckField(empty, CompileRule(field), nullptr);
  return !check.violations().empty();
}

}  // namespace daybook::codec::internal
