// The contract of store/event_store.h, with every append going through a journal.
#include <memory>

#include "daybook/base/status.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/tests/journaled_store.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/testing/event_store_contract.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::cluster {
namespace {

// The journal stays, and the copy is on disk: a restart continues from its place.
class JournalHarness final : public testing::EventStoreHarness {
 public:
  JournalHarness() : made_(bus_->admin().CreateTopic({.topic = "test.journal"}, absl::Minutes(1))) {}

  absl::StatusOr<std::unique_ptr<store::EventStore>> Open() override {
    DAYBOOK_RETURN_IF_ERROR(made_);
    DAYBOOK_ASSIGN_OR_RETURN(auto copy, store::OpenRocksEventStore({.path = directory_.path() + "/copy",
                                                                    .durability = store::Durability::kUnsynced}));
    return JournaledStore::Open(*bus_, std::move(copy));
  }
  Kind kind() const override { return Kind::kDurable; }

 private:
  const testing::TemporaryDirectory directory_;
  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const absl::Status made_;
};

[[maybe_unused]] const bool registered =
    testing::RegisterEventStoreContract("JournaledStoreContract", [] { return std::make_unique<JournalHarness>(); });

}  // namespace
}  // namespace daybook::cluster
