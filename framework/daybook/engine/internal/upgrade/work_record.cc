#include "daybook/engine/internal/upgrade/work_record.h"

#include <google/protobuf/descriptor.pb.h>

#include <optional>

#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"

namespace daybook::app::internal {
namespace {

constexpr int kRecordedProgramsMax = 16;

}  // namespace

const google::protobuf::Descriptor* FindLinkedMessage(const std::string& type) {
  return google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(type);
}

absl::StatusOr<WorkRecord> WorkRecord::Read(store::KeyValue& tables, const std::string& list, std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list));
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, tables.Get(table, key));
  v1::StoredSchemas stored;
  if (row) DAYBOOK_RETURN_IF_ERROR(codec::ParseStrictly(*row, stored));
  return Of(std::move(stored));
}

absl::StatusOr<WorkRecord> WorkRecord::Of(v1::StoredSchemas stored) {
  WorkRecord record;
  record.stored_ = std::move(stored);
  for (const v1::SchemaVersion& version : record.stored_.versions()) {
    DAYBOOK_ASSIGN_OR_RETURN(record.pools_.emplace_back(), codec::internal::SchemaPool::Parse(version.schemas()));
  }
  return record;
}

absl::Status WorkRecord::Add(const v1::SchemaVersion& program, store::KeyValue& tables, const std::string& list,
                             std::string_view key) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, tables.OpenTable(list));
  WorkRecord record = Read(tables, list, key).value_or(WorkRecord());
  if (record.last().SerializeAsString() == program.SerializeAsString()) return absl::OkStatus();
  if (record.stored_.versions_size() >= kRecordedProgramsMax) record.stored_.mutable_versions()->DeleteSubrange(0, 1);
  *record.stored_.add_versions() = program;
  store::WriteBatch batch;
  batch.Put(table, key, record.stored_.SerializeAsString());
  return tables.Write(batch, store::Durability::kSynced);
}

const v1::SchemaVersion& WorkRecord::last() const {
  return empty() ? v1::SchemaVersion::default_instance() : *stored_.versions().rbegin();
}

const WorkRecord::Breaks& WorkRecord::BreaksOf(const std::string& type) {
  const auto [breaks, is_new] = breaks_.try_emplace(type);
  const google::protobuf::Descriptor* const reader = is_new ? FindLinkedMessage(type) : nullptr;
  if (reader == nullptr) return breaks->second;
  std::vector<const google::protobuf::Descriptor*> earlier;  // any of these may have written a payload
  for (auto pool = pools_.rbegin(); pool != pools_.rend(); ++pool) {
    const google::protobuf::Descriptor* const writer = (*pool)->Find(type);
    if (writer == nullptr) continue;
    earlier.insert(earlier.begin(), writer);
    for (SchemaChange& change : FindSchemaChanges(earlier, *reader)) {
      if (change.misreads) breaks->second.emplace_back(writer, std::move(change));
    }
  }
  return breaks->second;
}

bool WorkRecord::HasBreaks() {
  google::protobuf::FileDescriptorSet files;
  if (!files.ParseFromString(last().schemas())) return true;
  std::vector<std::pair<std::string, const google::protobuf::DescriptorProto*>> pending;  // each with its scope
  for (const auto& file : files.file()) {
    if (file.package() == "google.protobuf") continue;
    for (const auto& message : file.message_type()) pending.emplace_back(file.package(), &message);
  }
  while (!pending.empty()) {
    const auto [scope, message] = pending.back();
    pending.pop_back();
    const std::string type = scope.empty() ? message->name() : scope + "." + message->name();
    if (FindLinkedMessage(type) == nullptr || !BreaksOf(type).empty()) return true;
    for (const auto& nested : message->nested_type()) pending.emplace_back(type, &nested);
  }
  return false;
}

std::map<std::string, std::string> WorkRecord::Misreads(const std::string& type, const std::string& payload) {
  std::map<std::string, std::string> texts;
  for (const auto& [writer, change] : BreaksOf(type)) {
    if (IsAffected(change, *writer, payload)) texts.emplace(change.name, change.text);
  }
  return texts;
}

}  // namespace daybook::app::internal
