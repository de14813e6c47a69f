#include "daybook/tool/build_environment.h"

#include <boost/json.hpp>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"

namespace daybook::tool {

namespace {

constexpr char kPresets[] = R"({
  "version": 5,
  "configurePresets": [
    {
      "name": "conda",
      "displayName": "The conda-forge environment that Daybook was built in",
      "generator": "Ninja",
      "binaryDir": "$${sourceDir}/build",
      "toolchainFile": $0,
      "environment": {"PATH": $1}
    }
  ]
}
)";

}  // namespace

std::filesystem::path BuildEnvironment() { return DAYBOOK_CONDA_PREFIX; }

absl::StatusOr<std::string> PresetsFor(const std::filesystem::path& environment) {
  const std::filesystem::path toolchain = environment / "daybook.cmake";
  std::error_code error;
  if (!std::filesystem::exists(toolchain, error)) {
    return absl::FailedPreconditionError(
        absl::StrCat("this Daybook was built in the environment ", environment.string(),
                     ", which is missing. Nothing was created. Run ./dev new in a clone of Daybook, which creates the "
                     "environment."));
  }
  const auto quoted = [](const std::string& text) { return boost::json::serialize(boost::json::string(text)); };
  return absl::Substitute(kPresets, quoted(toolchain.string()), quoted((environment / "bin:$penv{PATH}").string()));
}

}  // namespace daybook::tool
