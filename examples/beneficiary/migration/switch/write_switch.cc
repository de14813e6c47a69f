#include "beneficiary/migration/switch/write_switch.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "beneficiary/migration/switch/internal/forwarding.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::switching {

namespace http = daybook::http;
using Answer = absl::StatusOr<http::ClientResponse>;
using daybook::ToAbsl;

namespace {

// BOS may close a connection that is idle. A write is not sent again when that happens, so that none is used for long.
constexpr absl::Duration kIdleMax = absl::Seconds(1);

// One request on its way.
struct Write {
  http::Responder responder;
  http::ClientRequest request;
  std::string id;                                      // of the beneficiary as the caller knows it; "" = it is created
  std::string key;                                     // what names the attempt, if it has an Idempotency-Key
  WriteGate::Client client;                            // nullopt = nobody has asked yet
  std::optional<http::ClientResponse> not_found = {};  // the answer, if neither side has the beneficiary
  std::string target_at_bos = {};                      // "" = that of the request

  bool reads() const { return request.method == http::Method::kGet; }
};
using SharedWrite = std::shared_ptr<Write>;

// Whether it is a key of BOS, and not an id of Daybook.
bool IsLegacyKey(const std::string& id) {
  return std::all_of(id.begin(), id.end(), [](char c) { return absl::ascii_isdigit(c); });
}

http::Response TryAgain(std::string_view detail) {
  http::Response response(http::StatusCode::kServiceUnavailable, http::kJson,
                          absl::StrCat("{\"detail\":\"", ToAbsl(detail), "\"}"));
  response.AddHeader("Retry-After", "1");
  return response;
}

// What two attempts at the same write have in common.
std::string AttemptOf(const http::Request& request, std::string_view client, std::string_view key,
                      const std::string& identity_header) {
  std::string attempt = absl::StrCat(ToAbsl(http::MethodName(request.method())), " ", ToAbsl(request.path()), " ",
                                     ToAbsl(client), " ", ToAbsl(key));
  const std::string_view caller = request.Header(identity_header).value_or("");
  if (!caller.empty()) absl::StrAppend(&attempt, "\n", ToAbsl(caller));
  return attempt;
}

SharedWrite WriteOf(const http::Request& request, http::Responder responder, const std::string& identity_header) {
  auto write = std::make_shared<Write>(Write{std::move(responder), internal::Forwarded(request), "", "", {}});
  if (request.method() == http::Method::kPost) {
    write->client = TextMember(write->request.body, "client_id");
  } else {
    write->id = std::string(request.PathParam("id"));
  }
  if (request.method() == http::Method::kHead) write->request.method = http::Method::kGet;
  // The answer to a POST is read here.
  std::erase_if(write->request.headers,
                [](const auto& header) { return absl::EqualsIgnoreCase(header.first, "Accept-Encoding"); });
  if (const auto key = request.Header("Idempotency-Key")) {
    write->key = AttemptOf(request, write->client.value_or(""), *key, identity_header);
  }
  return write;
}

// What the answer says has been written. "" = a new beneficiary, perhaps: nobody knows.
std::optional<std::string> WrittenBy(const Write& write, const Answer& answer) {
  if (answer.ok() && http::ToInt(answer->status) >= 400 && http::ToInt(answer->status) < 500) return std::nullopt;
  if (!write.id.empty()) return write.id;
  return answer.ok() ? TextMember(answer->body, "beneficiary_id") : "";
}

WriteResult ResultOf(const Answer& answer) {
  if (internal::Failed(answer)) return {WriteResult::Kind::kFailed, internal::CauseOf(answer)};
  return {http::ToInt(answer->status) >= 400 ? WriteResult::Kind::kRejected : WriteResult::Kind::kSucceeded};
}

// The switch looks up in its own name: if a side refuses it, that is not the caller's mistake, as a malformed id is.
bool HasLookUpFailed(const Answer& answer) {
  if (internal::Failed(answer)) return true;
  const int status = http::ToInt(answer->status);
  return status == 401 || status == 403 || status == 429;
}

}  // namespace

struct WriteSwitch::Impl {
  Impl(const SwitchOptions& given, Parts used) : options(given), parts(std::move(used)) {}

  void Handle(const http::Request& request, http::Responder responder);
  // Sends the write, or has it wait, or finds out first whose it is.
  void Route(const SharedWrite& write);
  void LookUp(const SharedWrite& write);
  void OnFound(const SharedWrite& write, Side asked, const Answer& answer);
  // The side where its client's writes go; nullopt: the client has to be known first.
  std::optional<Side> SideOf(const Write& write) const;
  void Read(const SharedWrite& write);
  void Send(const SharedWrite& write, Side side);
  void OnAnswer(const SharedWrite& write, Side side, Answer answer);

  const SwitchOptions options;
  const Parts parts;
  // By side. They call back into all of the above, so they stop first.
  std::array<std::unique_ptr<http::Client>, 2> clients;
};

void WriteSwitch::Impl::Handle(const http::Request& request, http::Responder responder) {
  Route(WriteOf(request, std::move(responder), options.identity_header));
}

std::optional<Side> WriteSwitch::Impl::SideOf(const Write& write) const {
  const std::shared_ptr<const Modes> modes = parts.modes.Current();
  if (write.client) return ChosenSide(modes->Of(*write.client));
  const Side side = ChosenSide(modes->for_all);
  // BOS has to be asked by its own key.
  const bool is_clear = modes->for_clients.empty() && (side == Side::kDaybook || IsLegacyKey(write.id));
  return is_clear ? std::optional(side) : std::nullopt;
}

// From the side that has the latest writes, or the only one that has the beneficiary yet.
void WriteSwitch::Impl::Read(const SharedWrite& write) {
  const std::optional<Side> side = SideOf(*write);
  if (!side) return LookUp(write);
  Send(write, IsLegacyKey(write->id) ? *side : Side::kDaybook);
}

void WriteSwitch::Impl::Route(const SharedWrite& write) {
  if (write->reads()) return Read(write);
  switch (parts.gate.Enter(write->client, [this, write] { Route(write); })) {
    case WriteGate::Entry::kHeld:
      return;
    case WriteGate::Entry::kNeedsClient:
      return LookUp(write);
    case WriteGate::Entry::kFull:
      return write->responder.Send(TryAgain("Too many writes are held while this client's writes are being moved."));
    case WriteGate::Entry::kOpen:
      break;
  }
  std::optional<Side> side = SideOf(*write);
  if (side && !write->key.empty()) side = parts.retries.SideOf(write->key, *side);
  const bool needs_key_at_bos = side == Side::kBos && !IsLegacyKey(write->id);
  if (side && !needs_key_at_bos) return Send(write, *side);
  parts.gate.Leave(write->client, std::nullopt);
  if (!write->client) return LookUp(write);
  write->responder.Send(write->not_found ? internal::PassedOn(*std::move(write->not_found))
                                         : TryAgain("BOS does not have this beneficiary yet. Try again."));
}

// Daybook is asked first: it answers fast, and knows the ids of both sides.
void WriteSwitch::Impl::LookUp(const SharedWrite& write) {
  parts.sides.Ask(Side::kDaybook, absl::StrCat("/beneficiaries/", http::PercentEncode(write->id)),
                  options.daybook.timeout,
                  [this, write](const Answer& answer) { OnFound(write, Side::kDaybook, answer); });
}

void WriteSwitch::Impl::OnFound(const SharedWrite& write, Side asked, const Answer& answer) {
  if (answer.ok() && answer->status == http::StatusCode::kOk) {
    write->client = TextMember(answer->body, "client_id");
    const std::string key = TextMember(answer->body, "beneficiary_id");
    if (!IsLegacyKey(write->id) && IsLegacyKey(key)) {
      write->id = key;
      write->target_at_bos = absl::StrCat("/beneficiaries/", key);
    }
    return Route(write);
  }
  if (asked == Side::kDaybook && IsLegacyKey(write->id)) {
    return parts.sides.Ask(Side::kBos, absl::StrCat("/beneficiaries/", write->id), options.bos.timeout,
                           [this, write](const Answer& other) { OnFound(write, Side::kBos, other); });
  }
  if (answer.ok() && answer->status == http::StatusCode::kNotFound) {
    // It may be a retry of what has removed it.
    write->client = "";
    write->not_found = *answer;
    return Route(write);
  }
  if (!write->reads() && HasLookUpFailed(answer) && parts.on_result) {
    parts.on_result(asked, {WriteResult::Kind::kFailed,
                            absl::StrCat("looking up the beneficiary's client: ", internal::CauseOf(answer))});
  }
  write->responder.Send(TryAgain("Neither side could identify this beneficiary's client. Try again."));
}

void WriteSwitch::Impl::Send(const SharedWrite& write, Side side) {
  http::ClientRequest request = write->request;
  // Daybook knows a retry by its path, so it always gets the caller's own.
  if (side == Side::kBos && !write->target_at_bos.empty()) request.target = write->target_at_bos;
  clients[static_cast<std::size_t>(side)]->Send(
      std::move(request), [this, write, side](Answer answer) { OnAnswer(write, side, std::move(answer)); });
}

void WriteSwitch::Impl::OnAnswer(const SharedWrite& write, Side side, Answer answer) {
  if (!write->reads()) {
    parts.gate.Leave(write->client, WrittenBy(*write, answer));
    if (parts.on_result) parts.on_result(side, ResultOf(answer));
  }
  if (!answer.ok()) return write->responder.Send(internal::NobodyAnswered(answer.status()));
  http::Response response = internal::PassedOn(*std::move(answer));
  response.AddHeader("X-Answered-By", SideName(side));
  write->responder.Send(std::move(response));
}

WriteSwitch::WriteSwitch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

absl::StatusOr<std::unique_ptr<WriteSwitch>> WriteSwitch::Start(const SwitchOptions& options, Parts parts) {
  auto impl = std::make_unique<Impl>(options, std::move(parts));
  for (const Side side : {Side::kBos, Side::kDaybook}) {
    const SideOptions& of_side = side == Side::kBos ? options.bos : options.daybook;
    http::ClientOptions client;
    client.address = WriteAddressOf(options, side);
    client.tls = of_side.tls;
    client.connections_max = of_side.connections_max;
    client.body_bytes_max = options.body_bytes_max;
    client.request_timeout = options.write_timeout;
    client.idle_timeout = kIdleMax;
    DAYBOOK_ASSIGN_OR_RETURN(impl->clients[static_cast<std::size_t>(side)], http::Client::Start(client));
  }
  return std::unique_ptr<WriteSwitch>(new WriteSwitch(std::move(impl)));
}

WriteSwitch::~WriteSwitch() { Stop(); }

void WriteSwitch::AddRoutes(http::Router& router) {
  const auto handler = [this]() -> http::Handler {
    return [impl = impl_.get()](const http::Request& request, http::Responder responder) {
      impl->Handle(request, std::move(responder));
    };
  };
  router.Add(http::Method::kPost, "/beneficiaries", handler());
  for (const http::Method method : {http::Method::kGet, http::Method::kPatch, http::Method::kDelete}) {
    router.Add(method, "/beneficiaries/{id}", handler());
  }
}

void WriteSwitch::Stop() {
  for (const auto& client : impl_->clients) client->Stop();
}

}  // namespace beneficiary::switching
