#include "daybook/forwarding/internal/remote_event_store.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {
namespace {

constexpr absl::Duration kAnswerTimeout = absl::Seconds(1);
constexpr std::uint32_t kEventsTogether = 1000;

class NoSubscription final : public store::Subscription {
 public:
  explicit NoSubscription(absl::Status why) : why_(std::move(why)) {}
  absl::StatusOr<std::vector<store::EventView>> NextBatch(const store::BatchLimits&, absl::Duration) override {
    return why_;
  }
  void Cancel() override {}

 private:
  const absl::Status why_;
};

}  // namespace

absl::Status RemoteEventStore::Asked::Read(const v1::ReadRequest& question, v1::ReadAnswer& answer) const {
  const std::string address = place.address();
  v1::ReadRequest sent = question;
  sent.set_partition(partition.value());
  absl::Status read = address.empty() ? absl::UnavailableError("its leader is not known")
                                      : links->Read(address, sent, kAnswerTimeout, answer);
  const std::string reason = ReasonOf(read);
  if (reason == "PLACEMENT_DIFFERS" || reason == "PEER_TOO_OLD") return read;
  if (reason == "PEER_REFUSED") {
    if (place.is_wrong) place.is_wrong();
    return read;
  }
  if (!absl::IsUnavailable(read) && !absl::IsDeadlineExceeded(read) && !absl::IsCancelled(read)) return read;
  if (place.is_wrong) place.is_wrong();
  DAYBOOK_RETURN_IF_ERROR(place.if_silent);
  // Callers see this message, and must not learn the peer's address.
  return WithReason(absl::UnavailableError(absl::StrCat("this instance has no replica of partition ", partition.value(),
                                                        ", and cannot reach its leader. Try again later")),
                    "LINK_BROKEN");
}

absl::Status RemoteEventStore::Asked::NeedsReplica() const {
  return absl::FailedPreconditionError(
      absl::StrCat("this instance has no replica of partition ", partition.value(),
                   ", because --copies lets it keep only some: query an instance without --copies"));
}

// Reads on while there are more events than one answer holds.
class RemoteEventStore::Cursor final : public store::EventCursor {
 public:
  Cursor(std::shared_ptr<const Asked> asked, const StreamId& stream, Revision from, store::Direction direction)
      : asked_(std::move(asked)), stream_(stream.text()) {
    v1::ReadRequest::Events& events = *question_.mutable_events();
    events.set_stream(stream_);
    events.set_from(from.value());
    events.set_backwards(direction == store::Direction::kBackwards);
    events.set_events_max(kEventsTogether);
  }
  explicit Cursor(absl::Status failure) : failure_(std::move(failure)) {}

  absl::StatusOr<bool> Next() override {
    DAYBOOK_RETURN_IF_ERROR(failure_);
    if (next_ == answer_.events_size()) {
      if (!has_more_) return false;
      DAYBOOK_RETURN_IF_ERROR(ReadOn());
      if (answer_.events().empty()) return false;
    }
    const v1::ReadAnswer::Event& read = answer_.events(next_++);
    event_ = {stream_,
              Revision(read.revision()),
              Position(read.position()),
              read.index(),
              read.count(),
              read.type(),
              read.envelope(),
              read.data()};
    return true;
  }
  const store::EventView& event() const override {
    DAYBOOK_CHECK(next_ > 0, "event() follows a Next() that gave true");
    return event_;
  }

 private:
  absl::Status ReadOn() {
    if (!answer_.events().empty()) {
      const std::uint64_t last = answer_.events().rbegin()->revision();
      v1::ReadRequest::Events& events = *question_.mutable_events();
      events.set_from(events.backwards() ? last - 1 : last + 1);
    }
    v1::ReadAnswer answer;
    DAYBOOK_RETURN_IF_ERROR(asked_->Read(question_, answer));
    answer_.Swap(&answer);
    next_ = 0;
    has_more_ = answer_.has_more();
    return absl::OkStatus();
  }

  const std::shared_ptr<const Asked> asked_;
  const std::string stream_;
  const absl::Status failure_;
  v1::ReadRequest question_;
  v1::ReadAnswer answer_;
  int next_ = 0;  // of the answer's events
  bool has_more_ = true;
  store::EventView event_;
};

std::unique_ptr<store::EventCursor> RemoteEventStore::ReadStream(const StreamId& stream, Revision from,
                                                                 store::Direction direction) {
  return std::make_unique<Cursor>(asked_, stream, from, direction);
}

absl::StatusOr<store::StreamHead> RemoteEventStore::Head(const StreamId& stream) {
  v1::ReadRequest question;
  v1::ReadRequest::Events& events = *question.mutable_events();
  events.set_stream(stream.text());
  events.set_backwards(true);
  events.set_events_max(1);
  v1::ReadAnswer answer;
  DAYBOOK_RETURN_IF_ERROR(asked_->Read(question, answer));
  if (answer.events().empty()) return store::StreamHead();
  return store::StreamHead{Revision(answer.events(0).revision()), Position(answer.events(0).position())};
}

absl::StatusOr<std::optional<store::SnapshotRow>> RemoteEventStore::FindSnapshot(const StreamId& stream) {
  v1::ReadRequest question;
  question.set_snapshot_of(stream.text());
  v1::ReadAnswer answer;
  DAYBOOK_RETURN_IF_ERROR(asked_->Read(question, answer));
  if (!answer.has_snapshot()) return std::nullopt;
  const v1::ReadAnswer::Snapshot& read = answer.snapshot();
  return store::SnapshotRow{stream, Revision(read.revision()), Position(read.position()), read.fingerprint(),
                            read.state()};
}

absl::StatusOr<std::optional<store::OutcomeRow>> RemoteEventStore::FindOutcome(CommandId id, Timestamp not_before) {
  v1::ReadRequest question;
  question.mutable_outcome()->set_command_id(std::string(id.uuid().raw()));
  question.mutable_outcome()->set_not_before_us(not_before.micros());
  v1::ReadAnswer answer;
  DAYBOOK_RETURN_IF_ERROR(asked_->Read(question, answer));
  if (!answer.has_outcome()) return std::nullopt;
  return store::OutcomeRow{id, Timestamp::FromMicros(answer.outcome().decided_at_us()), answer.outcome().value()};
}

absl::StatusOr<store::Appended> RemoteEventStore::Append(const store::Batch&) { return asked_->NeedsReplica(); }
absl::Status RemoteEventStore::WriteSnapshots(const std::vector<store::SnapshotRow>&) { return asked_->NeedsReplica(); }
absl::StatusOr<WriterEpoch> RemoteEventStore::ClaimEpoch() { return asked_->NeedsReplica(); }
std::unique_ptr<store::EventCursor> RemoteEventStore::ReadAll(Position) {
  return std::make_unique<Cursor>(asked_->NeedsReplica());
}
std::unique_ptr<store::Subscription> RemoteEventStore::Subscribe(Position) {
  return std::make_unique<NoSubscription>(asked_->NeedsReplica());
}
absl::StatusOr<std::vector<store::DeadlineRow>> RemoteEventStore::DueDeadlines(Timestamp, std::size_t) {
  return asked_->NeedsReplica();
}
absl::StatusOr<std::optional<std::string>> RemoteEventStore::FindInputPosition(std::string_view) {
  return asked_->NeedsReplica();
}
absl::Status RemoteEventStore::CheckTags() const { return asked_->NeedsReplica(); }

}  // namespace daybook::forwarding
