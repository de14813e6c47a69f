#include "beneficiary/migration/write_back/change.h"

#include <algorithm>
#include <cstdint>

#include "beneficiary/migration/merge/bos_image.h"

namespace beneficiary::write_back {

using State = state::v1::BeneficiaryState;

namespace {

const types::v1::Origin& KeyOf(const State& state) { return state.has_at_bos() ? state.at_bos() : state.origin(); }

}  // namespace

std::string InstanceOf(const State& state) { return KeyOf(state).instance(); }

std::optional<v1::Change> ChangeFor(const State& state, daybook::Revision revision, std::string_view instance,
                                    std::int64_t written_revision) {
  if (state.lifecycle() != State::LIFECYCLE_REGISTERED) return std::nullopt;
  const types::v1::Origin& key = KeyOf(state);
  const bool is_known = key.system() == "bos";
  if (is_known && key.instance() != instance) return std::nullopt;
  v1::Change change;
  change.set_daybook_id(state.id());
  const auto here = static_cast<std::int64_t>(revision.value());
  const std::int64_t seen = state.bos_image().written_revision();
  const std::int64_t at_bos = std::max(seen, written_revision);
  change.set_revision(RevisionForBos(state, here, at_bos));
  change.set_known_revision(HasWrite(state, here, at_bos) ? at_bos : seen);
  if (is_known) change.set_legacy_id(key.id());
  if (state.has_bos_image()) *change.mutable_replaces() = state.bos_image();
  *change.mutable_with() = ImageForBos(state);
  return change;
}

}  // namespace beneficiary::write_back
