#include "daybook/codec/internal/stored_schemas.h"

#include <cerrno>
#include <fstream>

#include "daybook/base/internal/text_file.h"
#include "daybook/codec/message_codec.h"
#include "google/protobuf/descriptor.pb.h"

namespace daybook::codec::internal {

absl::StatusOr<v1::StoredSchemas> ReadStoredSchemas(const std::string& path) {
  v1::StoredSchemas stored;
  std::ifstream in(path, std::ios::binary);
  if (!in.is_open() && errno == ENOENT) return stored;
  if (!in.is_open()) return absl::ErrnoToStatus(errno, path + " cannot be read");
  if (!stored.ParseFromIstream(&in)) return absl::DataLossError(path + " is damaged");
  return stored;
}

absl::Status WriteStoredSchemas(const std::string& path, const v1::StoredSchemas& stored) {
  return daybook::internal::ReplaceFile(path, stored.SerializeAsString());
}

std::string FileSetOf(const v1::StoredSchemas& stored) {
  v1::StoredSchemas files;
  *files.mutable_files() = stored.files();
  return SerializeDeterministically(files);
}

absl::StatusOr<std::unique_ptr<SchemaPool>> SchemaPool::Parse(const std::string& file_set) {
  auto schemas = std::make_unique<SchemaPool>();
  google::protobuf::FileDescriptorSet set;
  bool is_whole = set.ParseFromString(file_set);
  for (const auto& file : set.file()) is_whole = is_whole && schemas->files_.Add(file);
  for (const auto& file : set.file()) is_whole = is_whole && schemas->pool_.FindFileByName(file.name()) != nullptr;
  if (!is_whole) return absl::DataLossError("the stored schemas are damaged");
  return schemas;
}

}  // namespace daybook::codec::internal
