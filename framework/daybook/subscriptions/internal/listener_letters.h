#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_LETTERS_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_LETTERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/subscriptions/internal/dispatcher.h"
#include "daybook/subscriptions/internal/listener_store.h"
#include "daybook/v1/listener.pb.h"

namespace daybook::subscriptions::internal {

// The events that a listener could not handle. To resend one is to call the listener's function again, and to execute
// those of its commands that have not taken effect yet. If that fails, the letter stays.
//
// Thread safety: as bus::DeadLetterBox. The store and the dispatcher outlive it.
class ListenerLetterBox final : public bus::DeadLetterBox {
 public:
  ListenerLetterBox(const std::string& listener, ListenerStore& store, const Dispatcher& dispatcher)
      : place_("listener/" + listener), store_(store), dispatcher_(dispatcher) {}

  absl::StatusOr<v1::ListenerLetters> Load() const;
  // DEAD_LETTERS_FULL: the listener must not handle more events.
  static absl::Status CheckRoom(const v1::ListenerLetters& letters);
  // Durably adds the jobs that failed, and marks the letters that the others have overtaken. The caller has held the
  // store's mutex since it loaded `letters`.
  absl::Status Add(std::span<const EventJob> jobs, v1::ListenerLetters letters, std::uint64_t term);
  // Removes the letters whose personal values these events erase. The caller holds the store's mutex.
  absl::Status Erase(std::span<const ReceivedEvent> events, std::uint64_t term);

  absl::StatusOr<std::vector<bus::DeadLetterEntry>> List() const override;
  std::map<std::string, std::uint64_t> Counts() const override;
  absl::StatusOr<bus::DeadLetterContent> Read(std::string_view id) override;
  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, bus::IfOvertaken if_overtaken) override;
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override;

 private:
  // Returns OK if the letter at `index` is to be removed.
  using Action = std::function<absl::Status(v1::ListenerLetters& letters, int index, std::uint64_t term)>;

  // The caller holds the store's mutex.
  std::vector<absl::Status> Remove(const std::vector<std::string>& ids, const Action& action);
  absl::Status Execute(v1::ListenerLetters& letters, int index, std::uint64_t term);

  const std::string place_;
  ListenerStore& store_;
  const Dispatcher& dispatcher_;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_LISTENER_LETTERS_H_
