#ifndef DAYBOOK_ARCHIVE_DEAD_LETTERS_H_
#define DAYBOOK_ARCHIVE_DEAD_LETTERS_H_

#include <functional>
#include <memory>

#include "daybook/topics/client.h"

namespace archive {

using RecordStorer = std::function<absl::Status(const daybook::bus::Record&)>;

// Resends the letters to `store`, because their topics belong to the producers, and have other consumers.
std::unique_ptr<daybook::bus::DeadLetterBox> ResendingTo(RecordStorer store,
                                                         std::unique_ptr<daybook::bus::DeadLetterBox> letters);

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_DEAD_LETTERS_H_
