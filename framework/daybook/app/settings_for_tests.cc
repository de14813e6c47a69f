// Apart from settings.cc, so that a program that uses it does not get the settings of App::Main.
#include <utility>

#include "daybook/app/settings.h"

namespace daybook::app {

Settings Settings::ForTests(std::string data_dir) {
  Settings settings;
  settings.data_dir = std::move(data_dir);
  settings.may_start_empty = true;
  settings.edges.http_address = "127.0.0.1:0";
  settings.edges.grpc_address = "127.0.0.1:0";
  settings.edges.admin_address = "127.0.0.1:0";
  settings.edges.drain_timeout = absl::Seconds(10);
  return settings;
}

}  // namespace daybook::app
