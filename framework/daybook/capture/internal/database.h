#ifndef DAYBOOK_CAPTURE_INTERNAL_DATABASE_H_
#define DAYBOOK_CAPTURE_INTERNAL_DATABASE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/cdc/aggregate_mapping.h"
#include "daybook/cdc/internal/command_sink.h"
#include "daybook/cdc/table_schema.h"

namespace daybook::capture {

// Describes a kind of database that a service captures: its tables, and how their rows map to commands.
//
//   const capture::Database& Shop() {
//     static const capture::Database shop = {
//         .name = "shop",
//         .title = "the shop",
//         .service = "orders",
//         .catalog = ShopCatalog(),
//         .mappings = [](const std::string& instance) { … one cdc::AggregateMapping for each aggregate … },
//         .command_topics = {{"order", "orders.order.commands.v1"}}};
//     return shop;
//   }
//
// Thread safety: a value type. `name` and `service` are part of stored data, so never change them.
struct Database {
  using Mappings = std::vector<std::unique_ptr<cdc::AggregateMapping>>;
  using OwnerOf = std::function<std::string(const cdc::Command& command)>;

  std::string name;     // used in metrics, logs, headers and files: "bos"
  std::string title;    // used in human-readable messages: "BOS"
  std::string service;  // the service whose aggregates receive the commands: "beneficiary"
  cdc::Catalog catalog;
  // Returns the mappings for one instance: one for each aggregate of the catalog, in the catalog's order.
  std::function<Mappings(const std::string& instance)> mappings;
  // Derives a transaction's description from a logical message; see cdc::GatewayOptions. May be empty.
  std::function<std::string(std::string_view prefix, std::string_view content)> describe;
  // The command topic for each stream category, used with --gateway_only.
  std::map<std::string, std::string, std::less<>> command_topics;
  // For data that other systems also write. It is called once for each instance that starts sending commands. The
  // function that it returns names each command's system of record (bus/internal/source_owner.h), or "" if unknown. May
  // be empty.
  std::function<OwnerOf()> owners;
  // Set it if each row is an aggregate, and the commands must reproduce the tables exactly. Rows then do not wait for
  // their transactions. A row that does not match the catalog is held back, and makes the service unready.
  bool is_mirror = false;
  // For a mirror; see cdc::GatewayOptions::accepts_truncation. It is called on the gateway's thread. May be empty.
  std::function<bool(const std::string& instance, const std::string& table, std::uint64_t lsn)> accepts_truncation =
      nullptr;
  // Connector settings that the mappings rely on, with the accepted values. The first is recommended, and "" stands for
  // an absent setting. They replace the gateway's own rules for these settings.
  std::map<std::string, std::vector<std::string>> value_settings = {};

  // Returns an instance's display name, such as "BOS uk".
  std::string Called(const std::string& instance) const { return title + " " + instance; }
  // Returns the actor of the commands, such as "bos-gateway".
  std::string actor() const { return name + "-gateway"; }
};

// One instance of a captured database, and the prefix of the topics that its connector writes.
struct Source {
  std::string instance;  // part of every id: "uk"
  std::string prefix;    // "bos-uk": its topics are bos-uk.public.core_bank …

  friend bool operator==(const Source&, const Source&) = default;
};

// Returns kInvalidArgument unless `instance` matches [a-z0-9_-]{1,32}.
absl::Status CheckInstance(const std::string& instance);

// Parses a list such as "uk:bos-uk,eu:bos-eu". Without a prefix, "uk" gets one from the database's name: bos-uk.
// kInvalidArgument: an instance or prefix is malformed or duplicated.
absl::StatusOr<std::vector<Source>> ParseSources(const Database& database, std::string_view text);

// Returns the connector's topics for the captured tables.
std::vector<std::string> TableTopics(const Database& database, const Source& source);
// Returns the table topics, and the topics for transactions and logical messages.
std::vector<std::string> CapturedTopics(const Database& database, const Source& source);
// Returns the topic to which all dead letters of a source are resent: "bos-uk.replay".
std::string ReplayTopic(const Source& source);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_DATABASE_H_
