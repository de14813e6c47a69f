// BOS and this service change the same beneficiary at random, and BOS gets what was changed here. The service is
// restored and loses its directory, and a second log follows BOS. All end equal, and no value goes unseen.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/tests/random.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/tests/bos_images.h"
#include "beneficiary/migration/merge/tests/bos_stand_in.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {
namespace {

using commands::v1::AmendBeneficiary;

constexpr std::string_view kValue = "value";

// Those that NewValue has made.
std::set<std::string> ValuesIn(const google::protobuf::Message& message) {
  const std::string text = message.ShortDebugString();
  std::set<std::string> values;
  for (std::size_t at = text.find(kValue); at != std::string::npos; at = text.find(kValue, at + 1)) {
    values.insert(text.substr(at, text.find_first_not_of("0123456789", at + kValue.size()) - at));
  }
  return values;
}

// The aliases and e-mail addresses.
std::set<std::string> RowTextsIn(const types::v1::BosImage& image) {
  std::set<std::string> texts;
  for (const auto& row : image.aliases()) texts.insert("alias " + row.alias());
  for (const auto& row : image.emails()) texts.insert("email " + row.email());
  return texts;
}

// What a backup holds.
struct DataDirectory {
  Beneficiary::State state;
  std::int64_t revision = 0;
  std::size_t changes_read = 0;       // of BOS
  bool is_writing = false;            // BOS may not have a change from here
  std::int64_t written_revision = 0;  // the last one that BOS has answered with
  std::set<std::string> keys;         // of the commands that have an outcome
  std::set<std::string> accepted;     // values
  std::set<std::string> removed;      // aliases and e-mail addresses
};

class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed), bos_(random_) {
    Capture();
    Deliver(log_);
  }

  void Step() {
    now_ms_ += 1 + random_.Below(1'500);
    switch (random_.Below(6)) {
      case 0:
      case 1:
        return ChangeHere();
      case 2:
        return ChangeAtBos();
      case 3:
        return WriteBack();
      default:
        Deliver(log_);
        if (random_.OneIn(2)) Deliver(follower_);
    }
  }

  // The operator makes a backup, restores any of them, or loses the directory.
  void Operate() {
    if (backups_.empty() || random_.OneIn(2)) return backups_.push_back(log_);
    log_ = random_.OneIn(4) ? DataDirectory() : random_.Of(backups_);
  }

  void Settle() {
    for (int round = 0; round < 20; ++round) {
      while (log_.changes_read < changes_.size()) Deliver(log_);
      WriteBack();
    }
    while (follower_.changes_read < changes_.size()) Deliver(follower_);
    ASSERT_EQ(log_.changes_read, changes_.size());
    EXPECT_FALSE(log_.is_writing);
    EXPECT_EQ(PartsShownBy(log_.state), PartsOf(bos_.image()));
    EXPECT_EQ(PartsShownBy(follower_.state), PartsOf(bos_.image()));
    seen_.merge(ValuesIn(bos_.image()));
    at_bos_.merge(log_.accepted);
    for (const std::string& value : at_bos_) EXPECT_TRUE(seen_.contains(value)) << value << " was overwritten unseen";
  }

 private:
  // Without the last image, ImageForBos gives nothing but the state.
  static Parts PartsShownBy(Beneficiary::State state) {
    state.clear_bos_image();
    return PartsOf(ImageForBos(state));
  }

  template <class Command>
  void Execute(const Command& command) {
    Execute(command, log_);
  }

  template <class Command>
  void Execute(const Command& command, DataDirectory& log, const std::string& key = "") {
    daybook::Context context;
    context.now = daybook::Timestamp::FromMillis(now_ms_);
    context.stream = daybook::StreamId("beneficiary", "x");
    context.revision = daybook::Revision(static_cast<std::uint64_t>(log.revision));
    context.ids = &daybook::SystemNameBasedIds();
    context.command_id = daybook::CommandId(daybook::NameBasedUuid(daybook::kUuidNamespaceDns, key));
    const auto decision = Beneficiary::Decide(log.state, command, context);
    if (!decision.emits()) return;  // refused, or so already
    const types::v1::BosImage before = ImageForBos(log.state);
    for (const Beneficiary::Event& event : decision.events()) {
      std::visit([&](const auto& e) { Beneficiary::Evolve(log.state, e); }, event);
      ++log.revision;
      React(event, log);
    }
    if (std::is_same_v<Command, commands::v1::SyncFromBos>) return;
    log.is_writing = true;
    if (std::is_same_v<Command, commands::v1::UndoHere>) return;
    const types::v1::BosImage after = ImageForBos(log.state);
    NoteSeen(ValuesIn(before), ValuesIn(after));
    log.accepted.merge(ValuesIn(after));
    for (const std::string& text : RowTextsIn(before)) {
      if (!RowTextsIn(after).contains(text)) log.removed.insert(text);
    }
  }

  // As the process WriteBack does it.
  void React(const Beneficiary::Event& event, DataDirectory& log) {
    if (const auto* const conflict = std::get_if<events::v1::ConflictResolved>(&event)) {
      EXPECT_NE(&log, &follower_) << "a log without changes has a conflict: " << conflict->ShortDebugString();
      seen_.merge(ValuesIn(*conflict));
      log.is_writing = log.is_writing || conflict->winner() == types::v1::SIDE_DAYBOOK;
    }
    const auto* const synced = std::get_if<events::v1::SyncedFromBos>(&event);
    if (synced == nullptr || synced->differing_mark().empty() || log.is_writing) return;
    if (log.written_revision == 0 || log.written_revision >= synced->image().written_revision()) return;
    commands::v1::UndoHere undo;
    undo.set_seen(synced->differing_mark());
    Execute(undo, log);
  }

  std::string NewValue() { return std::string(kValue) + std::to_string(++values_); }

  // Whoever takes a value away has seen it.
  void NoteSeen(const std::set<std::string>& before, const std::set<std::string>& after) {
    std::set_difference(before.begin(), before.end(), after.begin(), after.end(), std::inserter(seen_, seen_.end()));
  }

  void ChangeHere() {
    const std::string text(1, static_cast<char>('a' + random_.Below(4)));
    switch (random_.Below(12)) {
      case 0:
        return Execute(Make<AmendBeneficiary>("name: '" + NewValue() + "'"));
      case 1:
        return Execute(Make<AmendBeneficiary>("address { city: '" + NewValue() + "' }"));
      case 2:
        return Execute(
            Make<AmendBeneficiary>(random_.OneIn(2) ? "address { remove: true }" : "regulatory { kpp: '1' }"));
      case 3:
        return Execute(
            Make<AmendBeneficiary>(random_.OneIn(2) ? "email_notification: true" : "regulatory { remove: true }"));
      case 4:
        return Execute(Make<commands::v1::AddAlias>("alias: '" + (random_.OneIn(3) ? NewValue() : text) + "'"));
      case 5:
        return Execute(Make<commands::v1::RemoveAlias>("alias: '" + text + "'"));
      case 6:
        return Execute(
            Make<AmendBeneficiary>("email_addresses { email_addresses: 'a@x.y' email_addresses: '" + text + "@x.y' }"));
      case 7:
        return random_.OneIn(2) ? Execute(commands::v1::RemoveBeneficiary())
                                : Execute(commands::v1::DeactivateBeneficiary());
      case 8:
        return log_.state.removed() ? Execute(commands::v1::RestoreBeneficiary())
                                    : Execute(commands::v1::ActivateBeneficiary());
      default:
        return ChangeAccountHere();
    }
  }

  void ChangeAccountHere() {
    const int what = random_.Below(4);
    if (log_.state.bank_accounts().empty() || what == 0) {
      // After a restore, a client may send a lost write again with its key.
      const bool repeats = !accounts_added_.empty() && random_.OneIn(3);
      if (!repeats) accounts_added_.push_back(NewValue());
      const std::string holder = repeats ? random_.Of(accounts_added_) : accounts_added_.back();
      if (!log_.keys.insert(holder).second) return;
      const std::string account = std::string(kAccountA) + "account_holder: '" + holder + "' is_default: true";
      return Execute(Make<commands::v1::AddBankAccount>(Quoted("bank_account", account)), log_, holder);
    }
    const std::string id =
        "account_id: '" + log_.state.bank_accounts(random_.Below(log_.state.bank_accounts_size())).id() + "' ";
    if (what == 1) return Execute(Make<commands::v1::RemoveBankAccount>(id));
    if (what == 2) return Execute(Make<commands::v1::MakeBankAccountDefault>(id));
    Execute(Make<commands::v1::AmendBankAccount>(id + "account_holder: '" + NewValue() + "'"));
  }

  void ChangeAtBos() {
    const std::set<std::string> before = ValuesIn(bos_.image());
    bos_.Change(now_ms_ * 1000 + 1, NewValue());
    NoteSeen(before, ValuesIn(bos_.image()));
    Capture();
  }

  // As the process WriteBack does it. BOS's answer can be lost.
  void WriteBack() {
    const types::v1::BosImage replaces = log_.state.bos_image();
    const std::int64_t known = replaces.written_revision();
    if (!log_.is_writing || known < log_.written_revision) return;
    const std::set<std::string> rows_before = RowTextsIn(bos_.image());
    const auto result = bos_.Take(RevisionForBos(log_.state, log_.revision, known), known, replaces,
                                  ImageForBos(log_.state), now_ms_ * 1000 + 1);
    for (const std::string& text : rows_before) {
      EXPECT_TRUE(RowTextsIn(bos_.image()).contains(text) || log_.removed.contains(text)) << text << " is gone at BOS";
    }
    if (result == BosStandIn::Result::kApplied) Capture();
    if (result == BosStandIn::Result::kNothing) log_.is_writing = false;
    if (result == BosStandIn::Result::kNothing || random_.OneIn(4)) return;
    log_.written_revision = bos_.image().written_revision();
    log_.is_writing = result == BosStandIn::Result::kConflict;
  }

  void Capture() {
    commands::v1::SyncFromBos& sync = changes_.emplace_back(Sync(bos_.image()));
    sync.mutable_source()->set_time_us(now_ms_ * 1000);
    sync.mutable_source()->set_owner(random_.OneIn(2) ? "daybook" : "bos");
    at_bos_.merge(ValuesIn(bos_.image()));
  }

  // The gateway may take several changes together, and may send the last one again.
  void Deliver(DataDirectory& log) {
    if (log.changes_read < changes_.size()) ++log.changes_read;
    while (log.changes_read < changes_.size() && random_.OneIn(2)) ++log.changes_read;
    Execute(changes_[log.changes_read - 1], log);
  }

  Random random_;
  BosStandIn bos_;
  std::int64_t now_ms_ = 1'000'000;
  std::vector<commands::v1::SyncFromBos> changes_;  // all that BOS has had, as on its topics
  DataDirectory log_;
  DataDirectory follower_;  // never writes
  std::vector<DataDirectory> backups_;
  int values_ = 0;
  std::vector<std::string> accounts_added_;  // their holders, which are also the keys of their commands
  std::set<std::string> at_bos_;             // values that BOS has ever had
  std::set<std::string> seen_;               // by the side that took them away, or listed as a conflict
};

TEST(TwoWritersTest, BothSidesEndEqualAndNoValueIsOverwrittenUnseen) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed);
    for (std::uint64_t i = 0; i < 5 + seed % 20; ++i) world.Step();
    world.Settle();
    if (::testing::Test::HasFailure()) return;
  }
}

// With --gtest_shuffle and --gtest_repeat, each round has other seeds.
TEST(TwoWritersTest, RestoresLoseNothingThatBosHas) {
  const int round = GTEST_FLAG_GET(shuffle) ? ::testing::UnitTest::GetInstance()->random_seed() : 0;
  const std::uint64_t first = static_cast<std::uint64_t>(round) * 300;
  for (std::uint64_t seed = first; seed < first + 300; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World world(seed);
    for (std::uint64_t i = 0; i < 15 + seed % 30; ++i) {
      if (i % (3 + seed % 5) == 0) world.Operate();
      world.Step();
    }
    world.Settle();
    if (::testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace beneficiary
