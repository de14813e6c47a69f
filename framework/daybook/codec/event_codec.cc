#include "daybook/codec/event_codec.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::codec::internal {

TypeTable::TypeTable(std::vector<std::string> names, Upcasters upcasters)
    : names_(std::move(names)), upcasters_(std::move(upcasters)) {
  for (std::size_t i = 0; i < names_.size(); ++i) {
    DAYBOOK_CHECK(Find(names_[i]) == i,
                  "two alternatives of an event variant have the same message name: " + names_[i]);
  }
  const absl::Status checked = upcasters_.Check(names_);
  DAYBOOK_CHECK(checked.ok(), std::string(checked.message()));
  for (const std::string& name : names_) reshapes_.push_back(upcasters_.FindReshape(name));
}

std::size_t TypeTable::Find(std::string_view type) const {
  // A variant has few alternatives, and their names' lengths tell most of them apart: quicker than to hash the name.
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (names_[i] == type) return i;
  }
  return kUnknown;
}

bool TypeTable::Knows(std::string_view type) const { return Find(type) != kUnknown || upcasters_.Has(type); }

absl::StatusOr<std::vector<Upcasters::Part>> TypeTable::Upcast(std::string_view type, std::string_view data) const {
  if (upcasters_.Has(type)) return upcasters_.Apply(type, data);
  return absl::NotFoundError(
      absl::StrCat("unknown event type ", ToAbsl(type), ": this program has neither the type nor an upcaster for it"));
}

absl::StatusOr<Upcasters::Part> TypeTable::UpcastToOne(std::string_view type, std::string_view data) const {
  if (upcasters_.IsSplit(type)) {
    return absl::FailedPreconditionError(
        absl::StrCat("an upcaster splits or drops ", ToAbsl(type), ": read it with EventCodec::DecodeAll"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<Upcasters::Part> parts, Upcast(type, data));
  return std::move(parts.front());
}

absl::Status TypeTable::Parse(std::size_t index, std::string_view data, google::protobuf::Message& message) const {
  DAYBOOK_RETURN_IF_ERROR(ParseStrictly(data, message));
  if (reshapes_[index] != nullptr) [[unlikely]]
    (*reshapes_[index])(message);
  return absl::OkStatus();
}

Uuid PartIdOf(const Uuid& stored_id, std::uint32_t part) {
  return part == 0 ? stored_id : EventIdOf(CommandId(stored_id), part);
}

}  // namespace daybook::codec::internal
