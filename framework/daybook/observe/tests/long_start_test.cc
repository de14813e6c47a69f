#include "daybook/observe/internal/long_start.h"

#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <cstdlib>

#include "absl/synchronization/notification.h"

namespace daybook::observe {
namespace {

TEST(LongStartDeathTest, AProcessThatIsAskedToEndDoesNotFinishItsStartFirst) {
  EXPECT_EXIT(
      {
        auto shutdown = ShutdownSignal::Install().value();
        const LongStart start(*shutdown);
        kill(getpid(), SIGTERM);
        absl::Notification().WaitForNotification();  // a start that does not end
      },
      ::testing::ExitedWithCode(0), "told to stop during startup");
}

TEST(LongStartDeathTest, AfterAShortStartItEndsInOrder) {
  EXPECT_EXIT(
      {
        auto shutdown = ShutdownSignal::Install().value();
        {
          const LongStart start(*shutdown);
          kill(getpid(), SIGTERM);
        }
        shutdown->Wait();
        exit(7);
      },
      ::testing::ExitedWithCode(7), "");
}

}  // namespace
}  // namespace daybook::observe
