#include "daybook/erasure/internal/peers/noted_exposures.h"

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/codec/message_codec.h"

namespace daybook::erasure::internal {
namespace {

using NotedExposure = v1::ErasureExposures::Exposure;

std::string ExposuresKey(const ErasureNote& note) {
  return absl::StrCat("erasure/exposures/", absl::Hex(note.position(), absl::kZeroPad16));
}

void MergeExposure(const NotedExposure& from, NotedExposure& to) {
  to.set_stream(from.stream());
  if (from.last_input() > to.last_input()) {
    to.set_last_input(from.last_input());
    to.set_ends_with_erasure(from.ends_with_erasure());
  }
  if (from.has_personal_input()) to.set_has_personal_input(true);
  if (from.has_boundary()) to.set_boundary(std::max(from.boundary(), to.boundary()));
}

}  // namespace

absl::StatusOr<v1::ErasureExposures> NotedExposures::Read(const ErasureNote& erasure) const {
  v1::ErasureExposures noted;
  if (notes_ == nullptr) return noted;
  absl::Status parsed;
  DAYBOOK_RETURN_IF_ERROR(notes_->Read(erasure.partition(), ExposuresKey(erasure), [&](std::string_view note) {
    parsed = codec::ParseStrictly(note, noted);
    return false;
  }));
  DAYBOOK_RETURN_IF_ERROR(parsed);
  return noted;
}

absl::Status NotedExposures::Merge(const ErasureNote& erasure, const v1::ErasureExposures& more) {
  if (notes_ == nullptr || more.ByteSizeLong() == 0) return absl::OkStatus();
  const absl::MutexLock lock(&mu_);
  DAYBOOK_ASSIGN_OR_RETURN(const v1::ErasureExposures noted, Read(erasure));
  std::map<std::string, NotedExposure> by_stream;
  for (const NotedExposure& one : noted.exposures()) by_stream[one.stream()] = one;
  for (const NotedExposure& one : more.exposures()) MergeExposure(one, by_stream[one.stream()]);
  v1::ErasureExposures merged;
  merged.set_is_rewritten(noted.is_rewritten() || more.is_rewritten());
  for (const auto& [stream, one] : by_stream) *merged.add_exposures() = one;
  const std::string note = merged.SerializeAsString();
  if (note == noted.SerializeAsString()) return absl::OkStatus();
  return notes_->Write(erasure.partition(), {{ExposuresKey(erasure), note}}, store::Durability::kUnsynced);
}

absl::Status NotedExposures::Complete(const ErasureNote& erasure, Exposures& found) {
  if (notes_ == nullptr || daybook::internal::SeededBug("sweep_routes_rewritten_events")) return absl::OkStatus();
  v1::ErasureExposures more;
  for (const auto& [instance, exposure] : found) {
    NotedExposure& one = *more.add_exposures();
    one.set_stream(instance.text());
    one.set_last_input(Pack(exposure.last_input));
    one.set_ends_with_erasure(exposure.ends_with_erasure);
    one.set_has_personal_input(exposure.has_personal_input);
  }
  DAYBOOK_RETURN_IF_ERROR(Merge(erasure, more));
  DAYBOOK_ASSIGN_OR_RETURN(const v1::ErasureExposures noted, Read(erasure));
  for (const NotedExposure& one : noted.exposures()) {
    const AggregatePart* const process = rules_.AggregateOf(one.stream());
    if (process == nullptr) continue;  // it was removed from the service
    found[StreamId::Parse(one.stream()).value_or(StreamId())] = {process, Unpack(one.last_input()),
                                                                 one.ends_with_erasure(), one.has_personal_input()};
  }
  return absl::OkStatus();
}

absl::Status NotedExposures::SetBoundary(const ErasureNote& erasure, const StreamId& instance, Revision boundary) {
  v1::ErasureExposures more;
  NotedExposure& one = *more.add_exposures();
  one.set_stream(instance.text());
  one.set_boundary(boundary.value());
  return Merge(erasure, more);
}

absl::Status NotedExposures::SetRewritten(const ErasureNote& erasure) {
  v1::ErasureExposures more;
  more.set_is_rewritten(true);
  return Merge(erasure, more);
}

bool NotedExposures::HasBoundary(const ErasureNote& erasure, const StreamId& instance) const {
  const absl::StatusOr<v1::ErasureExposures> noted = Read(erasure);
  return noted.ok() && std::any_of(noted->exposures().begin(), noted->exposures().end(), [&](const NotedExposure& one) {
           return one.stream() == instance.text() && one.has_boundary();
         });
}

}  // namespace daybook::erasure::internal
