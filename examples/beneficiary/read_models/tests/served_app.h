#ifndef BENEFICIARY_READ_MODELS_TESTS_SERVED_APP_H_
#define BENEFICIARY_READ_MODELS_TESTS_SERVED_APP_H_

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <vector>

#include "beneficiary/migration/migration.h"
#include "beneficiary/read_models/tests/event_writer.h"
#include "beneficiary/service.h"
#include "daybook/app/app.h"
#include "daybook/base/internal/check.h"
#include "daybook/erasure/sweep.h"
#include "daybook/http/query.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace beneficiary {

// One page of a /v1 list.
struct ServedPage {
  std::string items_json;  // the bytes between the brackets of `items`
  boost::json::array items;
  std::string next_cursor;  // "" on the last page
};

// The whole app on loopback, and a caller of its REST API.
class ServedApp {
 public:
  using Reply = daybook::http::testing::Reply;

  explicit ServedApp(const std::string& data_dir) {
    DeclareService(app_);
    AddMigration(app_);
    app_.With(daybook::erasure::Sweep());
    app_.With(std::make_unique<EngineFinder>(engine_));
    daybook::app::Settings settings = daybook::app::Settings::ForTests(data_dir);
    settings.edges.admission.read_clients_header = "X-Read-Clients";
    settings.edges.admission.write_clients_header = "X-Write-Clients";
    auto running = app_.Start(settings);
    DAYBOOK_CHECK(running.ok(), running.status().ToString());
    running_ = *std::move(running);
    client_ = std::make_unique<daybook::http::testing::Client>(running_->http_port(), absl::Seconds(60));
    EXPECT_TRUE(daybook::testing::Eventually([&] { return engine_->models().Readiness().ok(); }));
  }

  daybook::app::Engine& engine() { return *engine_; }

  void WaitUntilShown() {
    daybook::projection::ProjectionRunner& models = engine_->models();
    const absl::Status shown = models.WaitUntil(models.Names(), engine_->store().DurableWatermark(), absl::Minutes(2));
    ASSERT_TRUE(shown.ok()) << shown;
  }

  // `readable` has the clients that the caller may read, separated by commas.
  Reply Get(const std::string& target, const std::string& readable = "*") {
    auto reply = client_->Get(
        target, {{"X-Caller-Identity", "test"}, {"X-Read-Clients", readable}, {"X-Write-Clients", readable}});
    EXPECT_TRUE(reply.ok()) << target << ": " << reply.status();
    return reply.ok() ? *std::move(reply) : Reply();
  }

  std::string Metrics() { return daybook::http::testing::Client(running_->admin_port()).Get("/metrics").value().body; }

  // `list` is a path with at least one query parameter.
  ServedPage Page(const std::string& list, const std::string& cursor = "", const std::string& readable = "*") {
    const Reply reply = Get(cursor.empty() ? list : list + "&cursor=" + daybook::http::PercentEncode(cursor), readable);
    EXPECT_EQ(reply.status, 200) << list << ": " << reply.body;
    if (reply.status != 200) return {};
    const boost::json::value page = boost::json::parse(reply.body);
    const boost::json::value& next = page.at("next_cursor");
    const std::size_t begin = reply.body.find('[') + 1;
    return {reply.body.substr(begin, reply.body.rfind(']') - begin), page.at("items").as_array(),
            next.is_null() ? "" : std::string(next.as_string())};
  }

  // Returns the items of all pages as one page.
  ServedPage AllPages(const std::string& list, const std::string& readable = "*") {
    ServedPage all;
    do {
      const ServedPage page = Page(list, all.next_cursor, readable);
      if (!all.items.empty() && !page.items.empty()) all.items_json += ',';
      all.items_json += page.items_json;
      all.items.insert(all.items.end(), page.items.begin(), page.items.end());
      all.next_cursor = page.next_cursor;
    } while (!all.next_cursor.empty());
    return all;
  }

 private:
  class EngineFinder final : public daybook::app::Extension {
   public:
    explicit EngineFinder(daybook::app::Engine*& found) : found_(found) {}
    absl::Status Start(daybook::app::Engine& engine, daybook::app::Host&) override {
      found_ = &engine;
      return absl::OkStatus();
    }

   private:
    daybook::app::Engine*& found_;
  };

  daybook::App app_{ProgramInfo()};
  daybook::app::Engine* engine_ = nullptr;
  std::unique_ptr<daybook::RunningApp> running_;
  std::unique_ptr<daybook::http::testing::Client> client_;
};

// The whole app over a log that the test writes. The app executes no commands.
class ServedLog : public EventWriter {
 public:
  ServedLog() { Restart(); }

  void Restart() {
    Flush();
    app_.reset();
    app_ = std::make_unique<ServedApp>(directory_.path() + "/data");
    WriteTo(app_->engine().log(daybook::PartitionId(0)), 64);
  }

  // Returns the app, once it shows all events.
  ServedApp& Shown() {
    Flush();
    app_->WaitUntilShown();
    return *app_;
  }

 private:
  daybook::testing::TemporaryDirectory directory_;
  std::unique_ptr<ServedApp> app_;
};

// Returns one text member of each item, with "" for null.
inline std::vector<std::string> TextsOf(const ServedPage& page, const char* member) {
  std::vector<std::string> texts;
  for (const boost::json::value& item : page.items) {
    texts.emplace_back(item.at(member).is_null() ? "" : std::string(item.at(member).as_string()));
  }
  return texts;
}

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_SERVED_APP_H_
