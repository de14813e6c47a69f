#include "daybook/app/internal/erasure_rule.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/erasing_types.h"
#include "daybook/codec/internal/personal_data.h"
#include "daybook/console/internal/erased_in_files.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::app::internal {
namespace {

// Returns null if there is none.
const Message* FindPersonalEvent(const std::vector<AggregatePart>& aggregates) {
  for (const AggregatePart& aggregate : aggregates) {
    for (const EventPart& event : aggregate.events) {
      const google::protobuf::Descriptor& type = *event.type->GetDescriptor();
      if (codec::internal::HasPersonalFields(type) || codec::internal::IsErasing(type)) return event.type;
    }
  }
  return nullptr;
}

// Gives every text a value, also in nested messages, because a projection may skip an event whose fields are empty.
void FillSampleTexts(Message& event) {
  using google::protobuf::FieldDescriptor;
  std::set<const FieldDescriptor*> entered;  // a type can contain itself
  for (std::vector<Message*> pending = {&event}; !pending.empty();) {
    Message& message = *pending.back();
    pending.pop_back();
    const google::protobuf::Reflection& access = *message.GetReflection();
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* const field = message.GetDescriptor()->field(i);
      if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING && field->is_repeated()) {
        access.AddString(&message, field, std::string("sample"));
      } else if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
        access.SetString(&message, field, std::string("sample"));
      } else if (field->message_type() != nullptr && field->real_containing_oneof() == nullptr &&
                 entered.insert(field).second) {  // the next member of a oneof would destroy this one
        pending.push_back(field->is_repeated() ? access.AddMessage(&message, field)
                                               : access.MutableMessage(&message, field));
      }
    }
  }
}

// A generic On usually ignores its events, but its signature does not tell. So it gets a sample, and no real rows.
bool TakesPersonalFields(const HandlerPart& handler) {
  if (!codec::internal::HasPersonalFields(*handler.event->GetDescriptor())) return false;
  if (handler.uses_rows == nullptr) return true;
  const std::unique_ptr<Message> sample(handler.event->New());
  FillSampleTexts(*sample);
  const StreamId stream(handler.category, "sample");
  const EventMetadata metadata;
  const Recorded<Message> recorded = {*sample, stream, Revision(1), Position(1), PartitionId(), metadata};
  bool uses_rows = false;
  const absl::Status thrown = runtime::internal::GuardUserCode("On", [&] { uses_rows = handler.uses_rows(recorded); });
  return uses_rows || !thrown.ok();
}

absl::Status CheckHandlesErasure(const ModelPart& model) {
  for (const HandlerPart& erasing : model.handlers) {
    if (erasing.uses_rows == nullptr || !codec::internal::IsErasing(*erasing.event->GetDescriptor())) continue;
    const auto personal = std::ranges::find_if(model.handlers, [&](const HandlerPart& other) {
      return other.category == erasing.category && TakesPersonalFields(other);
    });
    if (personal == model.handlers.end()) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the projection ", model.name, " takes the personal fields of ", personal->event->GetTypeName(),
                     ", and would keep them after an erasure. Give it a non-template On for Recorded<",
                     erasing.event->GetDescriptor()->name(),
                     "> that deletes them, and a new kName, so that earlier erasures apply too"));
  }
  return absl::OkStatus();
}

absl::Status CheckRetentionsAreChosen(const Message& personal,
                                      const std::vector<std::shared_ptr<Extension>>& extensions) {
  std::string settings;
  std::string precautions;
  for (const auto& extension : extensions) {
    const auto* const writer = dynamic_cast<const TopicWriter*>(extension.get());
    if (writer == nullptr) continue;
    for (const TopicWriter::Retention& retention : writer->UnchosenRetentions()) {
      absl::StrAppend(&settings, " --", retention.setting, "=21d");
      if (!retention.precaution.empty()) absl::StrAppend(&precautions, ". ", retention.precaution);
    }
  }
  if (settings.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "events such as ", personal.GetTypeName(), " concern personal data, which Kafka would keep for ever after an ",
      "erasure. Choose how long it keeps them, as in", settings,
      ". This changes no existing topic: the service logs the command that does", precautions));
}

}  // namespace

bool HasPersonalData(const std::vector<AggregatePart>& aggregates) { return FindPersonalEvent(aggregates) != nullptr; }

absl::Status CheckErasureRule(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions) {
  const Message* const personal = FindPersonalEvent(parts.aggregates);
  if (personal == nullptr) return absl::OkStatus();
  const auto enforces = [](const auto& one) { return dynamic_cast<const ErasureEnforcer*>(one.get()) != nullptr; };
  if (std::ranges::none_of(extensions, enforces)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the event ", personal->GetTypeName(), " concerns personal data, but nothing would erase it from histories, ",
        "subscriptions and files. Link daybook::erasure, and add app.With(daybook::erasure::Sweep())"));
  }
  for (const ModelPart& model : parts.models) {
    if (model.process.empty()) DAYBOOK_RETURN_IF_ERROR(CheckHandlesErasure(model));  // the sweep checks processes
  }
  return CheckRetentionsAreChosen(*personal, extensions);
}

std::set<std::string, std::less<>> ErasingTypesOf(const std::vector<AggregatePart>& aggregates) {
  std::set<std::string, std::less<>> erasing;
  for (const AggregatePart& aggregate : aggregates) {
    std::vector<std::string> types = aggregate.upcasters.OldTypes();
    for (const EventPart& event : aggregate.events) types.emplace_back(event.type->GetTypeName());
    for (const std::string& type : types) {
      if (bus::internal::ErasingTypes().Has(type, aggregate.upcasters)) erasing.insert(type);
    }
  }
  return erasing;
}

absl::Status CheckHasAllErasures(const std::vector<AggregatePart>& aggregates, const std::string& directory,
                                 const std::vector<store::EventStore*>& logs) {
  console::internal::ErasedInFiles::Logs stored;
  for (std::uint32_t i = 0; i < logs.size(); ++i)
    stored[PartitionId(i)] = console::internal::PartitionLog::Of(*logs[i], &store::EventStore::DurableWatermark);
  DAYBOOK_ASSIGN_OR_RETURN(const auto erased, console::internal::ErasedInFiles::Open(directory, std::move(stored),
                                                                                     ErasingTypesOf(aggregates)));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string lost, erased->FindLostErasure());
  if (lost.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      directory, " lacks the later erasure of ", lost, ", so a copy would serve erased data again. Run the service ",
      "alone on this data, after a restore if it is a backup, and repeat the erasures that `daybook erasures` lists. ",
      "Then name that data directory"));
}

absl::StatusOr<Findings> PlanErasure(const ServiceParts& parts,
                                     const std::vector<std::shared_ptr<Extension>>& extensions,
                                     const std::vector<store::EventStore*>& logs) {
  Findings findings;
  if (const absl::Status checked = CheckErasureRule(parts, extensions); !checked.ok()) {
    findings.push_back({Finding::Action::kRefuse, std::string(checked.message())});
  }
  for (const auto& extension : extensions) {
    auto* const enforcer = dynamic_cast<ErasureEnforcer*>(extension.get());
    if (enforcer == nullptr) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const Findings announced, enforcer->PlanFirstSweep(parts, logs));
    findings.insert(findings.end(), announced.begin(), announced.end());
  }
  return findings;
}

}  // namespace daybook::app::internal
