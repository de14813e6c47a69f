#include "daybook/base/internal/violations.h"

#include <cstddef>
#include <string>

namespace daybook::internal {
namespace {

constexpr std::size_t kViolationsMax = 100;
constexpr std::size_t kViolationsBytesMax = std::size_t{64} * 1024;
constexpr std::size_t kPointerBytesMax = kViolationsBytesMax / 2;
constexpr std::string_view kTooManyErrors = "TOO_MANY_ERRORS";

}  // namespace

void AddViolation(std::vector<Violation>& list, std::string_view pointer, std::string_view code,
                  std::string_view detail) {
  if (!list.empty() && list.back().code == kTooManyErrors) return;
  // A pointer can repeat a field name of any length. Its parent's pointer still leads to the place.
  if (pointer.size() > kPointerBytesMax) pointer = pointer.substr(0, pointer.rfind('/', kPointerBytesMax));
  std::size_t bytes = pointer.size() + code.size() + detail.size();
  for (const Violation& one : list) bytes += one.pointer.size() + one.code.size() + one.detail.size();
  if (list.size() < kViolationsMax && bytes <= kViolationsBytesMax) {
    list.push_back({std::string(pointer), std::string(code), std::string(detail)});
  } else {
    list.push_back({"", std::string(kTooManyErrors), "Further errors exceed the limit of this list."});
  }
}

std::vector<Violation> LimitViolations(const std::vector<Violation>& all) {
  std::vector<Violation> list;
  for (const Violation& one : all) AddViolation(list, one.pointer, one.code, one.detail);
  return list;
}

}  // namespace daybook::internal
