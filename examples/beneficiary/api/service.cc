#include "beneficiary/api/service.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "beneficiary/api/identifiers.h"
#include "beneficiary/domain/identity.h"
#include "beneficiary/read_models/render.h"
#include "daybook/app/conditions.h"
#include "daybook/app/identifiers.h"
#include "daybook/app/key_reuse.h"
#include "daybook/app/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {

namespace app = daybook::app;
namespace runtime = daybook::runtime;
using daybook::CommandId;
using daybook::LogPlaces;
using daybook::PartitionId;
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

// What has stopped misses changes: nothing may be read from it, neither that something is there nor that it is not.
absl::Status CheckComplete(const daybook::projection::ProjectionRunner& runner, std::string_view model) {
  if (!runner.AnyStopped()) return absl::OkStatus();
  const std::string served = runner.ServedVersion(model);
  for (const daybook::projection::ProjectionStatus& status : runner.Status()) {
    if (status.name != served || status.error.ok()) continue;
    return WithReason(
        absl::UnavailableError(absl::StrCat(
            "The read model ", status.name,
            " has stopped, and lacks changes. This process cannot serve it until an operator has repaired it.")),
        "READ_MODEL_STOPPED");
  }
  return absl::OkStatus();
}

// One beneficiary of which changes are parked must not be shown as it was before them.
absl::Status CheckParked(const daybook::projection::ProjectionRunner& runner, std::string_view model,
                         std::string_view id) {
  if (runner.ParkedEvents(model) == 0 || !runner.IsParked(model, api::CanonicalUuid(id).value_or(""))) {
    return absl::OkStatus();
  }
  return WithReason(absl::UnavailableError("A change to this beneficiary could not be applied to the read model. This "
                                           "process cannot serve requests until an operator has repaired it."),
                    "CHANGES_PARKED");
}

// Only a caller who may read a beneficiary learns that its changes are parked.
template <class T>
absl::StatusOr<T> UnlessParked(const absl::Status& parked, absl::StatusOr<T> allowed) {
  if (parked.ok() || absl::IsPermissionDenied(allowed.status())) return allowed;
  return parked;
}

bool AddsBankAccount(const Beneficiary::Command& command) {
  const auto* const amends = std::get_if<commands::v1::AmendBeneficiary>(&command);
  return amends != nullptr ? amends->new_bank_accounts_size() > 0
                           : std::holds_alternative<commands::v1::AddBankAccount>(command);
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

absl::Status Service::NotServedHere() {
  return WithReason(
      absl::UnimplementedError("This process only serves queries. Send writes and operation lookups to the process "
                               "beneficiary, or start this one and beneficiary-command with --writes_address."),
      "NOT_SERVED_HERE");
}

const app::History& Service::history() const {
  static const auto* const original = new app::History();
  if (options_.history != nullptr) return *options_.history;
  return engine_ != nullptr ? engine_->history() : *original;
}

std::string Service::TagOf(std::string_view id, daybook::Revision revision) const {
  return history().TagOf(StreamId(Beneficiary::kCategory, id), revision);
}

std::vector<std::string> Service::AllModels() const { return app::NamesForCallers(models_); }

void Service::Write(const app::Caller& caller, WriteRequest request, WriteHandler done) {
  if (engine_ == nullptr) return done(NotServedHere());
  const auto* const registers = std::get_if<commands::v1::RegisterBeneficiary>(&request.command);
  if (registers != nullptr && !caller.writable.Contains(registers->client_id())) return done(Denied());
  if (auto* const result = std::get_if<commands::v1::RecordScreeningResult>(&request.command)) result->set_manual(true);
  StreamId stream(Beneficiary::kCategory, request.beneficiary_id);
  auto decided = [this, stream = std::move(stream), wait = std::move(request.wait), answer = request.answer,
                  done = std::move(done)](absl::StatusOr<runtime::CommandOutcome> outcome) mutable {
    if (outcome.ok()) return AnswerShown(*std::move(outcome), std::move(wait), answer, std::move(done));
    if (outcome.status().code() == absl::StatusCode::kAborted) {
      // No revision matches where there is nothing: that is the better answer.
      const absl::StatusOr<daybook::store::StreamHead> head = engine_->store().Head(stream);
      if (head.ok() && head->revision == daybook::Revision()) {
        return done(WithReason(absl::NotFoundError("There is no such beneficiary."), "NOT_REGISTERED"));
      }
      if (!head.ok()) return done(head.status());
      return done(WithReason(
          absl::AbortedError(absl::StrCat("The beneficiary's ETag is now ", TagOf(stream.key(), head->revision),
                                          ", which does not meet the request's If-Match or If-None-Match.")),
          "REVISION_CONFLICT"));
    }
    done(std::move(outcome).status());
  };
  Execute(caller, std::move(request), std::move(decided));
}

void Service::Execute(const app::Caller& caller, WriteRequest request, runtime::OutcomeHandler done) {
  runtime::Executor<Beneficiary>& executor = engine_->executor<Beneficiary>();
  const bool registers = std::holds_alternative<commands::v1::RegisterBeneficiary>(request.command);
  const bool has_key = !request.options.fingerprint.empty();
  auto guard = GuardOf(caller.writable, registers);
  if (has_key && registers) {
    return app::ExecuteCreate(
        engine_->partition(), std::move(request.options),
        [](CommandId id) { return StreamId(Beneficiary::kCategory, api::BeneficiaryIdOf(id).ToString()); },
        [&executor, command = std::move(request.command), guard = std::move(guard)](
            const StreamId& stream, runtime::CommandOptions options, runtime::OutcomeHandler answer) {
          executor.ExecuteGuarded(stream.key(), command, std::move(options), guard, std::move(answer));
        },
        std::move(done));
  }
  if (has_key && AddsBankAccount(request.command)) {
    const absl::StatusOr<CommandId> id = app::UnexpiredCommandId(
        engine_->partition(), StreamId(Beneficiary::kCategory, request.beneficiary_id), request.options.id,
        [](CommandId of) { return daybook::NameBasedUuid(kNamespace, CreatedBankAccountName(of, 0)).ToString(); });
    if (!id.ok()) return done(id.status());
    request.options.id = *id;
  }
  executor.ExecuteGuarded(request.beneficiary_id, std::move(request.command), std::move(request.options),
                          std::move(guard), std::move(done));
}

void Service::AnswerShown(runtime::CommandOutcome outcome, std::optional<ShowWait> wait, WriteRequest::Answer answer,
                          WriteHandler done) {
  WriteReply reply;
  reply.token = history().TokenOf(Beneficiary::kCategory, outcome.place()).Encode();
  reply.outcome = std::move(outcome);
  if (reply.outcome.rejection) return done(std::move(reply));
  const LogPlaces place = {reply.outcome.place()};
  if (!wait) {
    reply.pending = models_.Pending(AllModels(), place);
    return done(std::move(reply));
  }
  std::vector<std::string> models = wait->models.empty() ? AllModels() : std::move(wait->models);
  const std::string detail(DetailProjection::kName);
  if (answer == WriteRequest::Answer::kBeneficiary && std::find(models.begin(), models.end(), detail) == models.end()) {
    models.push_back(detail);
  }
  models_.WhenReached(std::move(models), place, wait->timeout,
                      [this, reply = std::move(reply), place, done = std::move(done)](absl::Status reached) mutable {
                        reply.shown = reached.ok();
                        reply.pending = models_.Pending(AllModels(), place);
                        done(std::move(reply));
                      });
}

absl::Status Service::CheckModels(const std::vector<std::string>& names) const {
  const std::vector<std::string> known = AllModels();
  for (const std::string& name : names) {
    if (std::find(known.begin(), known.end(), models_.ServedVersion(name)) == known.end()) {
      return WithReason(absl::InvalidArgumentError(absl::StrCat("There is no read model \"", name,
                                                                "\"; there are: ", absl::StrJoin(known, ", "), ".")),
                        "UNKNOWN_READ_MODEL");
    }
  }
  return absl::OkStatus();
}

Service::ReadLength Service::LengthOf(const ListFilter& filter) const {
  const bool is_v1 = models_.ServedVersion(ListProjection::kName) != ListProjection::kName;
  return filter.IsSearch(is_v1) ? ReadLength::kLong : ReadLength::kShort;
}

Service::ReadLength Service::LengthOf(const CompatRequest& request) const {
  const bool is_v1 = models_.ServedVersion(CompatProjection::kName) != CompatProjection::kName;
  return request.IsLong(is_v1) ? ReadLength::kLong : ReadLength::kShort;
}

absl::StatusOr<LogPlaces> Service::PlacesOf(const std::vector<std::string_view>& tokens) const {
  return history().PlacesOf(Beneficiary::kCategory, models_.partitions(), tokens);
}

void Service::WhenFresh(std::string_view model, const LogPlaces& places, absl::Duration timeout,
                        absl::AnyInvocable<void(absl::Status)> done, ReadLength length) {
  if (length == ReadLength::kLong) {
    done = [this, done = std::move(done)](absl::Status fresh) mutable {
      if (!fresh.ok()) return done(std::move(fresh));
      long_reads_.Run(std::move(done));
    };
  }
  if (places.empty()) return done(absl::OkStatus());
  models_.WhenReached({std::string(model)}, places, timeout,
                      [this, done = std::move(done), name = std::string(model)](absl::Status reached) mutable {
                        if (reached.ok()) return done(absl::OkStatus());
                        if (daybook::ReasonOf(reached) == "CHANGES_PARKED") return done(std::move(reached));
                        if (absl::Status complete = CheckComplete(models_, name); !complete.ok())
                          return done(std::move(complete));
                        done(WithReason(absl::UnavailableError(absl::StrCat(
                                            "The read model ", name, " has not caught up with the consistency token ",
                                            "yet; try again.")),
                                        "NOT_YET_SHOWN"));
                      });
}

absl::StatusOr<Operation> Service::FindOperation(const app::Caller& caller, PartitionId partition, CommandId id) {
  if (engine_ == nullptr) return NotServedHere();
  absl::StatusOr<Operation> found = FindAnyOperation(partition, id);
  if (caller.readable.IsAll() || caller.writable.IsAll()) return found;
  std::string client_id;
  if (found.ok()) {
    DAYBOOK_ASSIGN_OR_RETURN(auto loaded, engine_->executor<Beneficiary>().Load(found->outcome.stream.key()));
    client_id = loaded.state.client_id();  // "" of what never was, or is no more
  }
  const app::ClientSet& allowed = caller.readable.Contains(client_id) ? caller.readable : caller.writable;
  return IfAllowed(allowed, std::move(found), client_id);
}

absl::StatusOr<Operation> Service::FindAnyOperation(PartitionId partition, CommandId id) {
  const absl::Status unknown = WithReason(
      absl::NotFoundError("There is no such operation. It was never accepted, or its outcome has expired. In a "
                          "cluster, send the write's Consistency-Token, because this replica may be behind."),
      "OPERATION_NOT_FOUND");
  absl::StatusOr<runtime::CommandOutcome> outcome = engine_->FindOutcome(partition, id);
  if (!outcome.ok()) return outcome.status().code() == absl::StatusCode::kNotFound ? unknown : outcome.status();
  // Clients are not a resource of this API, and neither are the commands on them.
  if (outcome->stream.category() != Beneficiary::kCategory) return unknown;
  Operation operation;
  if (!outcome->rejection) operation.pending = models_.Pending(AllModels(), LogPlaces{outcome->place()});
  operation.token = history().TokenOf(Beneficiary::kCategory, outcome->place()).Encode();
  operation.outcome = *std::move(outcome);
  return operation;
}

absl::StatusOr<ShownDetail> Service::Get(const app::Caller& caller, std::string_view id) const {
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, DetailProjection::kName));
  const absl::Status parked = CheckParked(models_, DetailProjection::kName, id);
  while (true) {
    const std::string model = models_.ServedVersion(DetailProjection::kName);
    absl::StatusOr<Detail> found = queries_.detail().Get(id);
    if (models_.ServedVersion(DetailProjection::kName) != model) continue;  // switched meanwhile
    const std::string client_id = found.ok() ? found->client_id : "";
    DAYBOOK_ASSIGN_OR_RETURN(Detail allowed,
                             UnlessParked(parked, IfAllowed(caller.readable, std::move(found), client_id)));
    std::vector<StreamId> stream;  // needed only after a restore
    if (history().timeline() != 0) stream.emplace_back(Beneficiary::kCategory, api::CanonicalUuid(id).value_or(""));
    std::string tag = history().TagOf(stream, allowed.revision, model, kFirstTaggedVersion);
    return ShownDetail{std::move(allowed), std::move(tag)};
  }
}

absl::StatusOr<std::string> Service::Validation(const app::Caller& caller, std::string_view id) const {
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, DetailProjection::kName));
  const absl::Status parked = CheckParked(models_, DetailProjection::kName, id);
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
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, ListProjection::kName));
  return queries_.list().AppendTo(request, out);
}

absl::StatusOr<ListPage> Service::AppendReviews(const app::Caller& caller, ReviewsRequest request,
                                                std::string& out) const {
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, ListProjection::kName));
  request.may_read = [&](std::string_view client_id) { return caller.readable.Contains(client_id); };
  return queries_.list().AppendReviewsTo(request, out);
}

absl::StatusOr<ConflictPage> Service::Conflicts(const app::Caller& caller, ConflictsRequest request) const {
  if (!request.client_id.empty() && !caller.readable.Contains(request.client_id)) return Denied();
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, ConflictProjection::kName));
  request.may_read = [&](std::string_view client_id) { return caller.readable.Contains(client_id); };
  return queries_.conflicts().Page(request);
}

std::uint64_t Service::MissingFromLists(const app::Caller& caller) const {
  const std::uint64_t parked = models_.ParkedEvents(ListProjection::kName);
  return caller.readable.IsAll() ? parked : std::min<std::uint64_t>(parked, 1);
}

absl::StatusOr<CompatPage> Service::CompatPageOf(const app::Caller& caller, const CompatRequest& request) const {
  if (!caller.readable.Contains(request.client_id)) return Denied();
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, CompatProjection::kName));
  return queries_.compat().Page(request);
}

absl::StatusOr<std::string> Service::IdOf(std::string_view id) const {
  if (std::optional<std::string> own = api::CanonicalUuid(id)) return *std::move(own);
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, CompatInstance());
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, CompatProjection::kName));
  return queries_.compat().IdOf(instance, id);
}

absl::StatusOr<std::string> Service::GetAsBos(const app::Caller& caller, std::string_view id) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string own, IdOf(id));
  DAYBOOK_ASSIGN_OR_RETURN(const auto loaded, engine_->executor<Beneficiary>().Load(own));
  const state::v1::BeneficiaryState& state = loaded.state;
  absl::StatusOr<std::string> found = absl::NotFoundError("No Beneficiary matches the given query.");
  if (state.lifecycle() == state::v1::BeneficiaryState::LIFECYCLE_REGISTERED && !state.removed()) {
    found = std::string();
    AppendCompatJson(state, *found);
  }
  return IfAllowed(caller.readable, std::move(found), state.client_id());
}

absl::StatusOr<std::vector<std::string>> Service::ClientsAfter(const app::Caller& caller, std::string_view client_id,
                                                               std::size_t limit) const {
  if (!caller.readable.IsAll()) return Denied();
  DAYBOOK_ASSIGN_OR_RETURN(const std::string instance, CompatInstance());
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, CompatProjection::kName));
  return queries_.compat().ClientsAfter(instance, client_id, limit);
}

absl::StatusOr<std::string> Service::CompatInstance() const {
  if (!options_.compat_instance.empty()) return options_.compat_instance;
  DAYBOOK_RETURN_IF_ERROR(CheckComplete(models_, CompatProjection::kName));
  absl::StatusOr<std::vector<std::string>> instances = queries_.compat().Instances();
  if (!instances.ok()) return instances.status();
  if (instances->empty()) return std::string();
  if (instances->size() == 1) return instances->front();
  return absl::FailedPreconditionError(absl::StrCat("There are several BOS instances (",
                                                    absl::StrJoin(*instances, ", "),
                                                    "): the service must be started with --compat_instance=NAME."));
}

}  // namespace beneficiary
