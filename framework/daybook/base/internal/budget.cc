#include "daybook/base/internal/budget.h"

#include <algorithm>

#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::internal {
namespace {

constexpr std::size_t kTableFilesMin = 20;  // RocksDB accepts no less
constexpr std::size_t kTableFilesMax = 512;
constexpr std::size_t kOtherStoreFiles = 8;  // the lock, logs, folders and the output of compactions
constexpr std::size_t kMemtableBytesMin = std::size_t{8} << 20U;
constexpr std::size_t kMemtableBytesMax = std::size_t{1} << 30U;
// For Kafka, PostgreSQL, backups, listening sockets and event loops.
constexpr std::size_t kReservedFilesMax = 4096;
constexpr std::size_t kConnectionsMin = 4;
constexpr std::size_t kBytesPerConnection = std::size_t{256} << 10U;  // a quarter of it can be a small response
constexpr std::size_t kHttpConnectionsMax = 4096;                     // the default of http::ServerOptions
// The caches and buffers of a typical service have default sizes of about 1 GiB in all, and may take a quarter.
constexpr std::size_t kBytesForWholeCaches = std::size_t{4} << 30U;

std::size_t LeftOf(std::size_t total, std::size_t used) { return total - std::min(total, used); }

}  // namespace

bool Allowance::Fits(std::size_t used, Ceiling ceiling) const {
  const std::size_t limit = limit_.load(std::memory_order_relaxed);
  if (ceiling == Ceiling::kHalf) return used <= limit / 2;
  return used <= limit || (ceiling == Ceiling::kWithReserve && used - limit <= limit / 8);
}

bool Allowance::Take(std::size_t amount, Ceiling ceiling) {
  const std::size_t used = used_.fetch_add(amount, std::memory_order_relaxed) + amount;
  if (Fits(used, ceiling) && (parent_ == nullptr || parent_->Take(amount, ceiling))) return true;
  used_.fetch_sub(amount, std::memory_order_relaxed);
  return false;
}

void Allowance::TakeAnyway(std::size_t amount) {
  used_.fetch_add(amount, std::memory_order_relaxed);
  if (parent_ != nullptr) parent_->TakeAnyway(amount);
}

void Allowance::GiveBack(std::size_t amount) {
  used_.fetch_sub(amount, std::memory_order_relaxed);
  if (parent_ != nullptr) parent_->GiveBack(amount);
}

bool Allowance::HasRoom(std::size_t amount, Ceiling ceiling) const {
  return Fits(used() + amount, ceiling) && (parent_ == nullptr || parent_->HasRoom(amount, ceiling));
}

std::size_t Allowance::limit() const {
  const std::size_t own = limit_.load(std::memory_order_relaxed);
  return parent_ == nullptr ? own : std::min(own, parent_->limit());
}

bool Lease::Take(std::size_t amount, Allowance::Ceiling ceiling) {
  if (!allowance_->Take(amount, ceiling)) return false;
  amount_ += amount;
  return true;
}

void Lease::TakeAnyway(std::size_t amount) {
  allowance_->TakeAnyway(amount);
  amount_ += amount;
}

void Lease::GiveBack() {
  if (amount_ > 0) allowance_->GiveBack(std::exchange(amount_, 0));
}

void Lease::Resize(std::size_t amount) {
  if (amount > amount_) allowance_->TakeAnyway(amount - amount_);
  if (amount < amount_) allowance_->GiveBack(amount_ - amount);
  amount_ = amount;
}

Budget::Budget(const ProcessLimits& limits)
    : limits_(limits),
      request_bytes_(limits.memory_bytes / 16),
      unread_bytes_(limits.memory_bytes / 8),
      admin_bytes_(limits.memory_bytes / 32),
      outgoing_bytes_(limits.memory_bytes / 16),
      backlog_bytes_(limits.memory_bytes / 8) {
  const absl::MutexLock lock(&mu_);
  DivideFiles();
}

Budget& Budget::OfProcess() {
  static auto* const budget = new Budget(PrepareProcessLimits());
  return *budget;
}

std::shared_ptr<const StoreShare> Budget::AddStore() {
  const absl::MutexLock lock(&mu_);
  const StoreShare share = {
      .table_files = std::clamp(LeftOf(limits_.files / 2, store_files_) / 8, kTableFilesMin, kTableFilesMax),
      .memtable_bytes =
          std::clamp(LeftOf(limits_.memory_bytes / 4, memtable_bytes_) / 4, kMemtableBytesMin, kMemtableBytesMax)};
  store_files_ += share.table_files + kOtherStoreFiles;
  memtable_bytes_ += share.memtable_bytes;
  DivideFiles();
  return {new StoreShare(share), [this](const StoreShare* closed) {
            const std::unique_ptr<const StoreShare> owned(closed);
            const absl::MutexLock closing(&mu_);
            store_files_ -= owned->table_files + kOtherStoreFiles;
            memtable_bytes_ -= owned->memtable_bytes;
            DivideFiles();
          }};
}

std::size_t Budget::FitCache(std::size_t default_size) const {
  constexpr unsigned kMibBits = 20;
  if (limits_.memory_bytes >= kBytesForWholeCaches) return default_size;
  return default_size * (limits_.memory_bytes >> kMibBits) / (kBytesForWholeCaches >> kMibBits);
}

// The last sixteenth is for connections that are being refused or closed.
void Budget::DivideFiles() {
  const std::size_t reserved = std::min(limits_.files / 8, kReservedFilesMax);
  const std::size_t files = LeftOf(limits_.files, reserved + store_files_);
  const std::size_t connections = std::min(files, limits_.memory_bytes / kBytesPerConnection);
  const auto sixteenths = [connections](std::size_t count) {
    return std::max(connections * count / 16, kConnectionsMin);
  };
  http_files_.set_limit(sixteenths(5));
  outgoing_files_.set_limit(sixteenths(4));
  grpc_files_.set_limit(sixteenths(3));
  peer_files_.set_limit(sixteenths(2));
  admin_files_.set_limit(sixteenths(1));
  http_subscriptions_.set_limit(std::min(http_files_.limit(), kHttpConnectionsMax) * 3 / 4);
}

absl::Status TakeWaitingConnection(Lease& connection) {
  Budget& budget = Budget::OfProcess();
  const bool is_under_pressure = budget.request_bytes().IsUnderPressure() || budget.unread_bytes().IsUnderPressure();
  if (!is_under_pressure && connection.Take(1)) return absl::OkStatus();
  const absl::Status refusal = absl::UnavailableError(
      "The service is too busy for another subscription or live read. Try again later, or on another instance.");
  return WithRetryAfter(WithReason(refusal, "OVERLOADED"), absl::Seconds(5));
}

}  // namespace daybook::internal
