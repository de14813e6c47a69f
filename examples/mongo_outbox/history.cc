#include "mongo_outbox/history.h"

#include <algorithm>
#include <map>
#include <vector>

#include "absl/strings/str_format.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace mongo_outbox {
namespace {

namespace bus = daybook::bus;

constexpr absl::Duration kScanTimeout = absl::Seconds(10);
constexpr std::int64_t kClockSkewMs = 60'000;

// The places of one feed sort as text.
std::string PlaceOf(const std::string& feed_id, std::int64_t generation, std::int64_t number) {
  return absl::StrFormat("%s/%016x/%012x", feed_id, static_cast<std::uint64_t>(generation), number);
}

std::string_view OriginIn(const bus::Record& record) {
  return daybook::cloudevents::FindHeader(record.headers, kOriginHeader).value_or("");
}

// Finds a feed's latest place on its topic. Other producers may have buried it, so each partition is read backwards in
// growing windows, until one has a record of the feed, or is older than the feed's newest batch.
class TopicScan {
 public:
  TopicScan(const Feed& live, bus::Consumer& consumer) : live_(live), consumer_(consumer) {}

  absl::StatusOr<std::string> Run() {
    DAYBOOK_ASSIGN_OR_RETURN(const int partitions, consumer_.PartitionCount(live_.topic, kScanTimeout));
    for (bus::BusPartition number; number.value() < partitions; number = number.Next()) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto range, consumer_.Offsets({live_.topic, number}, kScanTimeout));
      if (range.begin < range.end) unread_[number] = {range};
    }
    for (std::int64_t size = 64; !unread_.empty(); size *= 4) {
      std::vector<bus::Start> starts;
      for (const auto& [number, part] : unread_) {
        starts.push_back(
            {{live_.topic, number}, std::max(part.range.begin, bus::Offset(part.range.end.value() - size))});
      }
      DAYBOOK_RETURN_IF_ERROR(ReadWindows(starts));
      for (const bus::Start& start : starts) {
        Unread& part = unread_[start.partition.partition];
        const bool is_old = part.newest_ms > 0 && part.newest_ms < live_.written_after.millis() - kClockSkewMs;
        part.range.end = start.next;
        part.newest_ms = 0;
        if (is_old || part.has_feed || start.next == part.range.begin) unread_.erase(start.partition.partition);
      }
    }
    return latest_;
  }

 private:
  struct Unread {
    bus::OffsetRange range;
    std::int64_t newest_ms = 0;  // in the current window
    bool has_feed = false;
  };

  absl::Status ReadWindows(const std::vector<bus::Start>& starts) {
    DAYBOOK_RETURN_IF_ERROR(consumer_.Assign(starts, kScanTimeout));
    const auto is_read = [this](const bus::PartitionProgress& at) {
      return at.was_at_end || at.next >= unread_[at.partition.partition].range.end;
    };
    while (!std::ranges::all_of(consumer_.Progress(), is_read)) {
      DAYBOOK_ASSIGN_OR_RETURN(const bus::RecordBatch batch, consumer_.Poll({}));
      DAYBOOK_RETURN_IF_ERROR(consumer_.health());
      for (const bus::Record& record : batch.records()) {
        Unread& part = unread_[record.partition];
        if (record.offset < part.range.end) part.newest_ms = std::max(part.newest_ms, record.timestamp.millis());
        const std::string_view origin = OriginIn(record);
        if (!origin.starts_with(live_.id)) continue;
        part.has_feed = true;
        latest_ = std::max(latest_, std::string(origin.substr(0, origin.rfind('/'))));
      }
    }
    return absl::OkStatus();
  }

  const Feed& live_;
  bus::Consumer& consumer_;
  std::map<bus::BusPartition, Unread> unread_;
  std::string latest_;
};

absl::StatusOr<std::string> LatestPublished(const Feed& live, bus::Bus& bus) {
  // An uncommitted record proves its batch too, and a frozen leader's transaction must not delay its successor.
  DAYBOOK_ASSIGN_OR_RETURN(const auto consumer,
                           bus.NewConsumer({.name = "history", .isolation = bus::Isolation::kReadUncommitted}));
  absl::StatusOr<std::string> place = TopicScan(live, *consumer).Run();
  if (place.ok()) return place;
  if (!absl::IsPermissionDenied(place.status()) && !absl::IsNotFound(place.status())) {
    return absl::UnavailableError(place.status().message());
  }
  daybook::Log(daybook::LogLevel::kError, "the topic cannot be read, so a restore of MongoDB would go unnoticed",
               {{"error", place.status().ToString()}});
  return "";
}

// Returns false if the identity has changed. An unknown one is "".
bool Confirm(std::string& stored, const std::string& current) {
  if (stored.empty()) stored = current;
  return current.empty() || stored == current;
}

}  // namespace

std::string OriginOf(Value batch) {
  if (!batch["generation"].exists()) return "";
  return PlaceOf(std::string(batch["feed_id"].text()), batch["generation"].number(), batch["number"].number()) +
         (SubjectStyleIn(batch["format"].text()) == SubjectStyle::kPlain ? "/plain" : "/json");
}

absl::StatusOr<std::optional<SubjectStyle>> FindPublished(const Settings& settings, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto topic, bus.admin().DescribeTopic(settings.topic, kScanTimeout));
  std::optional<SubjectStyle> style;
  for (bus::BusPartition number; !style && number.value() < topic.partitions; number = number.Next()) {
    const auto tail = bus::ReadTail(bus, {settings.topic, number}, 100, 3 * kScanTimeout);
    if (absl::IsPermissionDenied(tail.status())) return tail.status();
    if (!tail.ok()) return absl::UnavailableError(tail.status().message());
    for (const bus::Record& record : tail->records()) {
      if (daybook::cloudevents::FindHeader(record.headers, "ce_source") != settings.format.source) continue;
      style = OriginIn(record).ends_with("/plain") ? SubjectStyle::kPlain : SubjectStyle::kJson;
    }
  }
  return style;
}

absl::StatusOr<StorageIdentity> ReadIdentity(const Settings& settings, Client& client) {
  const auto text = [](Value id) { return id.exists() ? KeyText(id, SubjectStyle::kPlain) : ""; };
  DAYBOOK_ASSIGN_OR_RETURN(const Document outbox, client.Describe(settings.outbox));
  // This needs the role clusterMonitor, and some hosted servers lack the command.
  const absl::StatusOr<Document> set = client.Execute("admin", Document("replSetGetConfig", 1));
  if (!set.ok()) {
    daybook::Log(daybook::LogLevel::kWarning, "the replica set's id cannot be read: grant the role clusterMonitor");
  }
  return StorageIdentity{text(outbox["info.uuid"]), set.ok() ? text((*set)["config.settings.replicaSetId"]) : ""};
}

absl::StatusOr<Feed> ReadVerifiedFeed(const Settings& settings, Outbox& outbox, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(Feed live, outbox.ReadFeed(kLiveFeed));
  if (live.position["stopped"].exists()) return live;
  DAYBOOK_ASSIGN_OR_RETURN(const std::string published, live.number == 0 ? std::string() : LatestPublished(live, bus));
  DAYBOOK_ASSIGN_OR_RETURN(const StorageIdentity identity, ReadIdentity(settings, outbox.client()));
  DAYBOOK_ASSIGN_OR_RETURN(live, outbox.ReadFeed(kLiveFeed));  // another instance may still be capturing
  if (live.number == 0)
    return absl::DataLossError("the outbox was deleted. Start the sidecar again, and run a backfill");
  const char* loss = nullptr;
  if (!Confirm(live.identity.outbox, identity.outbox) || !Confirm(live.identity.replica_set, identity.replica_set)) {
    loss = "the outbox was dropped, restored from a dump, or moved to another replica set";
  } else if (published > PlaceOf(live.id, live.generation, live.number)) {
    loss = "the topic has events that MongoDB has lost, as after a restore";
  }
  if (loss != nullptr) DAYBOOK_RETURN_IF_ERROR(outbox.Append(live, Document("stopped", loss)));
  return live;
}

}  // namespace mongo_outbox
