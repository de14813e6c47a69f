#include "daybook/bus/internal/sending.h"

#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {

absl::StatusOr<std::unique_ptr<Sending>> Sending::Start(Bus& bus, std::string name, std::vector<std::string> topics) {
  auto sending = std::make_unique<Sending>();
  ProducerOptions options;
  options.name = std::move(name);
  options.topics = std::move(topics);
  options.is_gapless = true;
  DAYBOOK_ASSIGN_OR_RETURN(sending->producer_, bus.NewProducer(options));
  return sending;
}

absl::Status Sending::Send(const OutgoingRecord& record, absl::Duration timeout) {
  DAYBOOK_RETURN_IF_ERROR(producer_->WaitForRoom(SizeOf(record), timeout));
  return producer_->Send(record, [this](const absl::StatusOr<Delivery>& delivery) {
    absl::MutexLock lock(&mu_);
    failed_.Update(delivery.status());
  });
}

absl::Status Sending::Wait(absl::Duration timeout) {
  DAYBOOK_RETURN_IF_ERROR(producer_->Flush(timeout));
  absl::MutexLock lock(&mu_);
  return failed_;
}

}  // namespace daybook::bus::internal
