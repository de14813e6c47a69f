#include "daybook/app/internal/json/wire_json.h"

#include <cstdint>
#include <utility>

#include "daybook/app/internal/json/json_buffer.h"
#include "daybook/app/internal/json/json_plan.h"
#include "daybook/app/internal/json/json_time.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {
namespace {

// Each method returns false if it finds something that it cannot print.
class WirePrinter {
 public:
  explicit WirePrinter(std::string& out) : out_(out) {}

  bool PrintMessage(std::string_view wire, const JsonPlan& plan, int depth) {
    if (plan.is_well_known || depth > kDepthMax) return false;
    out_.Put('{');
    std::size_t comma = 1;  // the first member is printed without it
    std::uint64_t tag = TakeTag(wire);
    for (const JsonFieldPlan& field : plan.fields) {
      const std::uint64_t own_tag = TagOf(field);
      const bool is_absent = tag != own_tag;
      if (is_absent && field.is_omitted_if_empty) continue;
      const bool is_null = is_absent && !field.null_member.empty();
      std::string_view start = is_null ? field.null_member : field.label;
      start.remove_prefix(std::exchange(comma, 0));
      out_.Put(start);
      if (is_absent) {
        if (!is_null && !PrintDefault(field)) return false;
        continue;
      }
      if (field.is_repeated) out_.Put('[');
      while (true) {
        if (!PrintValue(wire, field, depth)) return false;
        tag = TakeTag(wire);
        if (tag != own_tag || !field.is_repeated) break;
        out_.Put(',');
      }
      if (field.is_repeated) out_.Put(']');
    }
    out_.Put('}');
    return tag == kEnd;
  }

  void Flush() { out_.Flush(); }

 private:
  using Field = google::protobuf::FieldDescriptor;

  static constexpr int kDepthMax = 32;
  static constexpr std::uint64_t kEnd = ~std::uint64_t{0};
  static constexpr std::uint64_t kLengthDelimited = 2;  // protobuf's wire type; that of a varint is 0

  // Most varints have one byte.
  static bool TakeVarint(std::string_view& wire, std::uint64_t& number) {
    if (wire.empty() || static_cast<signed char>(wire.front()) < 0) return ConsumeVarint(wire, number);
    number = static_cast<unsigned char>(wire.front());
    wire.remove_prefix(1);
    return true;
  }

  // Returns the invalid tag 0 if the bytes are damaged.
  static std::uint64_t TakeTag(std::string_view& wire) {
    if (wire.empty()) return kEnd;
    std::uint64_t tag = 0;
    return TakeVarint(wire, tag) && tag != kEnd ? tag : 0;
  }

  static bool HasLength(const JsonFieldPlan& field) {
    return field.cpp_type == Field::CPPTYPE_STRING || field.cpp_type == Field::CPPTYPE_MESSAGE;
  }

  static std::uint64_t TagOf(const JsonFieldPlan& field) {
    return static_cast<std::uint64_t>(field.number) << 3U | (HasLength(field) ? kLengthDelimited : 0);
  }

  bool PrintDefault(const JsonFieldPlan& field) {
    if (field.is_repeated) {
      out_.Put(field.descriptor->is_map() ? "{}" : "[]");
    } else if (field.cpp_type == Field::CPPTYPE_STRING) {
      out_.Put(R"("")");
    } else {
      return PrintNumber(0, field);
    }
    return true;
  }

  bool PrintValue(std::string_view& wire, const JsonFieldPlan& field, int depth) {
    std::uint64_t number = 0;
    if (!TakeVarint(wire, number)) return false;
    if (number == 0 && !field.has_presence && !field.is_repeated) return false;  // protobuf would have omitted it
    if (!HasLength(field)) return PrintNumber(number, field);
    if (number > wire.size() || field.is_bytes) return false;
    const std::string_view bytes(wire.data(), number);
    wire.remove_prefix(number);
    if (field.cpp_type == Field::CPPTYPE_STRING) {
      out_.PutString(bytes);
      return true;
    }
    if (field.message_plan->is_timestamp) return PrintTime(bytes, field);
    return !(field.is_repeated && field.descriptor->is_map()) && PrintMessage(bytes, *field.message_plan, depth + 1);
  }

  bool PrintNumber(std::uint64_t number, const JsonFieldPlan& field) {
    switch (field.type) {
      case Field::TYPE_BOOL:
        out_.Put(number != 0 ? "true" : "false");
        return true;
      case Field::TYPE_INT32:
        out_.PutNumber(static_cast<std::int32_t>(number));
        return true;
      case Field::TYPE_INT64:
        out_.PutNumber(static_cast<std::int64_t>(number));
        return true;
      case Field::TYPE_UINT32:
        out_.PutNumber(static_cast<std::uint32_t>(number));
        return true;
      case Field::TYPE_UINT64:
        out_.PutNumber(number);
        return true;
      case Field::TYPE_ENUM: {
        const auto* const value = field.descriptor->enum_type()->FindValueByNumber(static_cast<int>(number));
        if (value != nullptr) out_.Put(field.value_names[static_cast<std::size_t>(value->index())]);
        return value != nullptr;
      }
      default:
        return false;
    }
  }

  bool PrintTime(std::string_view wire, const JsonFieldPlan& field) {
    const auto take = [&](char tag, std::uint64_t& number) {
      if (!wire.starts_with(tag)) return true;
      wire.remove_prefix(1);
      return TakeVarint(wire, number);
    };
    std::uint64_t seconds = 0;
    std::uint64_t nanos = 0;
    if (!take('\x08', seconds) || !take('\x10', nanos) || !wire.empty()) return false;
    return TryPutTime({static_cast<std::int64_t>(seconds), static_cast<std::int32_t>(nanos)}, out_,
                      field.is_plain ? TimeDigits::kMicroseconds : TimeDigits::kShortest);
  }

  JsonBuffer out_;
};

}  // namespace

bool TryAppendWireJson(const google::protobuf::Descriptor& type, std::string_view wire, std::string& out) {
  const JsonPlan* const plan = SharedJsonPlans::Find(type);
  if (plan == nullptr) return false;
  const std::size_t size = out.size();
  WirePrinter printer(out);
  if (!printer.PrintMessage(wire, *plan, 0)) {
    out.resize(size);
    return false;
  }
  printer.Flush();
  return true;
}

}  // namespace daybook::app::internal
