// rclone supplies the providers, their credentials and encryption. Each call runs it once.
#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cerrno>
#include <csignal>
#include <iostream>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/synchronization/mutex.h"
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

constexpr int kRcloneFolderNotFound = 3;
constexpr std::size_t kRcloneErrorBytesMax = 600;
constexpr absl::Duration kRcloneReport = absl::Seconds(10);
constexpr absl::Duration kExitPoll = absl::Milliseconds(10);

struct Finished {
  int code = 0;
  std::string output;
  std::string errors;
};

absl::Status CannotRunRclone(int error = errno) {
  return absl::UnavailableError(absl::StrCat("cannot run rclone: ", std::generic_category().message(error)));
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

absl::StatusOr<pid_t> SpawnRclone(std::vector<std::string> command, const std::array<int, 3>& streams) {
  std::vector<char*> words;
  for (std::string& word : command) words.push_back(word.data());
  words.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  int error = posix_spawn_file_actions_init(&actions);
  for (std::size_t i = 0; i < streams.size() && error == 0; ++i) {
    error = posix_spawn_file_actions_adddup2(&actions, streams[i], static_cast<int>(i));
  }
  pid_t child = 0;
  if (error == 0) error = posix_spawnp(&child, words.front(), &actions, nullptr, words.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return child;
  if (error != ENOENT && error != EACCES) return CannotRunRclone(error);
  return BackupRefusal(
      "rclone is not on the PATH. Install version 1.60 or later with `apt install rclone`, from conda-forge, or "
      "from https://rclone.org/install/. Then define the remote with `rclone config`");
}

// The standard streams are files in memory, so no pipe can block, and no commit reaches the local disk.
absl::StatusOr<Finished> RunToEnd(const std::vector<std::string>& command, std::string_view input,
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
  DAYBOOK_ASSIGN_OR_RETURN(const pid_t child, SpawnRclone(command, streams));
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

// These words prove nothing after a download: a broken connection looks like damage in the last encrypted block.
bool SuggestsDamage(const std::string& errors) {
  constexpr std::array kSigns = {"failed to authenticate decrypted block",
                                 "not an encrypted file",
                                 "too short to be encrypted",
                                 "truncated block header",
                                 "corrupted on transfer",
                                 "unexpected EOF"};
  return std::ranges::any_of(kSigns, [&](const char* sign) { return absl::StrContains(errors, sign); });
}

// Each line is a size, a space and a name.
absl::StatusOr<Listing> ParseListing(const std::string& output, const std::string& folder) {
  Listing listing;
  for (const absl::string_view line : absl::StrSplit(output, '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> fields = absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (!absl::SimpleAtoi(fields.first, &listing[folder + fields.second])) {
      return absl::UnavailableError(absl::StrCat("rclone lists an object without its size: ", line));
    }
  }
  return listing;
}

struct RemoteFeatures {
  bool can_rename = false;  // like a file system, which also shows unfinished files. A bucket does neither
  std::string crypt;        // the name of the remote that encrypts; "" if there is none
};

absl::StatusOr<RemoteFeatures> ParseRemoteFeatures(const std::string& output) {
  try {
    const boost::json::value all = boost::json::parse(output);
    const std::string name(all.at("Name").as_string());
    const bool encrypts = all.at("String").as_string().starts_with("Encrypted drive");
    return RemoteFeatures{all.at("Features").at("Move").as_bool(), encrypts ? name.substr(0, name.find('{')) : ""};
  } catch (const std::exception& error) {
    return absl::UnavailableError(absl::StrCat("`rclone backend features` has an unknown format: ", error.what()));
  }
}

class RcloneObjects final : public ObjectStore {
 public:
  RcloneObjects(std::string remote, std::stop_token stop) : remote_(std::move(remote)), stop_(std::move(stop)) {}

  absl::StatusOr<Listing> List(const std::string& folder) override { return ListWith({"--fast-list"}, folder, ""); }

  absl::StatusOr<Listing> Find(const std::vector<std::string>& names) override {
    return ListWith({"--files-from-raw=-", "--no-traverse"}, "", Lines(names));
  }

  // Unlike rcat, copyto sends a checksum and retries. It needs a file, which its standard input is.
  absl::Status Put(const std::string& name, std::string_view bytes) override {
    DAYBOOK_ASSIGN_OR_RETURN(const RemoteFeatures remote, Features());
    const std::string first = remote.can_rename && !bytes.empty() ? NewUnfinishedName() : name;
    DAYBOOK_RETURN_IF_ERROR(
        Run({"copyto", "--copy-links", "--no-check-dest"}, {PathOfDescriptor(STDIN_FILENO), PathOf(first)}, bytes)
            .status());
    if (first == name) return absl::OkStatus();
    return Run({"moveto", "--no-check-dest"}, {PathOf(first), PathOf(name)}, "").status();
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
    const absl::Status copied = CopyFromRemote("--transfers=16", names, into, absl::StatusCode::kDataLoss);
    return absl::IsDataLoss(copied) && names.size() == 1 ? DownloadThenDecrypt(names.front(), into) : copied;
  }

  absl::Status Remove(const std::vector<std::string>& names) override {
    if (names.empty()) return absl::OkStatus();
    return Run({"delete", "--files-from-raw=-", "--no-traverse"}, {remote_}, Lines(names)).status();
  }

 private:
  static std::string Lines(const std::vector<std::string>& names) { return absl::StrJoin(names, "\n") + "\n"; }

  std::string PathOf(const std::string& name) const {
    const bool is_root = remote_.ends_with(':') || remote_.ends_with('/');
    return absl::StrCat(remote_, is_root || name.empty() ? "" : "/", name);
  }

  absl::StatusOr<RemoteFeatures> Features() {
    const absl::MutexLock lock(&mu_);
    if (features_) return *features_;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string output, Run({"backend", "features"}, {remote_}, ""));
    DAYBOOK_ASSIGN_OR_RETURN(const RemoteFeatures features, ParseRemoteFeatures(output));
    features_ = features;
    return features;
  }

  // The caller compares its own checksums, so rclone need not.
  absl::Status CopyFromRemote(const char* option, const std::vector<std::string>& names, const fs::path& into,
                              absl::StatusCode if_damage_is_suggested) const {
    return Run({"copy", "--files-from-raw=-", "--no-traverse", "--no-check-dest", "--ignore-checksum", option},
               {remote_, fs::absolute(into).string()}, Lines(names), if_damage_is_suggested)
        .status();
  }

  // Only the first step uses the network, so only the second can find damage.
  absl::Status DownloadThenDecrypt(const std::string& name, const fs::path& into) {
    DAYBOOK_ASSIGN_OR_RETURN(const RemoteFeatures remote, Features());
    if (remote.crypt.empty()) return CopyFromRemote("--transfers=1", {name}, into, absl::StatusCode::kUnavailable);
    DAYBOOK_ASSIGN_OR_RETURN(const ScratchFolder raw, ScratchFolder::Make(fs::absolute(into)));
    DAYBOOK_RETURN_IF_ERROR(
        CopyFromRemote("--crypt-no-data-encryption", {name}, raw.path(), absl::StatusCode::kUnavailable));
    DAYBOOK_RETURN_IF_ERROR(Rename(raw.path() / name, raw.path() / "object.bin"));
    return Run({"copyto", "--crypt-remote=" + raw.path().string(), "--crypt-filename-encryption=off"},
               {remote.crypt + ":object", fs::absolute(into / name).string()}, "", absl::StatusCode::kDataLoss)
        .status();
  }

  absl::StatusOr<Listing> ListWith(std::vector<std::string> options, const std::string& folder,
                                   std::string_view input) const {
    options.insert(options.begin(), {"lsf", "--recursive", "--files-only", "--format=sp", "--separator= "});
    const absl::StatusOr<std::string> output = Run(std::move(options), {PathOf(folder)}, input);
    if (absl::IsNotFound(output.status())) return Listing();
    DAYBOOK_RETURN_IF_ERROR(output.status());
    return ParseListing(*output, folder);
  }

  // Returns the standard output. kNotFound: the bucket or folder does not exist.
  absl::StatusOr<std::string> Run(std::vector<std::string> command, const std::vector<std::string>& paths,
                                  std::string_view input,
                                  absl::StatusCode if_damage_is_suggested = absl::StatusCode::kUnavailable) const {
    const std::string action = command.front();
    command.insert(command.begin(), "rclone");
    // rclone's own limits would hide an outage for many minutes. With several streams, an unfinished file can
    // already have its full size.
    command.insert(command.end(),
                   {"--ask-password=false", "--contimeout=15s", "--timeout=1m", "--retries=2", "--low-level-retries=3",
                    "--multi-thread-streams=0", "--stats=3s", "--stats-one-line", "--stats-log-level=NOTICE", "--"});
    command.insert(command.end(), paths.begin(), paths.end());
    DAYBOOK_ASSIGN_OR_RETURN(Finished finished, RunToEnd(command, input, stop_));
    if (finished.code == 0) return std::move(finished.output);
    const std::string text =
        absl::StrCat("rclone ", action, " failed for ", remote_, ": ", LastMessageOf(finished.errors));
    if (SuggestsDamage(finished.errors)) return absl::Status(if_damage_is_suggested, text);
    return finished.code == kRcloneFolderNotFound ? absl::NotFoundError(text) : absl::UnavailableError(text);
  }

  const std::string remote_;
  const std::stop_token stop_;
  absl::Mutex mu_;
  std::optional<RemoteFeatures> features_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

std::unique_ptr<ObjectStore> NewRcloneObjects(std::string remote, std::stop_token stop) {
  return std::make_unique<RcloneObjects>(std::move(remote), std::move(stop));
}

}  // namespace daybook::tool
