#include "daybook/app/host.h"

#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/dead_letter_pages.h"
#include "daybook/admin/internal/event_page.h"
#include "daybook/app/internal/startup_probes.h"
#include "daybook/app/internal/status_registry.h"
#include "daybook/app/local_only.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/console/internal/page.h"
#include "daybook/host/internal/restart_watch.h"

namespace daybook::app {

namespace {

// GET shows the log level, PUT with its name sets it until the process ends.
void AddLogLevel(http::Router& router) {
  const auto shown = [] {
    return http::Response(http::StatusCode::kOk, http::kPlainText,
                          absl::StrCat(std::string(LogLevelName(CurrentLogLevel())), "\n"));
  };
  router.Add(http::Method::kGet, "/log_level", http::Answering([shown](const http::Request&) { return shown(); }));
  router.Add(http::Method::kPut, "/log_level",
             AdminAction(http::Answering([shown](const http::Request& request) -> absl::StatusOr<http::Response> {
               const std::string name(absl::StripAsciiWhitespace(ToAbsl(request.body())));
               const std::optional<LogLevel> level = ParseLogLevel(name);
               if (!level) return absl::InvalidArgumentError("The body must be debug, info, warning or error.");
               SetLogLevel(*level);
               return shown();
             })));
}

}  // namespace

Host::Host(observe::BuildInfo build)
    : build_(std::move(build)),
      status_(std::make_unique<internal::StatusRegistry>()),
      probes_(std::make_unique<internal::StartupProbes>(build_)) {
  NoteStartStep("");
}

Host::~Host() { Stop(); }

void Host::AddStore(const std::string& data_dir, store::OpenStore store) {
  data_dir_ = data_dir;
  stores_.push_back(std::move(store));
}

void Host::AddSharedCheck(const std::string& name, std::function<absl::Status()> check) {
  shared_checks_[name].push_back(std::move(check));
  health_.AddCheck(name, [all = shared_checks_[name]] {
    absl::Status first;
    for (const auto& one : all) first.Update(one());  // all of them run, because some track progress between calls
    return first;
  });
}

void Host::AddStatus(std::string_view path, std::function<std::string()> json) {
  status_->AddSerialized(path, std::move(json));
}

absl::Status Host::ServeProbes(const std::string& address) {
  if (admin_ != nullptr) return absl::OkStatus();
  const absl::Status listens = probes_->Listen(address);
  // If the service was started twice, the error about its data directory is the more useful one.
  return absl::IsFailedPrecondition(listens) ? absl::OkStatus() : listens;
}

void Host::NoteStartStep(std::string_view step) {
  if (watch_ != nullptr) return;
  const absl::Status starting =
      absl::UnavailableError(absl::StrCat("the process is starting", step.empty() ? "" : ": ", ToAbsl(step)));
  health_.Set("starting", starting);
  probes_->health().Set("starting", starting);
}

absl::Status Host::ServeAdmin(const std::string& address) {
  if (address.empty()) return absl::OkStatus();
  if (!stores_.empty()) {
    checkpoints_ = std::make_unique<Checkpoints>(data_dir_, stores_);
    for (const internal::DataCopy& copy : copies_) {
      if (copy.update_register) checkpoints_->BeforeCopyingFiles(copy.update_register);
    }
    checkpoints_->AddPages(pages_);
    std::vector<store::OpenStore> shown = stores_;
    for (store::OpenStore& one : shown) {
      if (const auto view = log_views_.find(one.folder); view != log_views_.end()) one.events = view->second;
    }
    AddEventPage(shown, pages_);
  }
  AddDeadLetterPages(dead_letters_, *this);
  AddLogLevel(pages_);
  if (!status_->empty()) http::AddPages(std::vector{status_->Page()}, pages_);
  console::internal::AddConsole({build_.name, build_.version, "", console_pages_}, pages_);
  for (const auto& visit : page_visitors_) visit(pages_);
  DAYBOOK_ASSIGN_OR_RETURN(admin_, probes_->HandOver(address, health_, metrics_, std::move(pages_)));
  return absl::OkStatus();
}

std::string Host::admin_address() const { return admin_ != nullptr ? admin_->address() : probes_->address(); }
std::uint16_t Host::admin_port() const { return admin_ != nullptr ? admin_->port() : 0; }

void Host::NoteStarted() {
  health_.Remove("starting");
  if (watch_ != nullptr) return;
  if (admin_ == nullptr) probes_->Close();  // they would report a start for ever
  watch_ = std::make_unique<HealthWatch>(health_);
  if (!stores_.empty()) {
    AddRestartCheck(std::bind_front(internal::CheckRestartAfterFullDisk, std::cref(health_), data_dir_, stores_));
  }
  restart_watch_ = std::make_unique<internal::RestartWatch>(health_, restart_checks_);
}

void Host::NoteStopping() {
  restart_watch_.reset();
  watch_.reset();  // what the checks refer to ends soon
  health_.Set("stopping", absl::UnavailableError("the process is stopping"));
  for (; !stop_notices_.empty(); stop_notices_.pop_back()) stop_notices_.back()();
}

void Host::Stop() {
  NoteStopping();
  for (; !first_ends_.empty(); first_ends_.pop_back()) first_ends_.back()();
  for (; !ends_.empty(); ends_.pop_back()) ends_.back()();
  admin_.reset();  // its pages refer to the parts
  probes_->Close();
  checkpoints_.reset();
  while (!parts_.empty()) parts_.pop_back();
}

}  // namespace daybook::app
