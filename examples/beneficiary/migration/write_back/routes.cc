#include "beneficiary/migration/write_back/routes.h"

#include <google/protobuf/util/time_util.h>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "beneficiary/api/v1/queries.pb.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/write_back/refusal_reader.h"
#include "beneficiary/migration/write_back/write_back.h"
#include "beneficiary/read_models/directory.h"
#include "daybook/app/pipeline.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace beneficiary {
namespace {

using daybook::WithReason;

api::v1::BeneficiaryRefusal ResponseOf(const std::optional<write_back::v1::Refusal>& found) {
  api::v1::BeneficiaryRefusal response;
  if (!found) return response;
  api::v1::Refusal& refusal = *response.mutable_refusal();
  refusal.set_reason(found->reason());
  *refusal.mutable_parts() = found->parts();
  *refusal.mutable_changed_at() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(found->since_us());
  return response;
}

// Refusals are in the state of the process manager, which a query service does not have.
class Refusals final : public daybook::app::Extension {
 public:
  absl::Status Start(daybook::app::Engine& engine, daybook::app::Host& host) override {
    reader_ = &host.Keep(std::make_unique<write_back::RefusalReader>(engine));
    return absl::OkStatus();
  }

  void Find(const api::v1::GetBeneficiaryRequest& request, const daybook::app::Caller& /*caller*/,
            daybook::QueryReply<api::v1::BeneficiaryRefusal> reply) const {
    if (reader_ == nullptr) {
      return reply(WithReason(absl::UnimplementedError("A query service does not know what BOS has refused. Send the "
                                                       "request to the command service."),
                              "NOT_SERVED_HERE"));
    }
    reader_->Find(request.id(), daybook::app::Pipeline::kTokenWait,
                  [reply = std::move(reply)](const auto& found) mutable {
                    if (!found.ok()) return reply(found.status());
                    reply(ResponseOf(*found));
                  });
  }

 private:
  write_back::RefusalReader* reader_ = nullptr;
};

// BOS's next change would bring an erased beneficiary back. Once write-back has begun, BOS may have a row that has not
// been captured yet.
absl::StatusOr<std::function<absl::Status(const Beneficiary::State&)>> UnlessKeptByBos(daybook::app::Engine& engine,
                                                                                       std::string_view id) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto write_back, engine.store().Head(daybook::StreamId(WriteBack::kCategory, id)));
  return [is_sent = write_back.revision != daybook::Revision()](const Beneficiary::State& state) {
    const bool is_registered = state.lifecycle() == Beneficiary::State::LIFECYCLE_REGISTERED;
    if (!is_registered || (!is_sent && !state.has_bos_image())) return absl::OkStatus();
    return WithReason(absl::FailedPreconditionError("BOS has this beneficiary, or is about to get it. Erase it there."),
                      "KEPT_BY_BOS");
  };
}

}  // namespace

void AddWriteBackRoutes(daybook::App& app) {
  auto refusals = std::make_unique<Refusals>();
  app.Query<Directory, api::v1::GetBeneficiaryRequest, api::v1::BeneficiaryRefusal>(
         "/v1/beneficiaries/{id}/refusal", std::bind_front(&Refusals::Find, refusals.get()))
      .BelowView();
  app.With(std::move(refusals));
  app.Guard<Beneficiary, commands::v1::EraseBeneficiary>(UnlessKeptByBos);
}

}  // namespace beneficiary
