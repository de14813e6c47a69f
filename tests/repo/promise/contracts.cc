// Prints what other programs rely on, a line each: gRPC methods, the fields of messages, and topics with their
// settings. surface.py compares it with recorded/contracts.txt.
//
// usage: protoc --include_imports --descriptor_set_out=/dev/stdout FILE… | promise_contracts
#include <iostream>
#include <string>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/client_topics.h"
#include "beneficiary/migration/merge/client.h"
#include "beneficiary/topics.h"
#include "daybook/app/app.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/topics/tests/topic_service.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/descriptor.pb.h"

namespace {

using daybook::bus::TopicSpec;
using google::protobuf::Descriptor;
using google::protobuf::EnumDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::FileDescriptor;

void Print(const EnumDescriptor& type) {
  for (int i = 0; i < type.value_count(); ++i) {
    std::cout << "value " << type.full_name() << "." << type.value(i)->name() << " = " << type.value(i)->number()
              << "\n";
  }
}

std::string TypeOf(const FieldDescriptor& field) {
  if (field.message_type() != nullptr) return std::string(field.message_type()->full_name());
  if (field.enum_type() != nullptr) return std::string(field.enum_type()->full_name());
  return std::string(field.type_name());
}

void Print(const Descriptor& message) {
  for (int i = 0; i < message.field_count(); ++i) {
    const FieldDescriptor& field = *message.field(i);
    std::cout << "field " << field.full_name() << " = " << field.number() << " "
              << (field.is_repeated() ? "repeated " : "") << TypeOf(field) << "\n";
  }
  for (int i = 0; i < message.nested_type_count(); ++i) Print(*message.nested_type(i));
  for (int i = 0; i < message.enum_type_count(); ++i) Print(*message.enum_type(i));
}

void Print(const FileDescriptor& file) {
  for (int i = 0; i < file.message_type_count(); ++i) Print(*file.message_type(i));
  for (int i = 0; i < file.enum_type_count(); ++i) Print(*file.enum_type(i));
  for (int i = 0; i < file.service_count(); ++i) {
    const google::protobuf::ServiceDescriptor& service = *file.service(i);
    for (int j = 0; j < service.method_count(); ++j) {
      const google::protobuf::MethodDescriptor& method = *service.method(j);
      std::cout << "method " << method.full_name() << " = " << (method.client_streaming() ? "stream " : "")
                << method.input_type()->full_name() << " -> " << (method.server_streaming() ? "stream " : "")
                << method.output_type()->full_name() << "\n";
    }
  }
}

void Print(const TopicSpec& topic) {
  std::cout << "topic " << topic.topic << " = partitions " << topic.partitions;
  for (const auto& [name, value] : topic.config) std::cout << ", " << name << " " << value;
  std::cout << "\n";
}

}  // namespace

int main() {
  google::protobuf::FileDescriptorSet files;
  if (!files.ParseFromIstream(&std::cin)) {
    std::cerr << "The standard input is not a FileDescriptorSet.\n";
    return 1;
  }
  google::protobuf::DescriptorPool pool;
  for (const google::protobuf::FileDescriptorProto& proto : files.file()) {
    const FileDescriptor* const file = pool.BuildFile(proto);
    if (file == nullptr) return 1;
    Print(*file);
  }
  daybook::App app({.name = "beneficiary"});
  app.Add<beneficiary::Beneficiary>().Add<beneficiary::Client>();
  const auto topics = beneficiary::WithClientTopics(beneficiary::BeneficiaryTopics());
  for (const TopicSpec& topic : daybook::topics::TopicsOf(app, topics)) Print(topic);
  Print(daybook::cluster::JournalTopic("beneficiary.journal", 4, 3));
  return 0;
}
