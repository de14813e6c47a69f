#ifndef DAYBOOK_ADMIN_INTERNAL_OUTBOX_LETTERS_H_
#define DAYBOOK_ADMIN_INTERNAL_OUTBOX_LETTERS_H_

#include "daybook/app/engine.h"
#include "daybook/app/host.h"

namespace daybook::app::internal {

// Lets operators resend or discard the refused calls and rejected commands of each outbox. An instance lists the
// letters of the partitions that it stores, and passes a decision on to their leader. The engine outlives the host's
// parts.
void AddOutboxLetters(Engine& engine, Host& host);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_OUTBOX_LETTERS_H_
