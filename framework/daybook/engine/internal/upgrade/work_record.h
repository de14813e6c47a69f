#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_WORK_RECORD_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_WORK_RECORD_H_

#include <google/protobuf/descriptor.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/schemas/schema_changes.h"
#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/store/key_value.h"
#include "daybook/v1/stored_schemas.pb.h"

namespace daybook::app::internal {

// What the last programs of a to-do list could deliver, with the schemas of those messages. A type's category is an
// aggregate's, or the name of a call. Thread safety: one thread at a time.
class WorkRecord {
 public:
  // A missing row is an empty record. kDataLoss: it is damaged. Precondition: the table exists.
  static absl::StatusOr<WorkRecord> Read(store::KeyValue& tables, const std::string& list, std::string_view key);
  static absl::StatusOr<WorkRecord> Of(v1::StoredSchemas stored);
  // Adds a program to the row, unless it is the last one there.
  static absl::Status Add(const v1::SchemaVersion& program, store::KeyValue& tables, const std::string& list,
                          std::string_view key);

  bool empty() const { return pools_.empty(); }
  // The last program; the default instance if there is none.
  const v1::SchemaVersion& last() const;
  // Returns whether the last program had this message.
  bool Describes(const std::string& type) const { return !empty() && pools_.back()->Find(type) != nullptr; }

  // Returns whether this program lacks, or could misread, any message of the last one.
  bool HasBreaks();
  bool MayMisread(const std::string& type) { return !BreaksOf(type).empty(); }
  // Returns the names and texts of the changes with which this program misreads a payload.
  std::map<std::string, std::string> Misreads(const std::string& type, const std::string& payload);

 private:
  using Breaks = std::vector<std::pair<const google::protobuf::Descriptor*, SchemaChange>>;  // each with its writer

  const Breaks& BreaksOf(const std::string& type);

  v1::StoredSchemas stored_;
  std::vector<std::unique_ptr<codec::internal::SchemaPool>> pools_;  // by version
  std::map<std::string, Breaks> breaks_;
};

// Returns null if this program has no such message.
const google::protobuf::Descriptor* FindLinkedMessage(const std::string& type);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_WORK_RECORD_H_
