#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/tests/journaled_store.h"
#include "daybook/runtime/tests/tested_store.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::runtime {

std::unique_ptr<store::EventStore> NewTestedStore() {
  std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  DAYBOOK_CHECK(bus->admin().CreateTopic({.topic = "test.journal"}, absl::Minutes(1)).ok(), "the bus is new");
  bus::Bus& journal = *bus;
  auto store = cluster::JournaledStore::Open(journal, store::NewMemoryEventStore(), std::move(bus));
  DAYBOOK_CHECK(store.ok(), "the journal is empty");
  return *std::move(store);
}

}  // namespace daybook::runtime
