#ifndef DAYBOOK_APP_INTERNAL_HISTORY_H_
#define DAYBOOK_APP_INTERNAL_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"

namespace daybook::store {
class EventStore;
namespace internal {
struct LogIdentity;
class Timelines;
}  // namespace internal
}  // namespace daybook::store

namespace daybook::app {

// Issues and checks ETags and consistency tokens, so that those of a lost change never match a later change.
//
// After a restore, a log reuses the positions and revisions of the changes that it has lost. It therefore starts a new
// timeline, and the ETags and tokens of later changes name that timeline. App's routes do this by themselves. An
// extension with its own routes uses ApiContext::history:
//
//   response.AddHeader("Consistency-Token", history.TokenOf("payee", outcome.place()).Encode());
//   response.AddHeader("ETag", history.TagOf(stream, revision));
//
// A token also identifies its log, so an unrelated log refuses it. On the original timeline, an ETag is the plain
// revision. After a fork, it costs a look-up in the log's index.
// Thread safety: every method from any thread.
class History {
 public:
  // Starts on the original timeline.
  History();
  ~History();
  History(const History&) = delete;
  History& operator=(const History&) = delete;
  History(History&&) = delete;
  History& operator=(History&&) = delete;

  // The current timeline; 0 is the original one. It changes whenever the log may have lost acknowledged events.
  std::uint64_t timeline() const;

  // The token of a place in the log. `category` names the service.
  ConsistencyToken TokenOf(std::string_view category, const LogPlace& place) const;
  // As PlacesOfTokens. kInvalidArgument (reason CONSISTENCY_TOKEN_LOST): the token's change is not in this history.
  // kUnavailable (reason NOT_YET_SHOWN): this process has no log, and has not seen the token's timeline yet.
  absl::StatusOr<LogPlaces> PlacesOf(std::string_view category, std::size_t partitions,
                                     const std::vector<std::string_view>& tokens) const;

  // As EntityTag, for a revision of `stream`. A change that survived a restore keeps its ETag, if this process has the
  // log; otherwise the ETag names the current timeline.
  std::string TagOf(const StreamId& stream, Revision revision, std::string_view model = "",
                    std::uint64_t first = 1) const;
  // The same for a revision of one of `streams`. It names the current timeline if none of them has that revision.
  std::string TagOf(std::span<const StreamId> streams, Revision revision, std::string_view model = "",
                    std::uint64_t first = 1) const;
  // Removes the ETags that do not belong to this history of `stream`. Ask WhyNever before, not after: the result would
  // tell a caller about a stream before its access has been checked.
  // kUnavailable: the stream is on another instance, which does not respond.
  absl::StatusOr<Preconditions> ResolveTags(Preconditions conditions, const StreamId& stream) const;

  // For the framework. Sets the timelines of a partition. `log` outlives this object; null if it is not local.
  void Follow(PartitionId partition, const store::internal::Timelines& timelines, store::EventStore* log);
  // Limits the search for a stream to its partition. Call it before the first request.
  void LocateWith(std::function<absl::StatusOr<PartitionId>(const StreamId&)> partition_of);
  // Like Follow, for a remote log whose identity is known.
  void FollowRemote(PartitionId partition, const store::internal::Timelines& timelines,
                    const store::internal::LogIdentity& identity);
  // Replaces the list of logs whose tokens are refused although this process does not know the id of its own log.
  void SetForeignLogs(std::vector<std::uint64_t> ids);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_HISTORY_H_
