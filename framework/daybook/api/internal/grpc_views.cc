#include "daybook/api/internal/grpc_views.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/lists/grpc_list_request.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/totals/totals_pages.h"
#include "daybook/api/internal/view_calls.h"
#include "daybook/api/internal/wire_fields.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/message_codec.h"

namespace daybook::app::internal {
namespace {

// A wait ends this long before the call's deadline, so that its response arrives in time.
constexpr absl::Duration kDeadlineMargin = absl::Milliseconds(250);

// The fields of a response that is a page.
struct PageFields {
  // A page has `items` and `next_cursor`, or else `next_page_token` and its items in its first field (AIP-158).
  explicit PageFields(const google::protobuf::Descriptor& page) : cursor(page.FindFieldByName("next_cursor")) {
    const bool has_token = cursor == nullptr && page.FindFieldByName("next_page_token") != nullptr;
    if (has_token) cursor = page.FindFieldByName("next_page_token");
    items = has_token ? page.field(0) : page.FindFieldByName("items");
  }

  // Returns null unless the message is a page.
  const google::protobuf::Descriptor* ItemType() const {
    const bool is_page = items != nullptr && items->is_repeated() && cursor != nullptr &&
                         cursor->type() == FieldDescriptor::TYPE_STRING && !cursor->is_repeated();
    return is_page ? items->message_type() : nullptr;
  }

  const FieldDescriptor* cursor;
  const FieldDescriptor* items;
};

// A total without its flag would look exact.
absl::Status SetTotal(const Total& total, Message& page) {
  const FieldDescriptor* const rows = page.GetDescriptor()->FindFieldByName("total");
  const FieldDescriptor* const is_exact = page.GetDescriptor()->FindFieldByName("total_is_exact");
  const auto set = [&](const FieldDescriptor* field, const std::string& text) {
    return field != nullptr && !field->is_repeated() && field->message_type() == nullptr &&
           SetFromText(*field, text, page);
  };
  if (set(rows, absl::StrCat(total.rows)) && set(is_exact, total.is_exact ? "true" : "false")) return absl::OkStatus();
  return absl::UnimplementedError(
      absl::StrCat(page.GetTypeName(),
                   " needs an integer total together with a bool total_is_exact. Change the service's .proto file."));
}

// Encodes the items of a response from the stored rows.
struct WireItems final : PageItems {
  WireItems(Engine& own_engine, const ShownPart& shown, const FieldDescriptor& items)
      : engine(own_engine), part(shown), field_tag(WireTagOf(items)) {}

  absl::Status Add(ListedRow& row) override {
    const std::string etag = part.has_etag() ? part.EtagField(engine, row.message(), row.revision()) : "";
    AppendVarint(bytes += field_tag, row.shown().size() + etag.size());
    bytes.append(row.shown()).append(etag);
    return absl::OkStatus();
  }
  void Clear() override { bytes.clear(); }
  std::string* buffer() override { return &bytes; }

  Engine& engine;
  const ShownPart& part;
  std::string field_tag;
  std::string bytes;
};

class GrpcViewExchange final : public ViewExchange {
 public:
  GrpcViewExchange(const Api& api, const ViewRoute& route, const Message& response_type, rpc::BytesCall call)
      : api_(api), route_(route), response_type_(response_type), call_(std::move(call)) {}

  absl::StatusOr<ViewResponse> Read(const Caller& caller, const PageRequest& request,
                                    ExternalSnapshot external) const override {
    if (route_.totals) return ReadTotalsPage(*route_.totals, caller, request);
    if (route_.part->kind == ViewPart::Kind::kList) {
      WireItems items(api_.engine, route_.shown, *PageFields(*response_type_.GetDescriptor()).items);
      DAYBOOK_ASSIGN_OR_RETURN(const Page page, ReadPage(api_, route_, caller, request, items, external));
      return FinishPage(std::move(items.bytes), page.next_cursor, request.wants_total ? page.total : std::nullopt);
    }
    DAYBOOK_ASSIGN_OR_RETURN(ShownRow row, ReadRow(api_, route_, caller, request.prefix, external));
    ViewResponse response = {.body = {}, .tag = std::move(row.tag)};
    response.body = WireOf(api_, route_, std::move(row));
    if (response.tag.empty()) response.tag = TagOfContent(response.body);
    return response;
  }

  // gRPC has no status for "not modified", so the caller compares the tags.
  void Respond(absl::StatusOr<ViewResponse> read) override {
    if (!read.ok()) return call_.Refuse(read.status(), api_.error_domain);
    call_.call().AddTrailing("etag", read->tag);
    if (read->missing_changes > 0) call_.call().AddTrailing("missing-changes", absl::StrCat(read->missing_changes));
    call_.Respond(read->body);
  }

  absl::Status BeginWait() override { return call_.BeginLongWait(); }
  bool IsAbandoned() const override { return call_.call().cancelled(); }

 private:
  absl::StatusOr<ViewResponse> ReadTotalsPage(const TotalsFields& totals, const Caller& caller,
                                              const PageRequest& request) const {
    DAYBOOK_ASSIGN_OR_RETURN(const TotalsPage page, ReadTotals(api_, route_, caller, request));
    const std::unique_ptr<Message> items(response_type_.New());
    const FieldDescriptor* const field = PageFields(*items->GetDescriptor()).items;
    for (const TotalsItem& item : page.items) {
      DAYBOOK_RETURN_IF_ERROR(FillTotalsItem(totals, item, *items->GetReflection()->AddMessage(items.get(), field)));
    }
    return FinishPage(items->SerializeAsString(), page.next_cursor, std::nullopt);
  }

  // Protobuf parses concatenated messages as one merged message.
  absl::StatusOr<ViewResponse> FinishPage(std::string items, const std::string& next_cursor,
                                          const std::optional<Total>& total) const {
    const std::unique_ptr<Message> rest(response_type_.New());
    rest->GetReflection()->SetString(rest.get(), PageFields(*rest->GetDescriptor()).cursor, next_cursor);
    if (total) DAYBOOK_RETURN_IF_ERROR(SetTotal(*total, *rest));
    std::string tag = TagOfPage(items, next_cursor, total);
    codec::AppendDeterministically(*rest, items);
    return ViewResponse{std::move(items), std::move(tag)};
  }

  const Api& api_;
  const ViewRoute& route_;
  const Message& response_type_;
  rpc::BytesCall call_;
};

}  // namespace

bool FitsView(const google::protobuf::MethodDescriptor& method, const ViewRoute& route) {
  if (!HasAll(*method.input_type(), route.path.variables())) return false;
  if (route.part->filters && method.input_type() != route.part->filters->request->GetDescriptor()) return false;
  if (route.part->kind == ViewPart::Kind::kOne) return method.output_type() == &route.shown.type();
  const google::protobuf::Descriptor* const item = PageFields(*method.output_type()).ItemType();
  if (item == nullptr) return false;
  return route.totals ? IsTotalsItemType(*route.totals, *item) : item == &route.shown.type();
}

void ServeViewCall(const std::shared_ptr<const Api>& api, const ViewRoute& route, const Caller& caller,
                   const Message& request, const Message& response_type, rpc::BytesCall call) {
  absl::StatusOr<ViewConditions> conditions = ViewConditions::Parse(*api, [&](std::string_view name) {
    std::vector<std::string_view> metadata = call.call().MetadataAll(name);
    return name == "Consistency-Token" ? TokensOf(request, std::move(metadata)) : metadata;
  });
  const absl::Status checked = conditions.ok() ? CheckVariables(route.path, request) : conditions.status();
  if (!checked.ok()) return call.Refuse(checked, api->error_domain);
  if (conditions->wait > absl::ZeroDuration()) {
    const absl::Duration left = call.call().deadline() - ToAbslTime(Clock::System().Now());
    conditions->wait = std::min(conditions->wait, left - kDeadlineMargin);
  }
  PageRequest asked;
  if (route.part->kind == ViewPart::Kind::kOne) {
    asked.prefix = route.KeyOf([&](std::string_view variable) { return TextOf(request, variable); });
  } else {
    asked = PageRequestOf(route, request);
    asked.wants_total = response_type.GetDescriptor()->FindFieldByName("total") != nullptr;
    const absl::Status filtered =
        route.part->filters ? ApplyFilterRequest(route, caller, request, asked) : absl::OkStatus();
    if (!filtered.ok()) return call.Refuse(filtered, api->error_domain);
  }
  ServeView(api, route, caller, std::move(asked), *std::move(conditions),
            std::make_unique<GrpcViewExchange>(*api, route, response_type, std::move(call)));
}

}  // namespace daybook::app::internal
