#include "daybook/tool/console_command.h"

#include <unistd.h>

#include <boost/json.hpp>
#include <filesystem>
#include <functional>
#include <ostream>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"
#include "daybook/codec/schema_compatibility.h"
#include "daybook/console/internal/erased_in_files.h"
#include "daybook/console/internal/page.h"
#include "daybook/console/internal/source.h"
#include "daybook/http/server.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/arguments.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/message_reader.h"
#include "daybook/tool/repository/repository.h"
#include "daybook/tool/stored_models.h"

namespace daybook::tool {
namespace {

using console::internal::Source;

constexpr char kConsoleUsage[] = R"(usage: daybook console DIRECTORY [--port=NUMBER]

Shows a stopped service's data directory, or a backup, in a browser. It changes nothing, and runs until Ctrl-C. The
service cannot start on that directory meanwhile. A running service has its own console at its --admin_address.

  --port=NUMBER   listen on this port of 127.0.0.1; the default is a free one
)";

// Without the service's code, only the event types are known.
absl::StatusOr<boost::json::object> StoredMap(const Source& source, const http::Query& /*query*/) {
  std::map<std::string, boost::json::array> events;
  for (const v1::StoredType& type : source.program.types()) {
    if (type.path().empty()) events[type.category()].emplace_back(type.type());
  }
  boost::json::array aggregates;
  for (const auto& [name, types] : events) aggregates.push_back({{"name", name}, {"events", types}});
  return boost::json::object{{"aggregates", std::move(aggregates)}};
}

absl::Status OpenTodoLists(store::KeyValue& models, Source& source) {
  for (const std::string& table : models.TableNames()) {
    absl::string_view category = absl::StripSuffix(table, ".now");
    if (!absl::ConsumePrefix(&category, "todo.")) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto list, projection::ReadModel::Open(models, table));
    source.todo_lists.emplace(category, list);
  }
  return absl::OkStatus();
}

http::Router RoutesOf(const Source& source, const absl::StatusOr<boost::json::value>& models) {
  http::Router router;
  const auto add = [&](std::string_view path, auto read) {
    router.Add(http::Method::kGet, path, [&source, read](const http::Request& request, http::Responder responder) {
      const absl::Status allowed = console::internal::CheckLocal(request.peer(), request.Header("Host").value_or(""),
                                                                 request.Header("Origin").value_or(""));
      if (!allowed.ok()) return responder.Send(allowed);
      console::internal::Respond(request, std::bind_front(read, std::cref(source)), responder);
    });
  };
  add("/console/map", &StoredMap);
  add("/models", [&models](const Source&, const http::Query&) -> absl::StatusOr<boost::json::object> {
    DAYBOOK_RETURN_IF_ERROR(models.status());
    return models->as_object();
  });
  if (source.logs.empty()) return router;
  add("/console/events", &console::internal::SearchEvents);
  add("/console/causes", &console::internal::FindCauses);
  if (models.ok()) add("/console/processes", &console::internal::ListProcesses);
  return router;
}

absl::Status RunConsole(const std::vector<std::string>& arguments, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const Arguments call, Arguments::Parse("console", arguments, {"port="}));
  DAYBOOK_ASSIGN_OR_RETURN(const auto port, call.Number("port", 0));
  if (call.words().size() != 1) return absl::InvalidArgumentError("name a data directory or a backup");
  const std::string& name = call.words()[0];
  if (Repository::IsNamedBy(name))
    return absl::InvalidArgumentError(name + " is a repository. Restore it into a directory, and name that");
  if (IsAdminAddress(name))
    return absl::InvalidArgumentError("a running service has its own console. Open " + name + " in a browser");
  if (std::error_code error; !std::filesystem::exists(name, error) && !error)
    return absl::NotFoundError(name + " does not exist. Name a data directory or a backup");
  const absl::StatusOr<boost::json::value> models = StoredModels(name);
  DAYBOOK_ASSIGN_OR_RETURN(const auto data,
                           DataSource::Open(name, "If the service runs, open its --admin_address in a browser"));
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(data->stores(), name));
  DAYBOOK_ASSIGN_OR_RETURN(const auto logs, OpenLogs(*data));
  DAYBOOK_ASSIGN_OR_RETURN(const auto messages, MessageReader::Open(data->directory() / codec::kSchemasFile));
  std::unique_ptr<store::KeyValue> tables;
  Source source;
  for (const auto& log : logs)
    source.logs[log->partition()] = console::internal::PartitionLog::Of(*log, &store::RocksEventReader::end);
  DAYBOOK_ASSIGN_OR_RETURN(const auto erased, console::internal::ErasedInFiles::Open(data->directory(), source.logs,
                                                                                     messages->erasing_types()));
  source.logs = erased->Masked(std::bind_front(&MessageReader::WithoutPersonalValues, messages.get()));
  source.is_partial = !data->logs_elsewhere().empty();
  source.program = messages->program();
  source.decode = std::bind_front(&MessageReader::ToJson, messages.get());
  source.load_process = std::bind_front(&console::internal::ReplayProcess, std::cref(source));
  if (models.ok() && !models->at("models").as_array().empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(
        tables, store::ReadRocksKeyValue((data->directory() / store::internal::kReadModelsFolder).string()));
    DAYBOOK_RETURN_IF_ERROR(OpenTodoLists(*tables, source));
  }
  http::Router router = RoutesOf(source, models);
  const std::filesystem::path directory = std::filesystem::canonical(data->directory());
  console::internal::AddConsole({directory.filename(), "", directory, {}}, router);
  http::ServerOptions options;
  options.address = absl::StrCat("127.0.0.1:", port.value_or(0));
  DAYBOOK_ASSIGN_OR_RETURN(const auto server, http::Server::Start(std::move(router), options));
  out << "The read-only console is at http://" << server->address() << "/ until you press Ctrl-C." << std::endl;
  while (true) ::pause();  // nothing is written, so the signal may end the program
}

}  // namespace

Subcommand ConsoleCommand() {
  return {"console", "show a stopped service or a backup in a browser", kConsoleUsage, &RunConsole};
}

}  // namespace daybook::tool
