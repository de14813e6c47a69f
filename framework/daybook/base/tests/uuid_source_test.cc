#include "daybook/base/uuid_source.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <set>
#include <string>

namespace daybook {
namespace {

TEST(NameBasedUuidTest, EqualsThePublishedNamespaceOfTheProject) {
  EXPECT_EQ(NameBasedUuid(kUuidNamespaceDns, "beneficiary.daybook").ToString(), "157402e8-078d-5764-bea8-198235e56fd6");
}

TEST(SystemUuidSourceTest, IdsCarryTheirTimeAndDiffer) {
  const Timestamp now = Timestamp::FromMillis(1'700'000'000'123);
  const Uuid a = UuidSource::System().New(now);
  const Uuid b = UuidSource::System().New(now);
  EXPECT_NE(a, b);
  EXPECT_EQ(a.version(), 7);
  EXPECT_EQ(TimeOfUuid(a), now);
  EXPECT_EQ(TimeOfUuid(NameBasedUuid(kUuidNamespaceDns, "x")), std::nullopt);
}

TEST(SystemUuidSourceTest, AForkedProcessMakesOtherIds) {
  UuidSource& source = UuidSource::System();
  source.New(Timestamp());
  std::array<int, 2> ends;
  ASSERT_EQ(pipe(ends.data()), 0);
  const pid_t child = fork();
  if (child == 0) {
    const std::string id = source.New(Timestamp()).ToString();
    _exit(write(ends[1], id.data(), id.size()) == static_cast<ssize_t>(id.size()) ? 0 : 1);
  }
  int status = -1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  ASSERT_EQ(status, 0);
  std::string made(36, ' ');
  ASSERT_EQ(read(ends[0], made.data(), made.size()), 36);
  EXPECT_NE(made, source.New(Timestamp()).ToString());
  close(ends[0]);
  close(ends[1]);
}

TEST(SystemUuidSourceTest, ManyIdsOfOneMomentDiffer) {
  std::set<std::string> made;
  for (int i = 0; i < 1000; ++i) made.insert(UuidSource::System().New(Timestamp()).ToString());
  EXPECT_EQ(made.size(), 1000);
}

}  // namespace
}  // namespace daybook
