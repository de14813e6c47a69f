#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "harness/http_load.h"
#include "scenarios/notes.h"
#include "scenarios/scenarios.h"

namespace daybook::bench {
namespace {

App NotesApp() {
  App app({.name = "notes", .about = "Notes.", .version = "1"});
  app.Add<Notes>();
  app.Command<Notes, daybook_bench::v1::AddNote>(http::Method::kPost, "/notes/{id}:add");
  return app;
}

std::string Post(std::string_view path, std::string_view headers, std::string_view body) {
  return absl::StrCat("POST ", ToAbsl(path), " HTTP/1.1\r\nHost: 127.0.0.1\r\n", ToAbsl(headers),
                      "Content-Length: ", body.size(), "\r\n\r\n", ToAbsl(body));
}

// Makes requests that carry out `size` new commands each: the command's own route, or a batch of them.
class Requests {
 public:
  explicit Requests(int size)
      : size_(size), note_(absl::StrCat("{\"text\":\"", std::string(kEventBytes, 'x'), "\"}")) {}

  std::string_view Next(std::uint64_t& command) {
    if (size_ == 1) {
      const std::uint64_t i = command++;
      bytes_ = Post(absl::StrCat("/notes/", NotesKey(i), ":add"), absl::StrCat("Idempotency-Key: ", i, "\r\n"), note_);
      return bytes_;
    }
    std::string body = "{\"requests\":[";
    for (int n = 0; n < size_; ++n) {
      const std::uint64_t i = command++;
      absl::StrAppend(&body, n == 0 ? "" : ",", "{\"method\":\"POST\",\"path\":\"/notes/", NotesKey(i),
                      ":add\",\"headers\":{\"Idempotency-Key\":\"", i, "\"},\"body\":", note_, "}");
    }
    bytes_ = Post("/operations:batch", "", absl::StrCat(body, "]}"));
    return bytes_;
  }

 private:
  const int size_;
  const std::string note_;
  std::string bytes_;
};

}  // namespace

void BenchBatches(const Settings& settings, Report& report) {
  const App app = NotesApp();
  const std::string directory = NewDirectory(settings);
  auto running = app.Start(app::Settings::ForTests(directory));
  DAYBOOK_CHECK(running.ok(), running.status().ToString());
  std::uint64_t command = 0;
  const auto measure = [&](int size, int connections) {
    Requests requests(size);
    const HttpLoadResult result =
        RunHttpLoad({.port = (*running)->http_port(), .connections = connections, .duration = settings.duration},
                    [&](std::uint64_t) { return requests.Next(command); });
    DAYBOOK_CHECK(result.errors == 0, "a request failed");
    return result.per_second * size;
  };
  measure(100, 4);  // states cached
  for (const int connections : {1, 16}) {
    for (const int size : {10, 100, 1000}) {
      Row row;
      row.scenario = absl::StrCat("batches of ", size, ", ", connections, connections == 1 ? " caller" : " callers");
      row.unit = "commands/s";
      row.floor = "one command per request";
      report.Add(MeasurePairs(
          std::move(row), settings.rounds, [&] { return measure(size, connections); },
          [&] { return measure(1, connections); }));
    }
  }
  running->reset();
  const auto engine = app.Open({.data_dir = directory});
  DAYBOOK_CHECK(engine.ok(), engine.status().ToString());
  DAYBOOK_CHECK((*engine)->store().DurableWatermark() == Position(command), "a command did not append its event");
}

}  // namespace daybook::bench
