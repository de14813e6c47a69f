#include "daybook/grpc/internal/health_service.h"

#include <google/protobuf/wrappers.pb.h>

#include <utility>

namespace daybook::rpc::internal {

class HealthService::Watcher final : public StreamObserver {
 public:
  Watcher(HealthService& health, ByteStream& stream, bool is_known)
      : health_(health), stream_(stream), is_known_(is_known) {}

  // Sends a changed status, or ends a cancelled call.
  void Update() {
    health_.mu_.AssertHeld();
    if (is_writing_) return;
    if (is_cancelled_) {
      if (health_.watchers_.erase(this) > 0) stream_.Finish(::grpc::Status::CANCELLED);
      return;
    }
    const Serving serving = is_known_ ? health_.serving_ : Serving::kUnknownService;
    if (std::exchange(sent_, serving) == serving) return;
    is_writing_ = true;
    const ::grpc::Slice response(ResponseOf(serving));
    stream_.Write(::grpc::ByteBuffer(&response, 1));
  }

  void OnWriteDone(bool ok) override {
    const absl::MutexLock lock(&health_.mu_);
    is_writing_ = false;
    if (!ok) is_cancelled_ = true;
    Update();
  }

  void OnCancel() override {
    const absl::MutexLock lock(&health_.mu_);
    is_cancelled_ = true;
    Update();
  }

 private:
  HealthService& health_;
  ByteStream& stream_;
  const bool is_known_;
  Serving sent_ = Serving::kUnknown;
  bool is_writing_ = false;
  bool is_cancelled_ = false;
};

HealthService::HealthService(std::set<std::string> services) : services_(std::move(services)) {
  Add("/grpc.health.v1.Health/Check",
      {.unary = [this](const std::string& request, BytesCall call) { Check(request, std::move(call)); }});
  Add("/grpc.health.v1.Health/Watch",
      {.stream = [this](const std::string& request, ByteStream& stream) { Watch(request, stream); }});
}

void HealthService::SetServing(bool is_serving) {
  const absl::MutexLock lock(&mu_);
  const Serving serving = is_serving ? Serving::kYes : Serving::kNo;
  if (std::exchange(serving_, serving) == serving) return;
  for (auto next = watchers_.begin(); next != watchers_.end();) (*next++)->Update();
}

// Both messages have the encoding of a well-known wrapper.
bool HealthService::Knows(const std::string& request) const {
  google::protobuf::BytesValue service;
  return service.ParseFromString(request) && (service.value().empty() || services_.contains(service.value()));
}

std::string HealthService::ResponseOf(Serving serving) {
  google::protobuf::Int32Value status;
  status.set_value(static_cast<std::int32_t>(serving));
  return status.SerializeAsString();
}

void HealthService::Check(const std::string& request, BytesCall call) {
  if (!Knows(request)) return call.call().Finish(::grpc::Status(::grpc::StatusCode::NOT_FOUND, "service name unknown"));
  const absl::MutexLock lock(&mu_);
  call.Respond(ResponseOf(serving_));
}

void HealthService::Watch(const std::string& request, ByteStream& stream) {
  const auto watcher = std::make_shared<Watcher>(*this, stream, Knows(request));
  stream.Observe(watcher);
  const absl::MutexLock lock(&mu_);
  watchers_.insert(watcher.get());
  watcher->Update();
}

}  // namespace daybook::rpc::internal
