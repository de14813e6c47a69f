#ifndef DAYBOOK_APP_INTERNAL_JSON_JSON_PLAN_H_
#define DAYBOOK_APP_INTERNAL_JSON_JSON_PLAN_H_

#include <google/protobuf/descriptor.h>
#include <google/protobuf/timestamp.pb.h>

#include <string>
#include <unordered_map>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/json/api_fields.h"

// A plan holds what the JSON printer would otherwise look up in a descriptor for every message.
//
// Thread safety: any thread. A shared plan never changes.
namespace daybook::app::internal {

// Types with a JSON form of their own (Timestamp, Struct …), which protobuf's own library reads and writes.
inline bool IsWellKnown(const google::protobuf::Descriptor& type) {
  return absl::StartsWith(type.full_name(), "google.protobuf.");
}

struct JsonPlan;

struct JsonFieldPlan {
  explicit JsonFieldPlan(const google::protobuf::FieldDescriptor& field)
      : descriptor(&field),
        cpp_type(field.cpp_type()),
        type(field.type()),
        number(field.number()),
        is_bytes(field.type() == google::protobuf::FieldDescriptor::TYPE_BYTES),
        is_repeated(field.is_repeated()),
        has_presence(field.has_presence()),
        is_plain(HasPlainJson(field)),
        is_null_if_empty(is_plain && IsNullIfEmpty(field)) {}

  const google::protobuf::FieldDescriptor* descriptor;
  google::protobuf::FieldDescriptor::CppType cpp_type;
  google::protobuf::FieldDescriptor::Type type;
  int number;
  bool is_bytes;
  bool is_repeated;
  bool has_presence;
  bool is_plain;
  bool is_null_if_empty;

  // Only the fields of a JsonPlan have these.
  bool is_omitted_if_empty = false;
  std::string label;                       // what precedes the value in an object, such as ,"name":
  std::string null_member;                 // the label and null; "" unless an absent field is null
  std::vector<std::string> value_names;    // of an enum, quoted, by the values' indexes
  const JsonPlan* message_plan = nullptr;  // only for a message field in a shared plan
};

struct JsonPlan {
  explicit JsonPlan(const google::protobuf::Descriptor& type)
      : descriptor(&type),
        is_well_known(IsWellKnown(type)),
        is_timestamp(&type == google::protobuf::Timestamp::descriptor()) {
    fields.reserve(type.field_count());
    for (int i = 0; i < type.field_count(); ++i) {
      if (!ApiOf(*type.field(i)).grpc_only()) AddField(*type.field(i));
    }
  }

  const google::protobuf::Descriptor* descriptor;
  bool is_well_known;
  bool is_timestamp;
  std::vector<JsonFieldPlan> fields;

 private:
  void AddField(const google::protobuf::FieldDescriptor& field) {
    JsonFieldPlan& plan = fields.emplace_back(field);
    plan.is_omitted_if_empty = ApiOf(field).omit_empty();
    plan.label = absl::StrCat(",\"", RestNameOf(field), "\":");
    if (plan.has_presence || plan.is_null_if_empty) plan.null_member = plan.label + "null";
    for (int i = 0; field.enum_type() != nullptr && i < field.enum_type()->value_count(); ++i) {
      plan.value_names.push_back(absl::StrCat("\"", JsonNameOf(field, *field.enum_type()->value(i)), "\""));
    }
  }
};

// The plans of the generated types. Other descriptors can be freed, and their addresses reused.
class SharedJsonPlans {
 public:
  // Returns null unless the type is generated. The plan lives as long as the program.
  static const JsonPlan* Find(const google::protobuf::Descriptor& type) {
    thread_local const JsonPlan* last = nullptr;  // the rows of a page take no lock
    if (last != nullptr && last->descriptor == &type) return last;
    if (type.file()->pool() != google::protobuf::DescriptorPool::generated_pool()) return nullptr;
    static auto* const shared = new SharedJsonPlans();
    const absl::MutexLock lock(&shared->mutex_);
    last = &shared->FindOrAdd(type);
    return last;
  }

 private:
  // A plan is added before those of its fields, because a type can contain itself.
  const JsonPlan& FindOrAdd(const google::protobuf::Descriptor& type) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    const auto [place, is_new] = plans_.try_emplace(&type, type);
    JsonPlan& plan = place->second;
    if (!is_new) return plan;
    for (JsonFieldPlan& field : plan.fields) {
      if (const auto* const inner = field.descriptor->message_type()) field.message_plan = &FindOrAdd(*inner);
    }
    return plan;
  }

  absl::Mutex mutex_;
  std::unordered_map<const google::protobuf::Descriptor*, JsonPlan> plans_
      ABSL_GUARDED_BY(mutex_);  // its values never move
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_JSON_JSON_PLAN_H_
