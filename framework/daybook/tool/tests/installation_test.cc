#include "daybook/tool/installation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::tool {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class InstallationTest : public ::testing::Test {
 protected:
  enum class Interface : bool { kVirtual, kCard };

  void AddInterface(const std::string& machine, const std::string& address, Interface kind = Interface::kCard,
                    const std::string& assign_type = "0") const {
    const std::filesystem::path folder = root_ / machine / "class/net" / address;
    std::filesystem::create_directories(kind == Interface::kCard ? folder / "device" : folder);
    std::ofstream(folder / "address") << address << "\n";
    std::ofstream(folder / "addr_assign_type") << assign_type << "\n";
  }
  // Puts the data on a logical volume in a partition of this disk.
  void AddDisk(const std::string& machine, const std::string& wwid) const {
    struct stat data = {};
    ASSERT_EQ(stat(root_.c_str(), &data), 0);
    const std::filesystem::path sysfs = root_ / machine;
    const auto members = sysfs / absl::StrCat("dev/block/", major(data.st_dev), ":", minor(data.st_dev), "/slaves");
    std::filesystem::create_directories(members);
    std::filesystem::create_directories(sysfs / "nvme0n1/nvme0n1p2");
    std::filesystem::create_directory_symlink(sysfs / "nvme0n1/nvme0n1p2", members / "nvme0n1p2");
    std::ofstream(sysfs / "nvme0n1/nvme0n1p2/partition") << "2\n";
    std::ofstream(sysfs / "nvme0n1/wwid") << wwid << "\n";
  }
  Installation On(const std::string& machine, const std::string& source = "127.0.0.1:9091") const {
    return Installation::Of(root_, source, root_ / machine);
  }

  const testing::TemporaryDirectory directory_;
  const std::filesystem::path root_ = directory_.path();
};

TEST_F(InstallationTest, AClonedMachineHasOtherNetworkCards) {
  AddInterface("production", "52:54:00:00:00:01");
  AddInterface("clone", "52:54:00:00:00:02");
  EXPECT_THAT(On("clone").DifferenceFrom(On("production")),
              HasSubstr("52:54:00:00:00:02 instead of 52:54:00:00:00:01"));
  const Installation before = On("production");
  AddInterface("production", "52:54:00:00:00:00");
  EXPECT_EQ(On("production").DifferenceFrom(before), "");
}

TEST_F(InstallationTest, AContainerSeesThatItsVolumeIsFromASnapshot) {
  AddDisk("production", "vol-1");
  AddDisk("other node", "vol-1");
  AddDisk("clone", "vol-2");
  EXPECT_EQ(On("clone").DifferenceFrom(On("production")), "its disk is vol-2 instead of vol-1");
  EXPECT_EQ(On("other node").DifferenceFrom(On("production")), "");
}

TEST_F(InstallationTest, AddressesThatChangeWithARestartDoNotCount) {
  AddInterface("laptop", "52:54:00:00:00:01");
  AddInterface("laptop", "52:54:00:00:00:02", Interface::kCard, "3");
  AddInterface("container", "00:00:00:00:00:00", Interface::kVirtual);
  EXPECT_THAT(On("laptop").hardware_addresses, ElementsAre("52:54:00:00:00:01"));
  EXPECT_EQ(On("container").DifferenceFrom(On("laptop")), "");
  for (const char* const source : {"10.0.0.7:9091", "[::1]:9091", "localhost:9091", "/var/lib/orders"}) {
    EXPECT_EQ(On("container", source).DifferenceFrom(On("container", "orders:9091")), "") << source;
  }
}

TEST_F(InstallationTest, APodOfAnotherNamespaceHasAnotherHost) {
  const Installation production = On("pod", "orders-0.orders-pods.shop.svc:9091");
  EXPECT_THAT(On("pod", "orders-0.orders-pods.trial.svc:9091").DifferenceFrom(production), HasSubstr("trial"));
  EXPECT_EQ(On("pod", "https://ORDERS-0.orders-pods.shop.svc:9443").DifferenceFrom(production), "");
}

}  // namespace
}  // namespace daybook::tool
