#include "daybook/projection/internal/versions.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection::internal {

namespace {
constexpr std::string_view kServed = "served";
constexpr std::string_view kRemoved = "removed";
}  // namespace

absl::Status Versions::Declare(std::unique_ptr<Version> newer, std::unique_ptr<Version> older) {
  if (Find(newer->name) != nullptr) {
    return absl::AlreadyExistsError(absl::StrCat(newer->name, " replaces another read model already"));
  }
  Family* family = Find(older->name);
  if (family == nullptr) {
    family = families_.emplace_back(std::make_unique<Family>()).get();
    family->tables->versions.push_back(older->table);
    family->versions.push_back(std::move(older));
  }
  family->versions.insert(family->versions.begin(), std::move(newer));
  family->tables->versions.insert(family->tables->versions.begin(), family->versions.front()->table);
  return absl::OkStatus();
}

absl::Status Versions::Load(bool builds_old) {
  if (empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, models_.OpenTable(kVersionsTable));
  for (const auto& family : families_) {
    if (family->Served().is_external) continue;
    DAYBOOK_RETURN_IF_ERROR(LoadFamily(table, builds_old, *family));
    DAYBOOK_RETURN_IF_ERROR(Store(*family));
  }
  return absl::OkStatus();
}

absl::Status Versions::LoadFamily(store::TableId table, bool builds_old, Family& family) {
  std::optional<std::size_t> served;
  std::optional<std::size_t> oldest_with_data;
  std::vector<std::size_t> without_data;
  for (std::size_t place = 0; place < family.versions.size(); ++place) {
    Version& version = *family.versions[place];
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> mark, models_.Get(table, version.name));
    if (mark == kServed) served = place;
    version.is_removed = mark == kRemoved;
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row,
                             models_.Get(version.table->Get()->id, kCheckpointKey));
    if (row) {
      oldest_with_data = place;
    } else {
      without_data.push_back(place);
    }
  }
  family.served = served.value_or(oldest_with_data.value_or(0));
  for (const std::size_t place : without_data) {
    if (place > family.served && !builds_old) family.versions[place]->is_removed = true;
  }
  family.versions[family.served]->is_removed = false;
  return absl::OkStatus();
}

Versions::Family* Versions::Find(std::string_view name) const {
  for (const auto& family : families_) {
    for (const auto& version : family->versions) {
      if (version->name == name) return family.get();
    }
  }
  return nullptr;
}

std::size_t Versions::PlaceOf(const Family& family, std::string_view name) {
  std::size_t place = 0;
  while (family.versions[place]->name != name) ++place;
  return place;
}

bool Versions::IsIdle(std::string_view name) const {
  const Family* const family = Find(name);
  return family != nullptr && family->Served().name != name;
}

bool Versions::IsRemoved(std::string_view name) const {
  const Family* const family = Find(name);
  return family != nullptr && family->versions[PlaceOf(*family, name)]->is_removed;
}

absl::Status Versions::Store(const Family& family) {
  if (family.Served().is_external) return absl::OkStatus();
  absl::MutexLock lock(&mu_);
  DAYBOOK_ASSIGN_OR_RETURN(const store::TableId table, models_.OpenTable(kVersionsTable));
  store::WriteBatch batch;
  for (const auto& version : family.versions) {
    if (version.get() == &family.Served()) {
      batch.Put(table, version->name, kServed);
    } else if (version->is_removed) {
      batch.Put(table, version->name, kRemoved);
    } else {
      batch.Delete(table, version->name);
    }
  }
  return models_.Write(batch, store::Durability::kSynced);
}

}  // namespace daybook::projection::internal
