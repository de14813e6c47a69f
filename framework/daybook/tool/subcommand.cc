#include "daybook/tool/subcommand.h"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/tool/admin_client.h"

namespace daybook::tool {

namespace {

constexpr int kFailed = 1;
constexpr int kCalledWrongly = 2;

bool AsksForHelp(const std::string& argument) { return argument == "--help" || argument == "-h"; }

void PrintHelp(std::span<const Subcommand> subcommands, std::ostream& out) {
  std::size_t width = 0;
  for (const Subcommand& one : subcommands) width = std::max(width, one.name.size());
  out << "usage: daybook COMMAND [ARGUMENTS]        daybook COMMAND --help shows details\n\n";
  for (const Subcommand& one : subcommands) {
    out << "  " << one.name << std::string(width - one.name.size() + 2, ' ') << one.about << "\n";
  }
  out << "\ndaybook --version prints the version.\n"
         "For a service on another machine, add --peer_secret_file=FILE, or set DAYBOOK_PEER_SECRET_FILE.\n"
         "If the admin address requires roles, add --token_file=FILE to a command, or set DAYBOOK_TOKEN_FILE.\n"
         "If it uses TLS, write it as https://HOST:PORT. --ca_file=FILE or DAYBOOK_CA_FILE names a private CA.\n";
}

// An answer may be JSON of another form than expected, which Boost.JSON says by an exception. So do loops over folders.
absl::Status RunGuarded(const Subcommand& command, const std::vector<std::string>& arguments, std::ostream& out) {
  try {
    DAYBOOK_RETURN_IF_ERROR(command.run(arguments, out));
    if (out.flush()) return absl::OkStatus();
    return absl::UnavailableError("the output could not be written completely. Is the disk full?");
  } catch (const std::filesystem::filesystem_error& error) {
    return absl::UnavailableError(absl::StrCat(error.path1().string(), ": ", error.code().message()));
  } catch (const std::exception& error) {
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot parse the data (", error.what(),
        "). Is this tool from the same release as the service, and is this the service's --admin_address?"));
  }
}

}  // namespace

int RunSubcommand(std::span<const Subcommand> subcommands, const std::vector<std::string>& arguments, std::ostream& out,
                  std::ostream& errors) {
  if (arguments.empty() || AsksForHelp(arguments.front())) {
    PrintHelp(subcommands, arguments.empty() ? errors : out);
    return arguments.empty() ? kCalledWrongly : 0;
  }
  const std::string& name = arguments.front();
  if (name == "--version") {
    out << "daybook " << DAYBOOK_VERSION << "\n";
    return 0;
  }
  const auto found =
      std::find_if(subcommands.begin(), subcommands.end(), [&](const auto& s) { return s.name == name; });
  if (found == subcommands.end()) {
    errors << "daybook: there is no command \"" << name << "\". These are the commands:\n\n";
    PrintHelp(subcommands, errors);
    return kCalledWrongly;
  }
  std::vector<std::string> rest(arguments.begin() + 1, arguments.end());
  TakeCredentialOptions(rest);
  if (std::any_of(rest.begin(), rest.end(), AsksForHelp)) {
    out << found->usage;
    return 0;
  }
  const absl::Status status = RunGuarded(*found, rest, out);
  if (status.ok()) return 0;
  errors << "daybook " << name << ": " << status.message() << "\n";
  return absl::IsInvalidArgument(status) ? kCalledWrongly : kFailed;
}

}  // namespace daybook::tool
