#ifndef BENEFICIARY_READ_MODELS_TESTS_EVENT_WRITER_H_
#define BENEFICIARY_READ_MODELS_TESTS_EVENT_WRITER_H_

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/merge/client.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/store/event_store.h"

namespace beneficiary {

// Writes events straight to a log, so that a test can have states which no command of this service would create.
class EventWriter {
 public:
  // Appends one command's events to a beneficiary. `source_change` is BOS's label for the change.
  void Append(const std::string& id, const std::vector<Beneficiary::Event>& events,
              const std::string& source_change = "") {
    AppendAs<Beneficiary>(id, events, source_change);
  }
  void AppendClient(const std::string& key, const Client::Event& event) { AppendAs<Client>(key, {event}, ""); }
  // The usual case: a client of BOS.
  void ListClient(const std::string& instance, const std::string& client_id) {
    events::v1::ClientListed listed;
    listed.set_instance(instance);
    listed.set_client_id(client_id);
    AppendClient(instance + "-" + client_id, listed);
  }

  // Advances the time at which events are recorded. It starts at the Unix epoch.
  void Tick() { ++now_us_; }

 protected:
  // Becomes the only writer of the store. Commands are stored in batches of this size, or by Flush.
  void WriteTo(daybook::store::EventStore& store, std::size_t batch_size) {
    target_ = &store;
    batch_size_ = batch_size;
    batch_.epoch = *store.ClaimEpoch();
  }

  void Flush() {
    if (batch_.appends.empty()) return;
    const auto appended = target_->Append(batch_);
    batch_.appends.clear();
    ASSERT_TRUE(appended.ok()) << appended.status();
  }

 private:
  template <class A>
  void AppendAs(const std::string& key, const std::vector<typename A::Event>& events,
                const std::string& source_change) {
    static const daybook::codec::EventCodec<typename A::Event> codec;
    std::string raw(8, '\3');
    daybook::AppendBigEndian64(raw, ++commands_);
    const daybook::CommandId command{*daybook::Uuid::FromBytes(raw)};
    daybook::store::StreamAppend& append = batch_.appends.emplace_back();
    append.stream = daybook::StreamId(A::kCategory, key);
    for (std::uint32_t i = 0; i < events.size(); ++i) {
      daybook::codec::EnvelopeFields fields;
      fields.event_id = daybook::codec::EventIdOf(command, i);
      fields.command_id = command;
      fields.recorded_at = daybook::Timestamp::FromMicros(now_us_);
      fields.source_change = source_change;
      fields.event_index = i;
      fields.event_count = static_cast<std::uint32_t>(events.size());
      std::string envelope;
      daybook::codec::EncodeEnvelope(fields, envelope);
      append.events.push_back({codec.TypeOf(events[i]), std::move(envelope), codec.Encode(events[i])});
    }
    if (batch_.appends.size() >= batch_size_) Flush();
  }

  daybook::store::EventStore* target_ = nullptr;
  daybook::store::Batch batch_;
  std::size_t batch_size_ = 1;
  std::uint64_t commands_ = 0;
  std::int64_t now_us_ = 0;
};

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_EVENT_WRITER_H_
