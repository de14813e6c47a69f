#include "daybook/codec/internal/stored_schemas.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <fstream>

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
  const std::string next = path + ".next";
  const int file = ::open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
  const bool is_written = file >= 0 && stored.SerializeToFileDescriptor(file) && ::fsync(file) == 0 &&
                          std::rename(next.c_str(), path.c_str()) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  return is_written ? absl::OkStatus() : absl::ErrnoToStatus(error, path + " cannot be written");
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
