#ifndef BENEFICIARY_READ_MODELS_TESTS_VIEW_LOG_H_
#define BENEFICIARY_READ_MODELS_TESTS_VIEW_LOG_H_

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/compat/compat.h"
#include "beneficiary/migration/conflicts/conflicts.h"
#include "beneficiary/migration/merge/client.h"
#include "beneficiary/read_models/directory.h"
#include "beneficiary/read_models/tests/event_writer.h"
#include "daybook/projection/projector.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"

namespace beneficiary {

// A log written event by event, and the read models over it, without an app.
class ViewLog : public EventWriter {
 public:
  // The models live in `models`, which outlives this object.
  explicit ViewLog(daybook::store::KeyValue& models) : models_(models) {
    WriteTo(*store_, 1);
    Restart();
  }

  // Starts the projections anew on the same models.
  void Restart() {
    runner_.reset();
    runner_ = std::make_unique<daybook::projection::ProjectionRunner>(*store_, models_,
                                                                      daybook::projection::ProjectorOptions());
    AddAll(*runner_);
    runner_->Start();
  }

  static void AddAll(daybook::projection::ProjectionRunner& runner) {
    EXPECT_TRUE((runner.Add<Directory, Beneficiary>()).ok());
    EXPECT_TRUE((runner.Add<CompatProjection, Beneficiary, Client>()).ok());
    EXPECT_TRUE((runner.Add<ConflictProjection, Beneficiary>()).ok());
  }

  void WaitUntilShown() {
    const absl::Status status = runner_->WaitUntil(runner_->Names(), store_->DurableWatermark(), absl::Seconds(60));
    ASSERT_TRUE(status.ok()) << status;
  }

  CompatQuery compat(CompatQuery::Options options = {}) const {
    return CompatQuery(*runner_->Model(CompatProjection::kName), options);
  }
  daybook::store::EventStore& store() { return *store_; }

 private:
  std::unique_ptr<daybook::store::EventStore> store_ = daybook::store::NewMemoryEventStore();
  daybook::store::KeyValue& models_;
  std::unique_ptr<daybook::projection::ProjectionRunner> runner_;
};

// All rows of all tables.
inline std::map<std::string, std::string> DumpModels(daybook::store::KeyValue& models) {
  std::map<std::string, std::string> out;
  for (const std::string& table : models.TableNames()) {
    const auto model = daybook::projection::ReadModel::Open(models, table);
    const auto cursor = model->Scan("", "");
    while (true) {
      const absl::StatusOr<bool> more = cursor->Next();
      EXPECT_TRUE(more.ok()) << more.status();
      if (!more.ok() || !*more) break;
      out.emplace(table + "/" + std::string(cursor->key()), cursor->value());
    }
  }
  return out;
}

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_VIEW_LOG_H_
