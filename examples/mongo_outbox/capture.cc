#include "mongo_outbox/capture.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace mongo_outbox {
namespace {

using daybook::MonotonicNow;

// An idle stream's token is stored this often. Otherwise, writes to other collections would push it out of the oplog.
constexpr absl::Duration kIdleInterval = absl::Seconds(5);

// Checks that the collection can be watched, and sets the feed's position to the next cluster time.
absl::Status StartNow(const Collection& collection, Outbox& outbox, Feed& feed) {
  DAYBOOK_ASSIGN_OR_RETURN(const Document hello, outbox.client().Execute("admin", Document("hello", 1)));
  if (!hello["setName"].exists())
    return absl::FailedPreconditionError("--uri must name a replica set. One member is enough");
  const Document list("listCollections", 1, "filter", Document("name", collection.name));
  DAYBOOK_ASSIGN_OR_RETURN(const Document listed, outbox.client().Execute(collection.database, list));
  const Value found = listed["cursor.firstBatch.0"];
  if (!found.exists())
    return absl::FailedPreconditionError(collection.ToString() + " does not exist. Check --collection, or create it");
  if (!found["options.changeStreamPreAndPostImages.enabled"].is_true()) {
    return absl::FailedPreconditionError(absl::StrCat(
        collection.ToString(), " records no document images. On MongoDB 6 or later, run db.runCommand({collMod: \"",
        collection.name, "\", changeStreamPreAndPostImages: {enabled: true}})"));
  }
  return outbox.Append(feed, Document("start", ClusterTime(listed["operationTime"].number() + 1)));
}

absl::Status CheckNotStopped(const Settings& settings, const Feed& live) {
  if (!live.position["stopped"].exists()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "the capture of ", settings.collection.ToString(), " has stopped (", std::string(live.position["stopped"].text()),
      "). To recover, run daybook-mongo backfill with a new --name, and start the sidecar again"));
}

Document WatchCommand(const Settings& settings, const Document& position) {
  // "required" would fail a whole batch for one missing image, and lose the changes before it.
  Document options("fullDocument", "whenAvailable", "fullDocumentBeforeChange", "whenAvailable");
  const bool has_token = position["token"].exists();
  options.Add(has_token ? "resumeAfter" : "startAtOperationTime", position[has_token ? "token" : "start"]);
  return Document("aggregate", settings.collection.name, "cursor", Document(), "pipeline",
                  Document::Array(Document("$changeStream", options), ChangeProjection(settings.format)));
}

absl::StatusOr<Feed> OpenBackfill(const Settings& settings, const std::string& name, Outbox& outbox) {
  DAYBOOK_ASSIGN_OR_RETURN(Feed live, outbox.ReadFeed(kLiveFeed));
  DAYBOOK_ASSIGN_OR_RETURN(Feed feed, outbox.ReadFeed(BackfillFeed(name)));
  if (live.number == 0)
    return absl::FailedPreconditionError("no sidecar has watched " + settings.collection.ToString() +
                                         " yet. Start it first, so that no change is missed");
  if (live.topic == settings.topic)
    return absl::FailedPreconditionError(live.topic + " has the live events. Choose another --topic for the backfill");
  if (live.format != settings.format.ToString())
    return absl::FailedPreconditionError("a backfill needs the same settings as the sidecar: " + live.format);
  if (feed.topic != settings.topic)
    return absl::FailedPreconditionError("the backfill " + name + " uses --topic=" + feed.topic +
                                         ". Choose a new --name for another topic");
  if (const absl::Status stopped = CheckNotStopped(settings, live); !stopped.ok()) {
    if (feed.number > 0) return stopped;
    DAYBOOK_RETURN_IF_ERROR(StartNow(settings.collection, outbox, live));
  }
  if (feed.number == 0) DAYBOOK_RETURN_IF_ERROR(StartNow(settings.collection, outbox, feed));
  return feed;
}

// Returns whether the end of the topic has events of this source.
absl::StatusOr<bool> HasPublished(const Settings& settings, daybook::bus::Bus& bus) {
  constexpr absl::Duration kTimeout = absl::Seconds(30);
  DAYBOOK_ASSIGN_OR_RETURN(const auto topic, bus.admin().DescribeTopic(settings.topic, kTimeout));
  for (daybook::bus::BusPartition number; number.value() < topic.partitions; number = number.Next()) {
    const auto tail = daybook::bus::ReadTail(bus, {settings.topic, number}, 100, kTimeout);
    if (absl::IsPermissionDenied(tail.status())) return tail.status();
    if (!tail.ok()) return absl::UnavailableError(tail.status().message());
    for (const daybook::bus::Record& record : tail->records()) {
      if (daybook::cloudevents::FindHeader(record.headers, "ce_source") == settings.format.source) return true;
    }
  }
  return false;
}

absl::Status StartLiveFeed(const Settings& settings, Outbox& outbox, daybook::bus::Bus& bus, Feed& live) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_published, HasPublished(settings, bus));
  if (has_published)
    return outbox.Append(live, Document("stopped", std::string("the topic has events of an outbox that is missing")));
  DAYBOOK_RETURN_IF_ERROR(StartNow(settings.collection, outbox, live));
  daybook::Log(daybook::LogLevel::kWarning, "the outbox is new, so events start now: earlier changes need a backfill");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Feed> OpenLiveFeed(const Settings& settings, Outbox& outbox, daybook::bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(Feed live, outbox.ReadFeed(kLiveFeed));
  if (live.number == 0) DAYBOOK_RETURN_IF_ERROR(StartLiveFeed(settings, outbox, bus, live));
  if (live.topic != settings.topic)
    return absl::FailedPreconditionError("this outbox publishes to --topic=" + live.topic +
                                         ". Another topic needs another --outbox_database");
  if (live.format != settings.format.ToString() && !settings.change_format)
    return absl::FailedPreconditionError(
        "this outbox captures with " + live.format +
        ". Use these settings, or stop all instances and start once with --change_format");
  DAYBOOK_RETURN_IF_ERROR(outbox.CreateIndex());
  return live;
}

absl::Status CaptureChanges(const Settings& settings, Outbox& outbox,
                            absl::FunctionRef<bool(std::size_t, daybook::Timestamp)> proceed) {
  DAYBOOK_ASSIGN_OR_RETURN(Feed live, outbox.ReadFeed(kLiveFeed));
  if (live.number == 0)
    return absl::DataLossError("the outbox was deleted. Start the sidecar again, and run a backfill");
  DAYBOOK_RETURN_IF_ERROR(CheckNotStopped(settings, live));
  DAYBOOK_RETURN_IF_ERROR(outbox.Append(live, Document::CopyOf(live.position.view())));  // the fence

  Document events = Document::Array();
  absl::Duration stored_at = MonotonicNow();
  absl::Duration checked_at = stored_at;
  const auto store = [&](Document position) {
    stored_at = MonotonicNow();
    return outbox.Append(live, std::move(position), std::exchange(events, Document::Array()));
  };
  const auto fail = [&](const absl::Status& error) {
    if (!absl::IsDataLoss(error)) return error;
    DAYBOOK_RETURN_IF_ERROR(store(Document("stopped", std::string(error.message()))));
    return CheckNotStopped(settings, live);
  };
  Cursor stream(settings.uri, settings.collection, WatchCommand(settings, live.position));
  do {
    const absl::StatusOr<std::vector<Value>> changes = stream.Next();
    if (!changes.ok()) return fail(changes.status());
    for (const Value change : *changes) {
      const absl::StatusOr<Document> event = EventOfChange(settings.format, change);
      if (!event.ok()) return fail(event.status());
      events.Push(*event);
      if (Outbox::IsFull(events)) DAYBOOK_RETURN_IF_ERROR(store(Document("token", change["_id"])));
    }
    if (events.count() > 0 || MonotonicNow() - stored_at >= kIdleInterval) {
      DAYBOOK_RETURN_IF_ERROR(store(Document("token", stream.resume_token())));
    }
    if (stored_at - checked_at >= kIdleInterval) {
      checked_at = stored_at;
      DAYBOOK_RETURN_IF_ERROR(fail(outbox.CheckNotDropped()));
    }
    if (!proceed(changes->size(), live.until)) return absl::OkStatus();
  } while (stream.has_more());
  return absl::UnavailableError("MongoDB has closed the change stream");
}

absl::StatusOr<std::string> Backfill(const Settings& settings, Outbox& outbox) {
  const std::string name = settings.name.empty() ? "initial" : settings.name;
  DAYBOOK_ASSIGN_OR_RETURN(Feed feed, OpenBackfill(settings, name, outbox));
  if (feed.position["finished"].is_true())
    return "The backfill " + name + " has finished before, so nothing was added.";
  const Value start = feed.position["start"];
  std::int64_t count = feed.position["documents"].number();
  Document find("find", settings.collection.name, "sort", Document("_id", 1), "hint", Document("_id", 1), "readConcern",
                Document("level", "majority", "afterClusterTime", start));
  std::string last_subject;
  if (count > 0) {
    find.Add("min", Document("_id", feed.position["key"]));  // $gt would skip keys of other types
    last_subject = SubjectOf(settings.format, feed.position["key"]);
  }
  Cursor cursor(settings.uri, settings.collection, std::move(find));
  Document events = Document::Array();
  absl::Duration logged_at = MonotonicNow();
  do {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Value> documents, cursor.Next());
    for (const Value& document : documents) {
      const Document event = EventOfBackfill(settings.format, name, start, document);
      if (event["subject"].text() == last_subject) continue;  // min is inclusive
      events.Push(event);
      ++count;
      if (!Outbox::IsFull(events) && &document != &documents.back()) continue;
      Document position("start", start, "documents", count, "key", document["_id"]);
      DAYBOOK_RETURN_IF_ERROR(outbox.Append(feed, std::move(position), std::exchange(events, Document::Array())));
    }
    if (MonotonicNow() - logged_at < absl::Seconds(5)) continue;
    logged_at = MonotonicNow();
    daybook::Log(daybook::LogLevel::kInfo, "backfilling", {{"documents", count}});
  } while (cursor.has_more());
  DAYBOOK_RETURN_IF_ERROR(outbox.Append(feed, Document("start", start, "documents", count, "finished", true), events));
  return absl::StrCat("The backfill ", name, " has stored ", count, " documents with the sequence ", SequenceOf(start),
                      ". The sidecar publishes them to ", feed.topic, ".");
}

}  // namespace mongo_outbox
