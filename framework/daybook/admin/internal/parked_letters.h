#ifndef DAYBOOK_ADMIN_INTERNAL_PARKED_LETTERS_H_
#define DAYBOOK_ADMIN_INTERNAL_PARKED_LETTERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/projection/projector.h"

namespace daybook::app {

// The events that read models could not apply, as dead letters: one for each key of a read model, with all events that
// are parked under it. To send it back is to apply them again in order. To discard it is to drop them: the read model
// never shows them.
//
//   host.AddDeadLetters(host.Keep(std::make_unique<ParkedLetters>(runner)));
//
// A letter whose first event fails again stays as it is. If some events were applied, it continues under another id.
// Thread safety: as bus::DeadLetterBox. The runner outlives this object.
class ParkedLetters final : public bus::DeadLetterBox {
 public:
  explicit ParkedLetters(projection::ProjectionRunner& runner) : runner_(runner) {}

  absl::StatusOr<std::vector<bus::DeadLetterEntry>> List() const override;
  std::map<std::string, std::uint64_t> Counts() const override;
  absl::StatusOr<bus::DeadLetterContent> Read(std::string_view id) override;
  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, bus::IfOvertaken if_overtaken) override;
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override;

 private:
  struct Letter;

  std::vector<Letter> Letters() const;
  absl::StatusOr<Letter> Find(std::string_view id) const;
  absl::Status Release(const Letter& letter, projection::Unpark how);
  std::vector<absl::Status> ReleaseAll(const std::vector<std::string>& ids, projection::Unpark how);

  projection::ProjectionRunner& runner_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_PARKED_LETTERS_H_
