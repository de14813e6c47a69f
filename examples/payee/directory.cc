#include "payee/directory.h"

#include <string>

namespace payee {

void Directory::On(const daybook::Recorded<v1::Registered>& recorded, daybook::ViewWriter& out) {
  v1::Entry entry;
  entry.set_id(std::string(recorded.stream.key()));
  entry.set_name(recorded.event.name());
  entry.set_version(recorded.revision.value());
  out.Put(recorded.stream.key(), entry);
}

void Directory::On(const daybook::Recorded<v1::Suspended>& recorded, daybook::ViewWriter& out) {
  out.Update<v1::Entry>(recorded.stream.key(), [&](v1::Entry& entry) {
    entry.set_suspended_because(recorded.event.reason());
    entry.set_version(recorded.revision.value());
  });
}

}  // namespace payee
