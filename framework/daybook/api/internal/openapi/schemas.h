#ifndef DAYBOOK_API_INTERNAL_OPENAPI_SCHEMAS_H_
#define DAYBOOK_API_INTERNAL_OPENAPI_SCHEMAS_H_

#include <google/protobuf/descriptor.h>

#include <boost/json.hpp>
#include <map>
#include <string>
#include <tuple>
#include <vector>

namespace daybook::app::internal::openapi {

namespace json = boost::json;
namespace pb = google::protobuf;

// Returns a reference to a component, such as Ref("schemas", "Problem").
json::object Ref(const std::string& kind, const std::string& name);

// Collects the schemas of messages, each once, with those that they refer to. Thread safety: one thread.
//
// A message has one schema for each use. The first gets its full name, and later ones add Output, Input or Patch.
class Schemas {
 public:
  enum class Use {
    kResponse,  // has every field
    kRequest,   // has the rules, and requires what they require
    kPatch,     // has the rules, and requires nothing
  };
  using Fields = std::vector<const pb::FieldDescriptor*>;

  // Describes a command as a request's body. The path supplies the fields `in_path`.
  json::object RefToBody(const pb::Descriptor& type, Use use, const Fields& in_path);

  // Describes a message as responses have it.
  json::object RefTo(const pb::Descriptor& type);
  // Describes a field, or one of its values or elements.
  json::object Of(const pb::FieldDescriptor& field);
  json::object OfValue(const pb::FieldDescriptor& field);

  // Adds a schema that is not a message's, and returns a reference to it.
  json::object Add(const std::string& name, json::object schema);

  // Returns all schemas, including Problem and Operation.
  json::object Take();

 private:
  // Its fields are those that the body need not supply: required ones in the path, and the mask of a patch.
  using Variant = std::tuple<const pb::Descriptor*, Use, Fields>;

  json::object RefTo(const pb::Descriptor& type, Use use, const Fields& supplied);
  json::object Of(const pb::Descriptor& type, Use use, const Fields& supplied);
  json::object Of(const pb::FieldDescriptor& field, Use use);
  json::object OfValue(const pb::FieldDescriptor& field, Use use);

  std::map<Variant, std::string> names_;
  json::object schemas_;
};

}  // namespace daybook::app::internal::openapi

#endif  // DAYBOOK_API_INTERNAL_OPENAPI_SCHEMAS_H_
