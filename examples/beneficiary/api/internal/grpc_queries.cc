#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "beneficiary/api/identifiers.h"
#include "beneficiary/api/internal/grpc_convert.h"
#include "beneficiary/api/internal/grpc_services.h"
#include "beneficiary/api/requirements.h"
#include "beneficiary/api/v1/queries.grpc.pb.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/grpc/unary_call.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace rpc = daybook::rpc;
using ::grpc::CallbackServerContext;
using ::grpc::ServerUnaryReactor;

namespace {

constexpr int kPageSizeDefault = 50;

std::optional<std::string> Filter(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional<std::string>(text);
}

// As REST names it; what REST has no name for is refused there.
std::string_view TypeText(v1::EntityType type) {
  switch (type) {
    case v1::ENTITY_TYPE_UNSPECIFIED:
      return "";
    case v1::ENTITY_TYPE_BUSINESS:
      return "business";
    case v1::ENTITY_TYPE_PERSONAL:
      return "personal";
    default:
      return "unknown";
  }
}

// Which page of a list.
template <class Request, class List>
absl::Status ReadPlace(const Request& request, List& list) {
  if (request.page_size() < 0 || request.page_size() > static_cast<int>(ListQuery::kLimitMax)) {
    return daybook::WithReason(absl::InvalidArgumentError("page_size must be 1 to 200; 0 means 50"), "BAD_PARAMETER");
  }
  list.limit = static_cast<std::size_t>(request.page_size() == 0 ? kPageSizeDefault : request.page_size());
  list.cursor = request.page_token();
  return absl::OkStatus();
}

absl::StatusOr<ListRequest> ToListRequest(const v1::ListBeneficiariesRequest& request) {
  ListRequest list;
  DAYBOOK_RETURN_IF_ERROR(ReadPlace(request, list));
  list.filter.client_id = request.client_id();
  switch (request.status()) {
    case v1::STATUS_UNSPECIFIED:
      break;
    case v1::STATUS_ACTIVE:
      list.filter.status = ListFilter::Status::kActive;
      break;
    case v1::STATUS_INACTIVE:
      list.filter.status = ListFilter::Status::kInactive;
      break;
    case v1::STATUS_DELETED:
      list.filter.status = ListFilter::Status::kDeleted;
      break;
    default:
      return daybook::WithReason(absl::InvalidArgumentError("status has an unknown value"), "BAD_PARAMETER");
  }
  list.filter.currency = Filter(request.currency());
  list.filter.bank_country = Filter(request.bank_country());
  list.filter.iban = Filter(request.iban());
  list.filter.q = Filter(request.query());
  list.filter.instance = Filter(request.instance());
  return list;
}

void FillRefusal(const write_back::v1::Refusal& refusal, v1::Refusal& out) {
  out.set_reason(refusal.reason());
  *out.mutable_parts() = refusal.parts();
  *out.mutable_changed_at() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(refusal.since_us());
}

class Queries : public v1::BeneficiaryQueries::CallbackService {
 public:
  Queries(::beneficiary::Service& service, GrpcOptions options) : service_(service), options_(std::move(options)) {}

  ServerUnaryReactor* GetBeneficiary(CallbackServerContext* context, const v1::GetBeneficiaryRequest* request,
                                     v1::Beneficiary* response) override {
    return ReadWhenFresh(context, DetailProjection::kName, request->consistency_token(),
                         [=, this](const app::Caller& caller) -> absl::Status {
                           DAYBOOK_ASSIGN_OR_RETURN(const ShownDetail detail, service_.Get(caller, request->id()));
                           return BeneficiaryFromJson(service_, detail.json, *response);
                         });
  }

  ServerUnaryReactor* ListBeneficiaries(CallbackServerContext* context, const v1::ListBeneficiariesRequest* request,
                                        v1::ListBeneficiariesResponse* response) override {
    const absl::StatusOr<ListRequest> wanted = ToListRequest(*request);
    const auto length = wanted.ok() ? service_.LengthOf(wanted->filter) : ::beneficiary::Service::ReadLength::kShort;
    return ReadWhenFresh(
        context, ListProjection::kName, request->consistency_token(),
        [this, context, wanted, response](const app::Caller& caller) -> absl::Status {
          if (!wanted.ok()) return wanted.status();
          std::string page;
          DAYBOOK_RETURN_IF_ERROR(TellMissing(caller, context));
          DAYBOOK_RETURN_IF_ERROR(service_.AppendList(caller, *wanted, page).status());
          return PageFromJson(service_, page, *response);
        },
        length);
  }

  ServerUnaryReactor* ListScreeningReviews(CallbackServerContext* context,
                                           const v1::ListScreeningReviewsRequest* request,
                                           v1::ListBeneficiariesResponse* response) override {
    return ReadWhenFresh(
        context, ListProjection::kName, request->consistency_token(),
        [=, this](const app::Caller& caller) -> absl::Status {
          ReviewsRequest reviews;
          DAYBOOK_RETURN_IF_ERROR(ReadPlace(*request, reviews));
          std::string page;
          DAYBOOK_RETURN_IF_ERROR(TellMissing(caller, context));
          DAYBOOK_RETURN_IF_ERROR(service_.AppendReviews(caller, std::move(reviews), page).status());
          return PageFromJson(service_, page, *response);
        },
        ::beneficiary::Service::ReadLength::kLong);
  }

  ServerUnaryReactor* GetBeneficiaryValidation(CallbackServerContext* context, const v1::GetBeneficiaryRequest* request,
                                               v1::BeneficiaryValidation* response) override {
    return ReadWhenFresh(context, DetailProjection::kName, request->consistency_token(),
                         [=, this](const app::Caller& caller) -> absl::Status {
                           DAYBOOK_ASSIGN_OR_RETURN(const std::string warnings,
                                                    service_.Validation(caller, request->id()));
                           return WarningsFromJson(warnings, *response);
                         });
  }

  ServerUnaryReactor* GetBeneficiaryRefusal(CallbackServerContext* context, const v1::GetBeneficiaryRequest* request,
                                            v1::BeneficiaryRefusal* response) override {
    return Admitted(options_, context, [&](rpc::UnaryCall call, const app::Caller& caller) {
      const absl::StatusOr<daybook::LogPlaces> places = PlacesOf(request->consistency_token());
      if (!places.ok()) return call.Finish(places.status(), kErrorDomain);
      const absl::Duration wait = WaitOf(call);
      auto answer = [response, call = std::move(call)](
                        const absl::StatusOr<std::optional<write_back::v1::Refusal>>& found) mutable {
        if (found.ok() && found->has_value()) FillRefusal(**found, *response->mutable_refusal());
        call.Finish(found.status(), kErrorDomain);
      };
      service_.FindRefusal(caller, request->id(), *places, wait, std::move(answer));
    });
  }

  ServerUnaryReactor* ListRequirements(CallbackServerContext* context, const v1::ListRequirementsRequest* request,
                                       v1::ListRequirementsResponse* response) override {
    return Admitted(options_, context, [&](rpc::UnaryCall call, const app::Caller&) {  // no client's
      const auto rules = FindRequirements(request->bank_country(), request->currency(), TypeText(request->type()));
      if (!rules.ok()) return call.Finish(rules.status(), kErrorDomain);
      for (const Requirement& rule : *rules) {
        v1::Requirement* const to = response->add_requirements();
        to->set_field(rule.field);
        to->set_required(rule.required);
        to->set_pattern(rule.pattern);
        to->set_check(rule.check);
      }
      call.Finish(absl::OkStatus(), kErrorDomain);
    });
  }

  ServerUnaryReactor* GetOperation(CallbackServerContext* context, const v1::GetOperationRequest* request,
                                   v1::Operation* response) override {
    const auto read = [=, this](const app::Caller& caller) -> absl::Status {
      const std::optional<app::OperationId> id = app::OperationId::Parse(request->id());
      if (!id) return daybook::WithReason(absl::NotFoundError("There is no such operation."), "OPERATION_NOT_FOUND");
      DAYBOOK_ASSIGN_OR_RETURN(const app::WriteResult operation,
                               service_.pipeline().FindOperation(caller, request->id()));
      FillOperation(operation, *response);
      return absl::OkStatus();
    };
    // A replica can lack the outcome, and has it once a read model has reached the token.
    if (!request->consistency_token().empty() && service_.engine() != nullptr && service_.engine()->is_shared()) {
      return ReadWhenFresh(context, DetailProjection::kName, request->consistency_token(), read);
    }
    return Admitted(options_, context,
                    [&](rpc::UnaryCall call, const app::Caller& caller) { call.Finish(read(caller), kErrorDomain); });
  }

 private:
  // Says how many changes a list may lack. Before the list is read.
  absl::Status TellMissing(const app::Caller& caller, CallbackServerContext* context) const {
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t missing, service_.MissingFromLists(caller));
    if (missing > 0) context->AddTrailingMetadata("missing-changes", std::to_string(missing));
    return absl::OkStatus();
  }

  absl::StatusOr<daybook::LogPlaces> PlacesOf(const std::string& token) const {
    return service_.pipeline().PlacesOf(std::vector<std::string_view>(token.empty() ? 0 : 1, token));
  }

  // How long a read may wait until it is fresh.
  absl::Duration WaitOf(const rpc::UnaryCall& call) const {
    const absl::Duration left = call.deadline() - daybook::ToAbslTime(options_.clock->Now());
    return std::clamp(left, absl::ZeroDuration(), options_.freshness_wait);
  }

  // Ends the call with what `read` gives, once `model` shows what the token asks for.
  ServerUnaryReactor* ReadWhenFresh(
      CallbackServerContext* context, std::string_view model, const std::string& token,
      std::function<absl::Status(const app::Caller&)> read,
      ::beneficiary::Service::ReadLength length = ::beneficiary::Service::ReadLength::kShort) {
    return Admitted(options_, context, [&](rpc::UnaryCall call, const app::Caller& caller) {
      const absl::StatusOr<daybook::LogPlaces> places = PlacesOf(token);
      if (!places.ok()) return call.Finish(places.status(), kErrorDomain);
      const absl::Duration wait = WaitOf(call);
      service_.WhenFresh(
          model, *places, wait,
          [caller, call = std::move(call), read = std::move(read)](const absl::Status& fresh) mutable {
            call.Finish(fresh.ok() ? read(caller) : fresh, kErrorDomain);
          },
          length);
    });
  }

  ::beneficiary::Service& service_;
  const GrpcOptions options_;
};

}  // namespace

std::unique_ptr<::grpc::Service> MakeQueryService(Service& service, const GrpcOptions& options) {
  return std::make_unique<Queries>(service, options);
}

}  // namespace beneficiary::api::internal
