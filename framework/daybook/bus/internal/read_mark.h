#ifndef DAYBOOK_BUS_INTERNAL_READ_MARK_H_
#define DAYBOOK_BUS_INTERNAL_READ_MARK_H_

#include "daybook/bus/internal/consumer.h"

namespace daybook::bus::internal {

// Returns a mark with a digest. Readers store it, so its derivation can never change.
ReadMark MarkOf(const Record& record);

// Returns whether the record, which is at the mark's offset, is the one that was read.
bool MatchesMark(const Record& record, const ReadMark& mark);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_READ_MARK_H_
