#ifndef BENEFICIARY_MIGRATION_COMPAT_IBAN_SET_H_
#define BENEFICIARY_MIGRATION_COMPAT_IBAN_SET_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace beneficiary::internal {

// The IBANs by which a read model finds one beneficiary, in the form in which its memo keeps them: sorted, each once,
// and each after its length. Most changes leave them as they are, and one comparison shows that.
class IbanSet {
 public:
  // Leaves out empty texts.
  static IbanSet Of(std::vector<std::string_view> ibans);
  // nullopt: damaged.
  static std::optional<IbanSet> Decode(std::string_view bytes);
  const std::string& bytes() const { return bytes_; }

  // The results point into this set.
  std::vector<std::string_view> All() const;
  std::vector<std::string_view> Without(const IbanSet& other) const;

 private:
  std::string bytes_;
};

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_COMPAT_IBAN_SET_H_
