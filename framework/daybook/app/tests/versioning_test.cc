// A service is upgraded on its data directory.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/admin/internal/state_page.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/schemas/schemas.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/state_fold.h"
#include "daybook/codec/internal/stored_schemas.h"
#include "daybook/engine/internal/startup/model_rebuilds.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/host/internal/verify.h"
#include "daybook/http/testing/client.h"
#include "daybook/process/saga.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/runtime/replay.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/tool/events_command.h"
#include "google/protobuf/descriptor.pb.h"
#include "versioning_test/v1/contacts.pb.h"

namespace daybook::app {
namespace {

// Unlike ShortDebugString, it is the same with every version of protobuf.
std::string OneLineOf(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  std::string text;
  EXPECT_TRUE(printer.PrintToString(message, &text));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

namespace pb = versioning_test::v1;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kContactChanged[] = "versioning_test.v1.ContactChanged";

// Stores a Change as the message E, field by field.
template <class E>
struct ContactWith {
  static constexpr std::string_view kCategory = "contact";
  using State = pb::ContactState;
  using Command = std::variant<pb::Change, pb::View>;
  using Event = std::variant<E, pb::Viewed>;

  static Decision<Event> Decide(const State&, const pb::Change& change, const Context&) {
    E event;
    event.ParseFromString(change.SerializeAsString());
    return Emit(event);
  }
  static Decision<Event> Decide(const State&, const pb::View&, const Context&) { return Emit(pb::Viewed()); }
  static void Evolve(State&, const E&) {}
  static void Evolve(State& state, const pb::Viewed&) { state.set_views(state.views() + 1); }
};
using OldContact = ContactWith<pb::ContactChanged>;

struct Contact {
  static constexpr std::string_view kCategory = "contact";
  using State = pb::ContactState;
  using Command = std::variant<pb::Change>;
  using Event = std::variant<pb::EmailChanged, pb::PhoneChanged>;

  static std::vector<std::string> TagsOf(const pb::EmailChanged& event) { return {event.email()}; }
  static std::vector<std::string> TagsOf(const pb::PhoneChanged& event) { return {event.phone()}; }
  // Rejects with the type of the event that has the address as a tag.
  static Decision<Event> Decide(const State&, const pb::Change& change, const Context& context) {
    return Reject{Code::kAlreadyExists, "TAKEN", context.LastTagged(change.email()).value_or(TaggedEvent()).type};
  }
  static void Evolve(State& state, const pb::EmailChanged& event) { state.set_email(event.email()); }
  static void Evolve(State& state, const pb::PhoneChanged& event) { state.set_phone(event.phone()); }
};

struct PublicContact : Contact {
  using PublicEvent = std::variant<pb::ContactState>;
  static std::optional<PublicEvent> PublicEventOf(const State& after, const auto& /*event*/) { return after; }
};

AggregateOptions Splitting() {
  AggregateOptions options;
  codec::Upcasters& upcasters = options.upcasters;
  upcasters.Split<pb::ContactChanged>([](const pb::ContactChanged& old) {
    pb::EmailChanged email;
    email.set_email(old.email());
    std::optional<pb::PhoneChanged> phone;
    if (!old.phone().empty()) phone.emplace().set_phone(old.phone());
    return Emit(email, phone);
  });
  upcasters.Drop<pb::Viewed>();
  return options;
}

template <class A>
App AppOf(AggregateOptions options = {}) {
  App app({.name = "contacts", .about = "Contacts.", .version = "1"});
  app.Add<A>(std::move(options));
  app.With(subscriptions::Serve());
  return app;
}

template <class E>
App AppReadingAs() {
  AggregateOptions options;
  options.upcasters.Rename(kContactChanged, codec::TypeName<E>());
  return AppOf<ContactWith<E>>(options);
}

struct Journal {
  static constexpr std::string_view kName = "journal.v1";
  template <class E>
  static void On(const Recorded<E>& r, ViewWriter& out) {
    out.Put("all", absl::StrCat(out.Get("all").value_or(""), r.revision.value(), ":", E::descriptor()->name(), " "));
    out.Put(r.metadata.event_id.ToString(), E::descriptor()->full_name());
  }
};

struct Cards {
  static constexpr std::string_view kName = "cards.v1";
  static void On(const projection::Folded<pb::ContactState>& r, ViewWriter& out) {
    out.Put(r.stream.key(), absl::StrCat(r.revision.value(), ":", OneLineOf(r.state)));
  }
};

// Keeps the last event as its state. It throws on the old type, which therefore stays in the to-do list.
template <class S, class... Es>
struct Notifier {
  static constexpr std::string_view kCategory = "notifier";
  using State = S;
  using Input = std::variant<Es...>;

  template <class E>
  static Route RouteOf(const Recorded<E>& r) {
    return Route::StartOrContinue(r.stream.key());
  }
  template <class E>
  static void React(State& state, const Recorded<E>& r, Reaction&) {
    if (r.event.GetTypeName() == kContactChanged) throw std::runtime_error("not yet");
    state.ParseFromString(r.event.SerializeAsString());
  }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

template <class D>
struct Welcome {
  static constexpr std::string_view kCategory = "welcome";
  using Data = D;
  using StartsOn = std::variant<pb::ContactChanged>;
  using CancelsOn = void;
  static Data Start(const Recorded<pb::ContactChanged>& r) {
    Data data;
    data.set_email(r.event.email());
    return data;
  }
  static std::vector<process::SagaStep> Steps(const Data&) {
    return {{"mail", process::SagaStep::Call("mail", pb::View())}};
  }
};

class VersioningTest : public ::testing::Test {
 protected:
  // Stores contact/a with a split, a dropped, a shorter and another dropped event.
  void SetUp() override {
    AggregateOptions options;
    options.snapshots = runtime::SnapshotPolicy::EveryEvents(1);
    ASSERT_EQ(Open(AppOf<OldContact>(options)), "");
    for (const auto& command : {Change("a@x", "111"), {pb::View()}, Change("b@x", ""), {pb::View()}}) {
      ASSERT_TRUE(engine_->executor<OldContact>().ExecuteAndWait("a", command, {}).ok());
    }
    engine_.reset();
  }

  static OldContact::Command Change(const std::string& email, const std::string& phone) {
    pb::Change change;
    change.set_email(email);
    change.set_phone(phone);
    return change;
  }
  // Returns the error, or "".
  std::string Open(const App& app, std::vector<std::string> accepted = {}) {
    engine_.reset();
    auto opened = app.Open({.data_dir = data_, .accept_schema_changes = std::move(accepted)});
    if (!opened.ok()) return std::string(opened.status().message());
    engine_ = *std::move(opened);
    return "";
  }
  void Start(const App& app) {
    running_.reset();
    auto started = app.Start(Settings::ForTests(data_));
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }
  std::string Row(std::string_view model, std::string_view key) {
    EXPECT_TRUE(engine_->models().CatchUp(Position(4), absl::Minutes(1)).ok());
    return engine_->models().Model(model)->Get(key)->value_or("");
  }
  // Returns what `app` would do to the read models of the open engine.
  std::string PlannedModels(const App& app) {
    EXPECT_EQ(engine_->models().CatchUp(Position(4), absl::Minutes(1)), absl::OkStatus());
    const internal::Findings findings = internal::PlanModels(internal::PartsOf(app), engine_->read_models()).value();
    std::string text;
    for (const internal::Finding& finding : findings) text += finding.text;
    return text;
  }
  // Makes the table look like one of release 0.4.0.
  void ForgetFolds(std::string_view model) {
    store::WriteBatch batch;
    batch.Delete(*engine_->read_models().OpenTable(model), projection::internal::kFoldsKey);
    EXPECT_EQ(engine_->read_models().Write(batch, store::Durability::kSynced), absl::OkStatus());
  }
  bool Reaches(const StreamId& stream) {
    return testing::Eventually([&] { return engine_->store().Head(stream)->revision != Revision(); });
  }
  boost::json::array Poll(const std::string& query) {
    http::testing::Reply reply;
    // A subscriber gets 503 until the read models have caught up.
    EXPECT_TRUE(testing::Eventually([&] {
      reply = http::testing::Client(running_->http_port(), absl::Minutes(1)).Get("/events?wait=0" + query).value();
      return reply.status != 503;
    }));
    return boost::json::parse(reply.body).at("events").as_array();
  }
  std::string Events(std::vector<std::string> arguments) {
    arguments.push_back(running_ == nullptr ? data_ : absl::StrCat("127.0.0.1:", running_->admin_port()));
    std::ostringstream out;
    EXPECT_EQ(tool::EventsCommand().run(arguments, out), absl::OkStatus());
    return out.str();
  }

  const testing::TemporaryDirectory directory_;
  const std::string data_ = directory_.path();
  const std::string schemas_ = data_ + "/schemas.binpb";
  std::unique_ptr<Engine> engine_;
  std::unique_ptr<RunningApp> running_;
};

TEST_F(VersioningTest, SwappedNumbersAreRefusedUntilEachIsAccepted) {
  const App swapped = AppReadingAs<pb::Swapped>();
  const std::string email = absl::StrCat(kContactChanged, ".email");
  const std::string phone = absl::StrCat(kContactChanged, ".phone");
  EXPECT_THAT(Open(swapped), AllOf(HasSubstr("contact/a revision 1"), HasSubstr(email + " is renumbered from 1 to 2"),
                                   HasSubstr("--accept_schema_changes=" + email + "," + phone)));
  EXPECT_THAT(Open(swapped, {email}), HasSubstr(phone));
  std::ostringstream out;
  EXPECT_EQ(ReasonOf(Verify(swapped, data_).status()), "SCHEMA_INCOMPATIBLE");
  EXPECT_EQ(ReasonOf(PrintState(internal::PartsOf(swapped).aggregates, data_, "contact/a", "", out)),
            "SCHEMA_INCOMPATIBLE");
  EXPECT_EQ(Open(AppOf<OldContact>()), "");
  EXPECT_EQ(Open(swapped, {email, phone}), "");
  EXPECT_EQ(Open(swapped), "");
}

constexpr char kRenamedEmail[] = "versioning_test.v1.ContactChanged.email";

TEST_F(VersioningTest, ARenamedFieldIsRefusedUntilItIsAccepted) {
  EXPECT_THAT(Open(AppReadingAs<pb::Renamed>()), HasSubstr("email is renamed to address"));
  EXPECT_EQ(Open(AppReadingAs<pb::Renamed>(), {kRenamedEmail}), "");
  EXPECT_EQ(Open(AppReadingAs<pb::Renamed>()), "");
}

TEST_F(VersioningTest, ARollbackIsRefusedOnlyOnceANewTypeIsStored) {
  EXPECT_EQ(Open(AppReadingAs<pb::Renamed>(), {kRenamedEmail}), "");
  EXPECT_EQ(Open(AppOf<OldContact>()), "");
  ASSERT_EQ(Open(AppReadingAs<pb::Renamed>(), {kRenamedEmail}), "");
  ASSERT_TRUE(engine_->executor<ContactWith<pb::Renamed>>().ExecuteAndWait("a", pb::Change(), {}).ok());
  EXPECT_THAT(Open(AppOf<OldContact>()), HasSubstr("versioning_test.v1.Renamed can no longer be read"));
  EXPECT_THAT(Open(AppOf<ContactWith<pb::Renamed>>()), HasSubstr("ContactChanged can no longer be read"));
}

TEST_F(VersioningTest, ANumberThatAnEarlierReleaseRemovedCannotBeReused) {
  EXPECT_EQ(Open(AppReadingAs<pb::WithoutPhone>()), "");
  EXPECT_THAT(Open(AppReadingAs<pb::WithFax>()), HasSubstr("phone was removed, and its number 2 is reused for fax"));
}

TEST_F(VersioningTest, CompatibleChangesDoNotReadTheLog) {
  const auto unread = [](Position) -> std::unique_ptr<store::EventCursor> { throw std::logic_error("it was read"); };
  const internal::SchemaCheck check = {.data_dir = data_, .logs = {{Position(4), unread}}};
  for (const App& app : {AppOf<OldContact>(), AppOf<Contact>(Splitting())}) {
    EXPECT_EQ(internal::CheckSchemas(internal::PartsOf(app).aggregates, check), absl::OkStatus());
  }
}

TEST_F(VersioningTest, TheFileOfAnEarlierReleaseIsCompared) {
  google::protobuf::FileDescriptorSet files;
  pb::Change::descriptor()->file()->CopyTo(files.add_file());
  files.mutable_file(0)->add_message_type()->set_name("NeverStored");
  std::ofstream(schemas_, std::ios::binary) << files.SerializeAsString();
  EXPECT_THAT(Open(AppReadingAs<pb::Swapped>()), HasSubstr("email is renumbered"));
  EXPECT_EQ(Open(AppOf<OldContact>()), "");
  KeepSchemas(data_, {pb::Change::descriptor()->file()});
  EXPECT_EQ(codec::internal::ReadStoredSchemas(schemas_)->versions_size(), 2);
}

TEST_F(VersioningTest, ADamagedFileIsReplacedOnlyOnRequest) {
  std::ofstream(schemas_) << "damaged";
  EXPECT_THAT(Open(AppOf<OldContact>()), HasSubstr("Restore it from a backup"));
  EXPECT_EQ(Open(AppOf<OldContact>(), {"unchecked"}), "");
  EXPECT_THAT(Open(AppReadingAs<pb::Swapped>()), HasSubstr("email is renumbered"));
}

template <class Row>
struct JournalOf : Journal {
  using RowMessage = Row;
};

template <class Row>
App AppServing() {
  App app = AppOf<OldContact>();
  app.Project<Journal, OldContact>().View<JournalOf<Row>, Row>("/rows/{id}");
  return app;
}

TEST_F(VersioningTest, RowsThatWouldBeMisreadAreRebuilt) {
  ASSERT_EQ(Open(AppServing<pb::ContactChanged>()), "");
  EXPECT_THAT(PlannedModels(AppServing<pb::Swapped>()), HasSubstr("email is renumbered"));
  EXPECT_EQ(PlannedModels(AppServing<pb::WithoutPhone>()), "");
  ASSERT_EQ(Open(AppServing<pb::WithoutPhone>()), "");
  EXPECT_THAT(PlannedModels(AppServing<pb::WithFax>()), HasSubstr("its number 2 is reused for fax"));
  ASSERT_EQ(Open(AppServing<pb::WithFax>()), "");
  EXPECT_EQ(PlannedModels(AppServing<pb::WithFax>()), "");
  EXPECT_NE(engine_->models().Model("journal.v1")->Generation(), 0U);
  EXPECT_THAT(PlannedModels(AppOf<OldContact>().Replaced("journal.v1").Project<Cards, OldContact>()),
              AllOf(HasSubstr("journal.v1 is replaced"), HasSubstr("cards.v1 is new")));
  ASSERT_EQ(Open(AppOf<OldContact>().Replaced("journal.v1")), "");
  EXPECT_TRUE(engine_->read_models().TableNames().empty());
}

TEST_F(VersioningTest, RowsThatAreAheadOfTheLogAreNotRebuilt) {
  const testing::TemporaryDirectory older;
  std::filesystem::copy(data_ + "/events", older.path(), std::filesystem::copy_options::recursive);
  ASSERT_EQ(Open(AppServing<pb::ContactChanged>()), "");
  ASSERT_TRUE(engine_->executor<OldContact>().ExecuteAndWait("a", pb::View(), {}).ok());
  ASSERT_TRUE(engine_->models().CatchUp(Position(5), absl::Minutes(1)).ok());
  engine_.reset();
  std::filesystem::remove_all(data_ + "/events");
  std::filesystem::copy(older.path(), data_ + "/events", std::filesystem::copy_options::recursive);
  EXPECT_THAT(Open(AppServing<pb::Swapped>()), AllOf(HasSubstr("needs a rebuild"), HasSubstr("daybook promote")));
}

struct RecountedContact : OldContact {
  static constexpr int kFoldVersion = 1;
  static void Evolve(State& state, const auto&) { state.set_views(state.views() + 1); }
};

template <class A>
App AppWithCards(AggregateOptions options = {}) {
  App app = AppOf<A>(std::move(options));
  app.Project<Cards, A>();
  return app;
}

TEST_F(VersioningTest, AnotherFoldRebuildsTheStoredStatesAlsoAfterARollback) {
  ASSERT_EQ(Open(AppWithCards<OldContact>()), "");
  EXPECT_THAT(PlannedModels(AppWithCards<Contact>(Splitting())), HasSubstr("versioning_test.v1.Viewed="));
  engine_.reset();
  std::ostringstream out;
  EXPECT_EQ(PrintVerification(AppWithCards<RecountedContact>(), data_, out), absl::OkStatus());
  EXPECT_THAT(out.str(), HasSubstr("NOT CHECKED: the read model cards.v1"));

  ASSERT_EQ(Open(AppWithCards<RecountedContact>()), "");
  EXPECT_NE(engine_->models().Model("cards.v1")->Get("a").value_or(std::nullopt), "4:views: 2");
  EXPECT_EQ(Row("cards.v1", "a"), "4:views: 4");
  engine_.reset();
  EXPECT_GT(Verify(AppWithCards<RecountedContact>(), data_).value().rows, 0U);
  ASSERT_EQ(Open(AppWithCards<OldContact>()), "");
  EXPECT_EQ(Row("cards.v1", "a"), "4:views: 2");
}

TEST_F(VersioningTest, ATableWithoutARecordedFoldIsAdopted) {
  ASSERT_EQ(Open(AppWithCards<RecountedContact>()), "");
  ForgetFolds("cards.v1");
  EXPECT_EQ(PlannedModels(AppWithCards<OldContact>()), "");
  ASSERT_EQ(Open(AppWithCards<RecountedContact>()), "");
  EXPECT_THAT(PlannedModels(AppWithCards<OldContact>()), HasSubstr("folded with (contact kFoldVersion=1)"));
}

struct CatchAllCards {
  static constexpr std::string_view kName = Cards::kName;
  static void On(const Recorded<pb::ContactChanged>& r, ViewWriter& out) { out.Put(r.stream.key(), r.event.email()); }
  static void On(const auto&, ViewWriter&) {}
};

TEST_F(VersioningTest, ACatchAllThatAnEarlierReleaseTookForAFoldIsRebuilt) {
  ASSERT_EQ(Open(AppWithCards<OldContact>()), "");
  Row("cards.v1", "a");
  ForgetFolds("cards.v1");
  ASSERT_EQ(Open(AppOf<OldContact>().Project<CatchAllCards, OldContact>()), "");
  EXPECT_EQ(Row("cards.v1", "a"), "b@x");
}

struct SwappedContact : OldContact {
  using State = pb::Swapped;
  static Decision<Event> Decide(const State&, const auto&, const Context&) { return Unchanged{}; }
  static void Evolve(State&, const auto&) {}
};
struct SwappedCards {
  static constexpr std::string_view kName = Cards::kName;
  static void On(const projection::Folded<pb::Swapped>&, ViewWriter&) {}
};

TEST_F(VersioningTest, TheStatesThatAReadModelFoldsAreCompared) {
  ASSERT_EQ(Open(AppOf<OldContact>().Project<Cards, OldContact>()), "");
  Row("cards.v1", "a");
  EXPECT_THAT(PlannedModels(AppOf<SwappedContact>().Project<SwappedCards, SwappedContact>()),
              HasSubstr("ContactState.email is renumbered"));
}

TEST_F(VersioningTest, TheDataOfASagaIsComparedAndTheSagaMayBeRemoved) {
  using process::From;
  ASSERT_EQ(Open(AppOf<OldContact>().Process<process::Saga<Welcome<pb::WithFax>>, From::kBeginning, OldContact>()), "");
  ASSERT_TRUE(Reaches(StreamId("welcome", "a/1")));
  EXPECT_EQ(Open(AppOf<OldContact>(), {"welcome"}), "");  // its run still has work
  EXPECT_THAT(Open(AppOf<OldContact>().Process<process::Saga<Welcome<pb::Swapped>>, From::kBeginning, OldContact>()),
              HasSubstr("WithFax.email is renumbered"));
}

TEST_F(VersioningTest, AllFoldsAgreeAndIgnoreTheOldSnapshot) {
  const std::string state = R"(email: "b@x" phone: "111")";
  App app = AppOf<Contact>(Splitting());
  ASSERT_EQ(Open(app.Project<Journal, Contact>().Project<Cards, Contact>()), "");
  const auto loaded = engine_->executor<Contact>().Load("a");
  EXPECT_EQ(OneLineOf(loaded->state), state);
  EXPECT_EQ(loaded->revision, Revision(4));
  const auto replayed = runtime::Replay<Contact>(*engine_->store().ReadAll(Position(1)), Splitting().upcasters);
  EXPECT_EQ(OneLineOf(replayed->at("a").state), state);
  EXPECT_EQ(Row("cards.v1", "a"), "4:" + state);
  EXPECT_EQ(Row("journal.v1", "all"), "1:EmailChanged 1:PhoneChanged 3:EmailChanged ");

  const auto fold =
      bus::FoldStatesOf<Contact>([](auto&, auto&) { return bus::StateKind(); })->NewWith(Splitting().upcasters);
  auto last = engine_->store().ReadAll(Position(4));
  ASSERT_TRUE(last->Next().value_or(false));
  ASSERT_EQ(fold->Apply(last->event(), engine_->store()), absl::OkStatus());
  EXPECT_EQ(fold->ValueOf({.stream = "contact/a"}).data, loaded->state.SerializeAsString());

  last.reset();
  engine_.reset();
  std::ostringstream out;
  EXPECT_EQ(PrintVerification(app, data_, out), absl::OkStatus());
  EXPECT_EQ(PrintState(internal::PartsOf(app).aggregates, data_, "contact/a", "1", out), absl::OkStatus());
  EXPECT_THAT(out.str(), HasSubstr(R"("email":"a@x","phone":"111")"));
}

TEST_F(VersioningTest, ATagLeadsToThePartThatHasIt) {
  const auto holder = [&](const std::string& tag) {
    const auto outcome = engine_->executor<Contact>().ExecuteAndWait("b", std::get<pb::Change>(Change(tag, "")), {});
    return outcome.ok() ? outcome->rejection->message : std::string(outcome.status().message());
  };
  ASSERT_EQ(Open(AppOf<Contact>(Splitting())), "");
  EXPECT_EQ(holder("a@x"), "versioning_test.v1.EmailChanged");
  EXPECT_EQ(holder("111"), "versioning_test.v1.PhoneChanged");
  EXPECT_EQ(holder("c@x"), "");

  AggregateOptions dropping;
  dropping.upcasters.Drop<pb::ContactChanged>().Drop<pb::Viewed>();
  EXPECT_THAT(Open(AppOf<Contact>(dropping)), HasSubstr("ContactChanged is dropped, which would remove its tags"));
  ASSERT_EQ(Open(AppOf<Contact>(dropping), {kContactChanged}), "");
  EXPECT_TRUE(testing::Eventually([&] { return holder("a@x").empty(); }));
}

TEST_F(VersioningTest, AProcessTakesOnePartEvenOfAnEventThatWasAlreadyListed) {
  using process::From;
  using Old = Notifier<pb::WithoutPhone, pb::ContactChanged>;
  ASSERT_EQ(Open(AppOf<OldContact>().Process<Old, From::kBeginning, OldContact>()), "");
  ASSERT_TRUE(engine_->models().CatchUp(Position(4), absl::Minutes(1)).ok());

  using Both = Notifier<pb::WithoutPhone, pb::EmailChanged, pb::PhoneChanged>;
  EXPECT_THAT(Open(AppOf<Contact>(Splitting()).Process<Both, From::kBeginning, Contact>()),
              HasSubstr("notifier takes several parts of the split event versioning_test.v1.ContactChanged"));

  using One = Notifier<pb::WithoutPhone, pb::PhoneChanged>;
  ASSERT_EQ(Open(AppOf<Contact>(Splitting()).Process<One, From::kBeginning, Contact>()), "");
  ASSERT_TRUE(Reaches(StreamId("notifier", "a")));
  EXPECT_THAT(engine_->executor<process::ProcessAggregate<One>>().Load("a")->state.state(), HasSubstr("111"));

  using Changed = Notifier<pb::Swapped, pb::PhoneChanged>;
  EXPECT_THAT(Open(AppOf<Contact>(Splitting()).Process<Changed, From::kBeginning, Contact>()),
              HasSubstr("WithoutPhone.email is renumbered"));
}

TEST_F(VersioningTest, EachPartHasItsOwnIdForAllReaders) {
  App app = AppOf<Contact>(Splitting());
  Start(app.Project<Journal, Contact>());
  const boost::json::array all = Poll("");
  ASSERT_EQ(all.size(), 3U);
  EXPECT_EQ(all[0].at("sequence"), all[1].at("sequence"));
  EXPECT_EQ(Poll("&type=versioning_test.v1.PhoneChanged"), boost::json::array(1, all[1]));
  const std::string shown = Events({"--json"});
  running_.reset();
  ASSERT_EQ(Open(app), "");
  std::set<std::string> ids;
  for (const boost::json::value& event : all) {
    const std::string id(event.at("id").as_string());
    EXPECT_TRUE(ids.insert(id).second);
    EXPECT_EQ(Row("journal.v1", id), std::string(event.at("type").as_string()));
    EXPECT_THAT(shown, HasSubstr(id));
  }
}

TEST_F(VersioningTest, APublicEventSeesTheStateAfterItsPart) {
  Start(AppOf<PublicContact>(Splitting()));
  std::string states;
  for (const boost::json::value& event : Poll("")) {
    const boost::json::value& state = event.at("data");
    absl::StrAppend(&states, state.at("email").as_string().c_str(), "/", state.at("phone").as_string().c_str(), " ");
  }
  EXPECT_EQ(states, "a@x/ a@x/111 b@x/111 ");
}

TEST_F(VersioningTest, TheCommandShowsTodaysTypes) {
  Start(AppOf<Contact>(Splitting()));
  EXPECT_THAT(Events({}), AllOf(HasSubstr(R"(#1  versioning_test.v1.EmailChanged  {"email":"a@x"})"),
                                HasSubstr("#2  versioning_test.v1.Viewed  {}  (as stored: dropped)")));
  EXPECT_THAT(Events({"--type=PhoneChanged", "--last=1"}),
              AllOf(HasSubstr(R"({"phone":"111"})"), Not(HasSubstr("Email"))));
  EXPECT_THAT(Events({"--stored"}), AllOf(HasSubstr("ContactChanged"), Not(HasSubstr("EmailChanged"))));
  running_.reset();
  EXPECT_THAT(Events({"--type=PhoneChanged"}),
              HasSubstr(R"(ContactChanged  {"email":"a@x","phone":"111"}  (as stored)"));
}

TEST_F(VersioningTest, TheCommandAppliesRenamesWithoutTheService) {
  ASSERT_EQ(Open(AppReadingAs<pb::Renamed>(), {kRenamedEmail}), "");
  engine_.reset();
  EXPECT_THAT(Events({"--type=Renamed"}), HasSubstr(R"(#3  versioning_test.v1.Renamed  {"address":"b@x"})"));
}

}  // namespace
}  // namespace daybook::app
