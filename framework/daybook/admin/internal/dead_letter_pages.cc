#include "daybook/admin/internal/dead_letter_pages.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/masked_json.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/shape.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/dead_letter.h"
#include "daybook/bus/internal/dead_letter_mark.h"
#include "daybook/http/query.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

constexpr std::size_t kLettersOfPage = 100;
constexpr std::size_t kLettersAtOnce = 10'000;
constexpr std::size_t kMessageBytesOfPage = 4 << 20;  // clients take answers of up to 16 MB
constexpr std::size_t kRequestsMax = 16;

enum class Content { kMasked, kPlain };

http::Response AnswerWith(const json::value& body) {
  return http::Response(http::StatusCode::kOk, http::kJson, json::serialize(body) + "\n");
}

json::object EntryJson(const bus::DeadLetterEntry& entry) {
  json::object shown = {
      {"id", entry.id},
      {"kept_in", ReplaceInvalidUtf8(entry.kept_in)},
      {"record", entry.record.empty() ? json::value(nullptr) : json::value(ReplaceInvalidUtf8(entry.record))},
      {"set_aside_at", FormatTimestamp(entry.set_aside_at)},
      {"error", entry.error},
      {"message", entry.message}};
  if (!entry.if_discarded.empty()) shown["if_discarded"] = ReplaceInvalidUtf8(entry.if_discarded);
  return shown;
}

absl::StatusOr<std::vector<bus::DeadLetterEntry>> ListAll(const std::vector<bus::DeadLetterBox*>& boxes) {
  std::vector<bus::DeadLetterEntry> all;
  for (const bus::DeadLetterBox* const box : boxes) {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<bus::DeadLetterEntry> some, box->List());
    std::move(some.begin(), some.end(), std::back_inserter(all));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.set_aside_at < b.set_aside_at; });
  return all;
}

absl::StatusOr<http::Response> ShowList(const std::vector<bus::DeadLetterBox*>& boxes, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<bus::DeadLetterEntry> all, ListAll(boxes));
  std::size_t limit = kLettersOfPage;
  if (const auto wanted = query.Last("limit");
      wanted && (!absl::SimpleAtoi(ToAbsl(*wanted), &limit) || limit < 1 || limit > kLettersAtOnce)) {
    return absl::InvalidArgumentError(absl::StrCat("limit must be a number from 1 to ", kLettersAtOnce, "."));
  }
  auto next = all.begin();
  if (const std::optional<std::string_view> after = query.Last("after")) {
    next = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == *after; });
    if (next == all.end()) {
      return absl::NotFoundError(absl::StrCat("Dead letter ", ToAbsl(*after), " is not pending. Reload the list."));
    }
    ++next;
  }
  json::array letters;
  std::size_t message_bytes = 0;
  for (; next != all.end() && letters.size() < limit && message_bytes < kMessageBytesOfPage; ++next) {
    message_bytes += next->message.size();
    letters.push_back(EntryJson(*next));
  }
  json::object counts;
  for (const bus::DeadLetterBox* const box : boxes) {
    for (const auto& [place, count] : box->Counts()) counts[ReplaceInvalidUtf8(place)] = count;
  }
  json::value last = nullptr;
  if (next != all.end()) last = letters.back().at("id");
  const bool has_more = std::any_of(boxes.begin(), boxes.end(), [](const auto* box) { return box->HasMore(); });
  return AnswerWith(json::object{
      {"letters", std::move(letters)}, {"next", std::move(last)}, {"waiting", std::move(counts)}, {"more", has_more}});
}

// JSON or text; bytes in base64 under the name of their coding.
json::value PlainValue(std::string_view bytes) {
  boost::system::error_code error;
  json::value value = json::parse(json::string_view(bytes.data(), bytes.size()), error);
  if (!error) return value;
  if (IsValidUtf8(bytes)) return json::value(json::string_view(bytes.data(), bytes.size()));
  return json::object{{"base64", absl::Base64Escape(ToAbsl(bytes))}};
}

// Of a change record, where it comes from tells nothing of a person.
json::value MaskedValue(const json::value& value) {
  json::value masked = MaskedJson(value);
  if (value.is_object() && value.as_object().contains("op")) {
    for (const char* const name : {"op", "source", "transaction", "ts_ms"}) {
      if (const json::value* const plain = value.as_object().if_contains(name)) masked.as_object()[name] = *plain;
    }
  }
  return masked;
}

json::object HeadersOf(bus::DeadLetterContent& content, Content how) {
  json::object headers;
  for (const auto& [name, value] : content.headers.view()) {
    const bool is_ours = name.starts_with(bus::kLetterHeaderPrefix) || name.starts_with("daybook.");
    json::value& shown = headers[ReplaceInvalidUtf8(name)];
    if (!value) continue;
    if (is_ours || how == Content::kPlain) {
      shown = ReplaceInvalidUtf8(*value);
    } else {
      shown = name == "ce_type" ? TypeNameOrShape(*value) : ShapeOf(*value);
    }
  }
  return headers;
}

absl::StatusOr<http::Response> ShowOne(const std::vector<bus::DeadLetterBox*>& boxes, std::string_view id,
                                       Content how) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<bus::DeadLetterEntry> all, ListAll(boxes));
  const auto entry = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == id; });
  absl::StatusOr<bus::DeadLetterContent> content = bus::NoSuchLetter(id);
  for (bus::DeadLetterBox* const box : boxes) {
    content = box->Read(id);
    if (!absl::IsNotFound(content.status())) break;
  }
  if (!content.ok()) return content.status();
  json::object shown =
      entry == all.end() ? json::object{{"id", json::string_view(id.data(), id.size())}} : EntryJson(*entry);
  const std::string type(cloudevents::FindHeader(content->headers.view(), "ce_type").value_or(""));
  json::value value = nullptr;
  if (content->value) {
    value = PlainValue(JsonOfMessage(type, *content->value).value_or(*content->value));
  }
  const json::value key = content->key ? PlainValue(*content->key) : json::value(nullptr);
  shown["key"] = how == Content::kPlain ? key : MaskedJson(key);
  shown["headers"] = HeadersOf(*content, how);
  shown["value"] = how == Content::kPlain ? value : MaskedValue(value);
  shown["value_bytes"] = content->value ? json::value(content->value->size()) : json::value(nullptr);
  return AnswerWith(shown);
}

using Ids = std::vector<std::string>;
using Decision = std::function<std::vector<absl::Status>(bus::DeadLetterBox& box, const Ids& ids)>;

absl::StatusOr<Decision> Resending(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  const auto how = query.Has("overtaken") ? bus::IfOvertaken::kSendAnyway : bus::IfOvertaken::kRefuse;
  return [how](bus::DeadLetterBox& box, const Ids& ids) { return box.Resend(ids, how); };
}

absl::StatusOr<Decision> Discarding(const http::Request& /*all in the path*/) {
  return [](bus::DeadLetterBox& box, const Ids& ids) { return box.Discard(ids); };
}

// Has each box decide about those that it has. Gives for each letter how it went.
std::vector<absl::Status> Decide(const std::vector<bus::DeadLetterBox*>& boxes, const Ids& ids,
                                 const Decision& decision) {
  std::vector<absl::Status> results;
  for (const std::string& id : ids) results.push_back(bus::NoSuchLetter(id));
  for (bus::DeadLetterBox* const box : boxes) {
    Ids left;
    std::vector<absl::Status*> places;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      if (!absl::IsNotFound(results[i])) continue;
      left.push_back(ids[i]);
      places.push_back(&results[i]);
    }
    if (left.empty()) break;
    std::vector<absl::Status> decided = decision(*box, left);
    for (std::size_t i = 0; i < left.size(); ++i) *places[i] = std::move(decided[i]);
  }
  return results;
}

absl::StatusOr<http::Response> DecideOne(const std::vector<bus::DeadLetterBox*>& boxes, const http::Request& request,
                                         const Decision& decision) {
  DAYBOOK_RETURN_IF_ERROR(Decide(boxes, {std::string(request.PathParam("id"))}, decision).front());
  return AnswerWith(json::object{{"done", true}});
}

absl::StatusOr<Ids> IdsIn(std::string_view body) {
  const absl::Status malformed = absl::InvalidArgumentError(
      absl::StrCat("The body must be {\"letters\": [ID, …]}, with up to ", kLettersAtOnce, " different ids."));
  boost::system::error_code wrong;
  const json::value value = json::parse(json::string_view(body.data(), body.size()), wrong);
  const json::value* const letters = wrong || !value.is_object() ? nullptr : value.as_object().if_contains("letters");
  if (letters == nullptr || !letters->is_array() || letters->as_array().size() > kLettersAtOnce) return malformed;
  Ids ids;
  for (const json::value& id : letters->as_array()) {
    if (!id.is_string()) return malformed;
    ids.emplace_back(id.as_string());
  }
  if (std::set<std::string_view>(ids.begin(), ids.end()).size() < ids.size()) return malformed;
  return ids;
}

absl::StatusOr<http::Response> DecideSeveral(const std::vector<bus::DeadLetterBox*>& boxes,
                                             const http::Request& request, const Decision& decision) {
  DAYBOOK_ASSIGN_OR_RETURN(const Ids ids, IdsIn(request.body()));
  const std::vector<absl::Status> results = Decide(boxes, ids, decision);
  json::array done;
  json::array left;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (results[i].ok()) {
      done.emplace_back(ids[i]);
    } else {
      left.push_back({{"id", ids[i]}, {"error", std::string(ForOperators(results[i]).message())}});
    }
  }
  return AnswerWith(json::object{{"done", std::move(done)}, {"left", std::move(left)}});
}

// The routes, and the thread that they work on.
class DeadLetterPages {
 public:
  explicit DeadLetterPages(std::vector<bus::DeadLetterBox*> boxes)
      : boxes_(std::move(boxes)), requests_(kRequestsMax) {}

  void AddPages(http::Router& router);

 private:
  using Boxes = std::vector<bus::DeadLetterBox*>;

  // What waits for a broker must not hold up an I/O thread.
  template <class Page>
  http::Handler Behind(Page page);

  const Boxes boxes_;
  LongReads requests_;  // one after the other
};

template <class Page>
http::Handler DeadLetterPages::Behind(Page page) {
  return [this, page](http::Request request, http::Responder responder) {
    requests_.Run([this, page, request = std::move(request),
                   responder = std::move(responder)](const absl::Status& admitted) mutable {
      if (!admitted.ok()) return responder.Send(admitted);
      absl::StatusOr<http::Response> answer = page(boxes_, request);
      if (!answer.ok()) return responder.Send(ForOperators(answer.status()));
      responder.Send(*std::move(answer));
    });
  };
}

void DeadLetterPages::AddPages(http::Router& router) {
  router.Add(http::Method::kGet, "/dead-letters", Behind(&ShowList));
  router.Add(http::Method::kGet, "/dead-letters/{id}", Behind([](const Boxes& boxes, const http::Request& request) {
               return ShowOne(boxes, request.PathParam("id"), Content::kMasked);
             }));
  router.Add(http::Method::kGet, "/dead-letters/{id}/plain",
             LocalOnly(Behind([](const Boxes& boxes, const http::Request& request) {
               return ShowOne(boxes, request.PathParam("id"), Content::kPlain);
             })));
  const auto add = [&](std::string_view verb, absl::StatusOr<Decision> (*read)(const http::Request&)) {
    const auto deciding = [read](auto decide) {
      return [read, decide](const Boxes& boxes, const http::Request& request) -> absl::StatusOr<http::Response> {
        DAYBOOK_ASSIGN_OR_RETURN(const Decision decision, read(request));
        return decide(boxes, request, decision);
      };
    };
    router.Add(http::Method::kPost, absl::StrCat("/dead-letters/{id}:", ToAbsl(verb)),
               AdminAction(Behind(deciding(&DecideOne))));
    router.Add(http::Method::kPost, absl::StrCat("/dead-letters:", ToAbsl(verb)),
               AdminAction(Behind(deciding(&DecideSeveral))));
  };
  add("resend", &Resending);
  add("discard", &Discarding);
}

}  // namespace

void AddDeadLetterPages(std::vector<bus::DeadLetterBox*> boxes, Host& host) {
  for (bus::DeadLetterBox* const box : boxes) {
    for (const auto& [place, count] : box->Counts()) {
      host.metrics().AddCallback("dead_letters", "Dead letters that were neither resent nor discarded",
                                 {{"kept_in", place}},
                                 [box, place = place] { return static_cast<double>(box->Counts()[place]); });
    }
  }
  host.Keep(std::make_unique<DeadLetterPages>(std::move(boxes))).AddPages(host.pages());
}

std::map<std::string, std::uint64_t> Host::DeadLetterCounts() const {
  std::map<std::string, std::uint64_t> counts;
  for (const bus::DeadLetterBox* const box : dead_letters_) {
    for (const auto& [place, count] : box->Counts()) counts[place] += count;
  }
  return counts;
}

}  // namespace daybook::app
