#ifndef DAYBOOK_PROCESS_INTERNAL_SIMULATOR_H_
#define DAYBOOK_PROCESS_INTERNAL_SIMULATOR_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/strings.h"
#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"
#include "daybook/process/call.h"
#include "daybook/runtime/internal/placement.h"
#include "daybook/v1/process.pb.h"

// What testing::Simulation does that does not depend on the user's types.
namespace daybook::process::internal {

// How many events of each log somebody knows of, by partition.
using Known = std::vector<std::uint64_t>;

struct SimulatedCommand {
  CommandId id;
  StreamId stream;
  std::string type;
  std::string payload;
  std::string correlation_id;
  std::string causation_id;
  Known known;
};

struct SimulatorOptions {
  std::uint64_t seed = 0;
  std::size_t partitions = 1;
  int kills = 0;  // this and the next two of 1,000 steps
  int repeats = 0;
  int lost_calls = 0;
  absl::Duration step_max;
  std::uint64_t steps_max = 0;
};

// Does one thing at a time of all that could come next, as the seed decides. The to-do list is the real one.
//
// Thread safety: one thread.
class Simulator final {
 public:
  // Decides a command, and stores its events with Append. nullopt: it was carried out.
  using Decide = std::function<std::optional<v1::Refusal>(const SimulatedCommand&)>;
  using Ask = std::function<absl::StatusOr<OutsideAnswer>(const OutsideCall&)>;

  explicit Simulator(const SimulatorOptions& options);

  // Adds a process manager, and returns its to-do list.
  ViewWriter& AddProcess(std::string_view category);

  // `forget` is called at each kill.
  void Add(std::string_view category, runtime::Placement placement, Decide decide, std::function<void()> forget);
  void CarryOut(std::string_view to, Ask ask) { callees_.insert_or_assign(std::string(to), std::move(ask)); }
  // A client sends this command after a while, and again until it gets an answer.
  CommandId Send(const StreamId& stream, std::string type, std::string payload, absl::Duration within);
  absl::Status Run();

  // For Decide.
  Context ContextOf(const SimulatedCommand& command, Revision revision) const;
  struct Stored {
    LogPlace place;
    EventMetadata metadata;
  };
  Stored Append(const SimulatedCommand& command, std::uint32_t index, std::uint32_t count);
  static absl::Status CheckTags(const std::vector<std::string>& tags);
  void Tag(const std::vector<std::string>& tags, const TaggedEvent& event);

  std::size_t Random(std::size_t limit);
  Timestamp now() const { return now_; }
  std::size_t partitions() const { return options_.partitions; }

 private:
  struct Kind {
    runtime::Placement placement;
    Decide decide;
    std::function<void()> forget;
  };
  struct Tags final : TaggedEvents {
    std::optional<TaggedEvent> Last(std::string_view tag) const override;
    StringMap<TaggedEvent> last;
  };
  struct Manager;
  // The rows of the to-do list that a process can be given now, or soon.
  struct Process {
    Manager* manager = nullptr;
    std::string key;
    std::map<std::string, Known> inputs;
    std::map<std::string, Known> commands;
    std::set<std::string> calls;
    std::set<std::string> due;
    std::size_t place = 0;  // in `active_`, from 1; 0: it has nothing to do
  };
  // What a command or a call came to, until the process has stored it. A kill loses it.
  struct Answer {
    std::string type;
    std::string payload;
    Known known;
  };

  // A process manager's to-do list and instances.
  struct Manager final : ViewWriter {
    Manager(Simulator& owner, std::string_view name) : simulator(owner), category(name) {}

    std::optional<std::string> Get(std::string_view key) override;
    void Put(std::string_view key, std::string_view value) override;
    void Delete(std::string_view key) override;
    void Fail(std::string_view why) override { simulator.failure_ = std::string(why); }
    Process& ProcessOf(std::string_view key);

    Simulator& simulator;
    const std::string category;
    StringMap<std::string> rows;
    std::map<std::string, Process, std::less<>> processes;
  };

  bool Happens(int of_thousand) { return Random(1000) < static_cast<std::size_t>(of_thousand); }
  void Kill();
  // Lets the time pass until there is something to do. False: nothing will come.
  bool Wait();
  void Arrive();
  void Step();
  void StepOfClient(std::size_t which);
  void StepOf(Process& process);
  void TakeInput(Process& process);
  void SendCommand(Process& process);
  void MakeCall(Process& process, const std::string& row);
  void TakeDeadline(Process& process, const std::string& row);
  void Give(const Process& process, const google::protobuf::Message& input, const Known& known);
  std::optional<v1::Refusal> Execute(const SimulatedCommand& command);
  PartitionId PartitionOf(const StreamId& stream) const;
  void Sort(Process& process);

  const SimulatorOptions options_;
  std::vector<std::string> process_categories_;
  std::uint64_t randoms_ = 0;
  StringMap<Kind> kinds_;
  StringMap<Ask> callees_;
  Timestamp now_;
  std::uint64_t ids_ = 0;
  std::vector<Known> logs_;  // what each partition knows
  absl::flat_hash_map<CommandId, std::optional<v1::Refusal>> outcomes_;

  std::multimap<Timestamp, SimulatedCommand> coming_;  // of clients
  std::vector<SimulatedCommand> arrived_;
  std::vector<SimulatedCommand> past_;  // some that may come once more

  std::vector<Tags> tags_;  // by partition
  std::map<std::string, Manager, std::less<>> managers_;
  std::vector<Process*> active_;
  std::set<std::pair<std::string, std::string>> deadlines_;  // not due yet: the row and its manager's category
  StringMap<Answer> answers_;                                // by row
  Known publishing_;                                         // what the event that is being stored knows
  std::string failure_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_SIMULATOR_H_
