#include "daybook/admin/internal/process_watch.h"

#include <stop_token>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/admin_access.h"
#include "daybook/http/internal/send_and_wait.h"

namespace daybook::app {

struct ProcessWatch::Impl {
  struct Other {
    std::string address;
    std::unique_ptr<http::Client> client;
    absl::Duration ready_at;  // as ProcessReport
  };

  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu);

  absl::Duration interval;
  std::string status_path;
  std::vector<Other> others;
  mutable absl::Mutex mu;
  std::vector<ProcessReport> reports ABSL_GUARDED_BY(mu);
  std::jthread thread;  // last: it uses all of the above
};

namespace {

ProcessReport ReportOf(const std::string& address, http::Client& client, const std::string& status_path) {
  ProcessReport report;
  report.address = address;
  const absl::StatusOr<http::ClientResponse> readyz = http::internal::SendAndWait(client, {.target = "/readyz"});
  if (!readyz.ok()) {
    report.why = std::string(http::ExplainAdminFailure(address, readyz.status()).message());
    return report;
  }
  report.answers = true;
  report.ready = readyz->status == http::StatusCode::kOk;
  if (!report.ready) {
    const absl::string_view told = absl::StripAsciiWhitespace(readyz->body);
    report.why = std::string(absl::StripPrefix(told, "not ready: "));
  }
  const absl::StatusOr<http::ClientResponse> status = http::internal::SendAndWait(
      client, {.target = status_path, .headers = http::AdminHeaders().value_or(http::HeaderList())});
  if (status.ok() && status->status == http::StatusCode::kOk) report.status = status->body;
  // Without the page, nobody would notice that the process lags.
  if (report.ready && status.ok() &&
      (status->status == http::StatusCode::kUnauthorized || status->status == http::StatusCode::kForbidden)) {
    report.ready = false;
    report.why = absl::StrCat("its admin address ", http::ExplainAdminRefusal(*status));
  }
  return report;
}

}  // namespace

void ProcessWatch::Impl::Run(const std::stop_token& stop) {
  do {
    std::vector<ProcessReport> now;
    now.reserve(others.size());
    for (Other& other : others) {
      now.push_back(ReportOf(other.address, *other.client, status_path));
      if (now.back().ready) other.ready_at = MonotonicNow();
      now.back().ready_at = other.ready_at;
    }
    if (stop.stop_requested()) return;
    absl::MutexLock lock(&mu);
    reports = std::move(now);
  } while (!daybook::internal::WaitForStop(stop, interval));
}

absl::StatusOr<std::unique_ptr<ProcessWatch>> ProcessWatch::Start(ProcessWatchOptions options) {
  auto impl = std::make_unique<Impl>();
  impl->interval = options.interval;
  impl->status_path = options.status_path;
  for (const std::string& address : options.addresses) {
    DAYBOOK_ASSIGN_OR_RETURN(http::ClientOptions client, http::AdminClientOptions(address));
    client.connections_max = 1;
    client.connect_timeout = options.patience;
    client.request_timeout = options.patience;
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<http::Client> started, http::Client::Start(client));
    impl->others.push_back({address, std::move(started), MonotonicNow()});
  }
  std::unique_ptr<ProcessWatch> watch(new ProcessWatch(std::move(impl)));
  watch->impl_->thread = daybook::internal::StartThread(
      "process-watch", [impl = watch->impl_.get()](const std::stop_token& stop) { impl->Run(stop); });
  return watch;
}

ProcessWatch::ProcessWatch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ProcessWatch::~ProcessWatch() {
  impl_->thread.request_stop();
  for (Impl::Other& other : impl_->others) other.client->Stop();  // ends a question that has no answer yet
}

std::vector<ProcessReport> ProcessWatch::reports() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->reports;
}

}  // namespace daybook::app
