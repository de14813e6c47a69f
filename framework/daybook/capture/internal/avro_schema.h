#ifndef DAYBOOK_CAPTURE_INTERNAL_AVRO_SCHEMA_H_
#define DAYBOOK_CAPTURE_INTERNAL_AVRO_SCHEMA_H_

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace daybook::capture::internal {

// kInvalidArgument: this build lacks the Avro library.
absl::Status CheckAvroIsBuilt();

// Converts the Avro data of one schema to the JSON that Kafka Connect's JsonConverter writes for it.
//
// Thread safety: one thread at a time.
class AvroSchema {
 public:
  // kInvalidArgument: the text is not an Avro schema, or has a type that Debezium does not write.
  static absl::StatusOr<std::unique_ptr<AvroSchema>> Parse(std::string_view text);
  virtual ~AvroSchema() = default;

  // A change event gets a Connect schema with its columns' scales and time units.
  // kInvalidArgument: the bytes are not exactly one datum of this schema.
  virtual absl::StatusOr<std::string> ToJson(std::string_view datum) const = 0;
  // The columns in which a converter could replace NULL with a default.
  virtual const std::vector<std::string>& nullable_defaults() const = 0;
};

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_AVRO_SCHEMA_H_
