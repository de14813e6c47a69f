// billing_client ADDRESS METHOD JSON [metadata=value]…: calls a method of billing.v1.Billing and prints what it gives.
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <iostream>
#include <memory>
#include <string>

#include "billing/v1/api.pb.h"

namespace pb = google::protobuf;

int main(int argc, char** argv) {
  if (argc < 4) {
    std::cerr << "billing_client ADDRESS METHOD JSON [metadata=value]...\n";
    return 2;
  }
  const pb::ServiceDescriptor* service = billing::v1::Account::descriptor()->file()->FindServiceByName("Billing");
  const pb::MethodDescriptor* method = service->FindMethodByName(argv[2]);
  if (method == nullptr) {
    std::cerr << "no method " << argv[2] << "\n";
    return 2;
  }
  pb::DynamicMessageFactory factory;
  std::unique_ptr<pb::Message> request(factory.GetPrototype(method->input_type())->New());
  std::unique_ptr<pb::Message> response(factory.GetPrototype(method->output_type())->New());
  if (const auto read = pb::util::JsonStringToMessage(argv[3], request.get()); !read.ok()) {
    std::cerr << read.ToString() << "\n";
    return 2;
  }

  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(10));
  for (int i = 4; i < argc; ++i) {
    const std::string pair = argv[i];
    const std::size_t equals = pair.find('=');
    context.AddMetadata(pair.substr(0, equals), pair.substr(equals + 1));
  }
  grpc::GenericStub stub(grpc::CreateChannel(argv[1], grpc::InsecureChannelCredentials()));
  grpc::CompletionQueue queue;
  const grpc::Slice slice(request->SerializeAsString());
  const std::string name = "/" + std::string(service->full_name()) + "/" + std::string(method->name());
  const auto call = stub.PrepareUnaryCall(&context, name, grpc::ByteBuffer(&slice, 1), &queue);
  grpc::ByteBuffer answer;
  grpc::Status status;
  call->StartCall();
  call->Finish(&answer, &status, nullptr);
  void* tag = nullptr;
  bool ok = false;
  queue.Next(&tag, &ok);

  for (const auto& [key, value] : context.GetServerInitialMetadata()) std::cout << key << ": " << value << "\n";
  for (const auto& [key, value] : context.GetServerTrailingMetadata()) {
    if (key != "grpc-status-details-bin") std::cout << key << ": " << value << "\n";
  }
  if (!status.ok()) {
    std::cout << "status " << status.error_code() << ": " << status.error_message() << "\n";
    return 1;
  }
  grpc::Slice bytes;
  answer.DumpToSingleSlice(&bytes);
  response->ParseFromArray(bytes.begin(), static_cast<int>(bytes.size()));
  std::string json;
  pb::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  (void)pb::util::MessageToJsonString(*response, &json, options);
  std::cout << json << "\n";
  return 0;
}
