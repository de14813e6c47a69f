#include "daybook/api/internal/rest_bodies.h"

#include <google/protobuf/field_mask.pb.h>

#include <boost/json/value.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/internal/json/canonical_json.h"
#include "daybook/app/internal/json/flat_json.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_plan.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/internal/violations.h"
#include "daybook/codec/internal/update_mask.h"

namespace daybook::app::internal {
namespace {

struct BodyFindings {
  std::vector<Violation> malformed;
  std::vector<Violation> broken_rules;

  bool empty() const { return malformed.empty() && broken_rules.empty(); }
};

// Puts the path's variables into the command's fields. A body may repeat them, but not contradict them.
void FillFromPath(const CommandRoute& route, const http::Request& request, Message& command,
                  std::vector<Violation>& malformed) {
  for (const google::protobuf::FieldDescriptor* const field : route.path_fields) {
    const std::string_view variable = field->name();
    std::string absent;
    std::string in_body;
    std::string in_path;
    AppendJsonValue(route.part->RequestType(), *field, absent);
    AppendJsonValue(command, *field, in_body);
    const bool fits = SetFromText(*field, request.PathParam(variable), command);
    AppendJsonValue(command, *field, in_path);
    if (!fits) {
      malformed.push_back({PointerStep(variable), "WRONG_TYPE", "The field cannot have the value in the path."});
    } else if (in_body != absent && in_body != in_path) {
      malformed.push_back(
          {PointerStep(variable), "NOT_AS_IN_PATH", "The value differs from the one in the path. Omit this field."});
    }
  }
}

// Adds the path of each member of a merge patch (RFC 7396) that ReadMessage has accepted.
void AddMemberPaths(const boost::json::object& patch, const google::protobuf::Descriptor& type,
                    const std::string& prefix, google::protobuf::FieldMask& mask) {
  for (const boost::json::key_value_pair& member : patch) {
    const google::protobuf::FieldDescriptor& field = *FindJsonField(type, {member.key().data(), member.key().size()});
    const std::string path = absl::StrCat(prefix, field.name());
    if (member.value().is_object() && codec::internal::IsPatchedByMember(field)) {
      AddMemberPaths(member.value().get_object(), *field.message_type(), path + ".", mask);
    } else if (path != "update_mask") {
      mask.add_paths(path);
    }
  }
}

// Reads a command. If it has a `mask` that the body leaves empty, the body's members fill it.
void ReadCommandBody(const boost::json::value& body, const google::protobuf::FieldDescriptor* mask, Message& command,
                     std::vector<Violation>& malformed) {
  ReadMessage(body, "", command, malformed);
  if (mask == nullptr || !malformed.empty()) return;
  auto& paths = static_cast<google::protobuf::FieldMask&>(*command.GetReflection()->MutableMessage(&command, mask));
  if (paths.paths().empty()) AddMemberPaths(body.get_object(), *command.GetDescriptor(), "", paths);
}

// Reads a body that is the command itself.
void ReadPlainBody(const CommandRoute& route, const http::Request& request, WriteRequest& write,
                   std::vector<Violation>& malformed) {
  write.command.reset(route.part->type->New());
  const google::protobuf::FieldDescriptor* const mask = PatchMaskOf(*route.part);
  if (const boost::json::value* const parsed = request.parsed_body()) {
    ReadCommandBody(*parsed, mask, *write.command, malformed);
  } else if (!request.body().empty()) {  // a command without fields needs no body
    if (mask == nullptr) {
      ReadJson(request.body(), *write.command, malformed);
    } else if (const std::optional<boost::json::value> body = ParseJson(request.body(), malformed)) {
      ReadCommandBody(*body, mask, *write.command, malformed);
    }
  }
  FillFromPath(route, request, *write.command, malformed);
}

// Reports the members that the options of their fields do not allow. ReadMessage reports everything else.
void CheckMembers(const boost::json::value& value, const google::protobuf::Descriptor& type, WriteKind kind,
                  const std::string& pointer, BodyFindings& found) {
  if (!value.is_object() || IsWellKnown(type)) return;
  for (const boost::json::key_value_pair& member : value.get_object()) {
    const std::string_view name(member.key().data(), member.key().size());
    const FieldDescriptor* const field = FindJsonField(type, name);
    if (field == nullptr || field->is_map()) continue;
    const auto place = [&] { return pointer + PointerStep(name); };
    if (!IsWritable(*field, kind)) {
      daybook::internal::AddViolation(found.malformed, place(), "UNKNOWN_FIELD", "This request cannot set the field.");
    } else if (member.value().is_null() && kind == WriteKind::kUpdate && PatchRefusesNull(*field)) {
      found.broken_rules.push_back({place(), "REQUIRED", "This field always has a value, so null cannot clear it."});
    } else if (field->message_type() != nullptr && member.value().is_array()) {
      const boost::json::array& elements = member.value().get_array();
      for (std::size_t i = 0; i < elements.size(); ++i) {
        CheckMembers(elements[i], *field->message_type(), WriteKind::kCreate, absl::StrCat(place(), "/", i), found);
      }
    } else if (field->message_type() != nullptr) {
      CheckMembers(member.value(), *field->message_type(), kind, place(), found);
    }
  }
}

void ReadOwnDocument(const CommandPart& part, const boost::json::value& document, Message& request,
                     BodyFindings& found) {
  const google::protobuf::Reflection& reflection = *request.GetReflection();
  const FieldDescriptor* const body_field = BodyFieldOf(part);
  Message& body = body_field != nullptr ? *reflection.MutableMessage(&request, body_field) : request;
  ReadMessage(document, "", body, found.malformed);
  const WriteKind kind = part.method == http::Method::kPatch ? WriteKind::kUpdate : WriteKind::kCreate;
  CheckMembers(document, *body.GetDescriptor(), kind, "", found);
  if (const FieldDescriptor* const mask = BodyMaskOf(part); mask != nullptr && found.empty()) {
    AddMemberPaths(document.get_object(), *body.GetDescriptor(), "",
                   static_cast<google::protobuf::FieldMask&>(*reflection.MutableMessage(&request, mask)));
  }
}

// Reads the body of a route with App::From.
void ReadOwnBody(const CommandRoute& route, const http::Request& request, WriteRequest& write, BodyFindings& found) {
  const std::unique_ptr<Message> message(route.part->RequestType().New());
  write.sent = {std::string(http::MethodName(request.method())), std::string(request.path()), ""};
  const boost::json::value* document = request.parsed_body();
  std::optional<boost::json::value> parsed;
  const bool is_blank = request.body().find_first_not_of(" \t\r\n") == std::string_view::npos;
  if (document == nullptr && (!is_blank || BodyFieldOf(*route.part) != nullptr)) {
    parsed = ParseJson(request.body(), found.malformed);
    if (parsed) document = &*parsed;
  }
  if (document != nullptr) {
    ReadOwnDocument(*route.part, *document, *message, found);
    if (!write.head.idempotency_key.empty()) write.sent->content = CanonicalJson(*document);
  }
  FillFromPath(route, request, *message, found.malformed);
  if (!found.empty()) return;
  CommandOr<std::unique_ptr<Message>> command = CommandOfRequest(route, *message);
  if (command) {
    write.command = *std::move(command);
  } else {
    (command.error().code == "REQUIRED" ? found.broken_rules : found.malformed).push_back(command.error());
  }
}

}  // namespace

std::optional<http::Problem> ReadRestCommand(const CommandRoute& route, const http::Request& request,
                                             WriteRequest& write) {
  if (request.parsed_body() == nullptr && !request.body().empty()) {
    if (const auto type = request.Header("Content-Type"); type && !SaysJson(*type)) {
      return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
    }
  }
  BodyFindings found;
  if (route.part->request) {
    ReadOwnBody(route, request, write, found);
  } else {
    ReadPlainBody(route, request, write, found.malformed);
  }
  if (found.empty()) return std::nullopt;
  return ProblemOfBody(std::move(found.malformed), std::move(found.broken_rules));
}

}  // namespace daybook::app::internal
