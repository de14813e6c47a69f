#ifndef DAYBOOK_APP_INTERNAL_HOST_ACCESS_H_
#define DAYBOOK_APP_INTERNAL_HOST_ACCESS_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/host.h"
#include "daybook/app/internal/erased_data.h"

namespace daybook::app::internal {

// What the framework needs of a host beyond its public methods. Thread safety: as Host.
class HostAccess {
 public:
  explicit HostAccess(Host& host) : host_(host) {}

  // The sections of /status.
  StatusRegistry& status() const { return *host_.status_; }
  StartupProbes& probes() const { return *host_.probes_; }

  // The places that hold the program's data. They are complete at ServeAdmin.
  const std::vector<store::OpenStore>& stores() const { return host_.stores_; }
  const std::vector<bus::DeadLetterBox*>& dead_letters() const { return host_.dead_letters_; }
  std::vector<DataCopy>& copies() const { return host_.copies_; }

  // Makes the admin page /events read `view` instead of the log in this folder.
  void ShowLogAs(const std::string& folder, store::EventStore& view) const { host_.log_views_[folder] = &view; }
  // Lets `visit` see the complete pages, without the probes, just before they are served.
  void BeforeServingPages(std::function<void(http::Router&)> visit) const {
    host_.page_visitors_.push_back(std::move(visit));
  }

 private:
  Host& host_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_HOST_ACCESS_H_
