#include "daybook/capture/internal/running_missing_rows.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/replay.h"
#include "daybook/http/client.h"
#include "daybook/http/internal/admin_access.h"
#include "daybook/http/internal/send_and_wait.h"

namespace daybook::capture {

namespace json = boost::json;
using Stage = cdc::SnapshotCheck::Stage;

namespace {

constexpr absl::Duration kForgetTimeout = absl::Minutes(10);

cdc::SnapshotCheck ReadCheck(const json::value& snapshot) {
  const auto rows = [&snapshot](const char* name) {
    std::vector<std::string> all;
    for (const json::value& row : snapshot.at(name).as_array()) all.emplace_back(row.as_string());
    return all;
  };
  cdc::SnapshotCheck check;
  const json::string& stage = snapshot.at("stage").as_string();
  for (const Stage one : {Stage::kNone, Stage::kReading, Stage::kEnded, Stage::kChecked}) {
    if (cdc::StageName(one) == std::string_view(stage.data(), stage.size())) check.stage = one;
  }
  check.lsn = snapshot.at("lsn").to_number<std::uint64_t>();
  check.missing = snapshot.at("rows_missing").to_number<std::uint64_t>();
  check.rows = rows("rows");
  check.rows_in_doubt = rows("rows_in_doubt");
  return check;
}

absl::StatusOr<std::string> Ask(const GatewayPage& page) {
  const std::string address = absl::StrCat(page.uses_tls ? "https://" : "", page.admin_address);
  DAYBOOK_ASSIGN_OR_RETURN(const http::ClientOptions options, http::AdminClientOptions(address));
  DAYBOOK_ASSIGN_OR_RETURN(const http::HeaderList headers, http::AdminHeaders());
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<http::Client> client, http::Client::Start(options));
  absl::StatusOr<http::ClientResponse> response =
      http::internal::SendAndWait(*client, {.target = page.path, .headers = headers});
  if (response.ok() &&
      (response->status == http::StatusCode::kUnauthorized || response->status == http::StatusCode::kForbidden)) {
    return absl::PermissionDeniedError(absl::StrCat("the gateway ", http::ExplainAdminRefusal(*response)));
  }
  if (response.ok()) return std::move(response->body);
  return absl::UnavailableError(absl::StrCat("no gateway responds at ", page.admin_address, " (--admin_address): ",
                                             http::ExplainAdminFailure(address, response.status()).message()));
}

}  // namespace

absl::StatusOr<std::vector<MissingRows>> ReadMissingRows(const Database& database, std::string_view status) {
  boost::system::error_code error;
  const json::value page = json::parse(json::string_view(status.data(), status.size()), error);
  const json::object* const members = error ? nullptr : page.if_object();
  const json::value* const instances = members == nullptr ? nullptr : members->if_contains("instances");
  if (instances == nullptr || !instances->is_array()) {
    return absl::InvalidArgumentError("the response is not from a gateway: check --admin_address");
  }
  std::vector<MissingRows> all;
  for (const json::value& instance : instances->as_array()) {
    DAYBOOK_ASSIGN_OR_RETURN(all.emplace_back(), MissingRowsOf(std::string(instance.at(database.name).as_string()),
                                                               ReadCheck(instance.at("snapshot"))));
  }
  return all;
}

absl::Status HandleMissingRows(const GatewayPage& page, const Database& database, const std::vector<Source>& sources,
                               MissingRowsAction action, const OpenBus& open_bus, std::ostream& out) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string status, Ask(page));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<MissingRows> all, ReadMissingRows(database, status));
  std::unique_ptr<bus::Bus> bus;
  for (const Source& source : sources) {
    const auto missing = std::find_if(all.begin(), all.end(),
                                      [&source](const MissingRows& one) { return one.instance == source.instance; });
    if (missing == all.end()) {
      return absl::NotFoundError(
          absl::StrCat("the gateway at ", page.admin_address, " does not read ", database.Called(source.instance)));
    }
    PrintMissingRows(*missing, out);
    const std::vector<std::string> rows = RowsToForget(*missing, action);
    if (rows.empty()) continue;
    if (bus == nullptr) {
      DAYBOOK_ASSIGN_OR_RETURN(bus, open_bus());
    }
    DAYBOOK_RETURN_IF_ERROR(ForgetRows(*bus, database, source, rows, missing->lsn, kForgetTimeout));
    out << source.instance << ": rows to forget, sent to the gateway: " << rows.size() << std::endl;
  }
  return absl::OkStatus();
}

absl::Status ForgetRows(bus::Bus& bus, const Database& database, const Source& source,
                        const std::vector<std::string>& rows, std::uint64_t lsn, absl::Duration timeout) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Deletion> deletions, DeletionsOf(database.catalog, rows, lsn));
  std::vector<bus::OutgoingRecord> records;
  records.reserve(deletions.size());
  for (const Deletion& deletion : deletions) records.push_back({.key = deletion.key, .value = deletion.value});
  return SendToReplay(bus, source, records, timeout);
}

}  // namespace daybook::capture
