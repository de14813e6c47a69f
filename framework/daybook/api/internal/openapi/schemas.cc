#include "daybook/api/internal/openapi/schemas.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/internal/json/json_plan.h"
#include "daybook/codec/internal/field_rules.h"
#include "daybook/codec/internal/update_mask.h"
#include "daybook/v1/options.pb.h"

namespace daybook::app::internal::openapi {
namespace {

void AddValueRules(const v1::FieldRule& rule, const pb::FieldDescriptor& value, json::object& schema) {
  if (rule.has_gte()) schema["minimum"] = rule.gte();
  if (rule.has_lte()) schema["maximum"] = rule.lte();
  if (rule.has_pattern()) schema["pattern"] = rule.pattern();
  if (value.cpp_type() != pb::FieldDescriptor::CPPTYPE_STRING) return;
  // Base64 has four characters for three bytes, and its padding is optional.
  const bool is_bytes = value.type() == pb::FieldDescriptor::TYPE_BYTES;
  const std::uint64_t least = std::max<std::uint64_t>(rule.min_len(), rule.required() ? 1 : 0);
  const std::uint64_t most = rule.max_len();
  if (least > 0) schema["minLength"] = is_bytes ? (4 * least + 2) / 3 : least;
  if (rule.has_max_len()) schema["maxLength"] = is_bytes ? (most + 2) / 3 * 4 : most;
}

void AddCommonSchemas(json::object& schemas) {
  const json::object text = {{"type", "string"}};
  const json::object violation = {{"type", "object"},
                                  {"required", json::array{"pointer", "code", "detail"}},
                                  {"properties", json::object{{"pointer", text}, {"code", text}, {"detail", text}}}};
  schemas["Problem"] =
      json::object{{"type", "object"},
                   {"required", json::array{"type", "title", "status"}},
                   {"properties", json::object{{"type", text},
                                               {"title", text},
                                               {"status", json::object{{"type", "integer"}}},
                                               {"detail", text},
                                               {"instance", text},
                                               {"errors", json::object{{"type", "array"}, {"items", violation}}}}}};
  schemas["Operation"] = json::object{
      {"type", "object"},
      {"required", json::array{"id", "status", "resource", "version", "consistency_token", "pending", "error"}},
      {"properties",
       json::object{{"id", text},
                    {"status", json::object{{"type", "string"}, {"enum", json::array{"succeeded", "failed"}}}},
                    {"resource", text},
                    {"version", json::object{{"type", "integer"}}},
                    {"consistency_token", text},
                    {"pending", json::object{{"type", "array"}, {"items", text}}},
                    {"error", json::object{{"anyOf", json::array{Ref("schemas", "Problem"),
                                                                 json::object{{"type", "null"}}}}}}}}};
}

}  // namespace

json::object Ref(const std::string& kind, const std::string& name) {
  return {{"$ref", absl::StrCat("#/components/", kind, "/", name)}};
}

json::object Schemas::RefTo(const pb::Descriptor& type) { return RefTo(type, Use::kResponse, {}); }
json::object Schemas::Of(const pb::FieldDescriptor& field) { return Of(field, Use::kResponse); }
json::object Schemas::OfValue(const pb::FieldDescriptor& field) { return OfValue(field, Use::kResponse); }

json::object Schemas::RefToBody(const pb::Descriptor& type, Use use, const Fields& in_path) {
  if (use == Use::kPatch) return RefTo(type, use, {codec::internal::UpdateMaskOf(type)});
  Fields supplied = in_path;
  std::erase_if(supplied, [](const pb::FieldDescriptor* field) { return !codec::internal::NeedsValue(*field); });
  return RefTo(type, use, supplied);
}

json::object Schemas::RefTo(const pb::Descriptor& type, Use use, const Fields& supplied) {
  if (IsWellKnown(type)) use = Use::kResponse;  // it has the same form in every use
  const auto [place, is_new] = names_.try_emplace({&type, use, supplied}, type.full_name());
  std::string& name = place->second;
  if (is_new) {
    const char* const suffix = use == Use::kResponse ? "Output" : use == Use::kRequest ? "Input" : "Patch";
    for (int count = 1; schemas_.contains(name); ++count) {
      name = absl::StrCat(type.full_name(), suffix, count == 1 ? "" : absl::StrCat(count));
    }
    schemas_[name] = nullptr;  // takes the name before the messages inside it
    schemas_[name] = Of(type, use, supplied);
  }
  return Ref("schemas", name);
}

json::object Schemas::Of(const pb::FieldDescriptor& field, Use use) {
  const bool is_request = use != Use::kResponse;
  const pb::FieldDescriptor& value = field.is_map() ? *field.message_type()->map_value() : field;
  const bool is_whole = use == Use::kPatch && !codec::internal::IsPatchedByMember(field);
  json::object schema = OfValue(value, is_whole ? Use::kRequest : use);
  const v1::FieldRule& rule = is_request ? field.options().GetExtension(v1::rule) : v1::FieldRule::default_instance();
  AddValueRules(rule, value, schema);
  if (field.is_repeated()) {
    schema = json::object{{"type", field.is_map() ? "object" : "array"},
                          {field.is_map() ? "additionalProperties" : "items", std::move(schema)}};
    if (rule.required()) schema[field.is_map() ? "minProperties" : "minItems"] = 1;
    if (rule.has_max_items()) schema[field.is_map() ? "maxProperties" : "maxItems"] = rule.max_items();
  }
  const bool has_null = use == Use::kPatch ? !PatchRefusesNull(field)
                                           : (field.has_presence() || IsNullIfEmpty(field)) && !ApiOf(field).not_null();
  if (!has_null || (is_request && codec::internal::NeedsValue(field))) return schema;
  return {{"anyOf", json::array{std::move(schema), json::object{{"type", "null"}}}}};
}

json::object Schemas::OfValue(const pb::FieldDescriptor& field, Use use) {
  switch (field.cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_BOOL:
      return {{"type", "boolean"}};
    case pb::FieldDescriptor::CPPTYPE_INT32:
    case pb::FieldDescriptor::CPPTYPE_INT64:
      return {{"type", "integer"}, {"format", field.cpp_type_name()}};
    case pb::FieldDescriptor::CPPTYPE_UINT32:
    case pb::FieldDescriptor::CPPTYPE_UINT64:
      return {{"type", "integer"}, {"minimum", 0}};
    case pb::FieldDescriptor::CPPTYPE_DOUBLE:
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
      return {{"type", "number"}};
    case pb::FieldDescriptor::CPPTYPE_STRING:
      if (field.type() == pb::FieldDescriptor::TYPE_BYTES) {
        return {{"type", "string"}, {"contentEncoding", "base64"}};
      }
      return {{"type", "string"}};
    case pb::FieldDescriptor::CPPTYPE_ENUM: {
      json::array values;
      for (int i = HasPlainJson(field) ? 1 : 0; i < field.enum_type()->value_count(); ++i) {
        values.emplace_back(JsonNameOf(field, *field.enum_type()->value(i)));
      }
      return {{"type", "string"}, {"enum", std::move(values)}};
    }
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
      return RefTo(*field.message_type(), use, {});
  }
  return {};
}

json::object Schemas::Of(const pb::Descriptor& type, Use use, const Fields& supplied) {
  if (type.full_name() == "google.protobuf.Timestamp") return {{"type", "string"}, {"format", "date-time"}};
  if (IsWellKnown(type)) return {{"description", "In protobuf's JSON form."}};
  json::object properties;
  json::array required;
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor& field = *type.field(i);
    const bool is_supplied = std::ranges::contains(supplied, &field);
    const WriteKind kind = use == Use::kPatch ? WriteKind::kUpdate : WriteKind::kCreate;
    if (use == Use::kResponse ? ApiOf(field).grpc_only() : !IsWritable(field, kind)) continue;
    if (use == Use::kPatch && is_supplied) continue;
    properties[RestNameOf(field)] = Of(field, use);
    const bool is_needed = use == Use::kRequest && !is_supplied && codec::internal::NeedsValue(field);
    if (use == Use::kResponse ? !ApiOf(field).omit_empty() : is_needed) required.emplace_back(RestNameOf(field));
  }
  json::object schema = {{"type", "object"}, {"properties", std::move(properties)}};
  if (!required.empty()) schema["required"] = std::move(required);
  return schema;
}

json::object Schemas::Add(const std::string& name, json::object schema) {
  schemas_[name] = std::move(schema);
  return Ref("schemas", name);
}

json::object Schemas::Take() {
  AddCommonSchemas(schemas_);
  return std::move(schemas_);
}

}  // namespace daybook::app::internal::openapi
