#ifndef BENEFICIARY_MIGRATION_SWITCH_TWO_SIDES_H_
#define BENEFICIARY_MIGRATION_SWITCH_TWO_SIDES_H_

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "beneficiary/migration/switch/comparison.h"
#include "beneficiary/migration/switch/masking.h"
#include "beneficiary/migration/switch/switch.h"
#include "daybook/base/clock.h"
#include "daybook/core/decision.h"
#include "daybook/http/client.h"

namespace beneficiary::switching {

// Asks BOS and Daybook in the switch's own name, and compares what they hold of a client.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto sides, TwoSides::Start(options, Clock::System()));
//   std::vector<daybook::Violation> differences = sides->CompareClient("EBPCLI000042", absl::Seconds(10));
//
// A difference is a place ("/EBPCLI000042/beneficiary_id=12/name"), the kind of difference, and both values, masked. A
// side that does not tell what it has makes one, too.
//
// Thread safety: every method from any thread. Those that compare block.
class TwoSides {
 public:
  static absl::StatusOr<std::unique_ptr<TwoSides>> Start(const SwitchOptions& options, const daybook::Clock& clock);
  // As Stop.
  ~TwoSides();

  // Calls back once, from any thread.
  void Ask(Side side, std::string target, absl::Duration timeout, daybook::http::Client::Callback done);

  // What differs in the client's list after `patience`. A place that agreed once in that time does not: what is written
  // to a client in use arrives a little later on the other side.
  std::vector<daybook::Violation> CompareClient(const std::string& client, absl::Duration patience);

  // The same of one beneficiary, with the same names of places. `id`: its key at BOS, or Daybook's id.
  std::vector<daybook::Violation> CompareBeneficiary(const std::string& id, absl::Duration patience);

  // Every client that Daybook knows.
  absl::StatusOr<std::vector<std::string>> Clients();

  // Ends what is being asked and compared. Idempotent.
  void Stop();

 private:
  using Answer = absl::StatusOr<daybook::http::ClientResponse>;
  struct Answers {
    Answer bos;
    Answer daybook;
  };

  TwoSides(const SwitchOptions& options, const daybook::Clock& clock);
  // `end`: of the clock's Monotonic().
  Answer AskAndWait(Side side, std::string target, absl::Duration end);
  std::vector<Difference> DifferencesOf(const Answers& answers) const;
  std::vector<Difference> Settle(const std::function<Answers(absl::Duration end)>& ask, absl::Duration patience);
  std::vector<daybook::Violation> Named(const std::string& whose, const std::vector<Difference>& differences) const;

  const SwitchOptions options_;
  const daybook::Clock& clock_;
  std::array<std::unique_ptr<daybook::http::Client>, 2> clients_;  // by side
  absl::Notification stopped_;
};

// The text of a member of a JSON object; "" if there is none.
std::string TextMember(const std::string& document, const char* name);

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_TWO_SIDES_H_
