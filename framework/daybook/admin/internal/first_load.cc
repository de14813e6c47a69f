#include "daybook/admin/internal/first_load.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::app {

namespace fs = std::filesystem;

namespace {

// What a writer has written is known here that much later: where a topic ends is heard with the next records.
constexpr absl::Duration kArrives = absl::Seconds(1);
// Who has taken longer to reach what was the end has to reach what is the end now: much may have come meanwhile.
constexpr absl::Duration kSoon = absl::Seconds(5);

absl::Status Unfinished(const std::string& why) { return WithReason(absl::UnavailableError(why), "FIRST_LOAD"); }

std::string WhyNot(const std::vector<ProcessReport>& reports) {
  if (reports.empty()) return "it has not been checked yet";
  const ProcessReport& first = reports.front();
  return absl::StrCat(first.address, first.answers ? " is not ready: " : " does not respond: ", first.why);
}

}  // namespace

absl::StatusOr<std::unique_ptr<FirstLoad>> FirstLoad::Start(const DataDirectory& directory,
                                                            const std::vector<std::string>& writers, EndOf end_of) {
  const std::string mark = (fs::path(directory.path) / "first-load").string();
  std::error_code error;
  const bool has_everything = !directory.is_new && !fs::exists(mark, error);
  if (writers.empty() || has_everything) return std::unique_ptr<FirstLoad>(new FirstLoad(mark, nullptr, {}));
  if (!std::ofstream(mark).good()) return absl::UnavailableError(absl::StrCat(mark, " cannot be written"));
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<ProcessWatch> watch, ProcessWatch::Start({.addresses = writers}));
  return std::unique_ptr<FirstLoad>(new FirstLoad(mark, std::move(watch), std::move(end_of)));
}

absl::Status FirstLoad::Check(std::uint64_t reached, std::uint64_t end, absl::Duration now) {
  std::unique_ptr<ProcessWatch> ends_unlocked;
  absl::MutexLock lock(&mu_);
  if (writers_ == nullptr) return absl::OkStatus();
  const std::vector<ProcessReport> reports = writers_->reports();
  const auto ready = std::find_if(reports.begin(), reports.end(), [](const ProcessReport& one) { return one.ready; });
  if (ready == reports.end()) {
    written_at_.reset();
    target_.reset();
    return Unfinished(
        absl::StrCat("some data may be missing until the process that writes it has finished: ", WhyNot(reports)));
  }
  if (!written_at_) written_at_ = now;
  if (end_of_) end = std::max(end, end_of_(ready->status).value_or(end));
  const auto has_reached = [&](const std::optional<std::uint64_t>& target) {
    return target && reached >= std::min(*target, end);  // an end can shrink
  };
  if (now - *written_at_ >= kArrives && (!target_ || (has_reached(target_) && now - target_at_ > kSoon))) {
    target_ = end;
    target_at_ = now;
  }
  if (!has_reached(target_)) return Unfinished(absl::StrCat("reading the remaining data: ", end - reached, " left"));
  std::error_code error;
  fs::remove(mark_, error);  // if it stays, the next start asks again
  ends_unlocked = std::move(writers_);
  return absl::OkStatus();
}

}  // namespace daybook::app
