#include "mongo_outbox/outbox.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_format.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"

namespace mongo_outbox {
namespace {

using daybook::Timestamp;

// Release 0.3 refuses version 2. Otherwise, it would capture with outdated settings, or drop the generation.
int VersionOf(const Feed& feed) {
  const bool has_new_flags = !feed.format.ends_with("--json=relaxed") && !feed.format.ends_with("--json=canonical");
  return has_new_flags || !feed.replaced_formats.empty() || feed.generation != 0 ? 2 : 1;
}

Timestamp Now() { return daybook::Clock::System().Now(); }
std::string BatchKey(const std::string& feed, std::int64_t number) { return absl::StrFormat("%s/%020d", feed, number); }
Document AllBatches(const std::string& feed) { return Document("_id", Document("$gt", feed + "/", "$lt", feed + "0")); }
Document SentIndex() { return Document("feed", 1, "sent_at", 1, "_id", 1); }

}  // namespace

absl::StatusOr<Document> Outbox::Find(const Document& filter, const Document& sort, int limit,
                                      const Document& projection) {
  const Document find("find", collection_.name, "filter", filter, "sort", sort, "projection", projection, "limit",
                      limit, "batchSize", limit, "singleBatch", true, "readConcern", Document("level", "majority"));
  DAYBOOK_ASSIGN_OR_RETURN(const Document response, client_.Execute(collection_.database, find));
  for (const auto& [index, batch] : response["cursor.firstBatch"].fields()) {
    if (batch["version"].number() == 1 || batch["version"].number() == 2) continue;
    return absl::FailedPreconditionError(
        collection_.ToString() +
        " has an unknown format. Run the release that wrote it, or choose another --outbox_database");
  }
  return Document::CopyOf(response["cursor.firstBatch"]);
}

absl::Status Outbox::CreateIndex() {
  const Document indexes = Document::Array(Document("name", "sent", "key", SentIndex()));
  return client_.Write(collection_.database, Document("createIndexes", collection_.name, "indexes", indexes)).status();
}

absl::Status Outbox::CheckNotDropped() {
  DAYBOOK_ASSIGN_OR_RETURN(const Document listed,
                           client_.Execute(collection_.database, Document("listIndexes", collection_.name)));
  for (const auto& [number, index] : listed["cursor.firstBatch"].fields()) {
    if (index["name"].text() == "sent") return absl::OkStatus();
  }
  return absl::DataLossError("the outbox or its index was dropped");
}

absl::StatusOr<std::vector<std::string>> Outbox::ListFeeds() {
  const Document distinct("distinct", collection_.name, "key", "feed");
  DAYBOOK_ASSIGN_OR_RETURN(const Document response, client_.Execute(collection_.database, distinct));
  std::vector<std::string> feeds = {kLiveFeed};
  for (const auto& [index, feed] : response["values"].fields()) {
    if (feed.text() != kLiveFeed) feeds.emplace_back(feed.text());
  }
  return feeds;
}

absl::StatusOr<Feed> Outbox::ReadFeed(const std::string& name) {
  DAYBOOK_ASSIGN_OR_RETURN(const Document found, Find(AllBatches(name), Document("_id", -1), 1));
  const Value last = found["0"];
  if (!last.exists()) {
    return Feed{name, 0, daybook::UuidSource::System().New(Now()).ToString(), settings_.topic,
                settings_.format.ToString()};
  }
  const auto text = [&last](const char* field) { return std::string(last[field].text()); };
  Feed feed{name,
            last["number"].number(),
            text("feed_id"),
            text("topic"),
            text("format"),
            last["until"].time(),
            Document::CopyOf(last["position"]),
            std::max(last["until"].time(), last["sent_at"].time()),
            last["generation"].number(),
            {text("outbox_uuid"), text("replica_set_id")}};
  for (const auto& [index, hash] : last["replaced_formats"].fields()) feed.replaced_formats.push_back(hash.number());
  return feed;
}

absl::Status Outbox::Append(Feed& feed, Document position, const Document& events) {
  Timestamp until = feed.until;
  for (const auto& [index, event] : events.view().fields()) until = std::max(until, event["time"].time());
  Document batch("_id", BatchKey(feed.name, feed.number + 1), "version", VersionOf(feed), "feed", feed.name, "feed_id",
                 feed.id, "number", feed.number + 1, "topic", feed.topic, "source", settings_.format.source, "format",
                 feed.format, "position", position, "previous_until", feed.until, "until", until);
  if (feed.name == kLiveFeed) {
    Document replaced = Document::Array();
    for (const std::int64_t hash : feed.replaced_formats) replaced.Push(hash);
    batch.Add("generation", feed.generation, "outbox_uuid", feed.identity.outbox, "replica_set_id",
              feed.identity.replica_set, "replaced_formats", replaced);
  }
  if (events.count() == 0) {
    batch.Add("sent_at", Now());
  } else {
    batch.Add("events", events, "republished", 0, "send_from", Timestamp(), "sent_at", false);
  }
  Document insert("insert", collection_.name, "documents", Document::Array(batch));
  DAYBOOK_RETURN_IF_ERROR(client_.Write(collection_.database, std::move(insert)).status());
  ++feed.number;
  feed.until = until;
  feed.position = std::move(position);
  return absl::OkStatus();
}

absl::StatusOr<Document> Outbox::ReadPending(const std::string& feed) {
  return Find(Document("feed", feed, "sent_at", false), SentIndex(), 16, Document());
}

absl::Status Outbox::MarkSent(const Document& batches) {
  const Document sent("$set", Document("sent_at", Now()), "$unset", Document("send_from", 1));
  Document updates = Document::Array();
  for (const auto& [index, batch] : batches.view().fields()) {
    updates.Push(Document("q", Document("_id", batch["_id"], "republished", batch["republished"].number()), "u", sent));
  }
  return client_.Write(collection_.database, Document("update", collection_.name, "updates", updates)).status();
}

absl::Status Outbox::Expire(const std::string& feed) {
  const Document is_old("$lt", daybook::FromAbslTime(daybook::ToAbslTime(Now()) - settings_.keep));
  DAYBOOK_ASSIGN_OR_RETURN(const Document old, Find(Document("feed", feed, "sent_at", is_old), SentIndex(), 1000,
                                                    Document("version", 1, "number", 1)));
  if (old.count() == 0) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const Feed newest, ReadFeed(feed));
  Document deletes = Document::Array();
  for (const auto& [index, batch] : old.view().fields()) {
    if (batch["number"].number() >= newest.number) continue;
    deletes.Push(Document("q", Document("_id", batch["_id"], "sent_at", is_old), "limit", 1));
  }
  if (deletes.count() == 0) return absl::OkStatus();
  return client_.Write(collection_.database, Document("delete", collection_.name, "deletes", deletes)).status();
}

// Republished events keep their topic and their content, including fields that --omit has gained since.
absl::Status Outbox::CheckSameSettings(const Feed& feed) {
  DAYBOOK_ASSIGN_OR_RETURN(const Feed live, ReadFeed(kLiveFeed));
  if (!settings_.topic.empty() && settings_.topic != feed.topic && settings_.topic != live.topic) {
    return absl::FailedPreconditionError("these events can only go to --topic=" + feed.topic +
                                         ". For another topic, run a backfill");
  }
  if (settings_.format.entity.empty()) return absl::OkStatus();
  Document filter = AllBatches(feed.name);
  filter.Add("until", Document("$gte", settings_.since), "events", Document("$exists", true), "format",
             Document("$ne", settings_.format.ToString()));
  DAYBOOK_ASSIGN_OR_RETURN(const Document other, Find(filter, Document("_id", -1), 1));
  if (other.count() == 0) return absl::OkStatus();
  return absl::FailedPreconditionError("events up to " + daybook::FormatTimestamp(other["0.until"].time()) +
                                       " were captured with " + std::string(other["0.format"].text()) +
                                       ". Choose a later --since, or pass an empty --entity= to send them as they are");
}

absl::StatusOr<std::int64_t> Outbox::Republish(const std::string& feed, const std::string& user) {
  const Timestamp since = settings_.since;
  DAYBOOK_ASSIGN_OR_RETURN(const Feed newest, ReadFeed(feed));
  if (newest.until == Timestamp() || newest.until.millis() < since.millis()) {
    return absl::NotFoundError("the feed " + feed + " of " + collection_.ToString() +
                               " has no events since then. Check --since, --collection and --name");
  }
  const auto check_kept = [&]() -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const Document oldest, Find(AllBatches(feed), Document("_id", 1), 1));
    if (const Timestamp expired = oldest["0.previous_until"].time();
        expired != Timestamp() && since.millis() <= expired.millis()) {
      return absl::OutOfRangeError("the events up to " + daybook::FormatTimestamp(expired) +
                                   " have expired. Choose a later --since, or run a backfill with a new --name");
    }
    return absl::OkStatus();
  };
  DAYBOOK_RETURN_IF_ERROR(check_kept());
  DAYBOOK_RETURN_IF_ERROR(CheckSameSettings(newest));
  const Document request("collection", collection_.name, "feed", feed, "since", since, "reason", settings_.reason,
                         "user", user, "requested_at", Now());
  Document record("insert", "republish_requests", "documents", Document::Array(request));
  DAYBOOK_RETURN_IF_ERROR(client_.Write(collection_.database, std::move(record)).status());

  Document filter = AllBatches(feed);
  filter.Add("until", Document("$gte", since), "number", Document("$lte", newest.number), "events",
             Document("$exists", true));
  const Document pending("$set", Document("sent_at", false), "$min", Document("send_from", since), "$inc",
                         Document("republished", 1));
  // The hint makes the batches pending in order, because the leader may send the first ones at once.
  const Document updates = Document::Array(Document("q", filter, "u", pending, "multi", true, "hint", "_id_"));
  DAYBOOK_ASSIGN_OR_RETURN(
      const Document response,
      client_.Write(collection_.database, Document("update", collection_.name, "updates", updates)));
  DAYBOOK_RETURN_IF_ERROR(check_kept());  // the oldest batches may have expired meanwhile
  return response["n"].number();
}

}  // namespace mongo_outbox
