#include "daybook/kafka/internal/properties.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::bus::internal {
namespace {

// A client's own values for these are only defaults.
constexpr std::array<std::string_view, 7> kTunable = {
    "fetch.min.bytes",  "fetch.wait.max.ms",   "linger.ms", "log.connection.close", "queued.max.messages.kbytes",
    "retry.backoff.ms", "socket.nagle.disable"};

// What correctness rests on, and where it is set instead.
constexpr std::array<std::pair<std::string_view, std::string_view>, 31> kOurs = {{
    {"bootstrap.servers", "use KafkaOptions::brokers"},
    {"metadata.broker.list", "use KafkaOptions::brokers"},
    {"client.id", "use KafkaOptions::client_id"},
    {"security.protocol", "use KafkaOptions::security"},
    {"sasl.mechanism", "use KafkaOptions::security"},
    {"sasl.mechanisms", "use KafkaOptions::security"},
    {"sasl.username", "use KafkaOptions::security"},
    {"sasl.password", "use KafkaOptions::security"},
    {"enable.idempotence", "producers are always idempotent"},
    {"acks", "records are always acknowledged by all replicas"},
    {"request.required.acks", "records are always acknowledged by all replicas"},
    {"enable.gapless.guarantee", "producers that need it set it themselves"},
    {"retries", "a record that is given up could be overtaken"},
    {"message.send.max.retries", "a record that is given up could be overtaken"},
    {"queuing.strategy", "records are always sent in order"},
    {"group.protocol", "groups always use the classic protocol"},
    {"log.queue", "readers need the client's log lines at once"},
    {"transactional.id", "use TransactionalProducerOptions::id"},
    {"group.id", "use MembershipOptions::group"},
    {"group.instance.id", "members are never static"},
    {"session.timeout.ms", "use MembershipOptions::session_timeout"},
    {"isolation.level", "use ConsumerOptions::isolation"},
    {"enable.auto.commit", "readers keep their offsets"},
    {"enable.auto.offset.store", "readers keep their offsets"},
    {"auto.offset.reset", "an offset that is gone is an error"},
    {"enable.partition.eof", "Consumer::CaughtUp needs it"},
    {"partition.assignment.strategy", "partitions are always assigned eagerly"},
    {"partitioner", "records are always placed by murmur2"},
    {"statistics.interval.ms", "use KafkaOptions::figures_interval"},
    {"allow.auto.create.topics", "topics are only created explicitly"},
    {"plugin.library.paths", "plug-ins are not allowed"},
}};

absl::Status Set(rd_kafka_conf_t* conf, const std::string& name, const std::string& value) {
  std::array<char, 512> why{};
  if (rd_kafka_conf_set(conf, name.c_str(), value.c_str(), why.data(), why.size()) == RD_KAFKA_CONF_OK) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat("Kafka property ", name, ": ", why.data()));
}

// Ours that the user may change.
Settings Defaults(Role role) {
  Settings settings = {{"reconnect.backoff.ms", "50"}, {"reconnect.backoff.max.ms", "1000"}};
  if (role == Role::kProducer) settings.insert({{"retry.backoff.ms", "10"}, {"linger.ms", "0"}});
  if (role == Role::kConsumer) settings["fetch.error.backoff.ms"] = "5";
  return settings;
}

struct UserProperty {
  std::string given;  // with any prefix
  std::string name;
  std::string value;
};

// Returns the properties of this role. Those with its prefix come last, so that they win.
absl::StatusOr<std::vector<UserProperty>> PropertiesOf(const KafkaOptions& options, Role role) {
  std::vector<UserProperty> properties;
  for (const auto& [given, value] : options.properties) {
    absl::string_view name = given;
    Role of = role;
    if (absl::ConsumePrefix(&name, "producer.")) {
      of = Role::kProducer;
    } else if (absl::ConsumePrefix(&name, "consumer.")) {
      of = Role::kConsumer;
    }
    for (const auto& [forbidden, advice] : kOurs) {
      if (ToStd(absl::StripPrefix(name, "topic.")) != forbidden) continue;
      return absl::InvalidArgumentError(absl::StrCat("Kafka property ", given, " cannot be set: ", ToAbsl(advice)));
    }
    if (of == role) properties.push_back({given, std::string(name), value});
  }
  std::stable_partition(properties.begin(), properties.end(), [](const auto& p) { return p.given == p.name; });
  return properties;
}

// Warns once for each process, because clients are created again and again. Values may be secrets, and are left out.
void WarnNotApplied(const UserProperty& property, const std::string& why) {
  static auto* const mu = new absl::Mutex;
  static auto* const reported = new std::set<std::string>;
  const absl::MutexLock lock(mu);
  if (!reported->insert(property.given).second) return;
  Log(LogLevel::kWarning, "a Kafka property is not applied. Remove it from --kafka_properties",
      {{"property", property.given}, {"why", why}});
}

void WarnIfUnused(const UserProperty& property, const KafkaSecurity& security) {
  if (absl::StrContains(property.name, "ssl.") && security.transport != KafkaSecurity::Transport::kTls) {
    WarnNotApplied(property, "it needs --kafka_security=tls");
  }
  if (absl::StrContains(property.name, "sasl.") && security.sasl_mechanism.empty()) {
    WarnNotApplied(property, "it needs --kafka_sasl_mechanism");
  }
}

}  // namespace

// librdkafka resolves aliases. It accepts "topic." before a topic's property, but only when setting it.
std::string ValueIn(const rd_kafka_conf_t* conf, const std::string& name) {
  std::array<char, 512> value{};
  std::size_t size = value.size();
  if (rd_kafka_conf_get(conf, name.c_str(), value.data(), &size) != RD_KAFKA_CONF_OK) {
    rd_kafka_conf_get(conf, std::string(absl::StripPrefix(name, "topic.")).c_str(), value.data(), &size);
  }
  return value.data();
}

absl::Status LimitSizes(const SizeLimits& sizes, rd_kafka_conf_t* conf) {
  std::size_t record_bytes = 0;
  std::size_t batch_bytes = 0;
  if (!absl::SimpleAtoi(ValueIn(conf, "message.max.bytes"), &record_bytes) ||
      !absl::SimpleAtoi(ValueIn(conf, "batch.size"), &batch_bytes)) {
    return absl::InternalError("librdkafka does not report its size limits");
  }
  batch_bytes = std::max<std::size_t>(std::min({batch_bytes, record_bytes, sizes.batch_bytes_max}), 1);
  DAYBOOK_RETURN_IF_ERROR(Set(conf, "batch.size", absl::StrCat(batch_bytes)));
  return Set(conf, "message.max.bytes", absl::StrCat(std::max(record_bytes, sizes.record_bytes_max)));
}

absl::StatusOr<ConfHandle> CombineProperties(const KafkaOptions& options, Role role, const std::string& client,
                                             const Settings& own) {
  Settings defaults = Defaults(role);
  Settings fixed;
  for (const auto& [name, value] : own) {
    const bool is_tunable = std::find(kTunable.begin(), kTunable.end(), name) != kTunable.end();
    (is_tunable ? defaults : fixed)[name] = value;
  }
  ConfHandle conf(rd_kafka_conf_new());
  // The newer protocol refuses our session timeouts. Versions without this property have only the classic one.
  if (role == Role::kConsumer && !ValueIn(conf.get(), "group.protocol").empty()) fixed["group.protocol"] = "classic";
  for (const auto& [name, value] : defaults) DAYBOOK_RETURN_IF_ERROR(Set(conf.get(), name, value));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<UserProperty> properties, PropertiesOf(options, role));
  Settings wanted;
  for (const UserProperty& property : properties) {
    DAYBOOK_RETURN_IF_ERROR(Set(conf.get(), property.name, property.value));
    wanted[property.name] = ValueIn(conf.get(), property.name);
    WarnIfUnused(property, options.security);
  }
  const auto warn_of_changes = [&](const std::string& why) {
    for (const UserProperty& property : properties) {
      if (ValueIn(conf.get(), property.name) != wanted[property.name]) WarnNotApplied(property, why);
    }
  };
  warn_of_changes("another entry sets the same property under an alias");
  for (const auto& [name, value] : fixed) DAYBOOK_RETURN_IF_ERROR(Set(conf.get(), name, value));
  warn_of_changes(absl::StrCat("the client \"", client,
                               "\" depends on its own value. See docs/operate/kafka.md#client-properties"));
  return conf;
}

}  // namespace daybook::bus::internal
