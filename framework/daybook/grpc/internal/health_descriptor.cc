#include "daybook/grpc/internal/health_descriptor.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

#include <string>

#include "daybook/base/internal/check.h"

namespace daybook::rpc::internal {
namespace {

constexpr char kHealthFile[] = R"(
  name: "grpc/health/v1/health.proto" package: "grpc.health.v1" syntax: "proto3"
  message_type { name: "HealthCheckRequest"
    field { name: "service" json_name: "service" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING } }
  message_type { name: "HealthCheckResponse"
    field { name: "status" json_name: "status" number: 1 label: LABEL_OPTIONAL type: TYPE_ENUM
            type_name: ".grpc.health.v1.HealthCheckResponse.ServingStatus" }
    enum_type { name: "ServingStatus"
      value { name: "UNKNOWN" number: 0 } value { name: "SERVING" number: 1 }
      value { name: "NOT_SERVING" number: 2 } value { name: "SERVICE_UNKNOWN" number: 3 } } }
  service { name: "Health"
    method { name: "Check" input_type: ".grpc.health.v1.HealthCheckRequest"
             output_type: ".grpc.health.v1.HealthCheckResponse" }
    method { name: "Watch" input_type: ".grpc.health.v1.HealthCheckRequest"
             output_type: ".grpc.health.v1.HealthCheckResponse" server_streaming: true } })";

}  // namespace

bool AddHealthDescriptor() {
  using google::protobuf::DescriptorPool;
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  if (pool.FindMessageTypeByName("grpc.health.v1.HealthCheckRequest") != nullptr) return false;
  google::protobuf::FileDescriptorProto file;
  const bool parsed = google::protobuf::TextFormat::ParseFromString(kHealthFile, &file);
  DAYBOOK_CHECK(parsed, "the descriptor of health.proto is well-formed");
  static const auto* const kEncoded = new std::string(file.SerializeAsString());  // the pool refers to it for ever
  DescriptorPool::InternalAddGeneratedFile(kEncoded->data(), static_cast<int>(kEncoded->size()));
  return true;
}

}  // namespace daybook::rpc::internal
