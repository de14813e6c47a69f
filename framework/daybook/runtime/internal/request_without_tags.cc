#include "daybook/runtime/internal/request_without_tags.h"

#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/core/context.h"

namespace daybook::runtime::internal {
namespace {

// Finds nothing, and records that it was queried.
class NoTaggedEvents final : public TaggedEvents {
 public:
  std::optional<TaggedEvent> Last(std::string_view /*tag*/) const override {
    was_asked = true;
    return std::nullopt;
  }
  mutable bool was_asked = false;
};

class RequestWithoutTags final : public Request {
 public:
  RequestWithoutTags(std::unique_ptr<Request> inner, std::string spread)
      : inner_(std::move(inner)), spread_(std::move(spread)) {
    ops = inner_->ops;
    stream = std::move(inner_->stream);
    options = std::move(inner_->options);
    done = std::move(inner_->done);
    fingerprint = inner_->fingerprint;
    bytes = inner_->bytes;
  }

  const google::protobuf::Message* message() const override { return inner_->message(); }
  bool IsGuarded() const override { return inner_->IsGuarded(); }
  absl::Status AskGuard(const StateBox& state) const override { return inner_->AskGuard(state); }

  absl::Status Decide(StateBox& state, const Context& context, Decided& decided) const override {
    const NoTaggedEvents none;
    Context without = context;
    without.tagged = &none;
    absl::Status status = inner_->Decide(state, without, decided);
    if (!none.was_asked) return status;
    return WithReason(
        absl::FailedPreconditionError(absl::StrCat(
            "the decision queries events with a tag, and other partitions may hold some, because the streams of ",
            spread_, " are spread over all of them. Give ", spread_,
            " a PlacementOf (daybook/core/aggregate.h), or start the service with one partition and new data")),
        "TAGS_IN_SEVERAL_PARTITIONS");
  }

 private:
  const std::unique_ptr<Request> inner_;
  const std::string spread_;
};

}  // namespace

std::unique_ptr<Request> WithoutTags(std::unique_ptr<Request> request, std::string spread) {
  return std::make_unique<RequestWithoutTags>(std::move(request), std::move(spread));
}

}  // namespace daybook::runtime::internal
