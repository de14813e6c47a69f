#include "beneficiary/api/service.h"

#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "beneficiary/api/identifiers.h"
#include "beneficiary/api/internal/erase_guard.h"
#include "beneficiary/domain/identity.h"
#include "beneficiary/read_models/render.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace beneficiary {

namespace app = daybook::app;
namespace runtime = daybook::runtime;
using daybook::LogPlaces;
using daybook::StreamId;
using daybook::WithReason;

namespace {

// The version of detail.v2, whose ETags are bare revisions. Later versions add their number to them.
constexpr std::uint64_t kFirstTaggedVersion = 2;

// One text for all cases, so that it tells none of them from another.
absl::Status Denied() {
  return WithReason(
      absl::PermissionDeniedError("The caller may not do this for this client, or the id does not exist."),
      "CLIENT_NOT_ALLOWED");
}

// What somebody's question after an id comes to if the answer is `found`, of `client_id`.
template <class T>
absl::StatusOr<T> IfAllowed(const app::ClientSet& allowed, absl::StatusOr<T> found, std::string_view client_id) {
  if (allowed.IsAll()) return found;
  if (found.ok() ? allowed.Contains(client_id) : found.status().code() != absl::StatusCode::kNotFound) return found;
  return Denied();
}

app::PipelineOptions BeneficiaryPipeline() {
  return {
      .service = "beneficiary",
      .category = std::string(Beneficiary::kCategory),  // clients are not a resource of this API
      .messages = {{"CHANGES_PARKED",
                    "A change to this beneficiary could not be applied to the read model. This process cannot serve "
                    "requests until an operator has repaired it."},
                   {"CLIENT_NOT_ALLOWED", std::string(Denied().message())},
                   {"NOT_SERVED_HERE",
                    "This process only serves queries. Send writes and operation lookups to the command service, "
                    "or start both with --writes_address."},
                   {"NOT_YET_SHOWN", "The read model {} has not caught up with the consistency token yet; try again."},
                   {"READ_MODEL_STOPPED",
                    "The read model {} has stopped, and lacks changes. This process cannot serve it until an operator "
                    "has repaired it."},
                   {"REVISION_CONFLICT",
                    "The beneficiary's ETag is now {}, which does not meet the request's If-Match or If-None-Match."}},
      .not_found = WithReason(absl::NotFoundError("There is no such beneficiary."), "NOT_REGISTERED")};
}

// Only a caller who may read a beneficiary learns that its changes are parked.
template <class T>
absl::StatusOr<T> UnlessParked(const absl::Status& parked, absl::StatusOr<T> allowed) {
  if (parked.ok() || absl::IsPermissionDenied(allowed.status())) return allowed;
  return parked;
}

// Null for who may write everything: there is nothing to ask. A stream without a beneficiary is for who creates one,
// for a client that has been looked at.
runtime::Executor<Beneficiary>::Guard GuardOf(const app::ClientSet& writable, bool creates) {
  if (writable.IsAll()) return nullptr;
  return [writable, creates](const state::v1::BeneficiaryState& state) {
    const bool is_there = state.lifecycle() == state::v1::BeneficiaryState::LIFECYCLE_REGISTERED;
    if (is_there ? writable.Contains(state.client_id()) : creates) return absl::OkStatus();
    return Denied();
  };
}

}  // namespace

Service::Service(const app::ApiContext& context, Options options)
    : pipeline_(context, BeneficiaryPipeline()),
      history_(*context.history),
      models_(context.models),
      queries_(context.models),
      engine_(context.engine),
      options_(std::move(options)) {}

std::string Service::TagOf(std::string_view id, daybook::Revision revision) const {
  return history_.TagOf(StreamId(Beneficiary::kCategory, id), revision);
}

void Service::Write(const app::Caller& caller, Beneficiary::Command command, app::Write write, app::WriteHandler done) {
  if (caller.is_read_only) {
    return done(
        WithReason(absl::PermissionDeniedError("The caller may only read. Use a token with the scope for writes."),
                   "SCOPE_REQUIRED"));
  }
  if (const absl::Status role = api::CheckRole(caller, command, options_.roles_from); !role.ok()) return done(role);
  const auto* const registers = std::get_if<commands::v1::RegisterBeneficiary>(&command);
  write.creates = registers != nullptr;
  if (registers != nullptr && !caller.writable.Contains(registers->client_id())) return done(Denied());
  if (auto* const result = std::get_if<commands::v1::RecordScreeningResult>(&command)) result->set_manual(true);
  auto guard = GuardOf(caller.writable, write.creates);
  if (std::holds_alternative<commands::v1::UndoHere>(command)) {
    // An erased beneficiary has no client, so no other caller could retry the request or look up its operation.
    if (!caller.writable.IsAll()) return done(Denied());
    if (const absl::Status writable = pipeline_.CheckWritable(); !writable.ok()) return done(writable);
    auto erasable = api::internal::EraseGuardOf(*engine_, write.id);
    if (!erasable.ok()) return done(erasable.status());
    guard = *std::move(erasable);
  }
  pipeline_.ExecuteGuarded<Beneficiary>(std::move(guard), std::move(command), std::move(write), std::move(done));
}

Service::ReadLength Service::LengthOf(const ListFilter& filter) const {
  const bool is_v1 = models_.ServedVersion(ListProjection::kName) != ListProjection::kName;
  return filter.IsSearch(is_v1) ? ReadLength::kLong : ReadLength::kShort;
}

Service::ReadLength Service::LengthOf(const CompatRequest& request) const {
  const bool is_v1 = models_.ServedVersion(CompatProjection::kName) != CompatProjection::kName;
  return request.IsLong(is_v1) ? ReadLength::kLong : ReadLength::kShort;
}

void Service::WhenFresh(std::string_view model, const LogPlaces& places, absl::Duration timeout,
                        absl::AnyInvocable<void(absl::Status)> done, ReadLength length) {
  if (length == ReadLength::kLong) {
    done = [this, done = std::move(done)](absl::Status fresh) mutable {
      if (!fresh.ok()) return done(std::move(fresh));
      long_reads_.Run(std::move(done));
    };
  }
  pipeline_.WhenFresh(model, places, timeout, std::move(done));
}

absl::Status Service::CheckDetail(std::string_view id) const {
  if (pipeline_.CheckModel(DetailProjection::kName).ok()) return absl::OkStatus();  // saves parsing the id
  return pipeline_.CheckRow(DetailProjection::kName,
                            StreamId(Beneficiary::kCategory, api::CanonicalUuid(id).value_or("")));
}

absl::Status Service::CheckParked(std::string_view id) const {
  if (models_.ParkedEvents(DetailProjection::kName) == 0) return absl::OkStatus();  // saves parsing the id
  return pipeline_.CheckParked(DetailProjection::kName, api::CanonicalUuid(id).value_or(""));
}

absl::StatusOr<ShownDetail> Service::Get(const app::Caller& caller, std::string_view id) const {
  DAYBOOK_RETURN_IF_ERROR(CheckDetail(id));
  const absl::Status parked = CheckParked(id);
  while (true) {
    const std::string model = models_.VersionForTags(DetailProjection::kName);
    absl::StatusOr<Detail> found = queries_.detail().Get(id);
    if (models_.VersionForTags(DetailProjection::kName) != model) continue;  // switched meanwhile
    const std::string client_id = found.ok() ? found->client_id : "";
    DAYBOOK_ASSIGN_OR_RETURN(Detail allowed,
                             UnlessParked(parked, IfAllowed(caller.readable, std::move(found), client_id)));
    std::vector<StreamId> stream;  // needed only after a restore
    if (history_.timeline() != 0) stream.emplace_back(Beneficiary::kCategory, api::CanonicalUuid(id).value_or(""));
    std::string tag = history_.TagOf(stream, allowed.revision, model, kFirstTaggedVersion);
    return ShownDetail{std::move(allowed), std::move(tag)};
  }
}

absl::StatusOr<std::string> Service::Validation(const app::Caller& caller, std::string_view id) const {
  DAYBOOK_RETURN_IF_ERROR(CheckDetail(id));
  const absl::Status parked = CheckParked(id);
  absl::StatusOr<Warnings> found = queries_.detail().Validation(id);
  const std::string client_id = found.ok() ? found->client_id : "";
  DAYBOOK_ASSIGN_OR_RETURN(Warnings allowed,
                           UnlessParked(parked, IfAllowed(caller.readable, std::move(found), client_id)));
  return std::move(allowed.json);
}

void Service::FindRefusal(const app::Caller& caller, std::string_view id, const LogPlaces& places,
                          absl::Duration timeout, RefusalHandler done) {
  if (options_.find_refusal == nullptr) {
    return done(
        WithReason(absl::UnimplementedError(
                       "This process does not know what BOS has refused. Send the request to the process beneficiary."),
                   "NOT_SERVED_HERE"));
  }
  const absl::Duration until = daybook::MonotonicNow() + timeout;
  auto find = [this, caller, id = std::string(id), until, done = std::move(done)](const absl::Status& fresh) mutable {
    const absl::Status shown = fresh.ok() ? Get(caller, id).status() : fresh;
    if (!shown.ok()) return done(shown);
    options_.find_refusal(api::CanonicalUuid(id).value_or(id), until - daybook::MonotonicNow(), std::move(done));
  };
  WhenFresh(DetailProjection::kName, places, timeout, std::move(find));
}

absl::StatusOr<ListPage> Service::AppendList(const app::Caller& caller, const ListRequest& request,
                                             std::string& out) const {
  if (!caller.readable.Contains(request.filter.client_id)) return Denied();
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(ListProjection::kName));
  return queries_.list().AppendTo(request, out);
}

absl::StatusOr<ListPage> Service::AppendReviews(const app::Caller& caller, ReviewsRequest request,
                                                std::string& out) const {
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(ListProjection::kName));
  request.may_read = [&](std::string_view client_id) { return caller.readable.Contains(client_id); };
  return queries_.list().AppendReviewsTo(request, out);
}

absl::StatusOr<ConflictPage> Service::Conflicts(const app::Caller& caller, ConflictsRequest request) const {
  if (!request.client_id.empty() && !caller.readable.Contains(request.client_id)) return Denied();
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(ConflictProjection::kName));
  DAYBOOK_RETURN_IF_ERROR(pipeline_.MissingChanges(ConflictProjection::kName, caller).status());
  request.may_read = [&](std::string_view client_id) { return caller.readable.Contains(client_id); };
  return queries_.conflicts().Page(request);
}

absl::StatusOr<std::uint64_t> Service::MissingFromLists(const app::Caller& caller) const {
  return pipeline_.MissingChanges(ListProjection::kName, caller);
}

absl::StatusOr<CompatPage> Service::CompatPageOf(const app::Caller& caller, const CompatRequest& request) const {
  if (!caller.readable.Contains(request.client_id)) return Denied();
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return queries_.compat().Page(request);
}

absl::StatusOr<std::string> Service::IdOf(std::string_view id) const {
  if (std::optional<std::string> own = api::CanonicalUuid(id)) return *std::move(own);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, CompatInstance());
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return queries_.compat().IdOf(instance, id);
}

absl::StatusOr<std::string> Service::GetAsBos(const app::Caller& caller, std::string_view id,
                                              daybook::Revision revision) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string own, IdOf(id));
  DAYBOOK_ASSIGN_OR_RETURN(const auto loaded, engine_->executor<Beneficiary>().Load(own));
  const state::v1::BeneficiaryState& state = loaded.state;
  absl::StatusOr<std::string> found = absl::NotFoundError("No Beneficiary matches the given query.");
  if (state.lifecycle() == state::v1::BeneficiaryState::LIFECYCLE_REGISTERED && !state.removed() &&
      loaded.revision >= revision) {
    found = std::string();
    AppendCompatJson(state, *found);
  }
  return IfAllowed(caller.readable, std::move(found), state.client_id());
}

absl::StatusOr<std::vector<std::string>> Service::ClientsAfter(const app::Caller& caller, std::string_view client_id,
                                                               std::size_t limit) const {
  if (!caller.readable.IsAll()) return Denied();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, CompatInstance());
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  return queries_.compat().ClientsAfter(instance, client_id, limit);
}

absl::StatusOr<std::string> Service::CompatInstance() const {
  if (!options_.compat_instance.empty()) return options_.compat_instance;
  DAYBOOK_RETURN_IF_ERROR(pipeline_.CheckModel(CompatProjection::kName));
  absl::StatusOr<std::vector<std::string>> instances = queries_.compat().Instances();
  if (!instances.ok()) return instances.status();
  if (instances->empty()) return std::string();
  if (instances->size() == 1) return instances->front();
  return absl::FailedPreconditionError(absl::StrCat("There are several BOS instances (",
                                                    absl::StrJoin(*instances, ", "),
                                                    "): the service must be started with --compat_instance=NAME."));
}

}  // namespace beneficiary
