#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_LOG_CHECK_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_LOG_CHECK_H_

#include <rocksdb/db.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/rocks_verification.h"

namespace daybook::store::internal {

// Checks the log of an open store, and the index against it.
//
//   LogCheck check(opened, indexed, verification);
//   check.CheckLog();
//   check.CheckIndex();
//
// Thread safety: one thread. The database outlives it.
class LogCheck {
 public:
  // `indexed`: the last position whose event is in the index.
  LogCheck(const OpenDatabase& opened, Position indexed, Verification& verification)
      : opened_(opened), indexed_(indexed), verification_(verification) {}

  void CheckLog();
  void CheckIndex();
  // Whether all events could be read.
  bool has_whole_log() const { return has_whole_log_; }

 private:
  // What the log says about a stream. The sum stands for the places of its indexed revisions.
  struct Stream {
    Revision revision;
    Revision indexed;
    std::uint64_t sum = 0;
  };

  void CheckPage(std::string_view bytes, Position last);
  void CheckEvent(const EventView& event);
  // Reports that nothing can be read from `from` to before the next page, and moves there.
  void PassDamage(Position from, const std::string& why, rocksdb::Iterator& pages);
  void CheckStream(const std::string& name, const Stream& index);
  bool IsUnread(Position position) const;
  void Report(StoreFault::Part part, std::string text);

  const OpenDatabase& opened_;
  const Position indexed_;
  Verification& verification_;
  Position next_{1};
  std::uint32_t left_of_command_ = 0;
  bool has_whole_log_ = true;
  std::vector<std::pair<Position, Position>> unread_;  // from, to
  StringMap<Stream> streams_;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_LOG_CHECK_H_
