#include "daybook/api/internal/shown_part.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/stored_rows.h"
#include "daybook/api/internal/wire_fields.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/internal/json/wire_json.h"
#include "daybook/app/message_json.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/row_writer.h"
#include "daybook/codec/message_codec.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal {
namespace {

bool ParseBytes(std::string_view bytes, Message& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

const Message* ElementOf(const Message& parent, const FieldDescriptor& field, const std::string& id) {
  const google::protobuf::Reflection& reflection = *parent.GetReflection();
  for (int i = 0; i < reflection.FieldSize(parent, &field); ++i) {
    const Message& element = reflection.GetRepeatedMessage(parent, &field, i);
    if (TextOf(element, "id") == id) return &element;
  }
  return nullptr;
}

}  // namespace

const Message& PrototypeOf(const google::protobuf::Descriptor& type) {
  return *google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type);
}

ShownPart::ShownPart(const ViewPart& view)
    : view_(&view),
      fields_(view.ShownFields()),
      prototype_(fields_.empty() ? view.type : &PrototypeOf(*fields_.back()->message_type())),
      version_field_(view.type->GetDescriptor()->FindFieldByName("version")),
      etag_field_(FindGrpcField(type(), "etag")) {}

absl::StatusOr<ShownPart> ShownPart::Of(const ViewPart& view) {
  const ShownPart part(view);
  const auto refuse = [&](const auto&... why) {
    return absl::InvalidArgumentError(
        absl::StrCat("the route ", view.path, " cannot show ", view.shown_field, ": ", why...));
  };
  if (part.fields_.empty() != view.shown_field.empty())
    return refuse("name a message field of ", view.type->GetTypeName());
  const bool is_view = view.kind == ViewPart::Kind::kOne;
  const FieldDescriptor* const id = part.type().FindFieldByName("id");
  const bool has_id = id != nullptr && !id->is_repeated() && id->message_type() == nullptr;
  if (part.is_element() && (!is_view || !has_id || view.KeyVariables().empty())) {
    return refuse("a repeated field needs a View whose last variable selects an element by its field id");
  }
  if (part.fields_.size() > 1 && !is_view) return refuse("only a View can show a nested field");
  return part;
}

absl::StatusOr<std::string_view> ShownPart::Split(std::string_view stored, Message& row) const {
  const std::optional<std::string_view> own = codec::internal::RowBytesAs(row, stored);
  if (!own) return UnreadableRow(view_->model, row);
  if (!SplitsRows()) {
    if (!ParseBytes(*own, row)) return UnreadableRow(view_->model, row);
    return *own;
  }
  const std::uint64_t shown_tag = static_cast<std::uint64_t>(fields_.front()->number()) << 3U | kWireBytes;
  std::string rest;
  rest.reserve(own->size());
  std::optional<std::string_view> part;
  for (std::string_view wire = *own; !wire.empty();) {
    const char* const begin = wire.data();
    std::uint64_t tag = 0;
    std::string_view value;
    if (!ConsumeWireField(wire, tag, value) || (tag == shown_tag && part)) return UnreadableRow(view_->model, row);
    if (tag == shown_tag) {
      part = value;
      if (view_->kind == ViewPart::Kind::kOne) continue;  // only a list's filter can ask whether it is set
      AppendVarint(rest, tag);
      rest.push_back('\0');
    } else {
      rest.append(begin, wire.data());
    }
  }
  if (!ParseBytes(rest, row)) return UnreadableRow(view_->model, row);
  return part.value_or(std::string_view());
}

absl::StatusOr<std::string> ShownPart::Select(std::string_view outermost, const std::string& element_id) const {
  const std::span<const FieldDescriptor* const> inner = std::span(fields_).subspan(SplitsRows() ? 1 : 0);
  if (inner.empty()) return std::string(outermost);
  const std::unique_ptr<Message> outer(PrototypeOf(*inner.front()->containing_type()).New());
  if (!ParseBytes(outermost, *outer)) return UnreadableRow(view_->model, *view_->type);
  const Message* part = outer.get();
  for (const FieldDescriptor* const field : inner) {
    part =
        field->is_repeated() ? ElementOf(*part, *field, element_id) : &part->GetReflection()->GetMessage(*part, field);
  }
  if (part == nullptr) return absl::NotFoundError("");
  return codec::SerializeDeterministically(*part);
}

absl::StatusOr<std::unique_ptr<Message>> ShownPart::Parse(std::string_view bytes) const {
  std::unique_ptr<Message> message(prototype_->New());
  if (!ParseBytes(bytes, *message)) return UnreadableRow(view_->model, *view_->type);
  return message;
}

absl::Status ShownPart::AppendJson(std::string_view bytes, std::string& out) const {
  if (TryAppendWireJson(type(), bytes, out)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Message> message, Parse(bytes));
  app::AppendJson(*message, out);
  return absl::OkStatus();
}

std::optional<Revision> ShownPart::RevisionOf(const Message& row) const {
  const FieldDescriptor* const field = version_field_;
  if (field == nullptr || field->is_repeated()) return std::nullopt;
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_UINT64) return Revision(row.GetReflection()->GetUInt64(row, field));
  if (field->cpp_type() != FieldDescriptor::CPPTYPE_INT64) return std::nullopt;
  return Revision(static_cast<std::uint64_t>(row.GetReflection()->GetInt64(row, field)));
}

std::string ShownPart::EtagField(Engine& engine, const Message& row, std::optional<Revision> revision) const {
  if (!has_etag() || !revision || etag_field_->type() != FieldDescriptor::TYPE_STRING) return "";
  std::vector<StreamId> streams;  // they matter only after a restore
  if (const std::string id = engine.history().timeline() != 0 ? TextOf(row, "id") : ""; !id.empty()) {
    for (const std::string& category : EngineCore::Of(engine).categories()) streams.emplace_back(category, id);
  }
  std::string wire = WireTagOf(*etag_field_);
  AppendLengthPrefixed(wire, engine.history().TagOf(streams, *revision));
  return wire;
}

}  // namespace daybook::app::internal
