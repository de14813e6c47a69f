// The positions that clients send back: cursors of lists and subscriptions, consistency tokens and entity tags. They
// are parsed by an embedded service with two partitions.
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/escaping.h"
#include "daybook/app/embedded.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/settings.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/sealed_cursor.h"
#include "daybook/subscriptions/internal/cursor.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/parsers.h"
#include "tests/fuzz/samples.h"

namespace daybook::fuzz {
namespace {

using Service = std::shared_ptr<EmbeddedApp>;
using Filters = decltype(app::ListQuery::filters);

Service StartParcels() {
  App parcels({.name = "parcels"});
  parcels.Add<app::ParcelAggregate>().Project<app::Parcels<false>, app::ParcelAggregate>();
  parcels.List<app::Parcels<false>, app::pb::Parcel>("/parcels").SortedBy("to").SearchedBy("to");
  return parcels.Embed({.data_dir = "parcels", .adjust = [](app::Settings& given) { given.partitions = 2; }}).value();
}

// Returns a consistency token that covers the new parcels.
app::ConsistencyToken SendParcels(const Service& service) {
  std::vector<app::ConsistencyToken> tokens;
  for (const std::string id : {"a", "b", "c", "d", "e", "f"}) {
    app::pb::Send send;
    send.set_client_id("acme");
    send.set_to("Riga " + id);
    const auto written = service->Execute<app::ParcelAggregate>(id, send, {.wait = absl::Minutes(1)}).value();
    tokens.push_back(app::ConsistencyToken::Parse(written.token).value());
    if (tokens.size() > 1) tokens.front().Merge(tokens.back());
  }
  return tokens.front();
}

auto ListParcels(const Service& service, const Filters& filters, std::string_view cursor, std::string_view token = "") {
  return service->List<app::Parcels<false>, app::pb::Parcel>(
      {.filters = filters, .limit = 2, .cursor = std::string(cursor)},
      {.token = std::string(token), .wait = absl::ZeroDuration()});
}

bool ResumeList(const Service& service, const Filters& filters, std::string_view cursor) {
  const absl::Status status = ListParcels(service, filters, cursor).status();
  DAYBOOK_CHECK(status.ok() || absl::IsInvalidArgument(status), status.ToString());
  return status.ok();
}

std::string Unescaped(const std::string& base64) {
  std::string bytes;
  DAYBOOK_CHECK(absl::WebSafeBase64Unescape(base64, &bytes), base64);
  return bytes;
}

// Its input is the position inside a cursor, which gets the list's own tag.
Entry ListPosition(const Service& service, const Filters& filters) {
  const std::string cursor = ListParcels(service, filters, "").value().next_cursor;
  const std::string tag = cursor.substr(0, cursor.find('~') + 1);
  const auto parse = [=](std::string_view input) {
    return ResumeList(service, filters, tag + absl::WebSafeBase64Escape(ToAbsl(input)));
  };
  return {"list position", parse, {Unescaped(cursor.substr(tag.size()))}};
}

std::string SealedPosition(const Service& service, std::string_view position) {
  constexpr std::string_view kList = "/parcels ";
  const std::string cursor = app::internal::SealCursor(service->engine(), kList, position).value();
  DAYBOOK_CHECK(app::internal::UnsealCursor(service->engine(), kList, cursor).value() == position,
                "a sealed cursor round-trips");
  return cursor;
}

// Returns the cursor as the service writes it, or "" if it is refused.
std::string VerifiedCursor(const Service& service, std::string_view input) {
  auto cursor = subscriptions::internal::Cursor::Parse(input, service->engine().partitions());
  return cursor.ok() && cursor->Verify().value_or(false) ? cursor->Format().value() : "";
}

bool ResumeSubscription(const Service& service, std::string_view input) {
  const std::string text = VerifiedCursor(service, input);
  DAYBOOK_CHECK(text.empty() || VerifiedCursor(service, text) == text, "a subscription's cursor round-trips");
  return !text.empty();
}

bool ReadWithToken(const Service& service, std::string_view input) {
  const auto token = app::ConsistencyToken::Parse(input);
  if (!token) return false;
  DAYBOOK_CHECK(token->Encode() == input, "a consistency token has one spelling");
  return ListParcels(service, {}, "", input).ok();
}

bool ParseEntityTags(std::string_view input) {
  if (const auto tag = app::TaggedRevision::Parse(input)) {
    const app::TaggedRevision again = app::TaggedRevision::Parse(tag->Encode()).value();
    DAYBOOK_CHECK(again.revision == tag->revision && again.timeline == tag->timeline, "an entity tag round-trips");
  }
  return app::EntityTags::Parse({input}).ok();
}

bool ParseOperationId(std::string_view input) { return app::OperationId::Parse(input).has_value(); }

}  // namespace

std::vector<Entry> Cursors() {
  const Service service = StartParcels();
  const std::string token = SendParcels(service).Encode();
  const auto sealed = [=](std::string_view input) { return ResumeList(service, {}, SealedPosition(service, input)); };
  const auto escaped = [=](std::string_view input) {
    return ReadWithToken(service, absl::WebSafeBase64Escape(ToAbsl(input)));
  };
  return {ListPosition(service, {}),
          ListPosition(service, {{"sort", "-to"}}),
          ListPosition(service, {{"sort", "to"}, {"q", "riga"}, {"to.gte", "R"}}),
          {"sealed position", sealed, {"b"}},
          {"list cursor",
           std::bind_front(ResumeList, service, Filters()),
           {ListParcels(service, {}, "").value().next_cursor, SealedPosition(service, "b")}},
          {"subscription cursor",
           std::bind_front(ResumeSubscription, service),
           {"end", VerifiedCursor(service, ""), VerifiedCursor(service, "end")}},
          {"consistency token", std::bind_front(ReadWithToken, service), {token}},
          {"text of a consistency token", escaped, {Unescaped(token)}},
          {"entity tags",
           ParseEntityTags,
           {app::TaggedRevision{Revision(7), 1ULL << 32}.Encode("list.v2"), R"(W/"1", "2")"}},
          {"operation id", ParseOperationId, {app::OperationId{PartitionId(1), CommandId(SampleId())}.Encode()}}};
}

}  // namespace daybook::fuzz
