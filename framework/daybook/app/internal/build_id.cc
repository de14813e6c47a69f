#include "daybook/app/internal/build_id.h"

#include <link.h>

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "daybook/base/hash.h"

namespace daybook::app {

namespace {

constexpr std::size_t Padded(std::size_t bytes) { return (bytes + 3) & ~std::size_t{3}; }

// Of the first program header table, which is the program's own.
int FindIn(dl_phdr_info* object, std::size_t /*size*/, void* found) {
  for (int i = 0; i < object->dlpi_phnum; ++i) {
    const ElfW(Phdr) & part = object->dlpi_phdr[i];
    if (part.p_type != PT_NOTE) continue;
    const ElfW(Addr) address = object->dlpi_addr + part.p_vaddr;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): dl_iterate_phdr gives a number
    const auto* const begin = reinterpret_cast<const char*>(address);
    std::string_view notes(begin, part.p_memsz);
    while (notes.size() >= sizeof(ElfW(Nhdr))) {
      ElfW(Nhdr) note;
      std::memcpy(&note, notes.data(), sizeof(note));
      notes.remove_prefix(sizeof(note));
      const std::size_t name_size = Padded(note.n_namesz);
      const std::size_t size = name_size + Padded(note.n_descsz);
      if (size > notes.size()) break;
      if (note.n_type == NT_GNU_BUILD_ID && notes.starts_with("GNU")) {
        *static_cast<std::string*>(found) = ToHex(notes.substr(name_size, note.n_descsz));
        return 1;
      }
      notes.remove_prefix(size);
    }
  }
  return 1;
}

}  // namespace

std::string BuildId() {
  std::string found;
  dl_iterate_phdr(&FindIn, &found);
  return found;
}

}  // namespace daybook::app
