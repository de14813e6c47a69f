#include "beneficiary/migration/switch/mover.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching {

using daybook::Reject;
using daybook::ToAbsl;
using daybook::Violation;

namespace {

constexpr std::size_t kComparedAtOnce = 8;
// So few beneficiaries can be compared while writes are held.
constexpr std::size_t kComparedWhileHeld = 16;
constexpr int kRoundsMax = 20;

std::string Words(const ModeChangeRequest& request) { return request.client.empty() ? "all clients" : request.client; }

// Takes away the differences that the request accepts.
std::vector<Violation> NotAccepted(std::vector<Violation> found, const ModeChangeRequest& request,
                                   std::set<std::string>& accepted) {
  std::erase_if(found, [&](const Violation& difference) {
    const auto& places = request.accepted;
    const bool is_accepted = std::find(places.begin(), places.end(), difference.pointer) != places.end();
    if (is_accepted) accepted.insert(difference.pointer);
    return is_accepted;
  });
  return found;
}

// Takes away the differences in what has been written meanwhile: this is compared later.
void RemoveWritten(const std::set<std::string>& written, std::vector<Violation>& found) {
  constexpr char kId[] = "/beneficiary_id=";
  std::erase_if(found, [&](const Violation& difference) {
    // What only one side has is a difference of its own.
    if (!written.empty() && difference.pointer.ends_with("/header X-Total-Count")) return true;
    const std::size_t begin = difference.pointer.find(kId);
    if (begin == std::string::npos) return false;
    const std::string id = difference.pointer.substr(begin + std::size(kId) - 1);
    return written.contains(id.substr(0, id.find('/')));
  });
}

// Whether the place belongs to another client than the one that moves; "" = all move.
bool IsOfAnother(std::string_view place, std::string_view client) {
  if (client.empty() || !place.starts_with('/') || place.starts_with("/beneficiary_id=")) return false;
  place.remove_prefix(1);
  return place.substr(0, place.find('/')) != client;
}

std::set<std::string> NamesOf(const std::map<std::string, Mode, std::less<>>& clients) {
  std::set<std::string> names;
  for (const auto& [client, mode] : clients) names.insert(client);
  return names;
}

}  // namespace

struct Mover::Impl {
  Impl(const SwitchOptions& given, ModeTable& table, WriteGate& writes, TwoSides& both, const daybook::Clock& of)
      : options(given), modes(table), gate(writes), sides(both), clock(of) {}

  void Run();
  absl::StatusOr<Result> Carry(const ModeChangeRequest& request);
  // The places that differ and that nobody has accepted. Those that somebody has are added to `accepted`.
  std::vector<Violation> CompareAll(const ModeChangeRequest& request, std::set<std::string>& accepted);
  std::vector<Violation> CompareWritten(const std::set<std::string>& written, absl::Duration patience,
                                        const ModeChangeRequest& request, std::set<std::string>& accepted);
  // What `compare` finds in each of `count` things, several at once. Nothing is left out until it is enough to refuse.
  using Comparison = std::function<std::vector<Violation>(std::size_t)>;
  std::vector<Violation> CompareEach(std::size_t count, const ModeChangeRequest& request,
                                     std::set<std::string>& accepted, const Comparison& compare);
  // An error once the switch stops: a comparison was given up then, so that it says nothing.
  absl::Status CheckRuns() const;
  absl::StatusOr<std::vector<std::string>> ClientsOf(const ModeChangeRequest& request);
  absl::StatusOr<Result> HoldAndChange(const ModeChangeRequest& request, std::set<std::string> written,
                                       std::set<std::string> accepted);
  Result Refuse(const ModeChangeRequest& request, std::string reason, std::string_view why,
                std::vector<Violation> differences);

  const SwitchOptions options;
  ModeTable& modes;
  WriteGate& gate;
  TwoSides& sides;
  const daybook::Clock& clock;

  mutable absl::Mutex mu;
  Status status ABSL_GUARDED_BY(mu);
  Done done ABSL_GUARDED_BY(mu);  // of the move that is to begin; null: none
  bool stopping ABSL_GUARDED_BY(mu) = false;
  std::jthread thread;
};

Mover::Mover(const SwitchOptions& options, ModeTable& modes, WriteGate& gate, TwoSides& sides,
             const daybook::Clock& clock)
    : impl_(std::make_unique<Impl>(options, modes, gate, sides, clock)) {
  impl_->thread = std::jthread([impl = impl_.get()] { impl->Run(); });
}

Mover::~Mover() { Stop(); }

void Mover::Stop() {
  {
    absl::MutexLock lock(&impl_->mu);
    impl_->stopping = true;
  }
  if (impl_->thread.joinable()) impl_->thread.join();
}

Mover::Status Mover::status() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->status;
}

void Mover::Move(ModeChangeRequest request, Done done) {
  absl::Status refused;
  {
    absl::MutexLock lock(&impl_->mu);
    if (impl_->stopping) {
      refused = absl::UnavailableError("the switch is stopping");
    } else if (impl_->status.moving) {
      refused = absl::UnavailableError(
          absl::StrCat("the writes of ", Words(*impl_->status.moving), " are being moved: try again afterwards"));
    } else {
      impl_->status.moving = std::move(request);
      impl_->done = std::move(done);
      return;
    }
  }
  done(refused);
}

void Mover::Impl::Run() {
  while (true) {
    Done answer;
    ModeChangeRequest request;
    {
      absl::MutexLock lock(&mu);
      const auto something = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu) { return stopping || done != nullptr; };
      mu.Await(absl::Condition(&something));
      if (done == nullptr) return;
      answer = std::exchange(done, nullptr);
      request = *status.moving;
    }
    absl::StatusOr<Result> result = Carry(request);
    {
      absl::MutexLock lock(&mu);
      status.moving.reset();
      status.compared = status.to_compare = 0;
      if (result.ok() && result->refusal) {
        status.refused.push_back({clock.Now(), std::move(request), *result->refusal});
        if (status.refused.size() > kRefusalsKept) status.refused.erase(status.refused.begin());
      }
    }
    answer(std::move(result));
  }
}

absl::StatusOr<Mover::Result> Mover::Impl::Carry(const ModeChangeRequest& request) {
  const std::shared_ptr<const Modes> before = modes.Current();
  DAYBOOK_RETURN_IF_ERROR(modes.Check(request));
  const Mode from = request.client.empty() ? before->for_all : before->Of(request.client);
  const bool accepts_all =
      std::find(request.accepted.begin(), request.accepted.end(), kAcceptAll) != request.accepted.end();
  if (request.to.value_or(before->for_all) == from) {
    DAYBOOK_ASSIGN_OR_RETURN(auto after, modes.Change(request));
    return Result{std::move(after), {}};
  }
  gate.Begin({request.client, request.client.empty() ? NamesOf(before->for_clients) : std::set<std::string>()});
  const absl::Cleanup end = [this] { gate.End(); };
  if (accepts_all) return HoldAndChange(request, {}, {kAcceptAll});
  std::set<std::string> accepted;
  std::vector<Violation> open = CompareAll(request, accepted);
  DAYBOOK_RETURN_IF_ERROR(CheckRuns());
  // What has been written meanwhile, until so little is left that writes can be held for it.
  std::set<std::string> written = gate.TakeWritten();
  RemoveWritten(written, open);
  for (int i = 0; open.empty() && written.size() > kComparedWhileHeld && i < kRoundsMax; ++i) {
    open = CompareWritten(written, options.comparer.settling_time, request, accepted);
    written = gate.TakeWritten();
  }
  if (!open.empty()) return Refuse(request, "SIDES_DIFFER", "BOS and Daybook differ", std::move(open));
  return HoldAndChange(request, std::move(written), std::move(accepted));
}

absl::StatusOr<Mover::Result> Mover::Impl::HoldAndChange(const ModeChangeRequest& request,
                                                         std::set<std::string> written,
                                                         std::set<std::string> accepted) {
  const bool compares = !accepted.contains(kAcceptAll);
  const absl::Duration deadline = clock.Monotonic() + options.hold_max;
  gate.Hold();
  if (!gate.AwaitQuiet(options.hold_max)) {
    return Refuse(request, "WRITES_UNDER_WAY",
                  absl::StrCat("A write was still in flight after ", absl::FormatDuration(options.hold_max)), {});
  }
  if (compares) {
    written.merge(gate.TakeWritten());
    std::vector<Violation> open = CompareWritten(written, deadline - clock.Monotonic(), request, accepted);
    DAYBOOK_RETURN_IF_ERROR(CheckRuns());
    if (!open.empty()) {
      return Refuse(
          request, "SIDES_DIFFER",
          absl::StrCat("Recent writes still differed between the sides after ", absl::FormatDuration(options.hold_max)),
          std::move(open));
    }
  }
  ModeChangeRequest change = request;
  change.accepted.assign(accepted.begin(), accepted.end());
  DAYBOOK_ASSIGN_OR_RETURN(auto after, modes.Change(change));
  return Result{std::move(after), {}};
}

absl::Status Mover::Impl::CheckRuns() const {
  absl::MutexLock lock(&mu);
  return stopping ? absl::UnavailableError("the switch is stopping: nothing has moved") : absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> Mover::Impl::ClientsOf(const ModeChangeRequest& request) {
  if (!request.client.empty()) return std::vector<std::string>{request.client};
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> clients, sides.Clients());
  const std::shared_ptr<const Modes> now = modes.Current();
  std::erase_if(clients, [&](const std::string& client) { return now->for_clients.contains(client); });
  return clients;
}

std::vector<Violation> Mover::Impl::CompareAll(const ModeChangeRequest& request, std::set<std::string>& accepted) {
  const absl::StatusOr<std::vector<std::string>> clients = ClientsOf(request);
  if (!clients.ok()) return {{"/clients", "status", std::string(clients.status().message())}};
  {
    absl::MutexLock lock(&mu);
    status.to_compare = clients->size();
  }
  return CompareEach(clients->size(), request, accepted, [&](std::size_t i) {
    std::vector<Violation> found = sides.CompareClient((*clients)[i], options.comparer.settling_time);
    absl::MutexLock lock(&mu);
    ++status.compared;
    return found;
  });
}

std::vector<Violation> Mover::Impl::CompareWritten(const std::set<std::string>& written, absl::Duration patience,
                                                   const ModeChangeRequest& request, std::set<std::string>& accepted) {
  const absl::Duration deadline = clock.Monotonic() + patience;
  const std::vector<std::string> beneficiaries(written.begin(), written.end());
  return CompareEach(beneficiaries.size(), request, accepted, [&](std::size_t i) -> std::vector<Violation> {
    if (beneficiaries[i].empty()) {
      return {{"/new", "status", "It is not known whether a beneficiary was created: its request got no response"}};
    }
    std::vector<Violation> found = sides.CompareBeneficiary(beneficiaries[i], deadline - clock.Monotonic());
    // It was not known whose it was when it was written.
    std::erase_if(found, [&](const Violation& place) { return IsOfAnother(place.pointer, request.client); });
    return found;
  });
}

std::vector<Violation> Mover::Impl::CompareEach(std::size_t count, const ModeChangeRequest& request,
                                                std::set<std::string>& accepted, const Comparison& compare) {
  absl::Mutex found_mu;
  std::vector<Violation> found;
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < count; i = next++) {
      std::vector<Violation> here = compare(i);
      if (!CheckRuns().ok()) return;
      absl::MutexLock lock(&found_mu);
      here = NotAccepted(std::move(here), request, accepted);
      found.insert(found.end(), here.begin(), here.end());
      if (found.size() > kDifferencesMax) return;  // enough to refuse
    }
  };
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < std::min(kComparedAtOnce, count); ++i) threads.emplace_back(work);
  }
  return found;
}

Mover::Result Mover::Impl::Refuse(const ModeChangeRequest& request, std::string reason, std::string_view why,
                                  std::vector<Violation> differences) {
  const std::size_t count = differences.size();
  if (count > kDifferencesMax) differences.resize(kDifferencesMax);
  const std::shared_ptr<const Modes> now = modes.Current();
  const Mode stay = request.client.empty() ? now->for_all : now->Of(request.client);
  std::string message = absl::StrCat(ToAbsl(why));
  if (count > 0) absl::StrAppend(&message, ", in ", count, count == 1 ? " place" : " places");
  absl::StrAppend(&message, ". The writes of ", Words(request), " still go to ", ToAbsl(ModeName(stay)),
                  count > 0 ? ". Correct the differences, or accept them." : ". Try again.");
  daybook::Log(daybook::LogLevel::kWarning, "writes have not moved",
               {{"client", Words(request)}, {"reason", message}, {"first", count > 0 ? differences[0].pointer : "-"}});
  return {now,
          Reject{daybook::Code::kFailedPrecondition, std::move(reason), std::move(message), std::move(differences)}};
}

}  // namespace beneficiary::switching
