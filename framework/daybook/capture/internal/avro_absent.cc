// Replaces avro_schema.cc in a build without the Avro library.
#include "daybook/capture/internal/avro_schema.h"

namespace daybook::capture::internal {

absl::Status CheckAvroIsBuilt() {
  return absl::InvalidArgumentError(
      "--schema_registry needs Apache Avro's C library, which this program was built without. Install libavro-dev and "
      "rebuild, or let the connector use org.apache.kafka.connect.json.JsonConverter");
}

absl::StatusOr<std::unique_ptr<AvroSchema>> AvroSchema::Parse(std::string_view /*text*/) { return CheckAvroIsBuilt(); }

}  // namespace daybook::capture::internal
