// rclone supplies the providers, their credentials and encryption. Each call runs it once.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <iostream>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/object_store.h"
#include "daybook/tool/repository/repository.h"
#include "daybook/tool/repository/scratch_folder.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr int kProgramNotFound = 127;
constexpr int kRcloneFolderNotFound = 3;
constexpr std::size_t kRcloneErrorBytesMax = 600;
constexpr absl::Duration kRcloneReport = absl::Seconds(10);
constexpr absl::Duration kExitPoll = absl::Milliseconds(10);

struct Finished {
  int code = 0;
  std::string output;
  std::string errors;
};

absl::Status CannotRunRclone() {
  return absl::UnavailableError(absl::StrCat("cannot run rclone: ", std::generic_category().message(errno)));
}

std::string PathOfDescriptor(int descriptor) { return absl::StrCat("/proc/self/fd/", descriptor); }

// Returns the end of rclone's last report of progress, such as ": 3 MiB / 12 MiB, 25%, 1.5 MiB/s, ETA 6s", or "".
std::string LastProgressIn(const std::string& errors) {
  const std::size_t eta = errors.rfind(", ETA ");
  if (eta == std::string::npos) return "";
  const std::size_t begin = errors.rfind(':', eta) + 1;
  return absl::StrCat(": ", absl::StripAsciiWhitespace(errors.substr(begin, errors.find('\n', eta) - begin)));
}

// Reports a long run on standard error, so that neither a slow link nor a hanging bucket is silent.
absl::StatusOr<int> AwaitExit(pid_t child, const std::string& what, int errors, const std::stop_token& stop) {
  const absl::Duration begun = MonotonicNow();
  absl::Duration report_after = kRcloneReport;
  int status = 0;
  for (pid_t ended = 0; ended != child; ended = waitpid(child, &status, WNOHANG)) {
    if (ended < 0 && errno != EINTR) return CannotRunRclone();
    if (MonotonicNow() - begun > report_after) {
      std::cerr << absl::StrCat(what, " has run for ", absl::FormatDuration(report_after),
                                LastProgressIn(ReadFile(PathOfDescriptor(errors)).value_or("")), "\n");
      report_after += kRcloneReport;
    }
    if (!daybook::internal::WaitForStop(stop, kExitPoll)) continue;
    kill(child, SIGTERM);
    waitpid(child, &status, 0);
    return absl::CancelledError(what + " did not finish in time");
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

// The standard streams are files in memory, so no pipe can block, and no commit reaches the local disk.
absl::StatusOr<Finished> RunToEnd(std::vector<std::string> command, std::string_view input,
                                  const std::stop_token& stop) {
  std::array<int, 3> streams = {-1, -1, -1};
  const absl::Cleanup close_all = [&] {
    for (const int stream : streams) close(stream);
  };
  for (int& stream : streams) {
    stream = memfd_create("rclone", MFD_CLOEXEC);
    if (stream < 0) return CannotRunRclone();
  }
  if (!daybook::internal::WriteAndSync(PathOfDescriptor(streams[0]), O_WRONLY, input)) return CannotRunRclone();
  std::vector<char*> words;
  for (std::string& word : command) words.push_back(word.data());
  words.push_back(nullptr);
  const pid_t child = fork();
  if (child < 0) return CannotRunRclone();
  if (child == 0) {
    for (std::size_t i = 0; i < streams.size(); ++i) dup2(streams[i], static_cast<int>(i));
    execvp(words.front(), words.data());
    _exit(kProgramNotFound);
  }
  Finished finished;
  DAYBOOK_ASSIGN_OR_RETURN(finished.code, AwaitExit(child, absl::StrCat("rclone ", command.at(1)), streams[2], stop));
  DAYBOOK_ASSIGN_OR_RETURN(finished.output, ReadFile(PathOfDescriptor(streams[1])));
  DAYBOOK_ASSIGN_OR_RETURN(finished.errors, ReadFile(PathOfDescriptor(streams[2])));
  return finished;
}

// rclone's last message is its summary. It can have several lines.
std::string LastMessageOf(const std::string& errors) {
  std::string message;
  for (const absl::string_view line : absl::StrSplit(errors, '\n', absl::SkipWhitespace())) {
    if (absl::StrContains(line, ", ETA ")) continue;                                     // progress
    if (absl::ascii_isdigit(static_cast<unsigned char>(line.front()))) message.clear();  // the date of a new one
    absl::StrAppend(&message, message.empty() ? "" : " ", absl::StripAsciiWhitespace(line));
  }
  return message.substr(0, kRcloneErrorBytesMax);
}

// rclone reports damage in the last block of an encrypted object as an unexpected end.
bool ShowsDamage(const std::string& errors) {
  constexpr std::array kSigns = {"failed to authenticate decrypted block",
                                 "not an encrypted file",
                                 "too short to be encrypted",
                                 "truncated block header",
                                 "corrupted on transfer",
                                 "unexpected EOF"};
  return std::ranges::any_of(kSigns, [&](const char* sign) { return absl::StrContains(errors, sign); });
}

// Each line is a size, a space and a name.
absl::StatusOr<Listing> ParseListing(const std::string& output) {
  Listing listing;
  for (const absl::string_view line : absl::StrSplit(output, '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> fields = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (!absl::SimpleAtoi(fields.first, &listing[fields.second])) {
      return absl::UnavailableError(absl::StrCat("rclone lists an object without its size: ", line));
    }
  }
  return listing;
}

class RcloneObjects final : public ObjectStore {
 public:
  RcloneObjects(std::string remote, std::stop_token stop) : remote_(std::move(remote)), stop_(std::move(stop)) {}

  absl::StatusOr<Listing> List() override { return ListWith({"--fast-list"}, ""); }

  absl::StatusOr<Listing> Find(const std::vector<std::string>& names) override {
    return ListWith({"--files-from-raw=-", "--no-traverse"}, Lines(names));
  }

  absl::Status Put(const std::string& name, std::string_view bytes) override {
    const bool is_root = remote_.ends_with(':') || remote_.ends_with('/');
    const std::string object = absl::StrCat(remote_, is_root ? "" : "/", name);
    return Run({"rcat", absl::StrCat("--size=", bytes.size())}, {object}, bytes).status();
  }

  absl::Status Upload(const std::map<std::string, fs::path>& files) override {
    DAYBOOK_ASSIGN_OR_RETURN(const ScratchFolder links, ScratchFolder::Make());
    for (const auto& [name, file] : files) {
      DAYBOOK_RETURN_IF_ERROR(CreateFolders((links.path() / name).parent_path()));
      std::error_code error;
      fs::create_symlink(fs::absolute(file), links.path() / name, error);
      if (error) return absl::UnavailableError(absl::StrCat(links.path().string(), ": ", error.message()));
    }
    return Run({"copy", "--copy-links", "--no-check-dest"}, {links.path().string(), remote_}, "").status();
  }

  absl::Status Download(const std::vector<std::string>& names, const fs::path& into) override {
    return Run({"copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest", "--transfers=16"},
               {remote_, fs::absolute(into).string()}, Lines(names))
        .status();
  }

  absl::Status Remove(const std::vector<std::string>& names) override {
    if (names.empty()) return absl::OkStatus();
    return Run({"delete", "--files-from-raw=-", "--no-traverse"}, {remote_}, Lines(names)).status();
  }

 private:
  static std::string Lines(const std::vector<std::string>& names) { return absl::StrJoin(names, "\n") + "\n"; }

  absl::StatusOr<Listing> ListWith(std::vector<std::string> options, std::string_view input) const {
    options.insert(options.begin(), {"lsf", "--recursive", "--files-only", "--format=sp", "--separator= "});
    const absl::StatusOr<std::string> output = Run(std::move(options), {remote_}, input);
    if (absl::IsNotFound(output.status())) return Listing();
    DAYBOOK_RETURN_IF_ERROR(output.status());
    return ParseListing(*output);
  }

  // Returns the standard output. kNotFound: the bucket or folder does not exist. kDataLoss: as for Download.
  absl::StatusOr<std::string> Run(std::vector<std::string> command, const std::vector<std::string>& paths,
                                  std::string_view input) const {
    const std::string action = command.front();
    command.insert(command.begin(), "rclone");
    // rclone's own limits would hide an outage for many minutes.
    command.insert(command.end(),
                   {"--ask-password=false", "--contimeout=15s", "--timeout=1m", "--retries=2", "--low-level-retries=3",
                    "--stats=3s", "--stats-one-line", "--stats-log-level=NOTICE", "--"});
    command.insert(command.end(), paths.begin(), paths.end());
    DAYBOOK_ASSIGN_OR_RETURN(Finished finished, RunToEnd(std::move(command), input, stop_));
    if (finished.code == 0) return std::move(finished.output);
    if (finished.code == kProgramNotFound) {
      return BackupRefusal(
          "rclone is not on the PATH. Install version 1.60 or later with `apt install rclone`, from conda-forge, or "
          "from https://rclone.org/install/. Then define the remote with `rclone config`");
    }
    const std::string text =
        absl::StrCat("rclone ", action, " failed for ", remote_, ": ", LastMessageOf(finished.errors));
    if (paths.front() == remote_ && action == "copy" && ShowsDamage(finished.errors)) return absl::DataLossError(text);
    return finished.code == kRcloneFolderNotFound ? absl::NotFoundError(text) : absl::UnavailableError(text);
  }

  const std::string remote_;
  const std::stop_token stop_;
};

}  // namespace

std::unique_ptr<ObjectStore> NewRcloneObjects(std::string remote, std::stop_token stop) {
  return std::make_unique<RcloneObjects>(std::move(remote), std::move(stop));
}

}  // namespace daybook::tool
