#ifndef DAYBOOK_CODEC_INTERNAL_UPDATE_MASK_H_
#define DAYBOOK_CODEC_INTERNAL_UPDATE_MASK_H_

#include <string>
#include <vector>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"

// A command with a `google.protobuf.FieldMask update_mask` changes only the fields that the mask names.
//
// Thread safety: free functions.
namespace daybook::codec::internal {

// Returns the command's field `update_mask`, or null.
const google::protobuf::FieldDescriptor* UpdateMaskOf(const google::protobuf::Descriptor& command);

// Returns true if the field is patched member by member. Lists, maps and well-known types are replaced as a whole.
bool IsPatchedByMember(const google::protobuf::FieldDescriptor& field);

// Returns the paths in the command's mask or, if that is empty, the paths of the fields that are set. They are sorted,
// and none occurs twice.
std::vector<std::string> MaskedPaths(const google::protobuf::Message& command,
                                     const google::protobuf::FieldDescriptor& mask);

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_UPDATE_MASK_H_
