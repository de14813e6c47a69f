#ifndef DAYBOOK_APP_INTERNAL_PATH_TEMPLATE_H_
#define DAYBOOK_APP_INTERNAL_PATH_TEMPLATE_H_

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace daybook::app::internal {

// "/payees/{id}:suspend", taken apart.
class PathTemplate {
 public:
  explicit PathTemplate(std::string_view text, const std::vector<std::string>& uuid_variables = {});

  // Without the verb: "/payees/{id}".
  const std::string& resource() const { return resource_; }
  // Names of the variables, in order.
  const std::vector<std::string>& variables() const { return variables_; }
  // True if a variable {id} names the aggregate.
  bool HasId() const;

  // Returns the variables that App::Uuids names.
  const std::vector<std::string>& uuid_variables() const { return uuid_variables_; }

  // Returns the value, in lower case if it is a UUID in one of those variables.
  std::string Canonical(std::string_view variable, std::string value) const;

  // The resource with canonical values in the place of its variables, encoded.
  std::string Fill(const std::function<std::string(std::string_view variable)>& value) const;

  // True if this path is `other` or is below it: "/payees/{id}/notes" is below "/payees/{id}".
  bool IsAtOrBelow(const PathTemplate& other) const;

 private:
  std::string resource_;
  std::vector<std::string> variables_;
  std::vector<std::string> uuid_variables_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_PATH_TEMPLATE_H_
