#ifndef DAYBOOK_BASE_INTERNAL_BUDGET_H_
#define DAYBOOK_BASE_INTERNAL_BUDGET_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/process_limits.h"

namespace daybook::internal {

// Counts files or bytes against a limit, and against the limit of its parent.
//
// Thread safety: every method from any thread. The parent outlives it.
class Allowance {
 public:
  // How much of the limit a user may fill. Work that can wait gets less, so that it is refused first.
  enum class Ceiling : unsigned char { kHalf, kWhole, kWithReserve };  // the reserve is another eighth

  explicit Allowance(std::size_t limit = 0, Allowance* parent = nullptr) : limit_(limit), parent_(parent) {}

  // Returns false, and takes nothing, if the amount would exceed the ceiling.
  bool Take(std::size_t amount, Ceiling ceiling = Ceiling::kWhole);
  // For what already exists, or must not be refused.
  void TakeAnyway(std::size_t amount);
  void GiveBack(std::size_t amount);

  bool HasRoom(std::size_t amount, Ceiling ceiling = Ceiling::kWhole) const;
  bool IsUnderPressure() const { return !HasRoom(0, Ceiling::kHalf); }
  // The lowest limit, including the parent's.
  std::size_t limit() const;
  std::size_t used() const { return used_.load(std::memory_order_relaxed); }
  void set_limit(std::size_t limit) { limit_ = limit; }

 private:
  bool Fits(std::size_t used, Ceiling ceiling) const;

  std::atomic<std::size_t> limit_;
  std::atomic<std::size_t> used_ = 0;
  Allowance* const parent_;
};

// Holds a part of an allowance until it is destroyed. Thread safety: one thread at a time.
class Lease {
 public:
  explicit Lease(Allowance& allowance) : allowance_(&allowance) {}
  Lease(Allowance& allowance, std::size_t amount) : Lease(allowance) { TakeAnyway(amount); }
  Lease(Lease&& other) noexcept : allowance_(other.allowance_), amount_(std::exchange(other.amount_, 0)) {}
  Lease& operator=(Lease&&) = delete;
  ~Lease() { GiveBack(); }

  bool Take(std::size_t amount, Allowance::Ceiling ceiling = Allowance::Ceiling::kWhole);
  void TakeAnyway(std::size_t amount);
  void GiveBack();
  // Holds exactly this amount from now on, even beyond the limit.
  void Resize(std::size_t amount);
  std::size_t amount() const { return amount_; }

 private:
  Allowance* allowance_;
  std::size_t amount_ = 0;
};

// What one RocksDB database may use while this object lives.
struct StoreShare {
  std::size_t table_files = 0;
  std::size_t memtable_bytes = 0;
};

// Divides the process's files and memory among stores, listeners, streams and outgoing calls.
//
//   Lease file(Budget::OfProcess().outgoing_files());
//   if (!file.Take(1)) return WaitForAFile();
//
// Thread safety: every method from any thread.
// Invariants:
//  1. Stores come first. The connections divide the files that the stores and a fixed reserve leave.
//  2. Each kind of connection has its own share, so that a flood of one kind cannot starve another.
class Budget {
 public:
  explicit Budget(const ProcessLimits& limits);

  // The first call reads the limits. It lives for ever.
  static Budget& OfProcess();

  const ProcessLimits& limits() const { return limits_; }

  Allowance& http_files() { return http_files_; }
  Allowance& grpc_files() { return grpc_files_; }
  Allowance& peer_files() { return peer_files_; }
  Allowance& admin_files() { return admin_files_; }
  Allowance& outgoing_files() { return outgoing_files_; }
  // Counts the HTTP connections that subscriptions and live reads hold.
  Allowance& http_subscriptions() { return http_subscriptions_; }

  // Callers share these two over HTTP and gRPC.
  Allowance& request_bytes() { return request_bytes_; }
  Allowance& unread_bytes() { return unread_bytes_; }
  Allowance& admin_bytes() { return admin_bytes_; }
  Allowance& outgoing_bytes() { return outgoing_bytes_; }
  // The calls, commands and inputs of process managers that wait for their turn or for a retry.
  Allowance& backlog_bytes() { return backlog_bytes_; }

  // Each store gets a fraction of what the earlier ones have left. The budget must outlive the share.
  std::shared_ptr<const StoreShare> AddStore() ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the default size of a cache or buffer, reduced in proportion if the process has less than 4 GiB.
  std::size_t FitCache(std::size_t default_size) const;

 private:
  void DivideFiles() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const ProcessLimits limits_;

  Allowance http_files_;
  Allowance grpc_files_;
  Allowance peer_files_;
  Allowance admin_files_;
  Allowance outgoing_files_;
  Allowance http_subscriptions_;
  Allowance request_bytes_;
  Allowance unread_bytes_;
  Allowance admin_bytes_;
  Allowance outgoing_bytes_;
  Allowance backlog_bytes_;

  absl::Mutex mu_;
  std::size_t store_files_ ABSL_GUARDED_BY(mu_) = 0;
  std::size_t memtable_bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

// Takes one of http_subscriptions(). Such a connection is never idle, so it must leave connections and memory to other
// callers. Fails with OVERLOADED.
absl::Status TakeWaitingConnection(Lease& connection);

// Every cache or buffer that fills under load takes its size from here.
inline std::size_t FitCache(std::size_t default_size) { return Budget::OfProcess().FitCache(default_size); }

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_BUDGET_H_
