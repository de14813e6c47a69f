#ifndef DAYBOOK_BENCH_TRANSFERS_KAFKA_BANKS_H_
#define DAYBOOK_BENCH_TRANSFERS_KAFKA_BANKS_H_

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "transfers/tests/banks.h"
#include "transfers/tests/bodies.h"
#include "transfers/tests/plan.h"

namespace daybook::bench {

// All participants of the service, behind one adapter. They send commands to its command topic, and react to the
// results on its event topic. A transfer is committed, and ends, when its payer reads that result.
//
// The methods mean the same as those of transfers::tests::Banks.
//
// Thread safety: every method from any thread.
class KafkaBanks {
 public:
  // Opens the accounts over HTTP. Preconditions: the services are ready, their topics are new, and the mix is not
  // rough.
  KafkaBanks(transfers::tests::BankOptions options, const std::string& brokers);

  void Send(std::size_t number, absl::Duration due);
  bool AwaitOpen(std::size_t most, absl::Duration limit) const;
  std::size_t open() const;
  std::vector<transfers::tests::Seen> transfers(std::size_t first, std::size_t end) const;
  std::vector<std::string> faults() const;

 private:
  void Read(const bus::Record& record);
  void AnswerAsPayee(std::size_t number, std::string_view id, const transfers::tests::Plan& plan);
  void End(std::size_t number, bool transfers::tests::Seen::* heard) ABSL_LOCKS_EXCLUDED(mu_);
  template <class Command>
  void Produce(std::string_view id, const transfers::tests::Plan& plan, transfers::tests::Party sender,
               std::string body);
  void AddFault(std::string_view id, std::string_view what) ABSL_LOCKS_EXCLUDED(mu_);

  const transfers::tests::BankOptions options_;
  mutable absl::Mutex mu_;
  std::vector<transfers::tests::Seen> seen_ ABSL_GUARDED_BY(mu_);
  std::size_t open_ ABSL_GUARDED_BY(mu_) = 0;
  std::vector<std::string> faults_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<bus::Bus> bus_;
  std::unique_ptr<bus::Producer> producer_;
  std::unique_ptr<bus::Consumer> consumer_;
  std::jthread reader_;
};

}  // namespace daybook::bench

#endif  // DAYBOOK_BENCH_TRANSFERS_KAFKA_BANKS_H_
