#ifndef DAYBOOK_GRPC_INTERNAL_HEALTH_SERVICE_H_
#define DAYBOOK_GRPC_INTERNAL_HEALTH_SERVICE_H_

#include <cstdint>
#include <memory>
#include <set>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/grpc/internal/byte_service.h"

namespace daybook::rpc::internal {

// The service grpc.health.v1.Health. gRPC's own would bypass the server's limits, and its callback threads would be
// woken by every call of any service.
//
// Thread safety: any thread. It must outlive the server.
class HealthService final : public ByteService {
 public:
  // These services and "" have the same status, which is NOT_SERVING at first.
  explicit HealthService(std::set<std::string> services);

  void SetServing(bool is_serving) ABSL_LOCKS_EXCLUDED(mu_);

 private:
  class Watcher;
  enum class Serving : std::uint8_t { kUnknown = 0, kYes = 1, kNo = 2, kUnknownService = 3 };  // as on the wire

  bool Knows(const std::string& request) const;
  void Check(const std::string& request, BytesCall call) ABSL_LOCKS_EXCLUDED(mu_);
  void Watch(const std::string& request, ByteStream& stream) ABSL_LOCKS_EXCLUDED(mu_);
  static std::string ResponseOf(Serving serving);

  const std::set<std::string> services_;
  absl::Mutex mu_;  // also guards the watchers' members
  Serving serving_ ABSL_GUARDED_BY(mu_) = Serving::kNo;
  std::set<Watcher*> watchers_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::rpc::internal

#endif  // DAYBOOK_GRPC_INTERNAL_HEALTH_SERVICE_H_
