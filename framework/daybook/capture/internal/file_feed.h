#ifndef DAYBOOK_CAPTURE_INTERNAL_FILE_FEED_H_
#define DAYBOOK_CAPTURE_INTERNAL_FILE_FEED_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/base/clock.h"
#include "daybook/bus/internal/dead_letter_box.h"
#include "daybook/capture/internal/instance_gateway.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::capture {

struct FileFeedOptions {
  const Database* database = nullptr;  // what is captured; outlives the feed
  std::string data_dir;                // rows go to data_dir/gateway, dead letters to data_dir/dead-letters
  std::string instance;                // where they were recorded
  std::string records;                 // a file to ingest at the start; "" = none
  const Clock* clock = &Clock::System();
};

// The gateway on a thread of its own: ingests a file of recorded changes, and then keeps publishing what is due.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto feed, FileFeed::Start(options, *engine));
//   if (feed->Readiness().ok()) …                        // all that was ingested is visible
//   feed->Stop();                                        // before the engine stops
//
// It logs a line a second while it ingests, and one at the end. Thread safety: every method from any thread.
class FileFeed {
 public:
  // kNotFound or kPermissionDenied: the file cannot be opened; kInvalidArgument: the instance; else as Gateway::Open.
  // The engine outlives it.
  static absl::StatusOr<std::unique_ptr<FileFeed>> Start(const FileFeedOptions& options, app::Engine& engine);
  // As Stop().
  ~FileFeed();

  // Ends a running ingestion after its present batch and joins the thread. What is in the outbox is published by the
  // next start. Idempotent.
  void Stop();

  // OK once the file has been ingested and every read model shows it; else what is missing, or why it stopped.
  absl::Status Readiness() const;

  // A resent letter is applied at once. So is a record of the file that has a pending letter's offset, but another key
  // or value: it counts as that letter's correction.
  bus::DeadLetterBox& letters();

  cdc::GatewayCounters counters() const;
  cdc::IncompleteTransactions incomplete_transactions() const;

  // What it keeps in the data directory; nothing if that is in memory.
  std::vector<store::OpenStore> stores() const;

 private:
  struct Impl;
  explicit FileFeed(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_FILE_FEED_H_
