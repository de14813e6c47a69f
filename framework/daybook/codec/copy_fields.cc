#include "daybook/codec/copy_fields.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace daybook::codec {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

struct FieldPair {
  const FieldDescriptor* from;
  const FieldDescriptor* to;
};

// Looking the fields up would cost more than copying them.
const std::vector<FieldPair>& MatchingFields(const Descriptor& from, const Descriptor& to) {
  thread_local std::map<std::pair<const Descriptor*, const Descriptor*>, std::vector<FieldPair>> known;
  const auto [place, is_new] = known.try_emplace({&from, &to});
  for (int i = 0; is_new && i < from.field_count(); ++i) {
    const FieldDescriptor* const field = from.field(i);
    const FieldDescriptor* const match = to.FindFieldByName(field->name());
    if (match != nullptr && match->cpp_type() == field->cpp_type() && match->is_repeated() == field->is_repeated()) {
      place->second.push_back({field, match});
    }
  }
  return place->second;
}

// An unknown name becomes the default value.
int EnumNumberIn(const google::protobuf::EnumDescriptor& type, const google::protobuf::EnumValueDescriptor& value) {
  const google::protobuf::EnumValueDescriptor* const match = type.FindValueByName(value.name());
  return (match != nullptr ? match : type.value(0))->number();
}

// Copies the values of one pair of fields.
class FieldCopier {
 public:
  FieldCopier(const Message& from, Message& to)
      : from_(from), to_(to), reader_(*from.GetReflection()), writer_(*to.GetReflection()) {}

  bool IsSet(const FieldPair& pair) const { return pair.from->is_repeated() || reader_.HasField(from_, pair.from); }

  void Copy(const FieldPair& pair) {
    using R = Reflection;
    switch (pair.from->cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
        return CopyWith(pair, &R::GetInt32, &R::SetInt32, &R::GetRepeatedInt32, &R::AddInt32);
      case FieldDescriptor::CPPTYPE_INT64:
        return CopyWith(pair, &R::GetInt64, &R::SetInt64, &R::GetRepeatedInt64, &R::AddInt64);
      case FieldDescriptor::CPPTYPE_UINT32:
        return CopyWith(pair, &R::GetUInt32, &R::SetUInt32, &R::GetRepeatedUInt32, &R::AddUInt32);
      case FieldDescriptor::CPPTYPE_UINT64:
        return CopyWith(pair, &R::GetUInt64, &R::SetUInt64, &R::GetRepeatedUInt64, &R::AddUInt64);
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return CopyWith(pair, &R::GetDouble, &R::SetDouble, &R::GetRepeatedDouble, &R::AddDouble);
      case FieldDescriptor::CPPTYPE_FLOAT:
        return CopyWith(pair, &R::GetFloat, &R::SetFloat, &R::GetRepeatedFloat, &R::AddFloat);
      case FieldDescriptor::CPPTYPE_BOOL:
        return CopyWith(pair, &R::GetBool, &R::SetBool, &R::GetRepeatedBool, &R::AddBool);
      case FieldDescriptor::CPPTYPE_STRING:
        return CopyStrings(pair);
      case FieldDescriptor::CPPTYPE_ENUM:
        return CopyEnums(pair);
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return CopyMessages(pair);
    }
  }

 private:
  int SizeOf(const FieldPair& pair) const { return reader_.FieldSize(from_, pair.from); }

  void CopyWith(const FieldPair& pair, auto get, auto set, auto get_element, auto add) {
    if (!pair.from->is_repeated()) return (writer_.*set)(&to_, pair.to, (reader_.*get)(from_, pair.from));
    for (int i = 0; i < SizeOf(pair); ++i) (writer_.*add)(&to_, pair.to, (reader_.*get_element)(from_, pair.from, i));
  }

  void CopyStrings(const FieldPair& pair) {
    if (!pair.from->is_repeated()) return writer_.SetString(&to_, pair.to, reader_.GetString(from_, pair.from));
    for (int i = 0; i < SizeOf(pair); ++i) {
      writer_.AddString(&to_, pair.to, reader_.GetRepeatedString(from_, pair.from, i));
    }
  }

  void CopyEnums(const FieldPair& pair) {
    const google::protobuf::EnumDescriptor& type = *pair.to->enum_type();
    if (!pair.from->is_repeated()) {
      return writer_.SetEnumValue(&to_, pair.to, EnumNumberIn(type, *reader_.GetEnum(from_, pair.from)));
    }
    for (int i = 0; i < SizeOf(pair); ++i) {
      writer_.AddEnumValue(&to_, pair.to, EnumNumberIn(type, *reader_.GetRepeatedEnum(from_, pair.from, i)));
    }
  }

  void CopyMessages(const FieldPair& pair) {
    if (!pair.from->is_repeated()) {
      return CopyFields(reader_.GetMessage(from_, pair.from), *writer_.MutableMessage(&to_, pair.to));
    }
    for (int i = 0; i < SizeOf(pair); ++i) {
      CopyFields(reader_.GetRepeatedMessage(from_, pair.from, i), *writer_.AddMessage(&to_, pair.to));
    }
  }

  const Message& from_;
  Message& to_;
  const Reflection& reader_;
  const Reflection& writer_;
};

// Copies the field at `path`, or all fields if it is empty.
void CopyPath(const Message& from, std::string_view path, Message& to) {
  const std::string_view name = path.substr(0, path.find('.'));
  const std::string_view rest = name.size() < path.size() ? path.substr(name.size() + 1) : "";
  for (const FieldPair& pair : MatchingFields(*from.GetDescriptor(), *to.GetDescriptor())) {
    if (!name.empty() && name != std::string(pair.from->name())) continue;
    if (pair.from->message_type() == nullptr || pair.from->is_repeated()) {
      to.GetReflection()->ClearField(&to, pair.to);
      FieldCopier(from, to).Copy(pair);
    } else if (!name.empty() || from.GetReflection()->HasField(from, pair.from)) {  // a type can contain itself
      CopyPath(from.GetReflection()->GetMessage(from, pair.from), rest,
               *to.GetReflection()->MutableMessage(&to, pair.to));
    }
  }
}

}  // namespace

void CopyFields(const Message& from, Message& to) {
  FieldCopier copier(from, to);
  for (const FieldPair& pair : MatchingFields(*from.GetDescriptor(), *to.GetDescriptor())) {
    if (copier.IsSet(pair)) copier.Copy(pair);
  }
}

void CopyFields(const Message& from, const google::protobuf::FieldMask& mask, Message& to) {
  for (const std::string& path : mask.paths()) {
    if (!path.empty()) CopyPath(from, path, to);
  }
}

}  // namespace daybook::codec
