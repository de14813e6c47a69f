#ifndef DAYBOOK_APP_INTERNAL_CHECKPOINTS_H_
#define DAYBOOK_APP_INTERNAL_CHECKPOINTS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/http/router.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::app {

// Routes of the admin address by which `daybook backup` and other commands read the data of a running process:
//
//   POST /checkpoints            {"path":"/var/lib/payees/checkpoints/…","taken_at":"…","logs":[{"folder","position"}]}
//   DELETE /checkpoints/{name}   removes it
//
// A checkpoint holds every command that was acknowledged before `taken_at`. It is a folder within the data directory.
// A program that reads it takes a shared flock on that folder within a minute. Checkpoints that no program reads any
// more are removed a minute later, and at the start.
//
//   auto& checkpoints = host.Keep(std::make_unique<Checkpoints>(data_dir, std::vector{…}));
//   checkpoints.AddPages(host.pages());
//
// Thread safety: the routes from any thread. The stores and the clock outlive this object, and it outlives the routes.
class Checkpoints {
 public:
  // Tests make `time_to_begin` shorter than a minute.
  Checkpoints(const std::string& data_dir, std::vector<store::OpenStore> stores, const Clock& clock = Clock::System(),
              absl::Duration time_to_begin = absl::Minutes(1));
  // Waits for the one that is being made.
  ~Checkpoints();

  // Calls `update` whenever the stores have been copied, before the other files are. Call it before AddPages.
  void BeforeCopyingFiles(std::function<void()> update);
  void AddPages(http::Router& router);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_CHECKPOINTS_H_
