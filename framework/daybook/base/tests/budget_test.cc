#include "daybook/base/internal/budget.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "daybook/base/internal/process_limits.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::internal {
namespace {

constexpr std::size_t kGib = std::size_t{1} << 30U;

TEST(BudgetTest, AnAllowanceCountsAgainstItsParent) {
  Allowance parent(80);
  Allowance first(100, &parent);
  Allowance second(100, &parent);
  {
    Lease held(first);
    EXPECT_TRUE(held.Take(40, Allowance::Ceiling::kHalf));
    EXPECT_FALSE(second.Take(1, Allowance::Ceiling::kHalf));
    EXPECT_TRUE(held.Take(40));
    EXPECT_TRUE(second.IsUnderPressure());
    EXPECT_FALSE(second.Take(1));
    EXPECT_TRUE(second.HasRoom(10, Allowance::Ceiling::kWithReserve));
    EXPECT_EQ(second.used(), 0);
  }
  EXPECT_EQ(parent.used(), 0);
}

TEST(BudgetTest, ConnectionsGetOnlyTheFilesThatStoresLeave) {
  Budget budget({.files = 1024, .memory_bytes = kGib});
  const std::size_t at_first = budget.http_files().limit();
  std::vector<std::shared_ptr<const StoreShare>> stores;
  std::size_t table_files = 0;
  for (int i = 0; i < 16; ++i) {
    table_files += stores.emplace_back(budget.AddStore())->table_files;
    const std::size_t connections = budget.http_files().limit() + budget.grpc_files().limit() +
                                    budget.peer_files().limit() + budget.admin_files().limit() +
                                    budget.outgoing_files().limit();
    EXPECT_LE(table_files + connections, 1024 - 128);
    EXPECT_LT(budget.http_subscriptions().limit(), budget.http_files().limit());
  }
  stores.clear();
  EXPECT_EQ(budget.http_files().limit(), at_first);
}

TEST(BudgetTest, CachesShrinkOnlyWithLittleMemory) {
  EXPECT_EQ(Budget({.files = 1024, .memory_bytes = 4 * kGib}).FitCache(kGib / 4), kGib / 4);
  EXPECT_EQ(Budget({.files = 1024, .memory_bytes = kGib}).FitCache(kGib / 4), kGib / 16);
}

TEST(BudgetTest, TheLowestLimitOfACgroupAndItsAncestorsCounts) {
  const daybook::testing::TemporaryDirectory folder;
  const std::filesystem::path root = folder.path();
  const auto write = [&root](const std::string& name, const std::string& text) {
    std::filesystem::create_directories((root / name).parent_path());
    std::ofstream(root / name) << text;
  };
  const auto limit = [&root] { return CgroupMemoryLimit(root / "membership", root); };
  write("membership", "0::/pod/container\n");
  write("pod/container/memory.max", "max\n");
  EXPECT_EQ(limit(), std::nullopt);
  write("pod/memory.max", "5000\n");
  EXPECT_EQ(limit(), 5000);
  write("membership", "4:memory:/not/mounted\n1:cpu:/\n");
  write("memory/memory.limit_in_bytes", "7000\n");
  EXPECT_EQ(limit(), 7000);
}

}  // namespace
}  // namespace daybook::internal
