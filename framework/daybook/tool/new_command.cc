#include "daybook/tool/new_command.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/build_environment.h"
#include "daybook/tool/cmake_option.h"
#include "daybook/tool/new_project.h"
#include "daybook/tool/project_names.h"

namespace daybook::tool {

namespace {

constexpr char kUsage[] =
    R"(usage: daybook new FOLDER

Creates a project that uses Daybook: a small service with an aggregate, a read model, an API and tests. The folder must
be new or empty. Its name becomes the project's name:

  daybook new orders            the program orders, with the C++ namespace orders
  daybook new ~/src/order-desk  the program order-desk, with the C++ namespace order_desk

It prints how to build the project. The project's README.md has requests to try.
)";

void PrintNextSteps(const std::filesystem::path& folder, const ProjectNames& names, std::ostream& out) {
  std::error_code unknown;
  const std::string option = CMakeOptionFor(std::filesystem::read_symlink("/proc/self/exe", unknown));
  out << "Created " << folder.string() << ". To build and test it:\n\n"
      << "  cd " << ShellWord(folder.string()) << "\n";
  if (const std::filesystem::path environment = BuildEnvironment(); environment.empty()) {
    out << "  cmake -G Ninja -B build -DCMAKE_BUILD_TYPE=Release";
  } else {
    out << "  export PATH=" << ShellWord((environment / "bin").string()) << ":\"$PATH\"\n  cmake --preset conda";
  }
  out << (option.empty() ? "" : " " + option) << "\n"
      << "  cmake --build build\n"
      << "  ctest --test-dir build\n\n"
      << "Then start it with build/" << names.program << ". README.md has requests to try.\n";
}

absl::Status Run(const std::vector<std::string>& arguments, std::ostream& out) {
  for (const std::string& argument : arguments) {
    if (argument.starts_with('-')) {
      return absl::InvalidArgumentError(
          absl::StrCat("there is no option ", argument, ". Call it as in: daybook new orders"));
    }
  }
  if (arguments.size() != 1 || arguments.front().empty()) {
    return absl::InvalidArgumentError("name one new folder, as in: daybook new orders");
  }
  std::error_code error;
  std::filesystem::path folder = std::filesystem::absolute(arguments.front(), error).lexically_normal();
  if (error) return absl::NotFoundError(absl::StrCat(arguments.front(), ": ", error.message()));
  if (!folder.has_filename()) folder = folder.parent_path();  // of "orders/"
  DAYBOOK_ASSIGN_OR_RETURN(const ProjectNames names, NamesFor(folder.filename().string()));
  std::string presets;
  if (!BuildEnvironment().empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(presets, PresetsFor(BuildEnvironment()));
  }
  DAYBOOK_RETURN_IF_ERROR(WriteProject(folder, names, presets));
  PrintNextSteps(folder, names, out);
  return absl::OkStatus();
}

}  // namespace

Subcommand NewCommand() { return {"new", "create a project that uses Daybook", kUsage, &Run}; }

}  // namespace daybook::tool
