#include "transfers/views.h"

#include <cstdint>
#include <optional>

namespace transfers {

// A row's version is its ETag, so it must change with the shares too. From this value on, it counts all their events,
// and cannot be mistaken for a revision of the account.
constexpr std::uint64_t kFirstVersionWithShares = 1'000'000'000'000'000;

v1::AccountState Accounts::RowAfter(const daybook::StreamId& stream, daybook::Revision revision,
                                    daybook::ViewWriter& out) {
  const bool is_share = stream.category() == Share::kCategory;
  const std::string key(is_share ? AccountOfShare(stream.key()) : stream.key());
  auto row = out.Get<v1::AccountState>(key).value_or(v1::AccountState());
  row.set_id(key);
  if (row.version() >= kFirstVersionWithShares) {
    row.set_version(row.version() + 1);
  } else {
    row.set_version(is_share ? kFirstVersionWithShares + row.version() + 1 : revision.value());
  }
  return row;
}

}  // namespace transfers
