#ifndef DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMAS_H_
#define DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMAS_H_

#include <string>
#include <vector>

namespace google::protobuf {
class FileDescriptor;
}  // namespace google::protobuf

namespace daybook::app {

// Keeps the schemas of a process's messages in its data directory (codec::kSchemasFile), so that `daybook events` can
// show them without the program. `files` declare the messages; what they import is added. The file changes only if its
// content does, and keeps the versions that Engine has recorded. If it cannot be written, a warning is logged.
//
//   KeepSchemas(directory.path, {v1::Registered::descriptor()->file()});
//
// Thread safety: one thread at a time.
void KeepSchemas(const std::string& data_dir, const std::vector<const google::protobuf::FileDescriptor*>& files);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_SCHEMAS_SCHEMAS_H_
