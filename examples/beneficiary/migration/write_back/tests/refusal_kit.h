#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_TESTS_REFUSAL_KIT_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_TESTS_REFUSAL_KIT_H_

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "beneficiary/migration/write_back/write_back.h"
#include "daybook/app/engine.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/v1/process.pb.h"

namespace beneficiary {

// The state of a write-back that waits for a person. The change was made at 2026-01-02T03:04:05.123456Z.
inline std::string Refused(const std::string& reason, const std::vector<std::string>& parts) {
  write_back::v1::State state;
  state.mutable_refused()->set_reason(reason);
  state.mutable_refused()->mutable_parts()->Assign(parts.begin(), parts.end());
  state.mutable_refused()->set_since_us(1'767'323'045'123'456);
  return state.SerializeAsString();
}

// Stores the state of a beneficiary's write-back, as another instance or an earlier run would have. The engine takes no
// commands after that.
inline void StoreWriteBack(daybook::app::Engine& engine, const std::string& beneficiary, const std::string& state) {
  daybook::v1::ProcessAdvanced advanced;
  advanced.set_state(state);
  daybook::codec::EnvelopeFields fields;
  fields.event_count = 1;
  daybook::store::EventData event{std::string(advanced.GetTypeName()), "", advanced.SerializeAsString()};
  daybook::codec::EncodeEnvelope(fields, event.envelope);
  const daybook::StreamId stream(WriteBack::kCategory, beneficiary);
  const auto partition = engine.partition().PartitionOf(stream);
  ASSERT_TRUE(partition.ok()) << partition.status();
  daybook::store::EventStore& store = engine.partitions()[partition->value()]->store();
  const auto epoch = store.ClaimEpoch();
  ASSERT_TRUE(epoch.ok()) << epoch.status();
  daybook::store::Batch batch;
  batch.epoch = *epoch;
  batch.appends.push_back({stream, daybook::store::ExpectedRevision::Any(), {event}});
  const auto appended = store.Append(batch);
  ASSERT_TRUE(appended.ok()) << appended.status();
}

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_TESTS_REFUSAL_KIT_H_
