#include "daybook/tool/repository/upload.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/log_rewrite.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/backup_source.h"
#include "daybook/tool/files.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr absl::Duration kResumeWithin = absl::Hours(6 * 24);  // a day before pruning may remove such an object
constexpr std::size_t kNameBytesMax = 60;                      // rclone's encryption makes names longer

// The part of an object's name after its time.
std::string ContentName(const BackedUpFile& file) {
  std::string name = file.path.substr(file.path.size() - std::min(file.path.size(), kNameBytesMax));
  std::ranges::replace_if(
      name, [](char c) { return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '.'; }, '-');
  return absl::StrCat("_", name, "_", file.checksum);
}

// Returns, by ContentName, the objects that no pruning can remove meanwhile: those of the newest backup, and those
// that an interrupted backup has added since.
std::map<std::string, std::string> ReusableObjects(const Catalog& catalog) {
  Timestamp since = FromAbslTime(ToAbslTime(Clock::System().Now()) - kResumeWithin);
  const std::string newest = catalog.backups.empty() ? "" : ManifestOf(catalog.backups.back());
  since = std::max(since, TimeOfObject(newest).value_or(since));
  std::map<std::string, std::string> reusable;
  for (const auto& [object, bytes] : catalog.listing) {
    if (!object.starts_with(kFileObjects) || object.find('_') == std::string::npos) continue;
    const auto use = catalog.files.find(object);
    if (use != catalog.files.end() ? use->second.last_manifest == newest : TimeOfObject(object) > since) {
      reusable[object.substr(object.find('_'))] = object;
    }
  }
  return reusable;
}

absl::Status AsRefusal(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) ? BackupRefusal(status.message()) : status;
}

}  // namespace

Upload::Upload(Repository repository, UploadOptions options, ScratchFolder scratch)
    : repository_(std::move(repository)), options_(std::move(options)), scratch_(std::move(scratch)) {}

absl::StatusOr<std::unique_ptr<Upload>> Upload::Prepare(Repository repository, UploadOptions options) {
  DAYBOOK_ASSIGN_OR_RETURN(ScratchFolder scratch, ScratchFolder::Make());
  std::unique_ptr<Upload> upload(new Upload(std::move(repository), std::move(options), std::move(scratch)));
  // The catalog is read first, so the checkpoint must have everything that it lists.
  DAYBOOK_ASSIGN_OR_RETURN(upload->catalog_, Catalog::Read(upload->repository_));
  DAYBOOK_RETURN_IF_ERROR(upload->catalog_.ReadChainEnds(upload->repository_));
  DAYBOOK_RETURN_IF_ERROR(upload->OpenSource());
  DAYBOOK_RETURN_IF_ERROR(AsRefusal(upload->CheckHistory()));
  const absl::Status consistent =
      CheckIsConsistent(upload->next_, upload->options_.if_inconsistent, "It was not stored.");
  DAYBOOK_RETURN_IF_ERROR(AsRefusal(WithCatchUpError(consistent, upload->catch_up_error_)));
  DAYBOOK_RETURN_IF_ERROR(upload->AddRegister());
  return upload;
}

absl::Status Upload::OpenSource() {
  DAYBOOK_ASSIGN_OR_RETURN(source_, DataSource::Open(options_.service));
  DAYBOOK_ASSIGN_OR_RETURN(catch_up_error_, source_->CatchUp());
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(source_->stores(), options_.service));
  if (repository_.is_folder()) DAYBOOK_RETURN_IF_ERROR(AsRefusal(CheckIsOutside(*source_, repository_.name())));
  if (source_->peer_files() != nullptr) {
    DAYBOOK_RETURN_IF_ERROR(AddPeerFiles(*source_, nullptr, scratch_.path() / "gathered").status());
  }
  DAYBOOK_ASSIGN_OR_RETURN(next_, DescribeSource(*source_, options_.service));
  next_.list.ordered_at = OrderedAt(source_->taken_at(), catalog_.backups);
  while (catalog_.unreadable.contains(manifest())) next_.list.ordered_at = OrderedAt("", {next_});
  const std::optional<store::internal::ChainPlace> place = store::internal::ChainPlace::Parse(
      ReadFile(source_->directory() / store::internal::kChainPlaceFile).value_or(""));
  if (options_.starts_chain && !place)
    return absl::UnavailableError("the service has restarted without --continuous_backup");
  present_ = place.value_or(store::internal::ChainPlace{.time = TimeOf(next_)});
  // Any backup of a chain that is followed becomes its base, so that --full replaces a damaged one.
  const auto has_chain = [this](const FoundBackup& other) {
    return other.list.chain && other.list.chain->chain == present_.chain;
  };
  if (options_.starts_chain || std::ranges::any_of(catalog_.backups, has_chain)) next_.list.chain = place;
  return absl::OkStatus();
}

absl::Status Upload::CheckHistory() {
  DAYBOOK_ASSIGN_OR_RETURN(const SourceKind kind, CheckSource(*source_, options_.service));
  // A manifest that could not be downloaded may be the one that this backup must continue.
  for (const auto& [object, error] : catalog_.unreadable) {
    const bool is_newest = catalog_.backups.empty() || object > ManifestOf(catalog_.backups.back());
    if (absl::IsUnavailable(error) || (is_newest && !absl::IsDataLoss(error))) return error;
  }
  if (catalog_.backups.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckHasBegunTimeline(next_, kind));
  const std::vector<Span> spans = catalog_.Spans();
  DAYBOOK_ASSIGN_OR_RETURN(Succession succession, FindSuccession(next_, spans));
  const bool has_caught_up = IsAdminAddress(options_.service) && catch_up_error_.empty();
  const bool lags = kind == SourceKind::kReplica && !has_caught_up && succession.is_behind;
  if (lags) succession.rival.relation = Rival::Relation::kExplained;
  succession.rival.move = FindMove(next_.list, kind, catalog_.backups.back().list);
  DAYBOOK_RETURN_IF_ERROR(CheckMayAdd(next_, kind, lags ? catalog_.backups : succession.others));
  DAYBOOK_RETURN_IF_ERROR(
      CheckTimelineIsAccepted(next_, catalog_.backups.back(), options_.accept_timeline, repository_.name()));
  return CheckSuccession(std::move(succession));
}

absl::Status Upload::CheckSuccession(Succession succession) {
  DAYBOOK_ASSIGN_OR_RETURN(ruling_,
                           catalog_.conflicts.Rule(next_, succession.rival, options_.supersede, repository_.name()));
  if (ruling_.is_accepted) {
    next_.list.supersedes = std::move(succession.superseded);
    return absl::OkStatus();
  }
  const std::string cause = absl::StrCat(options_.service, " does not continue ", succession.rival_span->Describe(),
                                         " of ", repository_.name(), ". No backup was made");
  // This is no refusal yet, so a follower retries until restores know of the conflict.
  if (const absl::Status put = PutConflictRecords(); !put.ok()) {
    return absl::UnavailableError(absl::StrCat(cause, ", and the conflict could not be recorded: ", put.message()));
  }
  return absl::FailedPreconditionError(absl::StrCat(cause, ". ", ruling_.advice, ". ", kIfRolledBack));
}

// The receipt makes the other side's follower read the conflict, and warn of it.
absl::Status Upload::PutConflictRecords() const {
  for (const auto& [object, text] : ruling_.records) {
    DAYBOOK_RETURN_IF_ERROR(repository_.Put(object, text));
    if (!ruling_.is_accepted) DAYBOOK_RETURN_IF_ERROR(repository_.PutReceipt(object).status());
  }
  return absl::OkStatus();
}

std::string Upload::manifest() const {
  return absl::StrCat(kManifestObjects, FolderOf(next_.list.ordered_at), ".json");
}

std::set<std::string> Upload::known_receipts() const {
  std::set<std::string> receipts = {kReceiptObjects + manifest()};
  for (const auto& [object, bytes] : catalog_.listing) {
    if (object.starts_with(kReceiptObjects)) receipts.insert(object);
  }
  return receipts;
}

absl::Status Upload::PutManifest() const {
  DAYBOOK_RETURN_IF_ERROR(repository_.Put(manifest(), FormatBackupList(next_.list)));
  DAYBOOK_ASSIGN_OR_RETURN(const Listing receipts, repository_.PutReceipt(manifest()));
  std::vector<std::string> older;
  for (const auto& [receipt, bytes] : receipts) {
    if (receipt.starts_with(absl::StrCat(kReceiptObjects, kManifestObjects)) && receipt < kReceiptObjects + manifest())
      older.push_back(receipt);
  }
  repository_.TryToRemove(older);
  return absl::OkStatus();
}

absl::Status Upload::AddRegister() {
  if (!next_.list.logs.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto log, OpenLog(source_->directory() / next_.list.logs.front().folder));
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> path, log->FindNote(store::internal::kRegisterNote));
    next_.list.erasure_register = ReplaceInvalidUtf8(path.value_or(""));
    register_path_ = path.value_or("");
  }
  if (std::string own = OwnRegisterOf(*source_); !own.empty()) register_path_ = std::move(own);
  if (!options_.erasure_register.empty()) register_path_ = options_.erasure_register;
  if (register_path_.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(register_, StoredRegister::Read(repository_, catalog_.listing));
  DAYBOOK_RETURN_IF_ERROR(register_.Add(repository_, register_path_));
  return register_.Compact(repository_);
}

absl::StatusOr<std::map<std::string, fs::path>> Upload::ChooseObjects() {
  std::map<std::string, std::string> reusable;
  std::map<std::string, const BackedUpFile*> known;
  if (options_.reuses_files) reusable = ReusableObjects(catalog_);
  if (options_.reuses_files && !catalog_.backups.empty()) {
    for (const BackedUpFile& file : catalog_.backups.back().list.files) known[file.path] = &file;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<BackedUpFile> letters, CopyDeadLetters(*source_, scratch_.path()));
  next_.list.files.insert(next_.list.files.end(), letters.begin(), letters.end());
  const std::string prefix = kFileObjects + TimeInName(Clock::System().Now());
  Progress progress("checked", next_.list.bytes());
  std::map<std::string, fs::path> added;
  for (BackedUpFile& file : next_.list.files) {
    const fs::path path = (file.checksum.empty() ? source_->directory() : scratch_.path()) / file.path;
    const bool is_table = file.path.ends_with(".sst");
    const auto last = known.find(file.path);
    if (is_table && last != known.end() && last->second->IsSameTableAs(file)) {
      file.checksum = last->second->checksum;
      progress.Add(file.bytes);
    } else if (file.checksum.empty()) {
      DAYBOOK_ASSIGN_OR_RETURN(file.checksum, ChecksumOf(path, progress));
      if (is_table) DAYBOOK_RETURN_IF_ERROR(CheckTable(source_->directory(), file.path, *source_));
    }
    const auto stored = reusable.find(ContentName(file));
    const bool is_stored = stored != reusable.end() && catalog_.listing.at(stored->second) == file.bytes;
    file.object = is_stored ? stored->second : prefix + ContentName(file);
    if (!is_stored) added[file.object] = path;
  }
  return added;
}

absl::StatusOr<Backup> Upload::Finish() {
  DAYBOOK_ASSIGN_OR_RETURN(const auto added, ChooseObjects());
  DAYBOOK_RETURN_IF_ERROR(repository_.Upload(added));
  Listing expected;
  for (const BackedUpFile& file : next_.list.files) expected[file.object] = file.bytes;
  DAYBOOK_ASSIGN_OR_RETURN(const Listing listing, repository_.List());
  DAYBOOK_RETURN_IF_ERROR(repository_.CheckStored(expected, listing));
  // The service may have registered the checkpoint's last erasures only after Prepare.
  if (!register_path_.empty()) DAYBOOK_RETURN_IF_ERROR(register_.Add(repository_, register_path_));
  next_.list.erasures = register_.size();
  // After a step back, two backups at once can get the same name.
  if (listing.contains(manifest()))
    return absl::UnavailableError(repository_.PathOf(manifest()) + " was written meanwhile. Run the command again");
  DAYBOOK_RETURN_IF_ERROR(PutManifest());
  DAYBOOK_RETURN_IF_ERROR(PutConflictRecords());
  Backup made = {.backup = {repository_.PathOf(manifest()), std::move(next_.list), true},
                 .warning = warning(),
                 .note = ruling_.note};
  for (const auto& [object, file] : added) made.copied_bytes += expected.at(object);
  source_.reset();
  return made;
}

}  // namespace daybook::tool
