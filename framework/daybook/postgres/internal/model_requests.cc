// What operators ask of a read model. The requests run on its thread, between two batches.
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/model.h"

namespace daybook::postgres::internal {

void Model::Submit(Request request) {
  {
    const absl::MutexLock lock(&mu_);
    if (!has_ended_) {
      ++open_requests_;
      requests_.push_back(std::move(request));
      return;
    }
  }
  request(absl::CancelledError("the read model no longer runs"));
}

void Model::AnswerRequests(const absl::StatusOr<Connection*>& database) {
  std::vector<Request> requests;
  {
    const absl::MutexLock lock(&mu_);
    requests.swap(requests_);
  }
  for (Request& request : requests) {
    request(database);
    --open_requests_;
  }
}

void Model::Release(projection::Unpark how, std::optional<std::string> key, projection::UnparkedHandler done) {
  Submit([this, how, key = std::move(key), done = std::move(done)](absl::StatusOr<Connection*> database) mutable {
    done(database.ok() ? ReleaseNow(**database, how, key) : database.status());
  });
}

absl::StatusOr<projection::Unparked> Model::ReleaseNow(Connection& database, projection::Unpark how,
                                                       const std::optional<std::string>& key) {
  if (difference_) return absl::UnavailableError("the read model awaits its rebuild, which retries all events");
  const auto for_operator = [](const absl::Status& status) {
    return absl::IsAborted(status) ? absl::UnavailableError(absl::StrCat(status.message(), ". Try again")) : status;
  };
  DAYBOOK_RETURN_IF_ERROR(for_operator(PollCheckpoints(database)));
  projection::Unparked out;
  for (PartitionSync& partition : partitions_) {
    DAYBOOK_RETURN_IF_ERROR(for_operator(partition.Release(database, how, key, out)));
  }
  if (out.applied + out.dropped + out.parked > 0) return out;
  return WithReason(absl::NotFoundError(absl::StrCat("no events of ", options_.definition.name, " are parked",
                                                     key ? " under the key " + *key : "")),
                    "NOTHING_PARKED");
}

void Model::Serve(absl::Duration timeout, projection::ReachedHandler done) {
  Submit([this, timeout, done = std::move(done)](absl::StatusOr<Connection*> database) mutable {
    if (!database.ok()) return done(database.status());
    const Catalog& catalog = options_.catalog;
    const absl::Status stored =
        catalog.Change(**database, [&] { return catalog.Serve(**database, options_.definition.name); });
    if (!stored.ok()) return done(stored);
    progress_->SwitchTo(name(), timeout, std::move(done));
  });
}

void Model::RemoveVersion(projection::ReachedHandler done) {
  Submit([this, done = std::move(done)](absl::StatusOr<Connection*> database) mutable {
    done(database.ok() ? RemoveNow(**database) : database.status());
  });
}

absl::Status Model::RemoveNow(Connection& database) {
  const std::string& model = options_.definition.name;
  const auto remove = [&]() -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> live, options_.catalog.LiveVersions(database));
    if (live.empty() || live.front() != model) return options_.catalog.Remove(database, model);
    return absl::FailedPreconditionError(model + " is served by other instances: serve another version first");
  };
  DAYBOOK_RETURN_IF_ERROR(options_.catalog.Change(database, remove));
  is_removed_ = true;
  progress_->NoteRemoved();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<projection::ParkedMessage>> Model::OldestParked(const projection::ParkedKey& key) const {
  std::vector<projection::ParkedMessage> messages;
  if (!engine_.has_whole_log()) return messages;
  DAYBOOK_RETURN_IF_ERROR(VisitCommand(engine_.log(key.partition), key.first, [&](const store::EventView& event) {
    messages.push_back({std::string(event.type), std::string(event.data)});
  }));
  return messages;
}

}  // namespace daybook::postgres::internal
