#ifndef DAYBOOK_GRPC_INTERNAL_HEALTH_DESCRIPTOR_H_
#define DAYBOOK_GRPC_INTERNAL_HEALTH_DESCRIPTOR_H_

namespace daybook::rpc::internal {

// Makes grpc.health.v1 known to reflection: gRPC's own health service has no descriptor. Generated code would clash
// with a program's own copy of health.proto, so this adds the descriptor only if there is none, and returns whether it
// did. Precondition: generated code has registered its descriptors, and no other thread uses them.
bool AddHealthDescriptor();

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_HEALTH_DESCRIPTOR_H_
