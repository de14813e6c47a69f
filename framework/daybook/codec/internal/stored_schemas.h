#ifndef DAYBOOK_CODEC_INTERNAL_STORED_SCHEMAS_H_
#define DAYBOOK_CODEC_INTERNAL_STORED_SCHEMAS_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/v1/stored_schemas.pb.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/descriptor_database.h"

// Reads and writes the schemas file of a data directory (kSchemasFile).
namespace daybook::codec::internal {

// A missing file is empty. kDataLoss: it is damaged.
absl::StatusOr<v1::StoredSchemas> ReadStoredSchemas(const std::string& path);
// Replaces the file atomically.
absl::Status WriteStoredSchemas(const std::string& path, const v1::StoredSchemas& stored);

// Returns the field `files` as a serialized FileDescriptorSet.
std::string FileSetOf(const v1::StoredSchemas& stored);

// The messages of a serialized FileDescriptorSet. Thread safety: const.
class SchemaPool {
 public:
  // kDataLoss: the set is damaged or incomplete.
  static absl::StatusOr<std::unique_ptr<SchemaPool>> Parse(const std::string& file_set);

  // Returns null if the set has no such message. The result lives as long as the pool.
  const google::protobuf::Descriptor* Find(const std::string& name) const { return pool_.FindMessageTypeByName(name); }

 private:
  google::protobuf::SimpleDescriptorDatabase files_;
  google::protobuf::DescriptorPool pool_{&files_};
};

}  // namespace daybook::codec::internal

#endif  // DAYBOOK_CODEC_INTERNAL_STORED_SCHEMAS_H_
