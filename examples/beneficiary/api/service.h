#ifndef BENEFICIARY_API_SERVICE_H_
#define BENEFICIARY_API_SERVICE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/read_models/queries.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/app/caller.h"
#include "daybook/app/engine.h"
#include "daybook/app/history.h"
#include "daybook/app/long_reads.h"
#include "daybook/core/strong.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/command.h"

namespace beneficiary {

// Waits for read models before a write is answered.
struct ShowWait {
  absl::Duration timeout;
  std::vector<std::string> models;  // empty = all
};

// One write, as any edge hands it in.
struct WriteRequest {
  std::string beneficiary_id;  // canonical UUID text; the stream's key
  Beneficiary::Command command;
  daybook::runtime::CommandOptions options;
  std::optional<ShowWait> wait;
  // Whether the answer will show the beneficiary, so that detail.v2 must have reached the write too.
  enum class Answer { kBeneficiary, kNothing };
  Answer answer = Answer::kBeneficiary;
};

// What a write came to. `outcome` may be a rejection.
struct WriteReply {
  daybook::runtime::CommandOutcome outcome;
  std::string token;                 // the outcome's consistency token
  bool shown = false;                // every awaited read model has reached it
  std::vector<std::string> pending;  // those that have not, of all
};
using WriteHandler = absl::AnyInvocable<void(absl::StatusOr<WriteReply>)>;

// A command's fate, as far as it is known.
struct Operation {
  daybook::runtime::CommandOutcome outcome;
  std::vector<std::string> pending;  // read models that do not show it yet; empty for a rejection
  std::string token;                 // the outcome's consistency token
};

// A beneficiary with the ETag of its answer.
struct ShownDetail : Detail {
  std::string tag;
};

// Gets the change that BOS has refused and that waits for a person; nullopt: there is none.
using RefusalHandler = absl::AnyInvocable<void(absl::StatusOr<std::optional<write_back::v1::Refusal>>)>;
// Looks for it, as write_back::RefusalReader::Find does. `id` is canonical UUID text.
using RefusalFinder = std::function<void(const std::string& id, absl::Duration timeout, RefusalHandler done)>;

// What the edges have in common: every rule of a write or a read that is not one of their wire. The one way to the data
// of a client, and what it tells or changes, it does for a caller.
//
//   Service service(*engine, {.compat_instance = "uk"});
//   service.Write(caller, std::move(request), [](absl::StatusOr<WriteReply> reply) { … });      // returns at once
//   service.WhenFresh("list.v1", places, absl::Seconds(2), [](absl::Status fresh) { … });
//
// Thread safety: every method from any thread. Handlers run on threads of the engine: they never block.
// Invariants:
//   1. Nothing of a client that the caller may not read is told, and nothing of one that it may not write is changed:
//      kPermissionDenied (reason CLIENT_NOT_ALLOWED). A beneficiary belongs to the client that it has at that moment.
//   2. To who may not have every client, an id that is not there and one of somebody else's are the same: denied, with
//      equal words.
class Service {
 public:
  struct Options {
    std::string compat_instance;                     // "" = the only BOS instance there is
    RefusalFinder find_refusal = nullptr;            // null = this program cannot write back to BOS
    const daybook::app::History* history = nullptr;  // outlives the service; null = the engine's
  };

  // Reads and writes. The engine outlives it.
  Service(daybook::app::Engine& engine, Options options) : Service(engine.models(), &engine, std::move(options)) {}
  // Without an engine it only reads: writes, and what only the command side knows, are kUnimplemented (reason
  // NOT_SERVED_HERE). Models and engine outlive it.
  Service(daybook::projection::ProjectionRunner& models, daybook::app::Engine* engine, Options options)
      : models_(models), queries_(models), engine_(engine), options_(std::move(options)) {}

  // Issues and checks ETags and consistency tokens.
  const daybook::app::History& history() const;
  // The ETag of a beneficiary's revision, without the version of a read model.
  std::string TagOf(std::string_view id, daybook::Revision revision) const;

  enum class Serves { kReadsAndWrites, kReads };
  Serves serves() const { return engine_ != nullptr ? Serves::kReadsAndWrites : Serves::kReads; }
  static absl::Status NotServedHere();
  // nullptr: it only reads.
  daybook::app::Engine* engine() const { return engine_; }

  // Executes the command, then waits for the read models asked for. A wait that runs out is no error: not shown.
  // Errors as runtime/command.h; kAborted is kNotFound (reason NOT_REGISTERED) where there is no such stream, and has
  // the reason REVISION_CONFLICT otherwise. Whose the beneficiary is, is asked as the command is decided: a move that
  // is ahead of it counts. If the idempotency key has expired, a new beneficiary or bank account gets a new id.
  void Write(const daybook::app::Caller& caller, WriteRequest request, WriteHandler done);

  // kInvalidArgument (reason UNKNOWN_READ_MODEL), naming those there are. Versions that are not served count as the
  // one that is.
  absl::Status CheckModels(const std::vector<std::string>& names) const;

  // How long the read takes that `done` does. Others do not wait for long ones: they run on a thread of their own.
  enum class ReadLength { kShort, kLong };
  ReadLength LengthOf(const ListFilter& filter) const;
  ReadLength LengthOf(const CompatRequest& request) const;

  // What the consistency tokens of a request ask for. Errors as History::PlacesOf.
  absl::StatusOr<daybook::LogPlaces> PlacesOf(const std::vector<std::string_view>& tokens) const;

  // Calls `done` when `model` has reached `places`: OK, or kUnavailable (reason NOT_YET_SHOWN) after `timeout`; (reason
  // TOO_MANY_SEARCHES) while too many long reads wait.
  void WhenFresh(std::string_view model, const daybook::LogPlaces& places, absl::Duration timeout,
                 absl::AnyInvocable<void(absl::Status)> done, ReadLength length = ReadLength::kShort);

  // Only for callers who may read or write the client of the operation's beneficiary. kNotFound (reason
  // OPERATION_NOT_FOUND): unknown, expired, or of another partition. One that left no beneficiary (a refused POST) has
  // no client: only callers who may read every client get it.
  absl::StatusOr<Operation> FindOperation(const daybook::app::Caller& caller, daybook::PartitionId partition,
                                          daybook::CommandId id);

  // What BOS has refused of a beneficiary. It waits for `places`, and allows the same callers as Get. Errors as
  // WhenFresh, Get and Options::find_refusal; without that one, kUnimplemented (reason NOT_SERVED_HERE).
  void FindRefusal(const daybook::app::Caller& caller, std::string_view id, const daybook::LogPlaces& places,
                   absl::Duration timeout, RefusalHandler done);

  // The BOS instance that the compatibility endpoint serves; "" while there is none. kFailedPrecondition: there are
  // several, and none was chosen.
  absl::StatusOr<std::string> CompatInstance() const;

  // What BOS's own API shows of one beneficiary. `id`: its key at BOS, or the id here. From the log, so that it has
  // every write that was answered. kNotFound: there is none, or it was removed. Precondition: there is an engine.
  absl::StatusOr<std::string> GetAsBos(const daybook::app::Caller& caller, std::string_view id) const;
  // The id here of what has this key at BOS; an id stays as it is.
  absl::StatusOr<std::string> IdOf(std::string_view id) const;
  // Clients of the compatibility instance, from the one after `client_id` on. For callers who may read every client.
  absl::StatusOr<std::vector<std::string>> ClientsAfter(const daybook::app::Caller& caller, std::string_view client_id,
                                                        std::size_t limit) const;

  // As the queries of read_models/; kUnavailable (reason READ_MODEL_STOPPED) once the read model misses changes, or
  // (reason CHANGES_PARKED) those of this beneficiary.
  absl::StatusOr<ShownDetail> Get(const daybook::app::Caller& caller, std::string_view id) const;
  absl::StatusOr<std::string> Validation(const daybook::app::Caller& caller, std::string_view id) const;
  // Those whose screening a person has to decide, of the clients that the caller may read.
  absl::StatusOr<ListPage> AppendReviews(const daybook::app::Caller& caller, ReviewsRequest request,
                                         std::string& out) const;
  absl::StatusOr<ListPage> AppendList(const daybook::app::Caller& caller, const ListRequest& request,
                                      std::string& out) const;
  // What was overwritten, of the clients that the caller may read.
  absl::StatusOr<ConflictPage> Conflicts(const daybook::app::Caller& caller, ConflictsRequest request) const;
  // How many changes lists do not show, because they could not be applied. At most 1 for a restricted caller.
  std::uint64_t MissingFromLists(const daybook::app::Caller& caller) const;
  absl::StatusOr<CompatPage> CompatPageOf(const daybook::app::Caller& caller, const CompatRequest& request) const;

 private:
  // Answers `done`, now or when what `request` waits for is shown.
  void AnswerShown(daybook::runtime::CommandOutcome outcome, std::optional<ShowWait> wait, WriteRequest::Answer answer,
                   WriteHandler done);
  void Execute(const daybook::app::Caller& caller, WriteRequest request, daybook::runtime::OutcomeHandler done);
  std::vector<std::string> AllModels() const;
  absl::StatusOr<Operation> FindAnyOperation(daybook::PartitionId partition, daybook::CommandId id);

  daybook::projection::ProjectionRunner& models_;
  const Queries queries_;
  daybook::app::Engine* const engine_;  // null: reads only
  const Options options_;
  daybook::app::LongReads long_reads_;  // the last member: what still runs at the end reads the others
};

}  // namespace beneficiary

#endif  // BENEFICIARY_API_SERVICE_H_
