#ifndef DAYBOOK_PROJECTION_PROJECTOR_H_
#define DAYBOOK_PROJECTION_PROJECTOR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/codec/event_codec.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/projection.h"
#include "daybook/projection/folding.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/internal/parked.h"
#include "daybook/projection/internal/shown.h"
#include "daybook/projection/internal/typed_body.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::projection {

namespace internal {
class ChangeSignal;
class ExternalModel;
class Rebuilds;
class RunnerAccess;
struct RowIndex;
class Worker;
}  // namespace internal

struct ProjectorOptions {
  std::size_t batch_events_max = 1024;
  std::size_t batch_bytes_max = 8 * 1024 * 1024;
  // Folding projections keep this much of their states parsed, each; the rest is read again when it is needed.
  std::size_t fold_cache_bytes_max = 32 * 1024 * 1024;
  PartitionId partition;  // whose log it is; shown to projections. Of several logs: the first one's
  const Clock* clock = &Clock::System();
  ShownHandler on_shown;  // none: nobody is told
  // How much each projection may park; it stops where there is no room.
  std::size_t parked_events_max = 10'000;
  std::size_t parked_bytes_max = 64 * 1024 * 1024;
  // Versions of a read model that have no data are built, even if a newer one is served (Replace). Else they are not.
  bool builds_old_versions = false;
};

// Where a projection stands in the log of a partition.
struct PartitionProgress {
  PartitionId partition;
  Position position;
  Position log_end;

  friend bool operator==(const PartitionProgress&, const PartitionProgress&) = default;
};

// Where one projection stands; for readiness, metrics and /status.
struct ProjectionStatus {
  std::string name;
  Position position;                        // committed with the read model
  Position log_end;                         // the last position known to be there (of a store: the durable watermark)
  std::uint64_t lag_events = 0;             // log_end - position
  std::uint64_t events = 0;                 // applied since position 1, whenever that was
  bool caught_up = false;                   // has once reached what was the log's end at Start
  absl::Status error;                       // OK, or why and where it stopped
  absl::Status waiting;                     // OK, or why nothing comes although there is more; it goes on by itself
  ParkedCount parked;                       // what it could not apply
  bool served = true;                       // false: another version of the read model answers instead (Replace)
  std::optional<absl::Duration> time_left;  // until it has caught up, if it goes on as since the start
  // With several, `position` and `log_end` are sums: numbers of events.
  std::vector<PartitionProgress> partitions;
  bool is_external = false;  // its rows are in another database, so Readiness ignores it

  // Whether it has come so far, with what it has parked.
  bool IsPast(const LogPlaces& places) const;
};

// Called exactly once when a position has been reached (OK), or never will be:
//   kDeadlineExceeded    not within the time-out; reason NOT_YET_PROJECTED
//   kUnavailable         the projection has stopped: the message says where and why; reason PROJECTION_STOPPED. Or what
//                        is at the position is parked (parked.h): reason CHANGES_PARKED
//   kCancelled           the runner is stopping
//   kNotFound            no such projection
// Runs on a thread of the runner, or on the caller's if the answer is known at once: it hands work on, never blocks.
using ReachedHandler = absl::AnyInvocable<void(absl::Status)>;

// Runs projections side by side over the log of a partition, each on a thread of its own, with its own checkpoint and
// table. The log is a store's, or comes from elsewhere (event_source.h).
//
// With the logs of several partitions, each projection has a thread and a checkpoint for each of them, and they take
// turns at its table, batch by batch. Events of different partitions come in any order, so a row that several of them
// change must always end up the same.
//
//   ProjectionRunner runner(store, read_models, {});
//   DAYBOOK_RETURN_IF_ERROR((runner.Add<Directory, Payee>()));
//   runner.Start();
//   DAYBOOK_RETURN_IF_ERROR(runner.WaitUntil("directory.v1", outcome.position, absl::Seconds(2)));
//
// A projection that has caught up with a store pauses for 20 ms after each write, unless somebody waits for it
// (WhenReached). One that has a follower does not pause. A projection can declare its own interval; zero = no pause:
//
//   static constexpr absl::Duration kWriteInterval = absl::Seconds(1);
//
// Thread safety: Add, Recognise and Start from one thread, in this order; everything else from any thread. Store or
// source, and read models outlive it.
// Invariants:
//   1. A read model and its checkpoint commit in one batch: any redelivery is harmless, any crash resumes.
//   2. A batch never ends inside a command, so no reader sees half of one.
//   3. An event that fails (undecodable, ViewWriter::Fail, a throw) is parked: its command and all later events of its
//      key (ParkingKey in core/projection.h) are kept with the rows, and everything else is applied. Projections
//      without such keys stop instead, as they do at an event of unknown type or when there is no room left. What came
//      before the command is committed, and Status() says where and why.
//   4. A projection's table holds the fold of the log up to its position: equal bytes however often it was restarted.
//   5. Of several versions of a read model (Replace), readers see the served one, whole.
//   6. A position counts as reached only after the batch that reaches it is committed.
class ProjectionRunner {
 public:
  ProjectionRunner(store::EventStore& store, store::KeyValue& read_models, ProjectorOptions options);
  ProjectionRunner(EventSource& source, store::KeyValue& read_models, ProjectorOptions options);
  // The logs of several partitions, which outlive it: first that of options.partition, then those that follow it.
  ProjectionRunner(const std::vector<store::EventStore*>& logs, store::KeyValue& read_models, ProjectorOptions options);
  // The same with one source for each partition.
  ProjectionRunner(std::span<EventSource* const> sources, store::KeyValue& read_models, ProjectorOptions options);
  // As Stop().
  ~ProjectionRunner();
  ProjectionRunner(const ProjectionRunner&) = delete;
  ProjectionRunner& operator=(const ProjectionRunner&) = delete;

  // Adds the projection P (core/projection.h: per event; folding.h: per command) of these aggregates, and opens its
  // table, named P::kName. A new name starts from position 1; the old table stays until DropTable.
  // kAlreadyExists: the name was added; kInvalidArgument: not [a-z0-9_.]{1,64}; else the store's error.
  template <class P, class... Aggregates>
  absl::Status Add() {
    return AddBody(internal::MakeBody<P, Aggregates...>(codec::EventCodec<typename Aggregates::Event>()...));
  }
  // The same with codecs that know older shapes of the events.
  template <class P, class... Aggregates>
  absl::Status AddWith(codec::EventCodec<typename Aggregates::Event>... codecs) {
    return AddBody(internal::MakeBody<P, Aggregates...>(std::move(codecs)...));
  }

  // Makes the events of A known, though no projection here reads them: they are skipped. An event of an aggregate that
  // is neither added nor recognised stops every projection that meets it.
  template <class A>
  void Recognise() {
    RecogniseWith<A>(codec::EventCodec<typename A::Event>());
  }
  // The same with a codec that knows older shapes of the events.
  template <class A>
  void RecogniseWith(codec::EventCodec<typename A::Event> codec) {
    RecogniseTypes(internal::TypeChecker<A>(std::move(codec)));
  }

  // Makes the projection `newer` a version of the read model `older`; both were added. Both follow the log, and one of
  // them is served: whoever asks for either gets its rows, waits for it, and depends on its health. At first that is
  // `older`, if it has data. Serve changes it.
  // kNotFound: one was not added; kAlreadyExists: `newer` replaces another one already.
  absl::Status Replace(std::string_view newer, std::string_view older);

  // Tells `follower` each row of the projection `name` as it changes. The read model shows it up to 0.1 s later.
  // Before Start. kNotFound: no such projection.
  absl::Status Follow(std::string_view name, std::shared_ptr<RowFollower> follower);

  // Starts one thread per projection. A projection that cannot start (damaged checkpoint, or a read model of another
  // log) stops alone, with its error in Status(). One whose source cannot be reached tries again until it can.
  void Start();

  // Ends the threads after their present batch and answers every waiter with kCancelled. Idempotent.
  void Stop();

  // kNotFound: no such projection. kFailedPrecondition: its rows are in another database.
  absl::StatusOr<ReadModel> Model(std::string_view name) const;
  std::vector<std::string> Names() const;

  // The version that answers for `name`: itself, if there is only one.
  std::string ServedVersion(std::string_view name) const;
  // Like ServedVersion, with a suffix that changes whenever the rows are rebuilt. Pass it to History::TagOf as `model`.
  std::string VersionForTags(std::string_view name) const;
  // How many logs there are.
  std::size_t partitions() const;
  // All names without the versions that are not served.
  std::vector<std::string> ServedNames() const;
  // Serves this version from now on, at once for all readers; also back to an older one. No reader sees less than
  // before. `done` gets OK when this is stored, or:
  //   kNotFound            no such projection, or its data was removed
  //   kFailedPrecondition  there is only one version, or this one has stopped
  //   kUnavailable         it has not caught up yet; the message says how far it is
  //   kDeadlineExceeded    it stayed behind the other one for this long
  void Serve(std::string_view name, absl::Duration timeout, ReachedHandler done);
  // Ends a version that is not served, and removes its rows for good. Waits for its present batch.
  // kNotFound: no such projection; kFailedPrecondition: it is served; else the store's error.
  absl::Status RemoveVersion(std::string_view name);

  // Calls `done` once every named projection has reached `position`, or as ReachedHandler says. No names: at once. With
  // several partitions a position alone says too little: kInvalidArgument.
  void WhenReached(std::vector<std::string> names, Position position, absl::Duration timeout, ReachedHandler done);
  void WhenReached(std::string_view name, Position position, absl::Duration timeout, ReachedHandler done);
  // The same for positions in several partitions. kInvalidArgument if a partition does not exist.
  void WhenReached(std::vector<std::string> names, LogPlaces places, absl::Duration timeout, ReachedHandler done);

  // The same, blocking. Costs a thread: for tools and tests. Never call it from a handler.
  absl::Status WaitUntil(const std::vector<std::string>& names, const LogPlaces& places, absl::Duration timeout);
  absl::Status WaitUntil(const std::vector<std::string>& names, Position position, absl::Duration timeout);
  absl::Status WaitUntil(std::string_view name, Position position, absl::Duration timeout);

  // Those of `names` that have not reached `position` yet; an unknown name counts as pending.
  std::vector<std::string> Pending(const std::vector<std::string>& names, Position position) const;
  std::vector<std::string> Pending(const std::vector<std::string>& names, const LogPlaces& places) const;

  // Blocks until every projection has committed `position`, also versions that are not served; parked events do not
  // count. For tools. Errors as ReachedHandler.
  absl::Status CatchUp(Position position, absl::Duration timeout);
  absl::Status CatchUp(const LogPlaces& places, absl::Duration timeout);

  std::vector<ProjectionStatus> Status() const;

  // What a projection has parked: up to `limit` keys behind `after`, in their order. kNotFound: no such projection.
  absl::StatusOr<std::vector<ParkedKey>> Parked(std::string_view name, std::string_view after = "",
                                                std::size_t limit = 100) const;
  // How many events the served version has parked. 0 costs one atomic read, so it can be asked with each request.
  std::uint64_t ParkedEvents(std::string_view name) const;
  // Whether it has parked events of a stream with this key: "7" of "account/7".
  bool IsParked(std::string_view name, std::string_view stream_key) const;
  // Deals with the parked events of a key, or of all keys if `key` has no value. Parked events are also tried again at
  // each start. `done` is called once, perhaps on the projection's thread: it does not block. kNotFound: no such
  // projection; with reason NOTHING_PARKED: nothing is parked there. Other errors: the projection has stopped.
  void Release(std::string_view name, Unpark how, std::optional<std::string> key, UnparkedHandler done);

  // True if any projection has stopped with an error. Costs one atomic read, so it can be asked with each request.
  bool AnyStopped() const;

  // OK once every projection has caught up and none has stopped; else kUnavailable or kFailedPrecondition, naming each.
  // One that has caught up and then has to wait (its broker is away) serves what it has, and stays ready. Versions that
  // are not served do not count.
  absl::Status Readiness() const;

  // Removes the table of a projection that is no longer added. kFailedPrecondition: it is in use; kNotFound.
  absl::Status DropTable(std::string_view name);

 private:
  friend class internal::Rebuilds;
  friend class internal::RunnerAccess;
  struct Impl;

  void Index(std::string_view name, const internal::RowIndex& index);
  internal::ChangeSignal& Changes() const;
  absl::Status AddExternal(std::shared_ptr<internal::ExternalModel> model);
  internal::ExternalModel* External(std::string_view name) const;

  static std::unique_ptr<Impl> MakeImpl(const std::vector<store::EventStore*>& logs, store::KeyValue& read_models,
                                        ProjectorOptions options);
  // kInvalidArgument: there are several partitions.
  absl::StatusOr<LogPlaces> PlacesOf(Position position) const;
  internal::Worker* Find(std::string_view name) const;
  absl::Status AddBody(std::unique_ptr<internal::ProjectionBody> body);
  void RecogniseTypes(internal::KnowsType knows);

  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_PROJECTOR_H_
