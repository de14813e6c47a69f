// The service of the random test, with every feature. Nothing in it depends on the deployment.
#include <google/protobuf/empty.pb.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/app/json_calls.h"
#include "daybook/auth/oidc.h"
#include "daybook/codec/copy_fields.h"
#include "daybook/core/outbox.h"
#include "daybook/erasure/sweep.h"
#include "daybook/postgres/database.h"
#include "daybook/process/saga.h"
#include "daybook/projection/states.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/topics/cluster.h"
#include "daybook/topics/kafka.h"
#include "daybook/topics/listen.h"
#include "tests/system/random/service/labels.h"
#include "tests/system/random/service/wallet.h"

DAYBOOK_PARTNER(Partner, partner);

namespace bank {
namespace {

using daybook::Recorded;
using daybook::http::Method;
using daybook::postgres::Sql;
using google::protobuf::Empty;
using Step = daybook::process::SagaStep;

// An author's mistake: a handler throws for an event whose note names it. Removing the file deploys the fix.
void ThrowIfBroken(const std::string& handler, const v1::Posted& event) {
  if (event.effects().note() != handler) return;
  if (std::filesystem::exists(Variable("RANDOM_BROKEN") + handler)) throw std::runtime_error("a bug in " + handler);
}

v1::Letter LetterOf(const daybook::StreamId& stream, const std::string& entry, const std::string& email) {
  auto letter = WithEntry<v1::Letter>(entry);
  letter.set_wallet(std::string(stream.key()));
  letter.set_email(email);
  return letter;
}

template <class W>
struct Wallets : daybook::projection::States<W> {
  static constexpr std::string_view kName = "wallets.v1";
};

// Has the same rows as Wallets, but keeps them by hand, so its author renames it when the fold changes.
template <class W>
struct Books {
  static constexpr std::string_view kName = W::kFoldVersion == 1 ? "books.v1" : "books.v2";
  using RowMessage = v1::WalletState;

  template <class Event>
  static void Apply(const Recorded<Event>& recorded, daybook::ViewWriter& out) {
    const daybook::Key key(recorded.stream.key());
    v1::WalletState row = out.Get<v1::WalletState>(key).value_or(v1::WalletState());
    W::Evolve(row, recorded.event);
    row.set_id(std::string(recorded.stream.key()));
    row.set_version(recorded.revision.value());
    out.Put(key, row);
  }
  static void On(const Recorded<v1::Opened>& recorded, daybook::ViewWriter& out) { Apply(recorded, out); }
  static void On(const Recorded<v1::Unsubscribed>& recorded, daybook::ViewWriter& out) { Apply(recorded, out); }
  static void On(const Recorded<v1::Forgotten>& recorded, daybook::ViewWriter& out) { Apply(recorded, out); }
  static void On(const Recorded<v1::Posted>& recorded, daybook::ViewWriter& out) {
    ThrowIfBroken("projection", recorded.event);
    Apply(recorded, out);
  }
};

template <class W>
struct Tables : daybook::postgres::States<W> {
  static constexpr std::string_view kName = "tables.v1";
};

// No constraint keeps an event from counting twice, all partitions share a row, and an address is deleted by its value.
struct Mailing {
  static constexpr std::string_view kName = "mailing.v1";
  static constexpr std::string_view kSchema = R"(
      CREATE TABLE address (email text);
      CREATE TABLE labelled (entry text);
      CREATE TABLE posted (entry text, transaction_id xid8 DEFAULT pg_current_xact_id());
      CREATE TABLE total AS SELECT 0 AS posts)";

  static void On(const Recorded<v1::Opened>& opened, Sql& sql) {
    if (!opened.event.email().empty()) sql.Execute("INSERT INTO address VALUES ($1)", opened.event.email());
  }
  static void On(const Recorded<v1::Posted>& posted, Sql& sql) {
    sql.Execute("UPDATE total SET posts = posts + 1");
    sql.Execute("INSERT INTO posted VALUES ($1)", posted.event.entry());
    if (Counts(posted.event)) sql.Execute("INSERT INTO labelled VALUES ($1)", posted.event.entry());
  }
  static void On(const Recorded<v1::Unsubscribed>& unsubscribed, Sql& sql) {
    sql.Execute("DELETE FROM address WHERE email = $1", unsubscribed.event.email());
  }
  static void On(const Recorded<v1::Forgotten>&, Sql&) {}
};

template <class W>
struct Mail {
  static constexpr std::string_view kCategory = "mail";
  using Input = std::variant<v1::Posted>;

  static void On(const v1::WalletState& wallet, const Recorded<v1::Posted>& posted, daybook::Outgoing& out) {
    ThrowIfBroken("outbox", posted.event);
    const std::string& entry = posted.event.entry();
    if (posted.event.effects().call()) out.Call("mail", LetterOf(posted.stream, entry, wallet.email()));
    if (const std::int64_t delay_ms = posted.event.effects().timer_ms(); delay_ms > 0) {
      const auto due = daybook::Timestamp::FromMicros(posted.metadata.recorded_at.micros() + delay_ms * 1000);
      if (posted.event.effects().forgets()) {
        out.Schedule(entry, due, posted.stream, WithEntry<v1::Forget>(entry + "/timer"));
      } else {
        out.Schedule(entry, due, posted.stream, WithEntry<typename W::TimerCommand>(entry + "/timer"));
      }
    }
  }
};

template <class W>
struct Onboarding {
  static constexpr std::string_view kCategory = "onboarding";
  using Data = v1::Letter;
  using StartsOn = std::variant<v1::Opened>;
  using CancelsOn = void;

  static Data Start(const Recorded<v1::Opened>& opened) {
    return LetterOf(opened.stream, opened.event.entry(), opened.event.email());
  }
  static std::vector<Step> Steps(const Data& letter) {
    return {{"reserve", Step::Call("reserve", letter), Step::Call("release", letter)},
            {"charge", Step::Call("charge", letter), Step::Call("refund", letter)},
            {"record", Step::Send<W>(letter.wallet(), WithEntry<v1::Post>(letter.entry() + "/done"))}};
  }
  static Step::Command OnFailure(const Data& letter, const daybook::Reject&) {
    return Step::Send<W>(letter.wallet(), WithEntry<v1::Post>(letter.entry() + "/failed"));
  }
};

// Listens to the service itself.
template <class W>
struct Echo {
  static constexpr std::string_view kName = "echo";
  using Input = std::variant<v1::Posted>;

  static void On(const Recorded<v1::Posted>& posted, daybook::subscriptions::Commands& out) {
    if (!posted.event.effects().echo()) return;
    out.Send<W>(posted.stream.key(), WithEntry<v1::Post>(posted.event.entry() + "/echo"));
  }
};

absl::StatusOr<v1::WalletState> ReadStatement(const v1::StatementRequest& request, const daybook::QueryRows& rows) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto row, rows.Get<v1::WalletState>(request.id()));
  if (!row) return absl::NotFoundError("There is no such wallet.");
  return *row;
}

absl::StatusOr<v1::WalletState> ReadTable(const v1::TableRequest& request, daybook::postgres::Reader& sql) {
  v1::WalletState row;
  DAYBOOK_RETURN_IF_ERROR(sql.SelectOne(row, "SELECT * FROM wallet WHERE id = $1", request.id()));
  return row;
}

absl::StatusOr<v1::Labelled> ReadLabelled(const v1::LabelledRequest&, daybook::postgres::Reader& sql) {
  v1::Labelled all;
  DAYBOOK_RETURN_IF_ERROR(sql.SelectOne(all, "SELECT coalesce(string_agg(entry, ' '), '') AS entries FROM labelled"));
  return all;
}

daybook::rules::CallerRule Own() { return daybook::rules::Role("staff") || daybook::rules::CallerIs("owner"); }

void Restrict(daybook::App& route) {
  if (Has("rules") && !Has("protect")) route.Allow(Own());
}

template <class W>
void AddLabels(daybook::App& app) {
  const auto share = [](daybook::App& route) {
    route.Shared();
    if (Has("rules")) route.Needs("staff");
  };
  app.Project<Labels, W>();
  share(app.View<Labels, v1::OddRow>("/odd/{folder}/{name}"));
  share(app.View<Labels, v1::EvenRow>("/even/{folder}/{name}"));
  share(app.List<Labels, v1::OddRow>("/odd/{folder}").SortedBy("name").WithTotal());
  share(app.List<Labels, v1::EvenRow>("/even/{folder}").SortedBy("name").WithTotal());
  share(app.Query<Labels, v1::FolderRequest, v1::Folder>("/folders", &ReadFolder));
}

template <class W>
void AddReads(daybook::App& app) {
  app.Project<Wallets<W>, W>();
  Restrict(app.View<Wallets<W>, v1::WalletState>("/wallets/{id}"));
  Restrict(app.List<Wallets<W>, v1::WalletState>("/wallets").SortedBy("-total,owner").SearchedBy("email").WithTotal());
  Restrict(app.Query<Wallets<W>, v1::StatementRequest, v1::WalletState>("/statements/{id}", &ReadStatement));
  Restrict(app.History<W>("/wallets/{id}/history"));
  Restrict(app.StateAt<W>("/wallets/{id}/state"));
  app.Totals<Wallets<W>>("/totals").By("owner", "email").Sum("total");
  if (Has("rules")) app.Unprotected().Needs("staff");
  if (Has("projection")) {
    app.Project<Books<W>, W>();
    Restrict(app.View<Books<W>, v1::WalletState>("/books/{id}"));
    if (W::kFoldVersion > 1) app.Replaced("books.v1");
  }
  if (Has("labels")) AddLabels<W>(app);
  if (Has("postgres")) {
    const auto database = daybook::postgres::Database::FromSettings();
    app.ProjectTo<Tables<W>, W>(database);
    app.ProjectTo<Mailing, W>(database);
    app.Query<Tables<W>, v1::TableRequest, v1::WalletState>("/tables/{id}", database.Read<Tables<W>>(&ReadTable));
    app.Needs("staff");
    app.Query<Mailing, v1::LabelledRequest, v1::Labelled>("/labelled", database.Read<Mailing>(&ReadLabelled));
    app.Shared().Needs("staff");
  }
  app.With(daybook::subscriptions::ServeWith({.roles = {"staff"}}));
}

template <class W>
void AddEffects(daybook::App& app) {
  if (Has("outbox")) app.Outbox<Mail<W>, W>();
  if (Has("saga")) app.Process<daybook::process::Saga<Onboarding<W>>, daybook::process::From::kBeginning, W>();
  if (Has("listener")) app.With(daybook::topics::Listen<Echo<W>>());
  if (!Has("outbox") && !Has("saga")) return;
  const daybook::process::RetryPolicy retry = {absl::Milliseconds(500), absl::Seconds(3)};
  for (const std::string name : {"mail", "reserve", "release", "charge", "refund"}) {
    app.With(daybook::app::JsonCalls<v1::Letter, Empty>(name, Partner, "/" + name, {.retry = retry}));
  }
}

v1::Post ToPost(const v1::PostRequest& request) {
  v1::Post command;
  daybook::codec::CopyFields(request.posting(), command);
  return command;
}

template <class W>
int Main(int argc, char** argv) {
  daybook::App app({.name = "bank", .about = "Wallets, for the random test.", .version = "1"});
  using daybook::runtime::SnapshotPolicy;
  const SnapshotPolicy often = SnapshotPolicy::EveryEvents(3).Or(SnapshotPolicy::WhenQuiet(1));
  app.Add<W>({.snapshots = Has("tight_limits") ? often : SnapshotPolicy::Recommended()});
  app.OwnedBy("client_id").Authenticate(daybook::auth::Oidc());
  if (Has("protect")) app.Protect<W>(Own());
  Restrict(app.Command<W, v1::Open>(Method::kPut, "/wallets/{id}"));
  Restrict(app.Command<W, v1::Post>(Method::kPost, "/wallets/{id}:post"));
  Restrict(app.Command<W, v1::Post>(Method::kPost, "/wallets/{id}/entries").From(ToPost, {.body = "posting"}));
  Restrict(app.Command<W, v1::Forget>(Method::kPost, "/wallets/{id}:forget"));
  AddReads<W>(app);
  AddEffects<W>(app);
  app.With(daybook::erasure::Sweep()).With(daybook::topics::Cluster()).With(daybook::topics::Kafka());
  return app.Main(argc, argv);
}

}  // namespace
}  // namespace bank

int main(int argc, char** argv) {
  std::optional<daybook::testing::SeededBug> bug;
  if (const std::string name = bank::Variable("RANDOM_SEEDED_BUG"); !name.empty()) bug.emplace(name);
  if (bank::Has("new_fold")) return bank::Main<bank::Wallet<2, bank::v1::Ring>>(argc, argv);
  if (bank::Has("new_command_name")) return bank::Main<bank::Wallet<1, bank::v1::Chime>>(argc, argv);
  return bank::Main<bank::Wallet<1, bank::v1::Ring>>(argc, argv);
}
