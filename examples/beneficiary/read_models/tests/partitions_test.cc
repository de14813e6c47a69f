// Events of two partitions can come in any order. The rows must be the same each time.
#include <gtest/gtest.h>

#include <functional>
#include <random>

#include "beneficiary/read_models/tests/random_commands.h"
#include "beneficiary/read_models/tests/view_log.h"

namespace beneficiary {
namespace {

using Step = std::function<void(ViewLog&)>;

// The commands of one partition, on beneficiaries and on the clients themselves.
std::vector<Step> StepsOf(std::uint32_t seed, int partition) {
  RandomCommands commands(seed, partition);
  std::vector<Step> steps;
  for (int i = 0; i < 200; ++i) {
    if (commands.Below(8) > 0) {
      steps.push_back([command = commands.Next()](ViewLog& log) { log.Append(command.id, command.events); });
      continue;
    }
    Client::Event event = events::v1::ClientRemoved();
    const std::string& client_id = RandomCommands::kClients[commands.Below(3)];
    if (commands.Below(3) > 0) {
      events::v1::ClientListed listed;
      listed.set_instance("uk");
      listed.set_client_id(client_id);
      event = listed;
    }
    const std::string key = std::to_string(partition) + client_id;
    steps.push_back([key, event](ViewLog& log) { log.AppendClient(key, event); });
  }
  return steps;
}

// The rows after all steps, each partition's in its order.
std::map<std::string, std::string> RowsAfter(const std::vector<std::vector<Step>>& partitions, std::mt19937& random) {
  const std::unique_ptr<daybook::store::KeyValue> models = daybook::store::NewMemoryKeyValue();
  ViewLog log(*models);
  std::vector<std::size_t> next(partitions.size());
  while (next[0] < partitions[0].size() || next[1] < partitions[1].size()) {
    const std::size_t of = random() % 2;
    // Up to twenty in a row, so that one partition can be far behind the other.
    for (std::uint32_t i = random() % 20; i > 0 && next[of] < partitions[of].size(); --i) {
      partitions[of][next[of]++](log);
    }
  }
  log.WaitUntilShown();
  std::map<std::string, std::string> rows = DumpModels(*models);
  // Checkpoints name positions.
  std::erase_if(rows, [](const auto& row) { return row.first.ends_with(std::string("/\0c", 3)); });
  return rows;
}

TEST(PartitionsTest, AnyInterleavingOfTwoPartitionsGivesTheSameRows) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  const std::vector<std::vector<Step>> partitions = {StepsOf(seed, 0), StepsOf(seed + 1, 1)};
  const std::map<std::string, std::string> first = RowsAfter(partitions, random);
  EXPECT_GT(first.size(), 100u);
  for (int i = 0; i < 10; ++i) ASSERT_EQ(RowsAfter(partitions, random), first);
}

}  // namespace
}  // namespace beneficiary
