#include "beneficiary/migration/write_back/history.h"

#include <google/protobuf/message.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/write_back/html.h"
#include "beneficiary/migration/write_back/write_back.h"
#include "daybook/app/internal/html_text.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/internal/envelope.h"

namespace beneficiary::write_back {

namespace http = daybook::http;
namespace json = boost::json;
using daybook::app::EscapedHtml;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

namespace {

constexpr std::size_t kStepsMax = 200;

// "BankAccountAdded" in words.
std::string WordsOf(const Message& event) {
  std::string words;
  for (const char c : event.GetDescriptor()->name()) {
    if (absl::ascii_isupper(c) && !words.empty()) words.push_back(' ');
    words.push_back(absl::ascii_tolower(c));
  }
  return words;
}

// The value of a field such as "name" or "bank.name", for people.
std::string ValueOf(const Message& part, absl::string_view name) {
  const std::size_t dot = name.find('.');
  const FieldDescriptor* const field = part.GetDescriptor()->FindFieldByName(std::string(name.substr(0, dot)));
  if (field == nullptr || field->is_repeated()) return "";
  const google::protobuf::Reflection& values = *part.GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return values.GetString(part, field);
    case FieldDescriptor::CPPTYPE_BOOL:
      return values.GetBool(part, field) ? "yes" : "no";
    case FieldDescriptor::CPPTYPE_ENUM: {
      const absl::string_view word = values.GetEnum(part, field)->name();
      return absl::AsciiStrToLower(word.substr(word.rfind('_') + 1));
    }
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return dot == absl::string_view::npos ? "" : ValueOf(values.GetMessage(part, field), name.substr(dot + 1));
    default:
      return "";
  }
}

// "name: Acme, type: business"
template <class Names>
std::string Changed(const Message& part, const Names& names) {
  return absl::StrJoin(names, ", ", [&](std::string* out, const std::string& name) {
    const std::string value = ValueOf(part, name);
    absl::StrAppend(out, name, ": ", value.empty() ? "none" : value);
  });
}

template <class Event>
std::string WhatOf(const Event& event) {
  return WordsOf(event);
}
std::string WhatOf(const events::v1::DetailsAmended& event) { return Changed(event.details(), event.changed()); }
std::string WhatOf(const events::v1::AddressChanged& event) {
  return event.has_address() ? "address, " + Changed(event.address(), event.changed()) : "address removed";
}
std::string WhatOf(const events::v1::EmailAddressesChanged& event) {
  const auto address = [](std::string* out, const types::v1::Email& row) { out->append(row.email()); };
  return "email addresses: " + absl::StrJoin(event.emails(), ", ", address);
}
std::string WhatOf(const events::v1::RegulatoryDetailsChanged& event) {
  return "regulatory details, " + Changed(event.regulatory(), event.changed());
}
std::string WhatOf(const events::v1::BankAccountAmended& event) {
  return "bank account, " + Changed(event.bank_account(), event.changed());
}
std::string WhatOf(const events::v1::BankAccountAdded& event) {
  return "bank account added: " + event.bank_account().account_holder();
}
std::string WhatOf(const events::v1::AliasAdded& event) { return "alias added: " + event.alias().alias(); }
std::string WhatOf(const events::v1::AliasRemoved& event) { return "alias removed: " + event.alias().alias(); }
std::string WhatOf(const events::v1::ConflictResolved& event) {
  const bool is_ours = event.winner() == types::v1::SIDE_DAYBOOK;
  return absl::StrCat("both sides had changed ", absl::StripPrefix(event.field(), "/"), ": ",
                      is_ours ? event.value_here() : event.value_at_bos(), " was kept, and ",
                      is_ours ? event.value_at_bos() : event.value_here(), " was overwritten");
}

std::string_view SideOf(const Beneficiary::Event& event, const daybook::EventMetadata& metadata) {
  if (std::holds_alternative<events::v1::ConflictResolved>(event)) return "Both";
  return metadata.actor == WriteBack::kBosGateway ? "BOS" : "Daybook";
}

std::string HtmlOf(std::string_view beneficiary, const std::vector<Step>& steps) {
  std::string page = absl::StrCat(PageHead("Change history"), "<p>Beneficiary ", EscapedHtml(beneficiary),
                                  ". The newest change is first.</p>\n<div class=\"scroll\"><table>\n",
                                  "<tr><th>When</th><th>Changed in</th><th>What</th></tr>\n");
  for (const Step& step : steps) {
    absl::StrAppend(&page, "<tr><td>", daybook::FormatTimestamp(step.at), "</td><td>", daybook::ToAbsl(step.side),
                    "</td><td><bdi>", EscapedHtml(step.what), "</bdi></td></tr>\n");
  }
  return page + "</table></div>\n<p><a href=\"/write-back\">Changes for BOS</a></p></body></html>\n";
}

std::string JsonOf(const std::vector<Step>& steps) {
  json::array items;
  for (const Step& step : steps) {
    items.push_back({{"at", daybook::FormatTimestamp(step.at)},
                     {"side", absl::AsciiStrToLower(daybook::ToAbsl(step.side))},
                     {"what", step.what}});
  }
  return json::serialize(json::object{{"items", std::move(items)}}) + "\n";
}

absl::StatusOr<http::Response> Show(daybook::app::Engine& engine, const http::Request& request) {
  const std::string_view beneficiary = request.PathParam("beneficiary");
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Step> steps, HistoryOf(engine, beneficiary, kStepsMax));
  if (steps.empty()) return absl::NotFoundError(absl::StrCat("There is no beneficiary ", daybook::ToAbsl(beneficiary)));
  return PageOrJson(request, HtmlOf(beneficiary, steps), JsonOf(steps));
}

}  // namespace

absl::StatusOr<std::vector<Step>> HistoryOf(daybook::app::Engine& engine, std::string_view beneficiary,
                                            std::size_t limit) {
  DAYBOOK_RETURN_IF_ERROR(engine.CheckReads());
  const auto& codec = engine.executor<Beneficiary>().codec();
  const auto events = engine.store().ReadStream(daybook::StreamId(Beneficiary::kCategory, beneficiary),
                                                daybook::Revision(), daybook::store::Direction::kBackwards);
  std::vector<Step> steps;
  while (steps.size() < limit) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more) break;
    const daybook::store::EventView& view = events->event();
    DAYBOOK_ASSIGN_OR_RETURN(const Beneficiary::Event event, codec.Decode(view.type, view.data));
    if (std::holds_alternative<events::v1::SyncedFromBos>(event)) continue;  // the changes are events of their own
    DAYBOOK_ASSIGN_OR_RETURN(const daybook::EventMetadata metadata, daybook::codec::DecodeEnvelope(view.envelope));
    steps.push_back({metadata.source_time.value_or(metadata.recorded_at), SideOf(event, metadata),
                     std::visit([](const auto& e) { return WhatOf(e); }, event)});
  }
  return steps;
}

void AddHistoryPage(daybook::app::Engine& engine, http::Router& pages) {
  pages.Add(http::Method::kGet, "/write-back/{beneficiary}",
            daybook::app::LocalOnly(
                http::Answering([&engine](const http::Request& request) { return Show(engine, request); })));
}

}  // namespace beneficiary::write_back
