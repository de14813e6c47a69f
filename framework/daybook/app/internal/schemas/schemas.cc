#include "daybook/app/internal/schemas/schemas.h"

#include <filesystem>

#include "daybook/base/log.h"
#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "google/protobuf/descriptor.pb.h"

namespace daybook::app {

void KeepSchemas(const std::string& data_dir, const std::vector<const google::protobuf::FileDescriptor*>& files) {
  const std::string path = (std::filesystem::path(data_dir) / codec::kSchemasFile).string();
  const google::protobuf::FileDescriptorSet described = codec::DescribeSchemas(files);
  v1::StoredSchemas stored = codec::internal::ReadStoredSchemas(path).value_or(v1::StoredSchemas());
  if (codec::internal::FileSetOf(stored) == codec::SerializeDeterministically(described)) return;
  stored.clear_files();
  for (const auto& file : described.file()) stored.add_files(codec::SerializeDeterministically(file));
  const absl::Status written = codec::internal::WriteStoredSchemas(path, stored);
  if (written.ok()) return;
  Log(LogLevel::kWarning,
      "the schemas of the events cannot be written, so `daybook events` will not show what is in them",
      {{"file", path}, {"error", std::string(written.message())}});
}

}  // namespace daybook::app
