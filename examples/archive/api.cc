#include "archive/api.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "archive/index.h"
#include "archive/subject.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/app/pipeline.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace archive {
namespace {

namespace app = daybook::app;
namespace http = daybook::http;

absl::StatusOr<Index::Page> SearchBy(std::string_view raw_query, app::Engine& engine) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(raw_query));
  v1::StartReplay filters;
  for (const auto& [name, value] : query.items()) {
    if (name == "type") {
      filters.add_types(value);
    } else if (name == "subject") {
      filters.add_subjects(value);
    } else if (name == "source") {
      filters.add_sources(value);
    } else if (name != "id" && name != "since" && name != "until" && name != "limit" && name != "page_token") {
      return absl::InvalidArgumentError(
          name + " is unknown. Use id, type, subject, source, since, until, limit or page_token.");
    } else if (query.All(name).size() > 1) {
      return absl::InvalidArgumentError(name + " may be given only once.");
    }
  }
  filters.set_since(std::string(query.Last("since").value_or("")));
  filters.set_until(std::string(query.Last("until").value_or("")));
  std::size_t limit = 0;
  if (!absl::SimpleAtoi(daybook::ToAbsl(query.Last("limit").value_or("100")), &limit) || limit < 1 || limit > 1000) {
    return absl::InvalidArgumentError("limit must be 1 to 1000.");
  }
  DAYBOOK_ASSIGN_OR_RETURN(Selection selection, Selection::Parse(filters));
  if (query.Last("id") == "") return absl::InvalidArgumentError("id must not be empty.");
  selection.id = query.Last("id").value_or("");
  return Index::Search(engine, selection, query.Last("page_token").value_or(""), limit);
}

app::Answer ResponseOf(const absl::StatusOr<Index::Page>& page) {
  if (absl::IsInvalidArgument(page.status()))
    return app::ProblemOfStatus(daybook::WithReason(page.status(), "BAD_PARAMETER"));
  if (!page.ok()) return app::ProblemOfStatus(page.status());
  std::string body = R"({"events":[)";
  for (const CloudEvent& event : page->events) {
    if (body.back() != '[') body += ',';
    event.AppendJson(body);
  }
  const std::string token = page->next_token.empty() ? "null" : app::QuotedJson(page->next_token);
  absl::StrAppend(&body, R"(],"next_page_token":)", token, "}\n");
  return http::Response(http::StatusCode::kOk, http::kJson, std::move(body));
}

void ServeErasure(const app::Pipeline& pipeline, Subject::Keys keys, const app::Caller& caller,
                  const http::Request& request, http::Responder out) {
  absl::StatusOr<app::Write> write = pipeline.ParseWrite(caller, request);
  if (!write.ok()) return app::SendAnswer(out, request.path(), app::ProblemOfStatus(write.status()));
  v1::ErasureRequest body;
  std::vector<daybook::Violation> malformed;
  std::vector<daybook::Violation> missing;
  if (app::ReadJson(request.body(), body, malformed)) {
    if (body.source().empty()) missing.push_back({"/source", "REQUIRED", "Give the source of the events."});
    if (body.subject().empty()) missing.push_back({"/subject", "REQUIRED", "Give the subject of the events."});
  }
  if (!malformed.empty() || !missing.empty()) {
    return app::SendAnswer(out, request.path(), app::ProblemOfBody(std::move(malformed), std::move(missing)));
  }
  write->id = Subject::KeyOf(body.source(), body.subject(), keys);
  write->response_model = Index::kName;
  auto respond = [stream = daybook::StreamId(Subject::kCategory, write->id),
                  out = std::move(out)](const absl::StatusOr<app::WriteResult>& result) mutable {
    const auto accepted = [&] {
      return http::Response(result->visible ? http::StatusCode::kOk : http::StatusCode::kAccepted, http::kJson,
                            absl::StrCat(R"({"stream":")", stream.text(), "\"}\n"));
    };
    app::SendAnswer(out, "/erasures", app::Pipeline::ResponseTo(result, accepted));
  };
  pipeline.Execute<Subject>(caller, v1::Erase(), *std::move(write), std::move(respond));
}

class ApiExtension final : public app::Extension {
 public:
  explicit ApiExtension(std::string service) : service_(std::move(service)) {}

  absl::Status ReadSettings(const app::Settings& settings) override {
    requires_roles_ = RequiresRoles(settings.edges);
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_legacy, HasLegacyEvents(engine.store()));
    if (is_legacy) keys_ = Subject::Keys::kLegacy;
    searches_ = &host.Keep(std::make_unique<app::LongReads>());
    host.AtStop([searches = searches_] { searches->End(); });
    return absl::OkStatus();
  }

  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<daybook::rpc::ServiceEntry>& /*services*/) override {
    const app::Pipeline pipeline(context, {.service = service_});
    auto search = [pipeline, searches = searches_, engine = context.engine](
                      const app::Caller& caller, const http::Request& request, http::Responder out) {
      auto respond = [engine, query = std::string(request.raw_query()),
                      out = std::move(out)](const absl::Status& allowed) mutable {
        app::SendAnswer(out, "/archive",
                        allowed.ok() ? ResponseOf(SearchBy(query, *engine)) : app::ProblemOfStatus(allowed));
      };
      if (!caller.readable.IsAll()) return respond(pipeline.Denied());
      const auto places = pipeline.PlacesOf(request.HeaderAll("Consistency-Token"));
      if (!places.ok()) return respond(places.status());
      pipeline.WhenFresh(Index::kName, *places, app::Pipeline::kTokenWait,
                         [searches, respond = std::move(respond)](const absl::Status& fresh) mutable {
                           if (!fresh.ok()) return respond(fresh);
                           searches->Run(std::move(respond));
                         });
    };
    auto erase = [pipeline, keys = keys_, requires_role = requires_roles_](
                     const app::Caller& caller, const http::Request& request, http::Responder out) {
      if (requires_role && !caller.roles.Contains(kEraseRole)) {
        const absl::Status refusal = absl::PermissionDeniedError(
            absl::StrCat("This request needs the role ", kEraseRole, ", which the caller lacks."));
        return app::SendAnswer(out, request.path(),
                               app::ProblemOfStatus(daybook::WithReason(refusal, "ROLE_REQUIRED")));
      }
      ServeErasure(pipeline, keys, caller, request, std::move(out));
    };
    router.Add(http::Method::kGet, "/archive", pipeline.Admit(search));
    router.Add(http::Method::kPost, "/erasures", pipeline.Admit(erase));
    return absl::OkStatus();
  }

  std::string OpenApiPaths() const override { return DescribeRoutes(requires_roles_ ? kEraseRole : ""); }

 private:
  const std::string service_;
  bool requires_roles_ = false;
  Subject::Keys keys_ = Subject::Keys::kWithoutPartition;
  app::LongReads* searches_ = nullptr;  // owned by the host
};

}  // namespace

bool RequiresRoles(const app::EdgeSettings& edges) {
  return edges.admission.knows_clients() || edges.admission.knows_roles();
}

std::unique_ptr<app::Extension> Api(std::string service) { return std::make_unique<ApiExtension>(std::move(service)); }

}  // namespace archive
