#include "mongo_outbox/client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace mongo_outbox {
namespace {

absl::Status ServerError(std::int64_t code, std::string_view message) {
  const std::string text = "MongoDB: " + std::string(message);
  switch (code) {
    case 13:                               // Unauthorized
      return absl::PermissionDeniedError(  // the server's message repeats the command, with its documents
          "MongoDB denied access. Log in as a user with the roles read on the collection's database, and readWrite on "
          "--outbox_database");
    case 280:    // ChangeStreamFatalError
    case 286:    // ChangeStreamHistoryLost
    case 10334:  // BSONObjectTooLarge
      return absl::DataLossError(text);
    case 11000:  // DuplicateKey
      return absl::AlreadyExistsError("another process has appended to the outbox");
    default:
      return absl::UnavailableError(text);
  }
}

absl::Status DriverError(const bson_error_t& error) {
  if (error.domain == MONGOC_ERROR_CLIENT && error.code == MONGOC_ERROR_CLIENT_AUTHENTICATE) {
    return absl::PermissionDeniedError(std::string("the login to MongoDB failed; check --uri and --password_file: ") +
                                       error.message);
  }
  return ServerError(error.domain == MONGOC_ERROR_SERVER ? error.code : 0, error.message);
}

void LogDriverMessage(mongoc_log_level_t level, const char*, const char* message, void*) noexcept {
  if (level <= MONGOC_LOG_LEVEL_WARNING) daybook::Log(daybook::LogLevel::kWarning, message);
}

// Returns null if the driver does not understand all of the text.
Uri ParseWholeUri(const std::string& text) {
  // The parser's messages quote the URI. It only warns of an unknown option, which could be a misspelled "tls".
  bool has_warned = false;
  mongoc_log_set_handler(
      [](mongoc_log_level_t, const char*, const char*, void* flag) { *static_cast<bool*>(flag) = true; }, &has_warned);
  Uri uri(mongoc_uri_new(text.c_str()), mongoc_uri_destroy);
  mongoc_log_set_handler(LogDriverMessage, nullptr);
  return has_warned ? nullptr : uri;
}

// A service's connection string can have options that only tune its own driver.
absl::StatusOr<std::string> WithoutForeignOptions(const std::string& text) {
  constexpr std::string_view kHarmless[] = {"uuidrepresentation", "timeoutms",           "maxconnecting",
                                            "minpoolsize",        "maxidletimems",       "maxlifetimems",
                                            "waitqueuemultiple",  "servermonitoringmode"};
  const std::size_t query = text.find('?', text.rfind('@') + 1);  // an earlier one could be part of a password
  if (query == text.npos) return text;
  std::vector<std::string> kept;
  for (const absl::string_view option : absl::StrSplit(text.substr(query + 1), '&', absl::SkipEmpty())) {
    const std::string name(option.substr(0, option.find('=')));
    const std::string lower = absl::AsciiStrToLower(name);
    const char* const key = lower.c_str();
    if (std::ranges::count(kHarmless, lower) > 0) {
      daybook::Log(daybook::LogLevel::kInfo, "ignoring an option of --uri", {{"option", name}});
      continue;
    }
    // Some options are valid only together with others, so they cannot be tried alone.
    const bool needs_others = lower.starts_with("authmechanism") || lower == "readpreferencetags" ||
                              mongoc_uri_option_is_int32(key) || mongoc_uri_option_is_utf8(key);
    if (!needs_others && name != option &&
        !ParseWholeUri("mongodb://user:password@localhost/?" + std::string(option))) {
      return absl::InvalidArgumentError("libmongoc does not know the option " + name +
                                        " in --uri, or its value. Correct or remove it");
    }
    kept.emplace_back(option);
  }
  return text.substr(0, kept.empty() ? query : query + 1) + absl::StrJoin(kept, "&");
}

}  // namespace

absl::StatusOr<Uri> ParseUri(const std::string& text, const std::string& password, absl::Duration default_timeout) {
  mongoc_init();
  Uri uri = ParseWholeUri(text);
  if (!uri) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::string known, WithoutForeignOptions(text));
    uri = ParseWholeUri(known);
  }
  if (!uri || (!password.empty() && !mongoc_uri_set_password(uri.get(), password.c_str()))) {
    return absl::InvalidArgumentError(
        "--uri must have the form mongodb://USER@HOST:PORT/?replicaSet=NAME, with only options that libmongoc knows. "
        "Percent-encode a password, or use --password_file");
  }
  if (mongoc_uri_get_option_as_int32(uri.get(), MONGOC_URI_SOCKETTIMEOUTMS, 0) == 0) {
    mongoc_uri_set_option_as_int32(uri.get(), MONGOC_URI_SOCKETTIMEOUTMS,
                                   static_cast<std::int32_t>(absl::ToInt64Milliseconds(default_timeout)));
  }
  return uri;
}

Client::Client(Uri uri) : uri_(std::move(uri)) {}

absl::StatusOr<Document> Client::Execute(const std::string& database, const Document& command) {
  bson_error_t error{};
  if (!client_) {
    client_.reset(mongoc_client_new_from_uri_with_error(uri_.get(), &error));
    if (!client_) return DriverError(error);
    mongoc_client_set_error_api(client_.get(), MONGOC_ERROR_API_VERSION_2);
  }
  if (!session_) session_.reset(mongoc_client_start_session(client_.get(), nullptr, &error));
  const Document options;
  if (!session_ || !mongoc_client_session_append(session_.get(), options.get(), &error)) return DriverError(error);
  bson_t reply;
  const bool ok = mongoc_client_command_with_opts(client_.get(), database.c_str(), command.get(), nullptr,
                                                  options.get(), &reply, &error);
  Document response;
  bson_concat(response.get(), &reply);
  bson_destroy(&reply);
  if (!ok) return DriverError(error);
  return response;
}

absl::StatusOr<Document> Client::Describe(const Collection& collection) {
  const Document list("listCollections", 1, "filter", Document("name", collection.name));
  DAYBOOK_ASSIGN_OR_RETURN(const Document listed, Execute(collection.database, list));
  return Document::CopyOf(listed["cursor.firstBatch.0"]);
}

absl::StatusOr<Document> Client::Write(const std::string& database, Document command) {
  command.Add("writeConcern", Document("w", "majority", "wtimeout", 30'000));
  DAYBOOK_ASSIGN_OR_RETURN(Document response, Execute(database, command));
  for (const Value error : {response["writeErrors.0"], response["writeConcernError"]}) {
    if (error.exists()) return ServerError(error["code"].number(), error["errmsg"].text());
  }
  return response;
}

Cursor::Cursor(Uri uri, Collection collection, Document command)
    : client_(std::move(uri)), collection_(std::move(collection)), command_(std::move(command)) {}

Cursor::~Cursor() {
  if (prefetch_.joinable()) prefetch_.join();
  if (id_ != 0 &&
      !client_.Execute(collection_.database, Document("killCursors", collection_.name, "cursors", Document::Array(id_)))
           .ok()) {
    daybook::Log(daybook::LogLevel::kDebug, "a cursor stays open until the server times it out");
  }
}

absl::StatusOr<Document> Cursor::Fetch(std::int64_t id) {
  Document more("getMore", id, "collection", collection_.name, "batchSize", kBatchSize);
  if (command_["pipeline.0.$changeStream"].exists()) more.Add("maxTimeMS", 500);
  return client_.Execute(collection_.database, id == 0 ? command_ : more);
}

absl::StatusOr<std::vector<Value>> Cursor::Next() {
  const std::int64_t id = std::exchange(id_, 0);
  if (prefetch_.joinable()) {
    prefetch_.join();
  } else {
    next_ = Fetch(id);
  }
  DAYBOOK_ASSIGN_OR_RETURN(response_, std::move(next_));
  id_ = response_["cursor.id"].number();
  std::vector<Value> values;
  for (const auto& [index, value] : response_[id == 0 ? "cursor.firstBatch" : "cursor.nextBatch"].fields())
    values.push_back(value);
  if (has_more() && values.size() >= kLargeBatch) prefetch_ = std::jthread([this, open = id_] { next_ = Fetch(open); });
  return values;
}

}  // namespace mongo_outbox
