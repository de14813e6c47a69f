#include "daybook/tool/repository/check.h"

#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/repository/restore_plan.h"
#include "daybook/tool/repository/stored_register.h"

namespace daybook::tool {
namespace {

using FaultsByObject = std::map<std::string, absl::Status>;
using Downloaded = absl::StatusOr<std::filesystem::path>;

absl::Status CheckFileObjects(const Repository& repository, const Catalog& catalog, FaultsByObject& faults) {
  std::vector<std::string> objects;
  for (const auto& [object, use] : catalog.files) objects.push_back(object);
  return repository.ForEach(objects, catalog.listing, [&](std::size_t i, const Downloaded& file) {
    const Catalog::FileUse& use = catalog.files.at(objects[i]);
    const absl::Status checked = CheckFileObject(repository, use.file, file);
    if (!checked.ok()) {
      faults[objects[i]] = {checked.code(),
                            absl::StrCat(checked.message(), ". It holds ", use.file.path, " of ", use.last_manifest)};
    }
    return absl::OkStatus();
  });
}

absl::Status CheckSegments(const Repository& repository, const Catalog& catalog, const std::string& chain,
                           FaultsByObject& faults) {
  const std::vector<Segment>& segments = catalog.SegmentsOf(chain);
  std::vector<std::string> objects;
  for (const Segment& segment : segments) objects.push_back(segment.object());
  for (const Segment& lost : catalog.lost_segments) {
    if (lost.chain != chain) continue;
    faults[lost.object()] = absl::DataLossError(repository.PathOf(lost.object()) + " was uploaded, but is missing");
  }
  return repository.ForEach(objects, catalog.listing, [&](std::size_t i, const Downloaded& file) {
    const absl::Status read = segments[i].Read(repository, file).status();
    if (!read.ok()) faults[objects[i]] = read;
    return absl::OkStatus();
  });
}

// A backup may have pruned the oldest objects during the check.
absl::Status ForgetPruned(const Repository& repository, const Catalog& catalog, FaultsByObject& faults) {
  if (faults.empty() || catalog.backups.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Listing now, repository.List());
  if (now.contains(ManifestOf(catalog.backups.front()))) return absl::OkStatus();
  std::erase_if(faults,
                [&](const auto& one) { return catalog.listing.contains(one.first) && !now.contains(one.first); });
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> CheckObjects(const Repository& repository, const Catalog& catalog) {
  std::vector<std::string> texts;
  FaultsByObject faults = catalog.unreadable;
  DAYBOOK_ASSIGN_OR_RETURN(const StoredRegister stored, StoredRegister::Read(repository, catalog.listing));
  faults.insert(stored.damaged().begin(), stored.damaged().end());
  DAYBOOK_RETURN_IF_ERROR(CheckFileObjects(repository, catalog, faults));
  std::set<std::string> chains;
  for (const Span& span : catalog.Spans()) {
    for (const absl::Status& hole : FindHoles(repository, catalog, span)) texts.emplace_back(hole.message());
    chains.insert(span.chain);
  }
  for (const std::string& chain : chains) DAYBOOK_RETURN_IF_ERROR(CheckSegments(repository, catalog, chain, faults));
  DAYBOOK_RETURN_IF_ERROR(ForgetPruned(repository, catalog, faults));
  for (const auto& [object, fault] : faults) {
    if (!absl::IsDataLoss(fault)) return Annotate(fault, "check the connection and the space in TMPDIR");
    texts.emplace_back(fault.message());
  }
  return texts;
}

}  // namespace daybook::tool
