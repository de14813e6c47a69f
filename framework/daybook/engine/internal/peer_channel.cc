#include "daybook/engine/internal/peer_channel.h"

#include <thread>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "daybook/app/host.h"
#include "daybook/base/internal/wait.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {

PeerReplies AskAll(const PeerChannel& peers, const std::string& subject,
                   const std::map<std::string, std::string>& requests, absl::Duration timeout,
                   const std::stop_token& stop) {
  PeerReplies all;
  absl::Mutex mu;
  std::vector<std::jthread> calls;
  calls.reserve(requests.size());
  for (const auto& request : requests) {
    calls.push_back(daybook::internal::StartThread("peer-call", [&] {
      absl::StatusOr<std::string> reply = peers.Call(request.first, subject, request.second, timeout, stop);
      const absl::MutexLock lock(&mu);
      if (reply.ok()) {
        all.replies[request.first] = *std::move(reply);
      } else {
        all.absent[request.first] = std::move(reply).status();
      }
    }));
  }
  calls.clear();
  return all;
}

void WatchUntilStop(runtime::internal::LeaderWork work, Engine& engine, Host& host) {
  PeerChannel* const peers = EngineCore::Of(engine).peers();
  if (peers != nullptr) host.AtStop([watch = peers->Watch(std::move(work))]() mutable { watch.reset(); });
}

}  // namespace daybook::app::internal
