#include "daybook/codec/upcasters.h"

#include <algorithm>
#include <exception>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::codec {

Upcasters& Upcasters::AddRaw(std::string from, std::string to, RawFunction function) {
  if (Has(from)) twice_.push_back(from);
  steps_.try_emplace(std::move(from), Step{std::move(to), std::move(function)});
  return *this;
}

Upcasters& Upcasters::AddSplit(std::string from, SplitStep step) {
  if (Has(from)) twice_.push_back(from);
  splits_.try_emplace(std::move(from), std::move(step));
  return *this;
}

Upcasters& Upcasters::Rename(std::string from, std::string to) {
  return AddRaw(std::move(from), std::move(to), RawFunction());
}

Upcasters& Upcasters::AddReshape(std::string type, ReshapeFunction function) {
  const auto added = reshapes_.try_emplace(type, std::move(function));
  if (!added.second) twice_.push_back(std::move(type));
  return *this;
}

absl::Status Upcasters::Check(const std::vector<std::string>& known) const {
  if (!twice_.empty()) {
    return absl::InvalidArgumentError(absl::StrCat("two upcasters for ", twice_.front(), ": a type can have only one"));
  }
  const auto is_known = [&](const std::string& type) {
    return std::find(known.begin(), known.end(), type) != known.end();
  };
  for (const auto& reshape : reshapes_) {
    if (!is_known(reshape.first)) {
      return absl::InvalidArgumentError(
          absl::StrCat("Reshape of ", reshape.first, ": it is not an event of this aggregate; use Add"));
    }
  }
  for (const std::string& old : OldTypes()) {
    if (is_known(old)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "upcaster of ", old, ": it is a current event, which is never upcast; remove it from Event, or use Reshape"));
    }
    DAYBOOK_RETURN_IF_ERROR(CheckChain({old}, known));
  }
  return absl::OkStatus();
}

absl::Status Upcasters::CheckChain(const std::vector<std::string>& chain, const std::vector<std::string>& known) const {
  for (const std::string& target : TargetsOf(chain.back())) {
    if (std::find(known.begin(), known.end(), target) != known.end()) continue;
    std::vector<std::string> longer = chain;
    longer.push_back(target);
    const std::string place = absl::StrCat("upcaster chain ", absl::StrJoin(longer, " -> "), ": ");
    if (std::find(chain.begin(), chain.end(), target) != chain.end()) {
      return absl::InvalidArgumentError(place + "it has a cycle");
    }
    if (!Has(target)) {
      return absl::InvalidArgumentError(place + target + " is not an event of this aggregate and has no upcaster");
    }
    DAYBOOK_RETURN_IF_ERROR(CheckChain(longer, known));
  }
  return absl::OkStatus();
}

std::string_view Upcasters::CurrentType(std::string_view type) const {
  while (const Step* const step = Find(type)) type = step->to;
  return type;
}

std::vector<std::string> Upcasters::OldTypes() const {
  std::vector<std::string> types;
  for (const auto& [from, step] : steps_) types.push_back(from);
  for (const auto& [from, step] : splits_) types.push_back(from);
  return types;
}

std::vector<std::string> Upcasters::TargetsOf(std::string_view type) const {
  if (const Step* const step = Find(type)) return {step->to};
  return splits_.find(type)->second.to;
}

std::vector<std::string> Upcasters::CurrentTypes(std::string_view type) const {
  if (!Has(type)) return {std::string(type)};
  std::vector<std::string> types;
  for (const std::string& target : TargetsOf(type)) {
    for (std::string& current : CurrentTypes(target)) types.push_back(std::move(current));
  }
  return types;
}

absl::StatusOr<std::vector<Upcasters::Part>> Upcasters::Apply(std::string_view type, std::string_view data) const try {
  std::vector<Part> parts;
  DAYBOOK_RETURN_IF_ERROR(AppendParts({std::string(type), std::string(data)}, parts));
  return parts;
} catch (const std::exception& thrown) {
  return absl::InternalError(absl::StrCat("upcasting ", ToAbsl(type), ": an upcaster threw: ", thrown.what()));
} catch (...) {
  return absl::InternalError(absl::StrCat("upcasting ", ToAbsl(type), ": an upcaster threw"));
}

absl::Status Upcasters::AppendParts(Part event, std::vector<Part>& parts) const {
  while (const Step* const step = Find(event.type)) {
    if (step->function) {
      absl::StatusOr<std::string> made = step->function(event.data);
      if (!made.ok()) {
        return absl::DataLossError(
            absl::StrCat("upcasting ", event.type, " to ", step->to, ": ", made.status().message()));
      }
      event.data = *std::move(made);
    }
    event.type = step->to;
  }
  const auto split = splits_.find(event.type);
  if (split == splits_.end()) {
    parts.push_back(std::move(event));
    return absl::OkStatus();
  }
  std::vector<Part> made;
  if (split->second.function && !split->second.function(event.data, made)) {
    return absl::DataLossError(absl::StrCat("splitting ", event.type, ": it does not parse"));
  }
  for (Part& part : made) DAYBOOK_RETURN_IF_ERROR(AppendParts(std::move(part), parts));
  return absl::OkStatus();
}

const google::protobuf::Descriptor* Upcasters::FindSource(std::string_view type) const {
  const auto it = sources_.find(type);
  return it == sources_.end() ? nullptr : it->second;
}

const Upcasters::Step* Upcasters::Find(std::string_view type) const {
  const auto it = steps_.find(type);
  return it == steps_.end() ? nullptr : &it->second;
}

const Upcasters::ReshapeFunction* Upcasters::FindReshape(std::string_view type) const {
  const auto it = reshapes_.find(type);
  return it == reshapes_.end() ? nullptr : &it->second;
}

}  // namespace daybook::codec
