#include "daybook/process/internal/runner/todo_scopes.h"

#include <utility>

#include "daybook/base/strings.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

// todo.h explains the first letters of the keys.

TodoScopes::TodoScopes(std::string category, runtime::Partition& partition, absl::Duration feed_interval)
    : category_(std::move(category)), partition_(partition), feed_interval_(feed_interval) {}

bool TodoScopes::Holds(PartitionId partition, std::string_view process_key) const {
  const absl::StatusOr<PartitionId> owner = partition_.PartitionOf(StreamId(category_, process_key));
  return owner.ok() && *owner == partition;
}

TodoScopes::Scope TodoScopes::ScopeOf(PartitionId partition, std::string_view key, std::string_view value) const {
  const auto local_if = [](bool is_local) { return is_local ? Scope::kLocal : Scope::kShared; };
  switch (key.front()) {
    case 'c':
    case 'd':
    case 'i':
    case 'q':
      return Scope::kLocal;
    case 'e':  // it is put by its event, and deleted by its process
      return local_if(value.empty() ? ReadPlace(key).partition == partition : Holds(partition, ReadProcessKey(value)));
    case 'f':
      return local_if(Unpack(ReadBigEndian64(key.data() + 1)).partition == partition);
    case 'k':
      return local_if(Holds(partition, key.substr(1)));
    case 'x':
      return Scope::kShared;
    default:
      return Scope::kContext;
  }
}

// The rows `f` and `k` hold no work, and events of several partitions may have put them, so they stay.
std::vector<std::string> TodoScopes::PrefixesOf(PartitionId /*partition*/) const {
  std::vector<std::string> prefixes = {"c", "d", "e", "i", "q"};
  if (partition_.parts().size() == 1) prefixes.emplace_back("k");  // a replay would read them
  return prefixes;
}

bool TodoScopes::IsLocalTo(PartitionId partition, std::string_view key, std::string_view value) const {
  switch (key.front()) {
    case 'd':
      return Holds(partition, ReadDeadlineKey(key).process_key);
    case 'e':
      return ReadPlace(key).partition == partition && Holds(partition, ReadProcessKey(value));
    case 'i':
      return !value.empty() && ReadPlace(value).partition == partition;
    case 'k':
      return true;
    default:
      return ReadPlace(key).partition == partition;
  }
}

void TodoScopes::OnLocalRows(PartitionId partition, LocalRows rows) {
  const absl::MutexLock lock(&mu_);
  if (rows == LocalRows::kComplete) {
    complete_.insert(partition);
  } else {
    complete_.erase(partition);
  }
}

bool TodoScopes::HasLocalRows(PartitionId partition) const {
  const absl::MutexLock lock(&mu_);
  return complete_.contains(partition);
}

}  // namespace daybook::process::internal
