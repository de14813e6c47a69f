#include "archive/dead_letters.h"

#include <algorithm>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/topics/client.h"

namespace archive {
namespace {

namespace bus = daybook::bus;

class ResendingBox final : public bus::DeadLetterBox {
 public:
  ResendingBox(RecordStorer store, std::unique_ptr<DeadLetterBox> letters)
      : store_(std::move(store)), letters_(std::move(letters)) {}

  absl::StatusOr<std::vector<bus::DeadLetterEntry>> List() const override { return letters_->List(); }
  std::map<std::string, std::uint64_t> Counts() const override { return letters_->Counts(); }
  bool HasMore() const override { return letters_->HasMore(); }
  absl::StatusOr<bus::DeadLetterContent> Read(std::string_view id) override { return letters_->Read(id); }
  std::vector<absl::Status> Discard(const std::vector<std::string>& ids) override { return letters_->Discard(ids); }
  std::vector<absl::Status> Resend(const std::vector<std::string>& ids, bus::IfOvertaken /*if_overtaken*/) override {
    std::vector<absl::Status> results;
    results.reserve(ids.size());
    for (const std::string& id : ids) results.push_back(Store(id));
    return results;
  }

 private:
  // After a crash between the two writes, the next attempt is a duplicate.
  absl::Status Store(const std::string& id) {
    DAYBOOK_ASSIGN_OR_RETURN(bus::DeadLetterContent letter, Read(id));
    DAYBOOK_RETURN_IF_ERROR(bus::CheckHasContent({.value = letter.value, .headers = letter.headers.view()}));
    DAYBOOK_ASSIGN_OR_RETURN(const auto entries, List());
    const auto entry = std::ranges::find(entries, id, &bus::DeadLetterEntry::id);
    const std::optional<bus::RecordPlace> place = bus::PlaceOfLetter({.headers = letter.headers.view()});
    if (entry == entries.end() || !place) {
      return absl::FailedPreconditionError("the dead letter was handled meanwhile, or does not name its record");
    }
    bus::HeaderList headers;
    for (const bus::Header& header : letter.headers.view()) {
      if (!header.name.starts_with(bus::kLetterHeaderPrefix)) headers.Add(header);
    }
    const absl::Status stored = store_({place->partition.topic, place->partition.partition, place->offset,
                                        entry->set_aside_at, letter.key, letter.value, headers.view()});
    if (absl::IsInvalidArgument(stored)) return absl::FailedPreconditionError(stored.message());
    return stored.ok() ? Discard({id}).front() : stored;
  }

  const RecordStorer store_;
  const std::unique_ptr<DeadLetterBox> letters_;
};

}  // namespace

std::unique_ptr<bus::DeadLetterBox> ResendingTo(RecordStorer store, std::unique_ptr<bus::DeadLetterBox> letters) {
  return std::make_unique<ResendingBox>(std::move(store), std::move(letters));
}

}  // namespace archive
