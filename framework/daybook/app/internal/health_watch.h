#ifndef DAYBOOK_APP_INTERNAL_HEALTH_WATCH_H_
#define DAYBOOK_APP_INTERNAL_HEALTH_WATCH_H_

#include <memory>

#include "daybook/observe/internal/health.h"

namespace daybook::app {

// Asks every check once a second, because some of them look at how things move (observe/lag_watch.h). Logs
// when the process becomes ready, when it is not ready any longer, and when the checks that fail are other ones.
//
//   HealthWatch watch(host.health());
//
// Thread safety: made and destroyed by one thread. What the checks refer to outlives it.
class HealthWatch {
 public:
  explicit HealthWatch(const observe::Health& health);
  ~HealthWatch();
  HealthWatch(const HealthWatch&) = delete;
  HealthWatch& operator=(const HealthWatch&) = delete;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_HEALTH_WATCH_H_
