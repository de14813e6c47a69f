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
#include "beneficiary/api/roles.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/read_models/queries.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/app/caller.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/history.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/pipeline.h"
#include "daybook/core/strong.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/command.h"

namespace beneficiary {

// A beneficiary with the ETag of its answer.
struct ShownDetail : Detail {
  std::string tag;
};

// Gets the change that BOS has refused and that waits for a person; nullopt: there is none.
using RefusalHandler = absl::AnyInvocable<void(absl::StatusOr<std::optional<write_back::v1::Refusal>>)>;
// Looks for it, as write_back::RefusalReader::Find does. `id` is canonical UUID text.
using RefusalFinder = std::function<void(const std::string& id, absl::Duration timeout, RefusalHandler done)>;

// The rules that REST and gRPC share, on top of the host's pipeline. All access to a client's data goes through it.
//
//   Service service(*engine, {.compat_instance = "uk"});
//   service.Write(caller, command, std::move(write), [](absl::StatusOr<app::WriteResult> result) { … });
//   service.WhenFresh("list.v1", places, absl::Seconds(2), [](absl::Status fresh) { … });
//
// Thread safety: every method from any thread. Handlers run on threads of the engine: they never block.
// Invariants:
//   1. Nothing of a client that the caller may not read is told, and nothing of one that it may not write is changed:
//      kPermissionDenied (reason CLIENT_NOT_ALLOWED). A beneficiary belongs to the client that it has at that moment.
//   2. To who may not have every client, an id that is not there and one of somebody else's are the same: denied, with
//      equal words.
//   3. A privileged command needs its role (roles.h), even if it is a retry.
class Service {
 public:
  struct Options {
    std::string compat_instance;           // "" = the only BOS instance there is
    RefusalFinder find_refusal = nullptr;  // null = this program cannot write back to BOS
    api::RolesFrom roles_from = api::RolesFrom::kHeader;
  };

  // The objects of the context must outlive the service. Without an engine, it only reads.
  Service(const daybook::app::ApiContext& context, Options options);
  Service(daybook::app::Engine& engine, Options options)
      : Service({engine.models(), &engine, nullptr, &engine.history()}, std::move(options)) {}

  const daybook::app::Pipeline& pipeline() const { return pipeline_; }
  // The ETag of a beneficiary's revision, without the version of a read model.
  std::string TagOf(std::string_view id, daybook::Revision revision) const;

  // nullptr: it only reads.
  daybook::app::Engine* engine() const { return engine_; }

  // Like Pipeline::Execute, but a precondition on a missing beneficiary fails with NOT_REGISTERED. A registration needs
  // no `write.id`. If the idempotency key has expired, a new beneficiary or bank account gets a new id.
  void Write(const daybook::app::Caller& caller, Beneficiary::Command command, daybook::app::Write write,
             daybook::app::WriteHandler done);

  // How long the read takes that `done` does. Others do not wait for long ones: they run on a thread of their own.
  enum class ReadLength { kShort, kLong };
  ReadLength LengthOf(const ListFilter& filter) const;
  ReadLength LengthOf(const CompatRequest& request) const;

  // Like Pipeline::WhenFresh. Fails with TOO_MANY_SEARCHES while too many long reads wait.
  void WhenFresh(std::string_view model, const daybook::LogPlaces& places, absl::Duration timeout,
                 absl::AnyInvocable<void(absl::Status)> done, ReadLength length = ReadLength::kShort);

  // What BOS has refused of a beneficiary. It waits for `places`, and allows the same callers as Get. Errors as
  // WhenFresh, Get and Options::find_refusal; without that one, kUnimplemented (reason NOT_SERVED_HERE).
  void FindRefusal(const daybook::app::Caller& caller, std::string_view id, const daybook::LogPlaces& places,
                   absl::Duration timeout, RefusalHandler done);

  // The BOS instance that the compatibility endpoint serves; "" while there is none. kFailedPrecondition: there are
  // several, and none was chosen.
  absl::StatusOr<std::string> CompatInstance() const;

  // What BOS's own API shows of one beneficiary. `id`: its key at BOS, or the id here. It reads the log.
  // kNotFound: there is none, it was removed, or this replica lacks `revision`. Precondition: there is an engine.
  absl::StatusOr<std::string> GetAsBos(const daybook::app::Caller& caller, std::string_view id,
                                       daybook::Revision revision = {}) const;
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
  // Call it before reading a list. It is Pipeline::MissingChanges, so it refuses a list that would be incomplete.
  absl::StatusOr<std::uint64_t> MissingFromLists(const daybook::app::Caller& caller) const;
  absl::StatusOr<CompatPage> CompatPageOf(const daybook::app::Caller& caller, const CompatRequest& request) const;

 private:
  absl::Status CheckDetail(std::string_view id) const;
  absl::Status CheckParked(std::string_view id) const;

  const daybook::app::Pipeline pipeline_;
  const daybook::app::History& history_;
  daybook::projection::ProjectionRunner& models_;
  const Queries queries_;
  daybook::app::Engine* const engine_;  // null: reads only
  const Options options_;
  daybook::app::LongReads long_reads_;  // the last member: what still runs at the end reads the others
};

}  // namespace beneficiary

#endif  // BENEFICIARY_API_SERVICE_H_
