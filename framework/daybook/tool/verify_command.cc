#include "daybook/tool/verify_command.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/split_streams.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/backup_report.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/repository/check.h"
#include "daybook/tool/repository/recorded_times.h"
#include "daybook/tool/repository/restore.h"
#include "daybook/tool/repository/scratch_folder.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {

namespace {

using Part = store::StoreFault::Part;

constexpr std::size_t kFaultsShown = 100;  // of each store

constexpr char kVerifyUsage[] =
    R"(usage: daybook verify SERVICE [--accept_inconsistent] [--json]

Reads everything that a service has stored, and names what is damaged and what to do. SERVICE is the --admin_address of
a running service, the data directory of a stopped one, a backup, or a repository.

  daybook verify 127.0.0.1:9091
  daybook verify /backup/payees
  daybook verify rclone:vault:payees

It checks the checksums of all files, events and rows, that no position or revision is missing, and that the index leads
to every event. It also checks that the log has the last event that the read models and the directory have recorded, and
that no stream is split between partitions. It changes nothing. The exit code is 0 if everything is sound, and else 1.
A possibly inconsistent backup fails, unless you add --accept_inconsistent.

Of a repository, it prints the times that can be restored, and downloads and checks every object. It then restores the
latest moment below TMPDIR, and checks that data. A repository or a folder fails if it has two histories.

The service's own program can also compare its read models with a rebuild: --verify.
)";

std::string AdviceFor(Part part, const std::string& folder) {
  switch (part) {
    case Part::kLog:
      return "Events or outcomes are damaged, and exist nowhere else. Restore a backup into a new directory (daybook "
             "restore), and keep this one.";
    case Part::kIndex:
      return absl::StrCat("The index can be built again. Stop the service, create the empty file ", folder,
                          "/REBUILD_INDEX in its data directory, and start it.");
    case Part::kSnapshots:
      return "Damaged snapshots do no harm: the service ignores them, and replaces them later.";
    case Part::kTables:
      break;
  }
  if (folder == store::internal::kReadModelsFolder) {
    return "Read models can be built again. Stop the service, move read-models out of its data directory, and start "
           "it. Keep the folder until the new read models are complete.";
  }
  return absl::StrCat("Restore a backup into a new directory. Or stop the process, move ", folder,
                      " out of its data directory, and keep it: the process then reads all changes again.");
}

// What was found in one store.
struct Checked {
  std::string folder;
  store::Verification read;
  std::vector<std::string> faults;  // the first ones
  std::size_t fault_count = 0;
  std::vector<std::string> advice;
};

void Check(const DataSource& source, const StoreFolder& store, Progress& progress, Checked& checked) {
  checked.folder = store.folder == "." ? source.directory().string() : store.folder;
  checked.read.on_read = [&](std::uint64_t bytes) { progress.Add(bytes); };
  checked.read.on_fault = [&](const store::StoreFault& fault) {
    if (++checked.fault_count <= kFaultsShown) {
      checked.faults.push_back(absl::StrReplaceAll(fault.text, {{source.directory().string() + "/", ""}}));
    }
    std::string advice = AdviceFor(fault.part, checked.folder);
    if (std::find(checked.advice.begin(), checked.advice.end(), advice) == checked.advice.end()) {
      checked.advice.push_back(std::move(advice));
    }
  };
  const std::string path = (source.directory() / store.folder).string();
  store.is_log ? store::VerifyEventStore(path, checked.read) : store::VerifyKeyValue(path, checked.read);
}

void PrintChecked(const Checked& checked, const char* if_undamaged, std::ostream& out) {
  out << checked.folder << ": ";
  if (checked.read.events > 0) {
    out << checked.read.events << " events of " << checked.read.streams << " streams, " << checked.read.rows
        << " other rows, ";
  }
  out << (checked.fault_count == 0 ? if_undamaged : "DAMAGED") << "\n";
  for (const std::string& fault : checked.faults) out << "  " << fault << "\n";
  if (checked.fault_count > checked.faults.size()) {
    out << "  and " << checked.fault_count - checked.faults.size() << " more\n";
  }
  for (const std::string& advice : checked.advice) out << "  -> " << advice << "\n";
}

void PrintHistory(const DataSource& source, const store::internal::DirectoryCheck& history, const std::string& advice,
                  std::ostream& out) {
  if (history.conflicts.empty()) {
    for (const std::string& log : source.logs_elsewhere()) out << log << ": not here, as --copies allows\n";
    if (history.models_are_ahead) out << "The read models are ahead of the logs, which catch up from the journal.\n";
    return;
  }
  out << "history: CONFLICT\n";
  for (const std::string& conflict : history.conflicts) out << "  " << conflict << "\n";
  out << "  -> " << advice << ".\n";
}

boost::json::object JsonOf(const Checked& checked) {
  const auto texts = [](const std::vector<std::string>& all) {
    boost::json::array array;
    for (const std::string& text : all) array.emplace_back(ReplaceInvalidUtf8(text));
    return array;
  };
  return {{"folder", checked.folder},       {"events", checked.read.events},   {"streams", checked.read.streams},
          {"rows", checked.read.rows},      {"faults", texts(checked.faults)}, {"fault_count", checked.fault_count},
          {"advice", texts(checked.advice)}};
}

// For a backup: which of its files differ from its list.
absl::StatusOr<std::vector<std::string>> FaultsOfBackup(const std::string& name) {
  const absl::StatusOr<FoundBackup> backup = FindBackup(name);
  if (!backup.ok()) return std::vector<std::string>();
  return CheckBackup(*backup);
}

// Damage is left to the checks of the stores.
store::internal::SplitStreams SplitStreamsIn(const DataSource& source) {
  const auto stored = store::internal::StoredLogs::Open(source.directory());
  const auto read = [&](std::size_t partition) {
    const auto& log = stored.logs[partition].reader;
    return log == nullptr ? nullptr : log->ReadAll(Position(1));
  };
  return store::internal::FindSplitStreams(stored.logs.size(), read).value_or(store::internal::SplitStreams());
}

boost::json::array JsonOf(const store::internal::SplitStreams& splits) {
  boost::json::array all;
  for (const auto& [stream, branches] : splits) {
    boost::json::array each;
    for (const auto& [partition, events] : branches)
      each.push_back(boost::json::object{{"partition", partition}, {"events", events}});
    all.push_back(boost::json::object{{"stream", ReplaceInvalidUtf8(stream)}, {"branches", std::move(each)}});
  }
  return all;
}

// `data` is `name`, or its restored copy. `result` gets more members, and is printed with --json.
absl::Status VerifyData(const Arguments& call, const std::string& data, boost::json::object result, std::ostream& out) {
  const std::string& name = call.words()[0];
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<DataSource> source, DataSource::Open(data));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> files, FaultsOfBackup(data));
  DAYBOOK_ASSIGN_OR_RETURN(const store::internal::DirectoryCheck history, CompareLogs(source->directory()));
  std::size_t faults = files.size();
  if (!call.Has("json")) {
    for (const std::string& file : files) out << file << "\n";
  }
  Progress progress("checked", BytesIn(source->directory()));
  const store::internal::SplitStreams splits = SplitStreamsIn(*source);
  boost::json::array stores;
  for (const StoreFolder& store : source->stores()) {
    Checked checked;
    Check(*source, store, progress, checked);
    faults += checked.fault_count;
    if (!files.empty()) checked.advice.clear();  // it is about the service, whose data may well be sound
    if (call.Has("json")) {
      stores.push_back(JsonOf(checked));
    } else {
      PrintChecked(checked, history.conflicts.empty() && splits.empty() ? "sound" : "no damaged files", out);
    }
  }
  const absl::StatusOr<FoundBackup> backup = FindBackup(data);
  const absl::Status consistent =
      backup.ok() ? CheckIsConsistent(*backup, IfInconsistentIn(call), "No file is damaged.") : absl::OkStatus();
  const std::string advice = backup.ok() ? "Use another backup, and keep this one" : history.advice;
  if (!call.Has("json")) {
    PrintHistory(*source, history, advice, out);
    for (const auto& split : splits) out << store::internal::DescribeSplit(split) << "\n";
  } else {
    boost::json::array damaged(files.begin(), files.end());
    boost::json::array conflicts(history.conflicts.begin(), history.conflicts.end());
    result.insert({{"taken_at", source->taken_at()},
                   {"sound", faults == 0 && history.conflicts.empty() && splits.empty() && consistent.ok()},
                   {"conflicts", std::move(conflicts)},
                   {"split_streams", JsonOf(splits)},
                   {"damaged_files", std::move(damaged)},
                   {"logs_elsewhere", boost::json::value_from(source->logs_elsewhere())},
                   {"stores", std::move(stores)}});
    out << boost::json::serialize(result) << "\n";
  }
  if (faults == 0 && history.conflicts.empty()) {
    if (splits.empty()) return consistent;
    return absl::DataLossError(absl::StrCat(name, " has split streams. ", store::internal::kSplitAdvice));
  }
  if (faults == 0)
    return absl::DataLossError(absl::StrCat(name, " is not sound: ", history.conflicts[0], ". ", advice));
  return absl::DataLossError(
      absl::StrCat(name, " is damaged in ", faults, faults == 1 ? " place" : " places",
                   files.empty() ? "" : ", and cannot be restored. Make a new backup, or use another one"));
}

// Says why a restore does not simply accept the span's times; "" if it does.
std::string ReservationAbout(const Catalog& catalog, const std::vector<Span>& all, const Span& span) {
  if (span.is_superseded) return "is superseded";
  if (catalog.conflicts.Disputing(span.last()) != nullptr) return "is disputed, and needs --span";
  if (IsMisdated(catalog, all, span)) return "was recorded before a clock step";
  for (const Timestamp time : {span.from, span.until}) {
    const std::string doubt = DoubtAbout(catalog, all, span, time);
    if (!doubt.empty()) return "may need --span: " + doubt;
  }
  return "";
}

// Returns the spans that are not superseded.
boost::json::array PrintSpans(const Arguments& call, const Catalog& catalog, std::ostream& out) {
  const std::vector<Span> all = catalog.Spans();
  boost::json::array spans;
  for (const Span& span : all) {
    const std::string from = FormatTimestamp(span.from);
    const std::string until = FormatTimestamp(span.until);
    const std::string reservation = ReservationAbout(catalog, all, span);
    if (!span.is_superseded)
      spans.push_back({{"from", from}, {"until", until}, {"name", span.name()}, {"doubtful", !reservation.empty()}});
    if (call.Has("json")) continue;
    if (!reservation.empty()) {
      out << span.Describe() << " " << reservation << "\n";
    } else {
      out << "covers " << from << (from == until ? "" : " to " + until) << "\n";
    }
  }
  return spans;
}

absl::Status VerifyRepository(const Arguments& call, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Repository repository, Repository::Open(call.words()[0]));
  DAYBOOK_ASSIGN_OR_RETURN(Catalog catalog, Catalog::Read(repository));
  DAYBOOK_RETURN_IF_ERROR(catalog.ReadChainEnds(repository));
  const boost::json::array spans = PrintSpans(call, catalog, out);
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> faults, CheckObjects(repository, catalog));
  if (!faults.empty()) {
    const boost::json::object result = {
        {"spans", spans}, {"sound", false}, {"damaged_files", boost::json::value_from(faults)}};
    out << (call.Has("json") ? boost::json::serialize(result) : absl::StrJoin(faults, "\n")) << "\n";
    return absl::DataLossError(
        absl::StrCat(repository.name(), " is damaged in ", faults.size(), faults.size() == 1 ? " place" : " places",
                     ", first: ", faults.front(),
                     ". Protect the present data with daybook backup --full. The damage is reported until "
                     "--keep_for has removed the backups that it affects"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const ScratchFolder scratch, ScratchFolder::Make());
  const std::filesystem::path data = scratch.path() / "data";
  const absl::StatusOr<Restored> restored = RestoreFromRepository(
      repository, {.erasure_register = scratch.path() / "erasures", .if_inconsistent = IfInconsistentIn(call)}, data);
  if (absl::IsFailedPrecondition(restored.status()) && call.Has("json")) {
    boost::json::array conflicts;
    conflicts.emplace_back(ReplaceInvalidUtf8(std::string(restored.status().message())));
    out << boost::json::serialize(boost::json::object{{"spans", spans}, {"sound", false}, {"conflicts", conflicts}})
        << "\n";
  }
  DAYBOOK_RETURN_IF_ERROR(restored.status());
  return VerifyData(call, data, {{"taken_at", FormatTimestamp(restored->until)}, {"spans", spans}}, out);
}

absl::Status RunVerify(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call,
                           Arguments::Parse("verify", arguments, {"json", "accept_inconsistent"}));
  if (call.words().size() != 1) {
    return absl::InvalidArgumentError("name a service, as in: daybook verify 127.0.0.1:9091");
  }
  const std::string& name = call.words()[0];
  return Repository::IsNamedBy(name) ? VerifyRepository(call, out) : VerifyData(call, name, {}, out);
}

}  // namespace

Subcommand VerifyCommand() { return {"verify", "check all stored data for damage", kVerifyUsage, &RunVerify}; }

}  // namespace daybook::tool
