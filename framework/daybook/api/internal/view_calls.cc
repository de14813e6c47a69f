#include "daybook/api/internal/view_calls.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/api/internal/live_reads.h"
#include "daybook/api/internal/totals/totals_pages.h"
#include "daybook/base/clock.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/core/key.h"
#include "daybook/engine/internal/sealed_cursor.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {
namespace {

// One request. It gets exactly one response, although reads of another database can overlap.
class ViewCall final : public LiveCall, public std::enable_shared_from_this<ViewCall> {
 public:
  ViewCall(std::shared_ptr<const Api> api, const ViewRoute& route, Caller caller, PageRequest request,
           ViewConditions conditions, std::unique_ptr<ViewExchange> exchange)
      : api_(std::move(api)),
        route_(route),
        caller_(std::move(caller)),
        request_(std::move(request)),
        conditions_(std::move(conditions)),
        exchange_(std::move(exchange)) {}

  void Start() {
    auto read = [self = shared_from_this()](const absl::Status& fresh) {
      if (!fresh.ok()) return self->Respond(fresh);
      self->Refresh(self->conditions_.wait <= absl::ZeroDuration());
    };
    api_->pipeline.WhenFresh(route_.part->model, conditions_.places, Pipeline::kTokenWait, std::move(read));
  }

  void Refresh(bool is_last) override {
    const auto* const external =
        projection::internal::RunnerAccess::External(api_->engine.models(), route_.part->model);
    if (external == nullptr) return ReadFrom(nullptr, is_last);
    external->ReadRows([self = shared_from_this(), is_last](const absl::StatusOr<ExternalSnapshot>& rows) {
      if (!rows.ok()) return self->Respond(rows.status());
      self->ReadFrom(*rows, is_last);
    });
  }

  bool HasResponded() const override {
    const absl::MutexLock lock(&mu_);
    return has_responded_;
  }

  bool IsAbandoned() const override {
    const absl::MutexLock lock(&mu_);
    return !has_responded_ && exchange_->IsAbandoned();
  }

 private:
  void ReadFrom(ExternalSnapshot external, bool is_last) {
    const std::uint64_t missing = MissingChanges(*api_, *route_.part, caller_);
    absl::StatusOr<ViewResponse> response = exchange_->Read(caller_, request_, external);
    if (!response.ok()) return Respond(std::move(response));
    response->missing_changes = missing;
    response->is_known = conditions_.known_tags && conditions_.known_tags->MatchesWeakly(response->tag);
    if (is_waiting_) response->waited = conditions_.wait;
    if (is_last || !response->is_known) return Respond(std::move(response));
    if (is_waiting_.exchange(true)) return;
    if (absl::Status waits = BeginWait(); !waits.ok()) Respond(std::move(waits));
  }

  absl::Status BeginWait() {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<LiveReads::Subject> subjects, Subjects());
    DAYBOOK_RETURN_IF_ERROR(exchange_->BeginWait());
    const absl::Duration valid_for = caller_.expires_at - ToAbslTime(Clock::System().Now());
    return api_->live_reads->Add(shared_from_this(), route_.part->model, std::move(subjects),
                                 std::min(conditions_.wait, valid_for));
  }

  absl::StatusOr<std::vector<LiveReads::Subject>> Subjects() const {
    if (route_.part->kind == ViewPart::Kind::kList) return SubjectsOfPage(route_, caller_, request_);
    if (route_.part->kind == ViewPart::Kind::kTotals) return SubjectsOfTotals(route_, caller_, request_);
    // A key of one part is stored either as it is, or escaped.
    const std::string& key = request_.prefix.text;
    return std::vector{projection::internal::SubjectOfKey(key), projection::internal::SubjectOfKey(Key(key))};
  }

  void Respond(absl::StatusOr<ViewResponse> response) {
    {
      const absl::MutexLock lock(&mu_);
      if (std::exchange(has_responded_, true)) return;
    }
    exchange_->Respond(std::move(response));
  }

  const std::shared_ptr<const Api> api_;
  const ViewRoute& route_;
  const Caller caller_;
  const PageRequest request_;
  const ViewConditions conditions_;
  const std::unique_ptr<ViewExchange> exchange_;
  std::atomic<bool> is_waiting_ = false;
  mutable absl::Mutex mu_;
  bool has_responded_ ABSL_GUARDED_BY(mu_) = false;
};

std::string WeakTagOf(std::uint64_t hash) { return absl::StrCat("W/\"h", absl::Hex(hash, absl::kZeroPad16), "\""); }

}  // namespace

absl::StatusOr<ViewConditions> ViewConditions::Parse(const Api& api, Admission::Values values) {
  DAYBOOK_ASSIGN_OR_RETURN(LogPlaces places, api.pipeline.PlacesOf(values("Consistency-Token")));
  ViewConditions conditions = {std::move(places)};
  const std::vector<std::string_view> known = values("If-None-Match");
  if (known.empty()) return conditions;
  // A malformed header of a read is ignored.
  if (absl::StatusOr<EntityTags> tags = EntityTags::Parse(known); tags.ok()) conditions.known_tags = *std::move(tags);
  conditions.wait = Prefer::Parse(values("Prefer")).value_or(Prefer()).wait.value_or(absl::ZeroDuration());
  return conditions;
}

void ServeView(const std::shared_ptr<const Api>& api, const ViewRoute& route, const Caller& caller, PageRequest request,
               ViewConditions conditions, std::unique_ptr<ViewExchange> exchange) {
  std::make_shared<ViewCall>(api, route, caller, std::move(request), std::move(conditions), std::move(exchange))
      ->Start();
}

std::string TagOfContent(std::string_view body) { return WeakTagOf(Hash64(body)); }

std::string TagOfPage(std::string_view items, const std::string& next_cursor, const std::optional<Total>& total) {
  // A sealed cursor differs each time.
  const bool is_sealed = next_cursor.starts_with(kSealedCursorPrefix);
  std::string rest = absl::StrCat(Hash64(items), " ", is_sealed ? "sealed" : next_cursor);
  if (total) absl::StrAppend(&rest, " ", total->rows, total->is_exact ? "" : "+");
  return WeakTagOf(Hash64(rest));
}

}  // namespace daybook::app::internal
