// beneficiary: the whole service. Its settings choose the role of each process.
#include <functional>
#include <memory>
#include <utility>

#include "beneficiary/capture/bos.h"
#include "beneficiary/processes/beneficiary_app.h"
#include "beneficiary/processes/topics.h"
#include "beneficiary/screening/add_screening.h"
#include "beneficiary/write_back/add_write_back.h"
#include "beneficiary/write_back/refusal_reader.h"
#include "daybook/base/config.h"
#include "daybook/capture/capture.h"
#include "daybook/erasure/sweep.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"

DAYBOOK_FLAG(bool, subscriptions, "Edges", false,
             "serve subscriptions to all events, with their personal data, to callers who may read all clients");

namespace {

// Also without --write_back_address: the log may have refusals of an earlier run, or of another instance.
beneficiary::RefusalFinder StartRefusalReader(daybook::app::Engine& engine, daybook::app::Host& host) {
  using beneficiary::write_back::RefusalReader;
  return std::bind_front(&RefusalReader::Find, &host.Keep(std::make_unique<RefusalReader>(engine)));
}

}  // namespace

int main(int argc, char** argv) {
  auto subscriptions = daybook::subscriptions::ServeIf([] { return daybook::FlagValue(FLAGS_subscriptions); });
  daybook::App app = beneficiary::BeneficiaryApp(StartRefusalReader, subscriptions.get());
  app.With(daybook::topics::Cluster());
  app.With(daybook::topics::Kafka(beneficiary::BeneficiaryTopics()));
  app.With(daybook::capture::Capture(beneficiary::Bos()));
  app.With(std::move(subscriptions));
  app.With(daybook::erasure::Sweep());
  beneficiary::AddScreening(app);
  beneficiary::AddWriteBack(app);
  return app.Main(argc, argv);
}
