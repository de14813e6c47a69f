#include "daybook/app/internal/schemas/schema_changes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "google/protobuf/unknown_field_set.h"

namespace daybook::app::internal {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::UnknownField;
using EnumValue = google::protobuf::EnumValueDescriptor;
using Field = google::protobuf::FieldDescriptor;

const Field* ByNumber(const Descriptor& type, int number) { return type.FindFieldByNumber(number); }
const EnumValue* ByNumber(const EnumDescriptor& type, int number) { return type.FindValueByNumber(number); }
const Field* ByName(const Descriptor& type, std::string_view name) { return type.FindFieldByName(std::string(name)); }
const EnumValue* ByName(const EnumDescriptor& type, std::string_view name) {
  return type.FindValueByName(std::string(name));
}
const Descriptor& OwnerOf(const Field& field) { return *field.containing_type(); }
const EnumDescriptor& OwnerOf(const EnumValue& value) { return *value.type(); }

// Returns the field or enum value with this number, from each version that has it.
template <class Type>
auto VersionsOf(const std::vector<const Type*>& earlier, int number) {
  std::vector<decltype(ByNumber(*earlier.front(), number))> versions;
  for (const Type* const type : earlier) {
    if (const auto* const item = ByNumber(*type, number)) versions.push_back(item);
  }
  return versions;
}

template <class Item>
SchemaChange Misread(const Item& item, const std::string& text) {
  return {std::string(item.full_name()), text, true};
}

// Tells a rename from a new meaning. A name may move if one side reserves the number that the other side uses for it.
template <class Type, class Item>
std::optional<SchemaChange> CompareNames(const Item& written, const Item& last, const Type& previous, const Type& now) {
  const int number = written.number();
  const Type& before = OwnerOf(last);
  const Item* const same_name = ByName(now, last.name());
  const Item* const written_name = ByName(now, written.name());
  const Item* const same_number = ByNumber(now, number);
  for (const Item* const kept : {same_name, written_name}) {
    if (kept != nullptr && kept->number() == number) return std::nullopt;
  }
  if (&before != &previous) {
    if (same_number == nullptr) return std::nullopt;
    return Misread(last, absl::StrCat("was removed, and its number ", number, " is reused for ", same_number->name(),
                                      ". Use a new number"));
  }
  if (now.IsReservedNumber(number)) return std::nullopt;
  if (same_name != nullptr && !before.IsReservedNumber(same_name->number())) {
    return Misread(
        last, absl::StrCat("is renumbered from ", number, " to ", same_name->number(), ". Give it its number back"));
  }
  if (same_number == nullptr) {
    return SchemaChange{std::string(last.full_name()),
                        absl::StrCat("is removed, but its number ", number, " is not reserved")};
  }
  const Item* const moved_here = ByName(before, same_number->name());
  const bool is_swapped = written_name != nullptr && ByName(OwnerOf(written), same_number->name()) != nullptr;
  if (is_swapped || (moved_here != nullptr && !now.IsReservedNumber(moved_here->number()))) {
    return Misread(last, absl::StrCat("would be read as ", same_number->name(), ", which had another number than ",
                                      number, ". Give both their numbers back"));
  }
  SchemaChange renamed = Misread(
      last, absl::StrCat("is renamed to ", same_number->name(),
                         ", which would give its values another meaning. For a new meaning, reserve the number ",
                         number, " and use a new one. Accept the change only if it means the same as before"));
  renamed.is_rename = true;
  return renamed;
}

// Returns the largest value that all plain varint types of at least this size read alike; 0 for other types.
std::uint64_t PlainVarintMax(const Field& field) {
  switch (field.type()) {
    case Field::TYPE_BOOL:
      return 1;
    case Field::TYPE_ENUM:
    case Field::TYPE_INT32:
      return std::numeric_limits<std::int32_t>::max();
    case Field::TYPE_UINT32:
      return std::numeric_limits<std::uint32_t>::max();
    case Field::TYPE_INT64:
    case Field::TYPE_UINT64:
      return std::numeric_limits<std::int64_t>::max();
    default:
      return 0;
  }
}

bool KeepsEveryValue(const Field& from, const Field& to) {
  const auto is = [](const Field& field, auto... types) { return ((field.type() == types) || ...); };
  if (from.type() == to.type()) return true;
  if (is(from, Field::TYPE_STRING, Field::TYPE_MESSAGE)) return is(to, Field::TYPE_BYTES);
  if (is(from, Field::TYPE_SINT32)) return is(to, Field::TYPE_SINT64);
  if (is(from, Field::TYPE_BOOL, Field::TYPE_UINT32)) return PlainVarintMax(to) > PlainVarintMax(from);
  return is(from, Field::TYPE_INT32, Field::TYPE_ENUM) &&
         is(to, Field::TYPE_INT32, Field::TYPE_INT64, Field::TYPE_ENUM);
}

std::string TypeTextOf(const Field& field) {
  return absl::StrCat(field.is_repeated() ? "repeated " : "", field.type_name());
}

std::optional<SchemaChange> CompareTypes(const Field& written, const Field& last, const Field& now) {
  if (TypeTextOf(now) == TypeTextOf(written) || TypeTextOf(now) == TypeTextOf(last)) return std::nullopt;
  const std::string text = absl::StrCat("is retyped from ", TypeTextOf(written), " to ", TypeTextOf(now));
  SchemaChange change = Misread(last, text + ". Give it its type back, and add a field with a new number");
  if (now.type() != last.type() && now.name() != last.name()) return change;  // another field has taken the number
  if (written.is_repeated() && !now.is_repeated()) {
    if (now.type() == written.type() && !written.is_packed()) change.occurrences_min = 2;
  } else if (KeepsEveryValue(written, now)) {
    return SchemaChange{std::string(last.full_name()), text};
  } else if (const std::uint64_t safe = std::min(PlainVarintMax(written), PlainVarintMax(now)); safe > 0) {
    change.varint_min = safe + 1;
  }
  return change;
}

std::optional<SchemaChange> CompareOneofs(const Field& last, const Field& now) {
  const auto* const oneof = now.real_containing_oneof();
  for (int i = 0; oneof != nullptr && i < oneof->field_count(); ++i) {
    const Field* const other = ByNumber(OwnerOf(last), oneof->field(i)->number());
    if (other == nullptr || other == &last) continue;
    if (last.real_containing_oneof() != nullptr && last.real_containing_oneof() == other->real_containing_oneof())
      continue;
    return Misread(last, absl::StrCat("now shares a oneof with ", other->name(),
                                      ", so one of them would be lost. Take it out of the oneof"));
  }
  return std::nullopt;
}

class Comparison {
 public:
  void CompareMessages(const std::vector<const Descriptor*>& earlier, const Descriptor& now) {
    const Descriptor& written = *earlier.front();
    if (!visited_.emplace(&written, &now).second) return;
    for (int i = 0; i < written.field_count(); ++i) {
      const Field& field = *written.field(i);
      const std::vector<const Field*> versions = VersionsOf(earlier, field.number());
      Add(CompareNames(field, *versions.back(), *earlier.back(), now), written, field.number());
      if (const Field* const current = ByNumber(now, field.number())) CompareFields(versions, *current);
    }
    // A reserved number may be all that is known of a field from before the first version.
    for (int i = 0; i < now.field_count(); ++i) {
      const Field& field = *now.field(i);
      if (!written.IsReservedNumber(field.number()) || written.IsReservedName(field.name())) continue;
      if (!VersionsOf(earlier, field.number()).empty()) continue;
      Add(Misread(field, absl::StrCat("has the number ", field.number(), ", which was reserved. Use a new number")),
          written, field.number());
    }
  }

  std::vector<SchemaChange> Take() { return std::move(changes_); }

 private:
  void CompareFields(const std::vector<const Field*>& versions, const Field& now) {
    const Field& written = *versions.front();
    Add(CompareTypes(written, *versions.back(), now), OwnerOf(written), written.number());
    Add(CompareOneofs(*versions.back(), now), OwnerOf(written), written.number());
    if (written.type() != now.type()) return;
    std::vector<const Descriptor*> messages;
    std::vector<const EnumDescriptor*> enums;
    for (const Field* const version : versions) {
      if (version->message_type() != nullptr) messages.push_back(version->message_type());
      if (version->enum_type() != nullptr) enums.push_back(version->enum_type());
    }
    if (now.message_type() != nullptr) CompareMessages(messages, *now.message_type());
    if (now.enum_type() != nullptr) CompareEnums(written, enums, *now.enum_type());
  }

  void CompareEnums(const Field& field, const std::vector<const EnumDescriptor*>& earlier, const EnumDescriptor& now) {
    for (int i = 0; i < earlier.front()->value_count(); ++i) {
      const EnumValue& value = *earlier.front()->value(i);
      auto change = CompareNames(value, *VersionsOf(earlier, value.number()).back(), *earlier.back(), now);
      if (change) change->varint_min = change->varint_max = static_cast<std::uint64_t>(value.number());
      Add(std::move(change), OwnerOf(field), i == 0 ? 0 : field.number());  // the default value is not serialized
    }
  }

  void Add(std::optional<SchemaChange> change, const Descriptor& message, int number) {
    if (!change) return;
    change->message = &message;
    change->number = number;
    changes_.push_back(*std::move(change));
  }

  std::set<std::pair<const Descriptor*, const Descriptor*>> visited_;
  std::vector<SchemaChange> changes_;
};

}  // namespace

std::vector<SchemaChange> FindSchemaChanges(const std::vector<const Descriptor*>& earlier, const Descriptor& now) {
  Comparison comparison;
  comparison.CompareMessages(earlier, now);
  return comparison.Take();
}

bool IsAffected(const SchemaChange& change, const Descriptor& written, const std::string& data) {
  const bool is_here = change.message == &written;
  if (change.message == nullptr || (is_here && change.number == 0)) return true;
  google::protobuf::UnknownFieldSet fields;
  if (!fields.ParseFromString(data)) return true;
  int occurrences = 0;
  for (int i = 0; i < fields.field_count(); ++i) {
    const UnknownField& field = fields.field(i);
    const bool is_in_range = field.type() != UnknownField::TYPE_VARINT ||
                             (field.varint() >= change.varint_min && field.varint() <= change.varint_max);
    if (is_here && field.number() == change.number && is_in_range) ++occurrences;
    const Field* const known = ByNumber(written, field.number());
    if (known == nullptr || known->message_type() == nullptr) continue;
    if (field.type() != UnknownField::TYPE_LENGTH_DELIMITED) return true;  // a group is not searched
    if (IsAffected(change, *known->message_type(), std::string(field.length_delimited()))) return true;
  }
  return occurrences >= change.occurrences_min;
}

}  // namespace daybook::app::internal
