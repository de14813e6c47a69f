#include "daybook/app/internal/schemas/schema_version.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/v1/process.pb.h"
#include "daybook/v1/saga.pb.h"
#include "google/protobuf/descriptor.pb.h"

namespace daybook::app::internal {
namespace {

using SchemaFiles = std::vector<const google::protobuf::FileDescriptor*>;

void DescribeEventType(const AggregatePart& aggregate, const std::string& name, v1::StoredType& type,
                       SchemaFiles& files) {
  const codec::Upcasters& upcasters = aggregate.upcasters;
  type.set_category(aggregate.category);
  type.set_type(name);
  for (const std::string& current : upcasters.CurrentTypes(name)) type.add_current_types(current);
  type.set_has_tags(aggregate.tags && std::ranges::count(aggregate.tags->types, name) > 0);
  std::string renamed = name;
  for (const auto* step = upcasters.Find(name); step != nullptr && !step->function; step = upcasters.Find(renamed)) {
    renamed = step->to;
  }
  type.set_is_converted(upcasters.Has(renamed) || upcasters.FindReshape(renamed) != nullptr);
  const google::protobuf::Descriptor* parsed_as = upcasters.FindSource(renamed);
  for (const EventPart& event : aggregate.events) {
    if (event.type->GetTypeName() == renamed) parsed_as = event.type->GetDescriptor();
  }
  if (parsed_as == nullptr) return;
  type.set_parsed_as(parsed_as->full_name());
  files.push_back(parsed_as->file());
}

void DescribeProcess(const AggregatePart& process, v1::SchemaVersion& version, SchemaFiles& files) {
  const auto add = [&](const Message* message, std::initializer_list<int> path) {
    if (message == nullptr) return;
    v1::StoredType& type = *version.add_types();
    type.set_category(process.category);
    type.set_type(codec::TypeName<v1::ProcessAdvanced>());
    type.mutable_path()->Add(path.begin(), path.end());
    type.set_parsed_as(message->GetTypeName());
    files.push_back(message->GetDescriptor()->file());
  };
  constexpr int kState = v1::ProcessAdvanced::kStateFieldNumber;
  add(process.fold.instance_state, {kState});
  add(process.fold.saga_data, {kState, v1::SagaState::kRunFieldNumber, v1::SagaState::Run::kDataFieldNumber});
  add(process.fold.saga_data, {kState, v1::SagaState::kNextRunFieldNumber, v1::SagaState::Run::kDataFieldNumber});
}

}  // namespace

v1::SchemaVersion SchemaVersionOf(const std::vector<AggregatePart>& aggregates) {
  v1::SchemaVersion version;
  SchemaFiles files;
  for (const AggregatePart& aggregate : aggregates) {
    if (aggregate.events.front().type == &v1::ProcessAdvanced::default_instance()) {
      DescribeProcess(aggregate, version, files);
      continue;
    }
    std::vector<std::string> names = aggregate.upcasters.OldTypes();
    for (const EventPart& event : aggregate.events) names.emplace_back(event.type->GetTypeName());
    for (const std::string& name : names) DescribeEventType(aggregate, name, *version.add_types(), files);
  }
  version.set_schemas(codec::SerializeDeterministically(codec::DescribeSchemas(files)));
  return version;
}

v1::SchemaVersion SchemaVersionOfFiles(const v1::StoredSchemas& stored, const v1::SchemaVersion& program) {
  v1::SchemaVersion version = program;
  version.set_schemas(codec::internal::FileSetOf(stored));
  for (v1::StoredType& type : *version.mutable_types()) {
    if (type.path().empty()) type.set_parsed_as(type.type());
  }
  google::protobuf::FileDescriptorSet set;
  if (!set.ParseFromString(version.schemas())) return version;
  // A message that the program no longer has may have been an event.
  for (const auto& file : set.file()) {
    for (const auto& message : file.message_type()) {
      const std::string name = file.package().empty() ? message.name() : file.package() + "." + message.name();
      if (google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(name) != nullptr) continue;
      if (std::ranges::any_of(program.types(), [&](const auto& type) { return type.type() == name; })) continue;
      version.add_types()->set_type(name);
    }
  }
  return version;
}

}  // namespace daybook::app::internal
