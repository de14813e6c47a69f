#include "daybook/bus/kafka/internal/client_log.h"

#include <sys/syslog.h>

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "absl/strings/numbers.h"
#include "daybook/base/log.h"
#include "daybook/bus/kafka/internal/properties.h"

namespace daybook::bus::internal {
namespace {

// The log callback has no argument that outlives a client whose threads are left behind.
Connections*& ConnectionsOfThisThread() {
  thread_local Connections* connections = nullptr;
  return connections;
}

rd_kafka_resp_err_t NoteConnections(rd_kafka_t*, rd_kafka_thread_type_t, const char*, void* connections) noexcept {
  ConnectionsOfThisThread() = static_cast<Connections*>(connections);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

// The level is a template argument, because EnableFetchLines raises the client's own level.
template <int kLevelMax>
void OnRdLog(const rd_kafka_t* client, int level, const char* facility, const char* text) noexcept {
  Connections* const connections = ConnectionsOfThisThread();
  if (connections != nullptr && std::string_view(facility) == "BROKERUA") connections->OnRejectedFetch(text);
  if (level > kLevelMax) return;
  LogLevel as = LogLevel::kInfo;
  if (level <= LOG_WARNING) as = level <= LOG_ERR ? LogLevel::kError : LogLevel::kWarning;
  Log(as, "librdkafka",
      {{"client", std::string(rd_kafka_name(client))},
       {"facility", std::string(facility)},
       {"text", std::string(text)}});
}

}  // namespace

void ForwardLog(rd_kafka_conf_t* conf) {
  constexpr std::array kByLevel = {OnRdLog<LOG_EMERG>,   OnRdLog<LOG_ALERT>,  OnRdLog<LOG_CRIT>, OnRdLog<LOG_ERR>,
                                   OnRdLog<LOG_WARNING>, OnRdLog<LOG_NOTICE>, OnRdLog<LOG_INFO>, OnRdLog<LOG_DEBUG>};
  std::size_t level = 0;
  if (!ValueIn(conf, "debug").empty() || !absl::SimpleAtoi(ValueIn(conf, "log_level"), &level)) level = LOG_DEBUG;
  rd_kafka_conf_set_log_cb(conf, kByLevel.at(level));
}

void EnableFetchLines(rd_kafka_conf_t* conf) {
  rd_kafka_conf_set(conf, "debug", "topic", nullptr, 0);  // adds to the user's contexts
}

rd_kafka_resp_err_t ReportRejectedFetches(rd_kafka_t* client, Connections& connections) {
  return rd_kafka_interceptor_add_on_thread_start(client, "daybook", NoteConnections, &connections);
}

}  // namespace daybook::bus::internal
