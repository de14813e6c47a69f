#ifndef DAYBOOK_CAPTURE_INTERNAL_DEAD_LETTER_FILES_H_
#define DAYBOOK_CAPTURE_INTERNAL_DEAD_LETTER_FILES_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/bus/internal/record.h"

namespace daybook::capture {

// The dead letters that gateways keep in files: data_dir/dead-letters/bos-uk.ndjson. Those that were sent back or
// discarded are named in data_dir/dead-letters/handled, one a line.
//
//   DeadLetterFiles letters(data_dir, {{"bos-uk", [&](const bus::OutgoingRecord& record) {…}}});
//
// Thread safety: as bus::DeadLetterBox.
class DeadLetterFiles final : public bus::DeadLetterBox {
 public:
  struct Source {
    std::string name;  // of its file: "bos-uk"
    // Gives a change record to the gateway again, with headers that say where it was read first.
    std::function<absl::Status(bus::OutgoingRecord record)> resend;
  };

  DeadLetterFiles(const std::string& data_dir, std::vector<Source> sources);
  ~DeadLetterFiles() override;

  absl::StatusOr<std::vector<bus::DeadLetterEntry>> List() const override;
  std::map<std::string, std::uint64_t> Counts() const override;
  absl::StatusOr<bus::DeadLetterContent> Read(std::string_view id) override;
  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, bus::IfOvertaken if_overtaken) override;
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override;

 private:
  absl::Status ResendOne(const std::string& id);

  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_DEAD_LETTER_FILES_H_
