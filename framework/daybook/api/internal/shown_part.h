#ifndef DAYBOOK_API_INTERNAL_SHOWN_PART_H_
#define DAYBOOK_API_INTERNAL_SHOWN_PART_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"

namespace daybook::app::internal {

// What a view or a list sends of its rows: all of each, or the part that App::Showing names. A part is sent from its
// stored bytes, so only the rest of its row is parsed.
//
// Thread safety: a value type. The view outlives it.
class ShownPart {
 public:
  // kInvalidArgument: the view cannot show what it names.
  static absl::StatusOr<ShownPart> Of(const ViewPart& view);

  bool is_whole_row() const { return fields_.empty(); }
  bool is_element() const { return !fields_.empty() && fields_.back()->is_repeated(); }

  // Returns the type of a view's response, or of a list's items.
  const google::protobuf::Descriptor& type() const { return *prototype_->GetDescriptor(); }

  // Replaces the content of `row`, whose outermost shown field may then be empty or absent. Returns the bytes of that
  // field, or of the whole row, inside `stored`. Fails with UnreadableRow.
  absl::StatusOr<std::string_view> Split(std::string_view stored, Message& row) const;

  // Takes those bytes, and returns the bytes of the innermost field or of its element. kNotFound: no such element.
  absl::StatusOr<std::string> Select(std::string_view outermost, const std::string& element_id) const;

  // These take the shown bytes. They fail with UnreadableRow.
  absl::Status AppendJson(std::string_view bytes, std::string& out) const;
  absl::StatusOr<std::unique_ptr<Message>> Parse(std::string_view bytes) const;

  // Returns the field `etag` of the shown type in wire format; "" unless it has such a grpc_only field.
  std::string EtagField(Engine& engine, const Message& row, std::optional<Revision> revision) const;
  bool has_etag() const { return etag_field_ != nullptr; }

  // Returns the row's field `version`, if it has one.
  std::optional<Revision> RevisionOf(const Message& row) const;

 private:
  explicit ShownPart(const ViewPart& view);

  bool SplitsRows() const { return !fields_.empty() && !fields_.front()->is_repeated(); }

  const ViewPart* view_;
  std::vector<const google::protobuf::FieldDescriptor*> fields_;
  const Message* prototype_;
  const google::protobuf::FieldDescriptor* version_field_;
  const google::protobuf::FieldDescriptor* etag_field_;
};

// Precondition: the type is generated.
const Message& PrototypeOf(const google::protobuf::Descriptor& type);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_SHOWN_PART_H_
