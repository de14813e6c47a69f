#include "daybook/erasure/internal/sweep/admin_pages.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/local_only.h"
#include "daybook/app/long_reads.h"
#include "daybook/app/message_json.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace daybook::erasure::internal {
namespace {

constexpr std::size_t kReportLimitMax = 10'000;

absl::StatusOr<ReportFilter> FilterOf(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  ReportFilter filter = {std::string(query.Last("stream").value_or(""))};
  if (!filter.stream.empty() && !StreamId::Parse(filter.stream)) {
    return absl::InvalidArgumentError("The stream must be CATEGORY/KEY, as in account/7.");
  }
  const std::optional<std::string_view> limit = query.Last("limit");
  if (limit &&
      (!absl::SimpleAtoi(ToAbsl(*limit), &filter.limit) || filter.limit == 0 || filter.limit > kReportLimitMax)) {
    return absl::InvalidArgumentError(absl::StrCat("The limit must be a number from 1 to ", kReportLimitMax, "."));
  }
  return filter;
}

http::Response ResponseOf(const v1::ErasureReport& report) {
  std::string json;
  app::AppendJson(report, json);
  return {http::StatusCode::kOk, http::kJson, json + "\n"};
}

// Builds reports on its own thread, because they ask the brokers.
class ReportPage {
 public:
  ReportPage(const Sweeper& sweeper, TrackedLog* log, app::Host& host) : sweeper_(sweeper), log_(log), host_(host) {}

  void Serve(http::Request request, http::Responder responder) {
    reads_.Run(
        [this, request = std::move(request), responder = std::move(responder)](const absl::Status& admitted) mutable {
          if (!admitted.ok()) return responder.Send(admitted);
          const absl::StatusOr<v1::ErasureReport> report = Build(request);
          if (!report.ok()) return responder.Send(app::ForOperators(report.status()));
          responder.Send(ResponseOf(*report));
        });
  }

  // Waits for a running report, which uses other parts of the host.
  void Stop() ABSL_LOCKS_EXCLUDED(mu_) {
    reads_.End();
    const absl::MutexLock lock(&mu_);
    is_stopped_ = true;
  }

 private:
  absl::StatusOr<v1::ErasureReport> Build(const http::Request& request) ABSL_LOCKS_EXCLUDED(mu_) {
    DAYBOOK_ASSIGN_OR_RETURN(const ReportFilter filter, FilterOf(request));
    const absl::MutexLock lock(&mu_);
    if (is_stopped_) return absl::UnavailableError("The service is stopping.");
    if (request.method() == http::Method::kDelete)
      DAYBOOK_RETURN_IF_ERROR(log_->ForgetInstance(std::string(request.PathParam("address"))));
    v1::ErasureReport report;
    sweeper_.Describe(report);
    DAYBOOK_RETURN_IF_ERROR(log_ != nullptr ? log_->Describe(CopiesOfHost(host_), filter, report)
                                            : DescribeErasures(nullptr, nullptr, CopiesOfHost(host_), filter, report));
    return report;
  }

  const Sweeper& sweeper_;
  TrackedLog* const log_;
  app::Host& host_;
  absl::Mutex mu_;
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  app::LongReads reads_;
};

}  // namespace

void AddErasurePages(Sweeper& sweeper, TrackedLog* log, app::Host& host) {
  ReportPage& page = host.Keep(std::make_unique<ReportPage>(sweeper, log, host));
  host.BeforeStop([&page] { page.Stop(); });
  const auto serve_report = [&page](http::Request request, http::Responder responder) {
    page.Serve(std::move(request), std::move(responder));
  };
  const auto show_sweep = [&sweeper](const http::Request& /*request*/) {
    v1::ErasureReport report;
    sweeper.Describe(report);
    return ResponseOf(report);
  };
  const auto request_sweep = [&sweeper, log](const http::Request& /*request*/) -> absl::StatusOr<http::Response> {
    if (log != nullptr) log->IncludePeersInNextSweep();
    DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t sweeps, sweeper.Request());
    return http::Response(http::StatusCode::kOk, http::kJson, absl::StrCat("{\"sweeps\":", sweeps, "}\n"));
  };
  host.pages().Add(http::Method::kGet, "/erasures", app::LocalOnly(serve_report));
  host.pages().Add(http::Method::kGet, "/erasures/sweep", app::LocalOnly(http::Answering(show_sweep)));
  host.pages().Add(http::Method::kPost, "/erasures/sweep",
                   app::LocalOnly(app::AdminAction(http::Answering(request_sweep))));
  if (log == nullptr) return;
  host.pages().Add(http::Method::kDelete, "/erasures/instances/{address}",
                   app::LocalOnly(app::AdminAction(serve_report)));
}

}  // namespace daybook::erasure::internal
