#ifndef BENEFICIARY_MIGRATION_SWITCH_TESTS_FAKE_SIDE_H_
#define BENEFICIARY_MIGRATION_SWITCH_TESTS_FAKE_SIDE_H_

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "beneficiary/migration/compat/django_query.h"
#include "beneficiary/migration/switch/two_sides.h"
#include "daybook/base/strings.h"
#include "daybook/http/server.h"

namespace beneficiary::switching {

// A service with BOS's API for beneficiaries that have a client and a name. What is written to it reaches its twin at
// once, as long as both follow each other.
class FakeSide {
 public:
  struct Beneficiary {
    std::string client;
    std::string name;
    std::string shown_id = {};  // "" = the one it is stored under
  };

  FakeSide() {
    namespace http = daybook::http;
    http::Router router;
    router.Add(http::Method::kGet, "/client/beneficiaries", http::Answering([this](const http::Request& request) {
                 const auto query = ParseDjangoQuery(request.raw_query());
                 on_read_();
                 return List(std::string(query->Last("client_id").value_or("")));
               }));
    router.Add(http::Method::kGet, "/clients", http::Answering([this](const http::Request& request) {
                 const auto query = ParseDjangoQuery(request.raw_query());
                 return Clients(std::string(query->Last("after").value_or("")));
               }));
    router.Add(http::Method::kGet, "/beneficiaries/{id}", [this](const http::Request& request, http::Responder reader) {
      on_read_();
      absl::MutexLock lock(&mu_);
      if (is_silent_) return silent_.push_back(std::move(reader));
      reader.Send(One(std::string(request.PathParam("id"))));
    });
    const auto write = [this](http::Request request, http::Responder responder) {
      {
        absl::MutexLock lock(&mu_);
        if (hangs_) return held_.emplace_back(std::move(request), std::move(responder)), void();
      }
      responder.Send(Write(request));
    };
    router.Add(http::Method::kPost, "/beneficiaries", write);
    router.Add(http::Method::kPatch, "/beneficiaries/{id}", write);
    router.Add(http::Method::kDelete, "/beneficiaries/{id}", write);
    http::ServerOptions options;
    options.address = "127.0.0.1:0";
    auto started = http::Server::Start(std::move(router), options);
    EXPECT_TRUE(started.ok()) << started.status();
    server_ = *std::move(started);
  }
  ~FakeSide() { Stop(); }

  std::string address() const { return server_->address(); }
  void Stop() { server_.reset(); }
  void SetTwin(FakeSide* twin) { twin_ = twin; }
  void Follow(bool follows) {
    absl::MutexLock lock(&mu_);
    follows_ = follows;
  }

  void Put(const std::string& id, std::optional<Beneficiary> beneficiary) {
    absl::MutexLock lock(&mu_);
    if (beneficiary) {
      rows_[id] = *std::move(beneficiary);
    } else {
      rows_.erase(id);
    }
  }
  std::optional<Beneficiary> Find(const std::string& id) const {
    absl::MutexLock lock(&mu_);
    const auto found = rows_.find(id);
    return found == rows_.end() ? std::nullopt : std::optional(found->second);
  }
  // Whoever asks for a beneficiary gets no answer.
  void BeSilent() {
    absl::MutexLock lock(&mu_);
    is_silent_ = true;
  }
  // Before the first request.
  void OnRead(std::function<void()> call) { on_read_ = std::move(call); }
  // Writes get no answer until Resume.
  void Hang() {
    absl::MutexLock lock(&mu_);
    hangs_ = true;
  }
  void Resume() {
    std::vector<std::pair<daybook::http::Request, daybook::http::Responder>> held;
    {
      absl::MutexLock lock(&mu_);
      hangs_ = false;
      held.swap(held_);
    }
    for (auto& [request, responder] : held) responder.Send(Write(request));
  }
  std::size_t hanging() const {
    absl::MutexLock lock(&mu_);
    return held_.size();
  }
  // "PATCH /beneficiaries/12", in the order in which they were carried out.
  std::vector<std::string> written() const {
    absl::MutexLock lock(&mu_);
    return written_;
  }

 private:
  using Response = daybook::http::Response;
  using StatusCode = daybook::http::StatusCode;

  static Response NotFound() {
    return Response(StatusCode::kNotFound, daybook::http::kJson, R"({"detail":"No Beneficiary matches."})");
  }
  static std::string Render(const std::string& id, const Beneficiary& one) {
    return absl::StrCat(R"({"beneficiary_id":")", one.shown_id.empty() ? id : one.shown_id, R"(","client_id":")",
                        one.client, R"(","name":")", one.name, R"("})");
  }
  Response One(const std::string& id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    const auto found = rows_.find(id);
    if (found == rows_.end()) return NotFound();
    return Response(StatusCode::kOk, daybook::http::kJson, Render(id, found->second));
  }
  Response List(const std::string& client) const {
    absl::MutexLock lock(&mu_);
    std::string body;
    int count = 0;
    for (const auto& [id, one] : rows_) {
      if (one.client == client) absl::StrAppend(&body, count++ > 0 ? "," : "", Render(id, one));
    }
    Response response(StatusCode::kOk, daybook::http::kJson, absl::StrCat("[", body, "]"));
    response.AddHeader("X-Total-Count", std::to_string(count));
    return response;
  }
  Response Clients(const std::string& after) const {
    absl::MutexLock lock(&mu_);
    std::set<std::string> clients;
    for (const auto& [id, one] : rows_) clients.insert(one.client);
    const auto next = clients.upper_bound(after);  // one at a time
    return Response(StatusCode::kOk, daybook::http::kJson,
                    next == clients.end() ? "[]" : absl::StrCat("[\"", *next, "\"]"));
  }
  Response Write(const daybook::http::Request& request) {
    std::string id;
    std::optional<Beneficiary> now;
    bool follows = false;
    {
      absl::MutexLock lock(&mu_);
      written_.push_back(
          absl::StrCat(daybook::ToAbsl(MethodName(request.method())), " ", daybook::ToAbsl(request.path())));
      const std::string body(request.body());
      if (request.method() == daybook::http::Method::kPost) {
        id = std::to_string(++last_id_);
        now = Beneficiary{TextMember(body, "client_id"), TextMember(body, "name")};
      } else {
        id = std::string(request.PathParam("id"));
        const auto found = rows_.find(id);
        if (found == rows_.end()) return NotFound();
        if (request.method() == daybook::http::Method::kPatch) {
          now = found->second;
          now->name = TextMember(body, "name");
        }
      }
      if (now) rows_[id] = *now;
      if (!now) rows_.erase(id);
      follows = follows_;
    }
    if (follows && twin_ != nullptr) twin_->Put(id, now);
    if (!now) return Response(StatusCode::kNoContent);
    return Response(StatusCode::kOk, daybook::http::kJson, Render(id, *now));
  }

  FakeSide* twin_ = nullptr;
  mutable absl::Mutex mu_;
  std::map<std::string, Beneficiary> rows_ ABSL_GUARDED_BY(mu_);
  int last_id_ ABSL_GUARDED_BY(mu_) = 1000;
  bool follows_ ABSL_GUARDED_BY(mu_) = true;
  bool hangs_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<std::pair<daybook::http::Request, daybook::http::Responder>> held_ ABSL_GUARDED_BY(mu_);
  bool is_silent_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<daybook::http::Responder> silent_ ABSL_GUARDED_BY(mu_);
  std::vector<std::string> written_ ABSL_GUARDED_BY(mu_);
  std::function<void()> on_read_ = [] {};
  std::unique_ptr<daybook::http::Server> server_;
};

}  // namespace beneficiary::switching

#endif  // BENEFICIARY_MIGRATION_SWITCH_TESTS_FAKE_SIDE_H_
