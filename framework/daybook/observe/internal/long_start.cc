#include "daybook/observe/internal/long_start.h"

#include <cstdlib>

#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"

namespace daybook::observe {
namespace {

constexpr absl::Duration kBetweenLooks = absl::Milliseconds(100);

}  // namespace

LongStart::LongStart(ShutdownSignal& shutdown)
    : shutdown_(shutdown), thread_(daybook::internal::StartThread("start-watch", [this] { Watch(); })) {
#if defined(DAYBOOK_DEV_BUILD)
  Log(LogLevel::kInfo,
      "this is a development build, which is mostly unoptimised. Measure with ./dev run --release, and deploy what "
      "./dev build --package builds");
#endif
}

LongStart::~LongStart() { is_over_.Notify(); }

void LongStart::Watch() {
  while (!shutdown_.raised()) {
    if (is_over_.WaitForNotificationWithTimeout(kBetweenLooks)) return;
  }
  if (is_over_.WaitForNotificationWithTimeout(kGrace)) return;
  Log(LogLevel::kInfo, "the process was told to stop during startup, and exits immediately");
  std::_Exit(EXIT_SUCCESS);
}

}  // namespace daybook::observe
