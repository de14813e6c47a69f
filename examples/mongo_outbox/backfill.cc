#include "mongo_outbox/backfill.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "mongo_outbox/capture.h"
#include "mongo_outbox/versions.h"

namespace mongo_outbox {
namespace {

absl::Status CheckSameFormat(const Settings& settings, const Feed& live) {
  if (live.format == settings.format.ToString()) return absl::OkStatus();
  return absl::FailedPreconditionError("a backfill needs the same settings as the sidecar: " + live.format);
}

absl::StatusOr<Feed> OpenBackfill(const Settings& settings, const std::string& name, Outbox& outbox) {
  DAYBOOK_ASSIGN_OR_RETURN(Feed live, outbox.ReadFeed(kLiveFeed));
  DAYBOOK_ASSIGN_OR_RETURN(Feed feed, outbox.ReadFeed(BackfillFeed(name)));
  if (live.number == 0)
    return absl::FailedPreconditionError("no sidecar has watched " + settings.collection.ToString() +
                                         " yet. Start it first, so that no change is missed");
  if (live.topic == settings.topic)
    return absl::FailedPreconditionError(live.topic + " has the live events. Choose another --topic for the backfill");
  DAYBOOK_RETURN_IF_ERROR(CheckSameFormat(settings, live));
  DAYBOOK_RETURN_IF_ERROR(CheckCollection(settings.collection, outbox.client()));
  if (feed.topic != settings.topic)
    return absl::FailedPreconditionError("the backfill " + name + " uses --topic=" + feed.topic +
                                         ". Choose a new --name for another topic");
  if (const absl::Status stopped = CheckNotStopped(settings, live); !stopped.ok()) {
    if (feed.number > 0) return stopped;
    DAYBOOK_RETURN_IF_ERROR(StartNow(settings, outbox, live));
  }
  if (feed.number == 0) DAYBOOK_RETURN_IF_ERROR(StartNow(settings, outbox, feed));
  return feed;
}

// Returns the command that reads from `position` on. Versions come as {key, document}, by entity and oldest first.
Document ScanCommand(const Settings& settings, const Document& position) {
  const Document concern("level", "majority", "afterClusterTime", position["start"]);
  const bool resumes = position["documents"].number() > 0;
  if (settings.format.key_field.empty()) {
    Document find("find", settings.collection.name, "sort", Document("_id", 1), "hint", Document("_id", 1),
                  "readConcern", concern);
    if (resumes) find.Add("min", Document("_id", position["key"]));  // $gt would skip keys of other types
    return find;
  }
  const Document key("entity", "$" + settings.format.key_field, "version", VersionOrder(settings.format));
  Document stages = Document::Array(Document("$replaceWith", Document("key", key, "document", "$$ROOT")));
  if (resumes) {
    const Document is_later("$gt", Document::Array("$key", Document("$literal", position["key"])));
    stages.Push(Document("$match", Document("$expr", is_later)));
  }
  stages.Push(Document("$sort", Document("key", 1)));
  return Document("aggregate", settings.collection.name, "pipeline", stages, "cursor", Document(), "allowDiskUse", true,
                  "collation", Document("locale", "simple"), "readConcern", concern);
}

// Stores the events of rows that ScanCommand has returned.
absl::Status StoreRows(const Settings& settings, const std::string& name, std::span<const Value> rows, Outbox& outbox,
                       Feed& feed) {
  const EventFormat& format = settings.format;
  const bool has_versions = !format.key_field.empty();
  const Value start = feed.position["start"];
  std::int64_t count = feed.position["documents"].number();
  std::int64_t undated = feed.position["undated"].number();
  std::string subject(feed.position["subject"].text());
  if (!has_versions && count > 0 && !rows.empty() && KeyText(rows.front()["_id"]) == KeyText(feed.position["key"])) {
    rows = rows.subspan(1);  // min is inclusive
  }
  Document events = Document::Array();
  for (const Value& row : rows) {
    const Value document = has_versions ? row["document"] : row;
    const Document event = EventOfBackfill(format, name, start, document, subject);
    if (has_versions && event["subject"].text() == subject && !HasVersionOrder(format, document)) {
      return absl::FailedPreconditionError(
          "nothing orders the versions of " + subject +
          ". Give the sidecar a --version_field that they have, and run a backfill with a new --name");
    }
    subject = event["subject"].text();
    events.Push(event);
    ++count;
    if (!event["occurred"].exists()) ++undated;
    if (!Outbox::IsFull(events) && &row != &rows.back()) continue;
    Document position("start", start, "documents", count, "undated", undated, "subject", subject, "key",
                      row[has_versions ? "key" : "_id"]);
    DAYBOOK_RETURN_IF_ERROR(outbox.Append(feed, std::move(position), std::exchange(events, Document::Array())));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> Backfill(const Settings& settings, Outbox& outbox) {
  const std::string name = settings.name.empty() ? "initial" : settings.name;
  DAYBOOK_ASSIGN_OR_RETURN(Feed feed, OpenBackfill(settings, name, outbox));
  if (feed.position["finished"].is_true())
    return "The backfill " + name + " has finished before, so nothing was added.";
  if (feed.format != settings.format.ToString()) {
    return absl::FailedPreconditionError("the backfill " + name + " has started with " + feed.format +
                                         ". Choose a new --name");
  }
  Cursor cursor(settings.uri, settings.collection, ScanCommand(settings, feed.position));
  absl::Duration logged_at = daybook::MonotonicNow();
  do {
    DAYBOOK_ASSIGN_OR_RETURN(const std::vector<Value> rows, cursor.Next());
    DAYBOOK_ASSIGN_OR_RETURN(const Feed live, outbox.ReadFeed(kLiveFeed));
    DAYBOOK_RETURN_IF_ERROR(CheckSameFormat(settings, live));
    DAYBOOK_RETURN_IF_ERROR(StoreRows(settings, name, rows, outbox, feed));
    if (daybook::MonotonicNow() - logged_at < absl::Seconds(5)) continue;
    logged_at = daybook::MonotonicNow();
    daybook::Log(daybook::LogLevel::kInfo, "backfilling", {{"documents", feed.position["documents"].number()}});
  } while (cursor.has_more());
  const Value start = feed.position["start"];
  const std::int64_t count = feed.position["documents"].number();
  std::string summary = absl::StrCat("The backfill ", name, " has stored ", count, " documents with the sequence ",
                                     SequenceOf(start), ". The sidecar publishes them to ", feed.topic, ".");
  if (const std::int64_t undated = feed.position["undated"].number(); undated > 0) {
    absl::StrAppend(&summary, " Documents that have the backfill's time, because --time_field gives none: ", undated,
                    ".");
  }
  DAYBOOK_RETURN_IF_ERROR(outbox.Append(feed, Document("start", start, "documents", count, "finished", true)));
  return summary;
}

}  // namespace mongo_outbox
