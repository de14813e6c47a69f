#include "daybook/erasure/internal/peers/roster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/host_name.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/base/uuid_source.h"
#include "google/protobuf/text_format.h"

namespace daybook::erasure::internal {
namespace {

std::string NewInstanceId() { return UuidSource::System().New(Clock::System().Now()).ToString(); }

std::string WithHostName(const std::string& path) {
  return absl::StrCat(daybook::internal::HostName(), ":", ReplaceInvalidUtf8(path));
}

// Containers can share a host name and a path, and another machine can inherit an address.
bool HaveSameLocation(const RosterEntry& a, const RosterEntry& b) {
  return a.directory() == b.directory() && a.address() == b.address();
}

void MarkForgotten(RosterEntry& entry) {
  if (entry.is_forgotten()) return;
  entry.set_is_forgotten(true);
  entry.set_version(entry.version() + 1);
}

}  // namespace

std::string NameOf(const RosterEntry& instance) {
  return instance.directory().empty() ? instance.address()
                                      : absl::StrCat(instance.address(), " (", instance.directory(), ")");
}

absl::Status Roster::Open(const std::string& data_dir, const std::string& address, Kind kind) {
  const absl::MutexLock lock(&mu_);
  path_ = data_dir + "/instances";
  const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(path_);
  if (!absl::IsNotFound(text.status())) DAYBOOK_RETURN_IF_ERROR(text.status());
  stored_ = text.value_or("");
  v1::InstanceRoster roster;
  if (!google::protobuf::TextFormat::ParseFromString(stored_, &roster)) {
    return absl::DataLossError(path_ + " is damaged. Delete it: the other instances send theirs");
  }
  for (const RosterEntry& entry : roster.instances()) entries_[entry.id()] = entry;
  own_.set_id(roster.own_id().empty() ? NewInstanceId() : roster.own_id());
  own_.set_address(address);
  own_.set_directory(WithHostName(data_dir));
  own_.set_is_partial(kind == Kind::kPartial);
  return text.ok() || own_.is_partial() ? RenewAndStore() : absl::OkStatus();
}

absl::Status Roster::RenewAndStore() {
  RosterEntry& listed = entries_[own_.id()];
  own_.set_version(listed.version());
  if (listed.SerializeAsString() != own_.SerializeAsString()) own_.set_version(listed.version() + 1);
  listed = own_;
  for (auto& [id, entry] : entries_) {
    if (id != own_.id() && HaveSameLocation(entry, own_)) MarkForgotten(entry);
  }
  std::string text;
  google::protobuf::TextFormat::PrintToString(ToMessage(), &text);
  if (text != stored_) DAYBOOK_RETURN_IF_ERROR(daybook::internal::ReplaceFile(path_, text));
  stored_ = std::move(text);
  return absl::OkStatus();
}

absl::Status Roster::Merge(const v1::InstanceRoster& theirs) {
  const auto rank = [](const RosterEntry& entry) { return std::pair(entry.version(), !entry.is_forgotten()); };
  const absl::MutexLock lock(&mu_);
  for (const RosterEntry& entry : theirs.instances()) {
    const bool is_sender = entry.id() == theirs.own_id();
    const bool is_clone = is_sender && entry.id() == own_.id() && entry.address() != own_.address();
    if (is_clone) own_.set_id(NewInstanceId());
    RosterEntry& known = entries_[entry.id()];
    if (is_clone || rank(entry) > rank(known) || (is_sender && rank(entry) == rank(known))) known = entry;
    known.DiscardUnknownFields();  // the text format could not read them back
  }
  return RenewAndStore();
}

absl::Status Roster::Forget(const std::string& id) {
  const absl::MutexLock lock(&mu_);
  MarkForgotten(entries_.at(id));
  return RenewAndStore();
}

v1::InstanceRoster Roster::ToMessage() const {
  v1::InstanceRoster roster;
  roster.set_own_id(own_.id());
  for (const auto& [id, entry] : entries_) *roster.add_instances() = entry;
  return roster;
}

v1::InstanceRoster Roster::Snapshot() const {
  const absl::MutexLock lock(&mu_);
  return ToMessage();
}

std::vector<RosterEntry> Roster::Others() const {
  std::vector<RosterEntry> others;
  const absl::MutexLock lock(&mu_);
  for (const auto& [id, entry] : entries_) {
    if (id != own_.id() && !entry.is_forgotten()) others.push_back(entry);
  }
  return others;
}

bool Roster::has_partial_instance() const {
  const absl::MutexLock lock(&mu_);
  return std::ranges::any_of(entries_,
                             [](const auto& one) { return one.second.is_partial() && !one.second.is_forgotten(); });
}

}  // namespace daybook::erasure::internal
