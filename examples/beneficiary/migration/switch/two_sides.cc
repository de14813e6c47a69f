#include "beneficiary/migration/switch/two_sides.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "beneficiary/migration/switch/internal/json_text.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::switching {

namespace http = daybook::http;
namespace json = boost::json;
using daybook::ToAbsl;
using internal::JsonText;

namespace {

constexpr std::uint64_t kPageSize = 500;
constexpr absl::Duration kPauseFirst = absl::Milliseconds(10);
constexpr absl::Duration kPauseMax = absl::Milliseconds(500);
constexpr char kNoAnswer[] = "no answer";  // the place of a side that does not tell what it has

bool IsThere(const absl::StatusOr<http::ClientResponse>& answer) {
  return answer.ok() && answer->status == http::StatusCode::kOk;
}
bool IsNotThere(const absl::StatusOr<http::ClientResponse>& answer) {
  return answer.ok() && answer->status == http::StatusCode::kNotFound;
}

std::string Said(const absl::StatusOr<http::ClientResponse>& answer) {
  return answer.ok() ? absl::StrCat(http::ToInt(answer->status)) : std::string(answer.status().message());
}

// Whether nothing can be said of single places.
bool IsOfTheWhole(const Difference& difference) { return difference.kind == Difference::Kind::kStatus; }

// One that is left out could be accepted unseen.
SwitchOptions WithAllDifferences(SwitchOptions options) {
  options.comparer.rules.differences_max = std::numeric_limits<std::size_t>::max();
  return options;
}

json::value Parse(const std::string& text) {
  boost::system::error_code error;
  json::value value = json::parse(JsonText(text), error);
  return error ? json::value() : value;
}

}  // namespace

std::string TextMember(const std::string& document, const char* name) {
  const json::value value = Parse(document);
  const json::object* const object = value.if_object();
  const json::value* const member = object == nullptr ? nullptr : object->if_contains(name);
  const json::string* const text = member == nullptr ? nullptr : member->if_string();
  return text == nullptr ? std::string() : std::string(text->data(), text->size());
}

TwoSides::TwoSides(const SwitchOptions& options, const daybook::Clock& clock)
    : options_(WithAllDifferences(options)), clock_(clock) {}

absl::StatusOr<std::unique_ptr<TwoSides>> TwoSides::Start(const SwitchOptions& options, const daybook::Clock& clock) {
  std::unique_ptr<TwoSides> sides(new TwoSides(options, clock));
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    http::ClientOptions client;
    client.address = WriteAddressOf(options, side);
    client.tls = side == Side::kBos ? options.bos.tls : options.daybook.tls;
    client.connections_max = options.compare_connections_max;
    client.body_bytes_max = options.body_bytes_max;
    client.request_timeout = options.compare_timeout;
    DAYBOOK_ASSIGN_OR_RETURN(sides->clients_[static_cast<std::size_t>(side)], http::Client::Start(client));
  }
  return sides;
}

TwoSides::~TwoSides() { Stop(); }

void TwoSides::Stop() {
  if (!stopped_.HasBeenNotified()) stopped_.Notify();
  for (const auto& client : clients_) {
    if (client != nullptr) client->Stop();
  }
}

void TwoSides::Ask(Side side, std::string target, absl::Duration timeout, http::Client::Callback done) {
  http::ClientRequest request;
  request.target = std::move(target);
  request.headers = options_.own_headers;
  request.headers.emplace_back("X-Switch-Purpose", "compare");
  request.timeout = std::clamp(timeout, absl::Milliseconds(1), options_.compare_timeout);
  clients_[static_cast<std::size_t>(side)]->Send(std::move(request), std::move(done));
}

TwoSides::Answer TwoSides::AskAndWait(Side side, std::string target, absl::Duration end) {
  struct Waiting {
    absl::Notification answered;
    Answer answer = absl::UnknownError("no response");
  };
  const auto waiting = std::make_shared<Waiting>();
  Ask(side, std::move(target), end - clock_.Monotonic(), [waiting](Answer answer) {
    waiting->answer = std::move(answer);
    waiting->answered.Notify();
  });
  waiting->answered.WaitForNotification();
  return std::move(waiting->answer);
}

std::vector<Difference> TwoSides::DifferencesOf(const Answers& answers) const {
  if (IsNotThere(answers.bos) && IsNotThere(answers.daybook)) return {};
  for (const Answer* answer : {&answers.bos, &answers.daybook}) {
    if (IsThere(*answer) || IsNotThere(*answer)) continue;
    return {{Difference::Kind::kStatus, kNoAnswer, kNoAnswer, "", Said(answers.bos), Said(answers.daybook)}};
  }
  return Compare(*answers.bos, *answers.daybook, options_.comparer.rules).differences;
}

std::vector<Difference> TwoSides::Settle(const std::function<Answers(absl::Duration)>& ask, absl::Duration patience) {
  const absl::Duration end = clock_.Monotonic() + patience;
  std::vector<Difference> open;
  absl::Duration pause = kPauseFirst;
  for (bool is_first = true;; is_first = false) {
    const Answers answers = ask(end);
    absl::Duration wait = pause;
    for (const Answer* answer : {&answers.bos, &answers.daybook}) {
      if (answer->ok()) wait = std::max(wait, http::RetryAfter(**answer, patience).value_or(wait));
    }
    std::vector<Difference> now = DifferencesOf(answers);
    // A check that its time has cut off says less than the one before.
    const bool is_cut_off = !now.empty() && now.front().place == kNoAnswer && clock_.Monotonic() >= end;
    if (is_cut_off && !is_first) return open;
    const bool counts_all = is_first || std::any_of(open.begin(), open.end(), IsOfTheWhole) ||
                            std::any_of(now.begin(), now.end(), IsOfTheWhole);
    if (!counts_all) {
      std::erase_if(now, [&](const Difference& difference) {
        return std::none_of(open.begin(), open.end(),
                            [&](const Difference& before) { return before.place == difference.place; });
      });
    }
    open = std::move(now);
    if (open.empty() || clock_.Monotonic() + wait >= end || stopped_.WaitForNotificationWithTimeout(wait)) return open;
    pause = std::min(pause * 2, kPauseMax);
  }
}

std::vector<daybook::Violation> TwoSides::Named(const std::string& whose,
                                                const std::vector<Difference>& differences) const {
  std::vector<daybook::Violation> named;
  for (const Difference& difference : differences) {
    const MaskedDifference masked = Mask(difference, options_.comparer.masking);
    const auto value = [](const std::string& text) { return text.empty() ? "nothing" : text; };
    named.push_back({absl::StrCat("/", whose, masked.place.starts_with('/') ? "" : "/", masked.place),
                     std::string(KindName(difference.kind)),
                     absl::StrCat("BOS has ", value(masked.bos), ", Daybook has ", value(masked.daybook))});
  }
  return named;
}

std::vector<daybook::Violation> TwoSides::CompareClient(const std::string& client, absl::Duration patience) {
  std::vector<Difference> found;
  std::uint64_t total = 0;
  for (std::uint64_t page = 1; page == 1 || (page - 1) * kPageSize < total; ++page) {
    const std::string target = absl::StrCat("/client/beneficiaries?client_id=", http::PercentEncode(client),
                                            "&page=", page, "&page_size=", kPageSize);
    const auto ask = [&](absl::Duration end) {
      Answers answers{AskAndWait(Side::kBos, target, end), AskAndWait(Side::kDaybook, target, end)};
      for (const Answer* answer : {&answers.bos, &answers.daybook}) {
        std::uint64_t count = 0;
        if (answer->ok() && absl::SimpleAtoi(ToAbsl((*answer)->Header("X-Total-Count").value_or("")), &count)) {
          total = std::max(total, count);
        }
      }
      return answers;
    };
    const std::vector<Difference> here = Settle(ask, patience);
    found.insert(found.end(), here.begin(), here.end());
  }
  return Named(client, found);
}

std::vector<daybook::Violation> TwoSides::CompareBeneficiary(const std::string& id, absl::Duration patience) {
  std::string whose = absl::StrCat("beneficiary_id=", id);
  const auto ask = [&](absl::Duration end) {
    Answer daybook = AskAndWait(Side::kDaybook, absl::StrCat("/beneficiaries/", id), end);
    // Daybook knows the key that BOS has given to what was created in Daybook.
    const std::string key = IsThere(daybook) ? TextMember(daybook->body, "beneficiary_id") : id;
    if (IsThere(daybook)) whose = absl::StrCat(TextMember(daybook->body, "client_id"), "/beneficiary_id=", key);
    return Answers{AskAndWait(Side::kBos, absl::StrCat("/beneficiaries/", key), end), std::move(daybook)};
  };
  const std::vector<Difference> found = Settle(ask, patience);
  return Named(whose, found);
}

absl::StatusOr<std::vector<std::string>> TwoSides::Clients() {
  std::vector<std::string> clients;
  while (true) {
    const std::string after = clients.empty() ? "" : http::PercentEncode(clients.back());
    DAYBOOK_ASSIGN_OR_RETURN(const http::ClientResponse answer,
                             AskAndWait(Side::kDaybook, absl::StrCat("/clients?after=", after),
                                        clock_.Monotonic() + options_.compare_timeout));
    const json::value page = Parse(answer.body);
    if (answer.status != http::StatusCode::kOk || !page.is_array()) {
      return absl::UnavailableError(absl::StrCat("Daybook did not list its clients: it responded with status ",
                                                 http::ToInt(answer.status), " to GET /clients"));
    }
    if (page.get_array().empty()) return clients;
    for (const json::value& client : page.get_array()) {
      if (!client.is_string()) return absl::DataLossError("Daybook's list of clients is malformed");
      clients.emplace_back(client.get_string().data(), client.get_string().size());
    }
  }
}

}  // namespace beneficiary::switching
