#include "daybook/app/internal/json/flat_json.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <system_error>

#include "daybook/app/internal/json/json_plan.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

// Splits a flat object into its members. Each Take method returns false if something else comes next.
class FlatObject {
 public:
  using Field = google::protobuf::FieldDescriptor;

  struct Member {
    const Field* field;
    const char* text;
    std::uint64_t number;  // the size of a text, or the bits of a boolean or an integer
  };

  FlatObject(const google::protobuf::Descriptor& type, std::string_view text) : type_(type), rest_(text) {}

  bool TakeAll() {
    if (!Take('{')) return false;
    if (!Take('}')) {
      do {
        if (!TakeMember()) return false;
      } while (Take(','));
      if (!Take('}')) return false;
    }
    SkipBlanks();
    return rest_.empty();
  }

  std::span<const Member> members() const { return {members_.data(), count_}; }

 private:
  // GCC and Clang compile this to SSE2 or NEON, or to plain loops on other processors.
  using Block = signed char __attribute__((vector_size(16)));

  static constexpr std::size_t kMembersMax = 32;

  // Returns how many leading bytes are ASCII, and neither a control character, a quote nor a backslash.
  static std::size_t PlainBytes(std::string_view text) {
    std::size_t size = 0;
    for (Block block = {}; text.size() - size >= sizeof block; size += sizeof block) {
      std::memcpy(&block, text.data() + size, sizeof block);
      const auto words = std::bit_cast<std::array<std::uint64_t, 2>>((block < ' ') | (block == '"') | (block == '\\'));
      if ((words[0] | words[1]) == 0) continue;
      const std::uint64_t word = words[0] != 0 ? words[0] : words[1];
      const unsigned bits =
          std::endian::native == std::endian::little ? std::countr_zero(word) : std::countl_zero(word);
      return size + (words[0] != 0 ? 0 : sizeof word) + bits / 8;
    }
    const auto is_plain = [](unsigned char c) { return c >= ' ' && c < 0x80 && c != '"' && c != '\\'; };
    while (size < text.size() && is_plain(text[size])) ++size;
    return size;
  }

  void SkipBlanks() {
    while (!rest_.empty() && (rest_[0] == ' ' || rest_[0] == '\n' || rest_[0] == '\r' || rest_[0] == '\t')) {
      rest_.remove_prefix(1);
    }
  }

  bool Take(char c) {
    SkipBlanks();
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool TakeString(std::string_view& text) {
    if (!Take('"')) return false;
    std::size_t size = PlainBytes(rest_);
    const bool is_ascii = size < rest_.size() && rest_[size] == '"';
    if (!is_ascii) {
      const auto is_kept = [](unsigned char c) { return c >= ' ' && c != '"' && c != '\\'; };
      while (size < rest_.size() && is_kept(rest_[size])) ++size;
      if (size == rest_.size() || rest_[size] != '"') return false;
    }
    text = rest_.substr(0, size);
    rest_.remove_prefix(size + 1);
    return is_ascii || IsValidUtf8(text);
  }

  bool TakeBool(Member& member) {
    SkipBlanks();
    const bool is_true = rest_.starts_with("true");
    if (!is_true && !rest_.starts_with("false")) return false;
    rest_.remove_prefix(is_true ? 4 : 5);
    member.number = is_true ? 1 : 0;
    return true;
  }

  // A fraction or an exponent remains in the text, where the caller fails on it.
  template <class Integer>
  bool TakeInteger(Member& member) {
    SkipBlanks();
    Integer number = 0;
    const auto [end, error] = std::from_chars(rest_.data(), rest_.data() + rest_.size(), number);
    if (error != std::errc()) return false;
    const auto size = static_cast<std::size_t>(end - rest_.data());
    if (size > 1 && (rest_.starts_with('0') || rest_.starts_with("-0"))) return false;
    rest_.remove_prefix(size);
    member.number = static_cast<std::uint64_t>(number);
    return true;
  }

  bool TakeValue(Member& member) {
    switch (member.field->cpp_type()) {
      case Field::CPPTYPE_STRING: {
        std::string_view text;
        if (member.field->type() == Field::TYPE_BYTES || !TakeString(text)) return false;
        member = {member.field, text.data(), text.size()};
        return true;
      }
      case Field::CPPTYPE_BOOL:
        return TakeBool(member);
      case Field::CPPTYPE_INT32:
        return TakeInteger<std::int32_t>(member);
      case Field::CPPTYPE_INT64:
        return TakeInteger<std::int64_t>(member);
      case Field::CPPTYPE_UINT32:
        return TakeInteger<std::uint32_t>(member);
      case Field::CPPTYPE_UINT64:
        return TakeInteger<std::uint64_t>(member);
      default:
        return false;
    }
  }

  bool TakeMember() {
    std::string_view name;
    if (count_ == kMembersMax || !TakeString(name) || !Take(':')) return false;
    const Field* const field = FindJsonField(type_, name);
    if (field == nullptr || field->is_repeated()) return false;
    if (std::ranges::any_of(members(), [&](const Member& earlier) { return earlier.field == field; })) return false;
    Member& member = members_[count_++];
    member = {field, nullptr, 0};
    return TakeValue(member);
  }

  const google::protobuf::Descriptor& type_;
  std::string_view rest_;
  std::size_t count_ = 0;
  std::array<Member, kMembersMax> members_;
};

void SetFlatMember(const FlatObject::Member& member, const google::protobuf::Reflection& reflection,
                   google::protobuf::Message& message) {
  switch (member.field->cpp_type()) {
    case FlatObject::Field::CPPTYPE_STRING:
      return reflection.SetString(&message, member.field, std::string(member.text, member.number));
    case FlatObject::Field::CPPTYPE_BOOL:
      return reflection.SetBool(&message, member.field, member.number != 0);
    case FlatObject::Field::CPPTYPE_INT32:
      return reflection.SetInt32(&message, member.field, static_cast<std::int32_t>(member.number));
    case FlatObject::Field::CPPTYPE_INT64:
      return reflection.SetInt64(&message, member.field, static_cast<std::int64_t>(member.number));
    case FlatObject::Field::CPPTYPE_UINT32:
      return reflection.SetUInt32(&message, member.field, static_cast<std::uint32_t>(member.number));
    default:
      return reflection.SetUInt64(&message, member.field, member.number);
  }
}

}  // namespace

const google::protobuf::FieldDescriptor* FindJsonField(const google::protobuf::Descriptor& type,
                                                       std::string_view name) {
  constexpr int kScannedFieldsMax = 16;  // comparing this many names costs less than a look-up
  if (type.field_count() <= kScannedFieldsMax) {
    for (int i = 0; i < type.field_count(); ++i) {
      const auto& own = type.field(i)->name();
      if (std::string_view(own.data(), own.size()) == name) return type.field(i);
    }
  }
  const std::string copy(name);
  const auto* const field = type.field_count() > kScannedFieldsMax ? type.FindFieldByName(copy) : nullptr;
  if (field != nullptr) return field;
  for (int i = 0; i < type.field_count(); ++i) {
    if (type.field(i)->json_name() == copy) return type.field(i);
  }
  if (name.starts_with('[') && name.ends_with(']')) {
    return type.file()->pool()->FindExtensionByPrintableName(&type, copy.substr(1, copy.size() - 2));
  }
  const auto* const camel = type.FindFieldByCamelcaseName(copy);
  return camel != nullptr ? camel : FindRestField(type, name);
}

bool TryReadFlatJson(std::string_view text, google::protobuf::Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  if (IsWellKnown(type)) return false;
  FlatObject object(type, text);
  if (!object.TakeAll()) return false;
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  for (const FlatObject::Member& member : object.members()) SetFlatMember(member, reflection, message);
  return true;
}

}  // namespace daybook::app::internal
