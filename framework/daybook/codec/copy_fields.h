#ifndef DAYBOOK_CODEC_COPY_FIELDS_H_
#define DAYBOOK_CODEC_COPY_FIELDS_H_

#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/message.h>

// Converts between two message types whose fields have the same names, such as an API's and the domain's:
//
//   CopyFields(request.payee(), *command.mutable_details());
//
// Two fields match if they have the same name and the same kind of value, and both or neither are repeated. Nested
// messages are converted in the same way, and enum values by their names. Other fields are left alone.
//
// Thread safety: free functions. Precondition: both types are generated.
namespace daybook::codec {

// Copies the fields that are set. It appends to repeated fields.
void CopyFields(const google::protobuf::Message& from, google::protobuf::Message& to);

// Copies the fields that the mask names, even if they are not set. In a command whose fields are `optional`, exactly
// those are then present. The path of a message stands for all of its fields.
void CopyFields(const google::protobuf::Message& from, const google::protobuf::FieldMask& mask,
                google::protobuf::Message& to);

}  // namespace daybook::codec

#endif  // DAYBOOK_CODEC_COPY_FIELDS_H_
