#ifndef DAYBOOK_BUS_INTERNAL_DEAD_LETTER_TOPICS_H_
#define DAYBOOK_BUS_INTERNAL_DEAD_LETTER_TOPICS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/dead_letter_box.h"

namespace daybook::bus {

struct DeadLetterTopicsOptions {
  std::string name;                 // of the process, for the brokers
  std::vector<std::string> topics;  // whose dead letters: those on "<topic>.dlq"
  // Where the letters of a topic go back to as they are, to the first partition, if not to the topic itself. Those that
  // are there were sent back.
  std::map<std::string, std::string, std::less<>> sent_to;
  std::string stays_because;                  // why no letter can be sent back; "" = they can
  std::size_t entries_max = 100'000;          // kept in memory; more follow when half of them are dealt with
  absl::Duration timeout = absl::Minutes(9);  // for each request
  absl::Duration retry_delay = absl::Seconds(5);
  std::string component_prefix = {};  // lists only the letters whose DeadLetterCause::component starts with it
};

// The dead letters on topics. What was done about them is on topics too (dead_letter_mark.h), so every process that
// reads the same ones knows it.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto letters, DeadLetterTopics::Start({.name = "payees", .topics = {"payee.commands.v1"}},
//                                                                  *bus));
//
// Thread safety: as DeadLetterBox. The bus outlives it.
class DeadLetterTopics final : public DeadLetterBox {
 public:
  // Starts a thread that follows the topics, and does not wait for the brokers. kInvalidArgument: no name or topics.
  static absl::StatusOr<std::unique_ptr<DeadLetterTopics>> Start(DeadLetterTopicsOptions options, Bus& bus);
  ~DeadLetterTopics() override;

  absl::StatusOr<std::vector<DeadLetterEntry>> List() const override;
  std::map<std::string, std::uint64_t> Counts() const override;
  absl::StatusOr<DeadLetterContent> Read(std::string_view id) override;
  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, IfOvertaken if_overtaken) override;
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override;
  bool HasMore() const override;

 private:
  struct Impl;
  explicit DeadLetterTopics(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_DEAD_LETTER_TOPICS_H_
