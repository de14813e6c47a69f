#ifndef DAYBOOK_MONGO_OUTBOX_SUBJECT_H_
#define DAYBOOK_MONGO_OUTBOX_SUBJECT_H_

#include <string>
#include <string_view>

#include "mongo_outbox/document.h"

namespace mongo_outbox {

// How keys other than strings, integers and ObjectIds are written.
enum class SubjectStyle {
  kJson,   // as libbson's Extended JSON
  kPlain,  // UUIDs and whole numbers in their usual form, and the rest as JSON without spaces
};

// Returns whether the text is short and printable.
bool IsAttribute(std::string_view text);

// Different keys have different texts, also the number 1 and the string "1". The exception is a plain UUID, which
// equals its string.
std::string KeyText(Value key, SubjectStyle style = SubjectStyle::kJson);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_SUBJECT_H_
