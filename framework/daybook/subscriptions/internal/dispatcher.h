#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_DISPATCHER_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_DISPATCHER_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/observe/metrics.h"
#include "daybook/subscriptions/internal/listener_source.h"
#include "daybook/subscriptions/internal/listener_store.h"

namespace daybook::subscriptions::internal {

// An event with the commands that the listener returned for it.
struct EventJob {
  ReceivedEvent event;
  Uuid key;                // identifies the event for this listener; the command ids derive from it
  std::uint64_t hash = 0;  // of the key
  std::vector<Commands::Command> commands;
  std::vector<std::uint64_t> executed;  // hashes of the commands that have taken effect, or were rejected as expected
  // How often each command was rejected, by its index. A rejection is stored under its id, so each needs a new one.
  std::map<std::uint32_t, std::uint32_t> rejections;
  absl::Status failure;  // why the event is a dead letter
};

// Calls a listener's functions, and executes their commands. Thread safety: every method from any thread.
class Dispatcher {
 public:
  // The router, the store and the metrics outlive it.
  Dispatcher(ListenerPart listener, const bus::CommandRouter& router, const ListenerStore& store,
             observe::Metrics& metrics);

  bool Handles(const ReceivedEvent& event) const {
    return event.foreign ? FindForeignHandler(event.type) != nullptr : FindHandler(event.type) != nullptr;
  }

  bool HasInput(const std::string& type) const { return FindHandler(type) != nullptr; }

  // Calls the function for the event's type. A failure is part of the result.
  EventJob Prepare(ReceivedEvent event) const;

  // Executes the commands of the jobs that have not failed, except those in `executed`. Each aggregate has one command
  // in flight at most, which keeps their order across retries and failovers. A permanent error or an unexpected
  // rejection becomes the job's failure. After a returned error, some commands may have been executed, and the jobs can
  // be repeated.
  absl::Status Execute(std::span<EventJob> jobs, std::uint64_t term) const;

 private:
  struct Step {
    EventJob* job;
    std::size_t index;
  };

  const ListenerPart::Handler* FindHandler(const std::string& type) const;
  const ListenerPart::ForeignHandler* FindForeignHandler(std::string_view type) const;
  // Precondition: Handles(event). Throws what the listener throws.
  absl::Status Call(const ReceivedEvent& event, Commands& out) const;
  void Submit(const Step& step, OutcomeInbox& inbox, std::size_t tag) const;
  // Returns why the command has not taken effect.
  absl::Status Complete(const Step& step, const absl::StatusOr<runtime::CommandOutcome>& outcome) const;

  const ListenerPart listener_;
  const bus::CommandRouter& router_;
  const ListenerStore& store_;
  mutable std::vector<observe::Counter> results_;  // by CommandOutcome::Result, then duplicates
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_DISPATCHER_H_
