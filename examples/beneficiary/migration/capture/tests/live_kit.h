#ifndef BENEFICIARY_MIGRATION_CAPTURE_TESTS_LIVE_KIT_H_
#define BENEFICIARY_MIGRATION_CAPTURE_TESTS_LIVE_KIT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "beneficiary/migration/capture/tests/fixtures.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/store/key_value.h"
#include "daybook/store/tests/passing_key_value.h"
#include "daybook/testing/eventually.h"

namespace daybook::live_test {

using daybook::testing::Eventually;

// Makes the topics of a recorded set under another prefix, with as many partitions as were recorded.
void MakeTopics(bus::Bus& bus, const cdc_test::Fixture& fixture, const std::string& prefix);

// Sends records of a recorded set, [begin, end), to the topics with that prefix.
void Produce(bus::Bus& bus, const cdc_test::Fixture& fixture, const std::string& prefix, std::size_t begin = 0,
             std::size_t end = SIZE_MAX);

// Sends one record.
void Send(bus::Bus& bus, const bus::OutgoingRecord& record);

// A record that owns its bytes.
struct Stored {
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::string>> headers;

  std::string Header(std::string_view name) const;
};

// Everything in the topics, each partition in its order. Topics that do not exist are empty.
std::vector<Stored> ReadAll(bus::Bus& bus, const std::vector<std::string>& topics,
                            bus::Isolation isolation = bus::Isolation::kReadUncommitted);

// What the gateway published for one BOS instance.
std::vector<cdc::Command> ReadCommands(bus::Bus& bus, const std::string& instance);

// Fails the test if a command id is there twice, or a stream has the same content twice in a row.
void ExpectNothingTwice(const std::vector<cdc::Command>& commands);

// The last command of each stream, without those that were forgotten; and as a gateway fed from the file leaves them.
std::map<std::string, std::string> LastContents(const std::vector<cdc::Command>& commands);
std::map<std::string, std::string> LastContentsOfTheFileFeed(const cdc_test::Fixture& fixture);

// A process's view of a store that lives on. After so many writes it is dead, and nothing it does counts; or it hangs
// in a write until it is let go.
class MortalKeyValue final : public store::PassingKeyValue {
 public:
  enum class Death { kNever, kBeforeTheWrite, kAfterTheWrite, kDiskFull };
  class Gate {
   public:
    void Close();
    void Open();
    void Pass();
    // Whether somebody waits.
    bool IsHolding() const;

   private:
    mutable absl::Mutex mu_;
    bool closed_ ABSL_GUARDED_BY(mu_) = false;
    int waiting_ ABSL_GUARDED_BY(mu_) = 0;
  };

  explicit MortalKeyValue(store::KeyValue* inner, Gate* gate = nullptr) : PassingKeyValue(*inner), gate_(gate) {}
  MortalKeyValue(store::KeyValue* inner, int writes, Death death)
      : PassingKeyValue(*inner), left_(writes), death_(death) {}

  absl::Status Write(const store::WriteBatch& batch, store::Durability durability) override;

 private:
  Gate* gate_ = nullptr;
  int left_ = 0;
  bool dead_ = false;
  const Death death_ = Death::kNever;
};

// One gateway process in this one: its stores live on when it ends.
class Instance {
 public:
  Instance(bus::Bus& bus, capture::LiveGatewayOptions options) : bus_(bus), options_(std::move(options)) {}
  ~Instance() { gate_.Open(); }  // what stands before it could not end

  // Starts it; `writes` > 0: dies at that write of a store.
  absl::Status Start(int writes = 0, MortalKeyValue::Death death = MortalKeyValue::Death::kNever);
  void Stop() { live_.reset(); }

  capture::LiveGateway& operator*() { return *live_; }
  capture::LiveGateway* operator->() { return live_.get(); }
  capture::LiveGatewayOptions& options() { return options_; }
  MortalKeyValue::Gate& gate() { return gate_; }

  bool IsActive() const { return live_->status().phase == capture::LiveGatewayStatus::Phase::kActive; }
  bool IsStopped() const { return live_->status().phase == capture::LiveGatewayStatus::Phase::kStopped; }
  // Has read everything that is in the topics, and has nothing to publish.
  bool IsQuiet();
  // Has read everything that is in the topics.
  bool HasReadAll();

 private:
  bus::Bus& bus_;
  capture::LiveGatewayOptions options_;
  std::map<std::string, std::unique_ptr<store::KeyValue>> stores_;
  MortalKeyValue::Gate gate_;
  std::unique_ptr<bus::Consumer> asking_;
  std::unique_ptr<capture::LiveGateway> live_;
};

}  // namespace daybook::live_test

#endif  // BENEFICIARY_MIGRATION_CAPTURE_TESTS_LIVE_KIT_H_
