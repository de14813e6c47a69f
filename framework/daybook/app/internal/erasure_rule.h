#ifndef DAYBOOK_APP_INTERNAL_ERASURE_RULE_H_
#define DAYBOOK_APP_INTERNAL_ERASURE_RULE_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/extension.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/event_store.h"

// Decides whether a service with personal data may start. It may if every copy of an erased value goes away:
//
//   1. An extension hides erased values, and removes them from the files.
//   2. Each projection that takes personal fields also handles the events that erase them.
//   3. An operator has chosen a retention for each topic that gets events or commands.
//
// Thread safety: one thread, after Extension::ReadSettings.
namespace daybook::app::internal {

// Marks the extension erasure::Sweep.
class ErasureEnforcer {
 public:
  virtual ~ErasureEnforcer() = default;

  // Announces a sweep that would be the first one on these logs. It changes nothing.
  virtual absl::StatusOr<Findings> PlanFirstSweep(const ServiceParts& parts,
                                                  const std::vector<store::EventStore*>& logs) = 0;
};

// An extension that copies events or commands to topics, which a sweep cannot rewrite.
class TopicWriter {
 public:
  struct Retention {
    std::string setting;          // "events_retention"
    std::string precaution = {};  // a sentence on what to do before it is applied
  };

  virtual ~TopicWriter() = default;

  // Returns the retentions that this process would use, and that its settings leave open.
  virtual std::vector<Retention> UnchosenRetentions() const = 0;
};

// Returns whether an event of these aggregates has a personal field, or erases.
bool HasPersonalData(const std::vector<AggregatePart>& aggregates);

// kFailedPrecondition names the first rule that the service breaks, and the step that resolves it.
absl::Status CheckErasureRule(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions);

// Returns the stored event types that erase, including old ones.
std::set<std::string, std::less<>> ErasingTypesOf(const std::vector<AggregatePart>& aggregates);

// For the logs of a directory or a backup that are copied without its erasure register. kFailedPrecondition: they lack
// an erasure, which the copy would thus undo.
absl::Status CheckHasAllErasures(const std::vector<AggregatePart>& aggregates, const std::string& directory,
                                 const std::vector<store::EventStore*>& logs);

// For --plan_upgrade: returns that refusal, and the announcement of a first sweep.
absl::StatusOr<Findings> PlanErasure(const ServiceParts& parts,
                                     const std::vector<std::shared_ptr<Extension>>& extensions,
                                     const std::vector<store::EventStore*>& logs);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ERASURE_RULE_H_
