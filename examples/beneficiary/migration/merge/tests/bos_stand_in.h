#ifndef BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_STAND_IN_H_
#define BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_STAND_IN_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "beneficiary/domain/tests/random.h"
#include "beneficiary/migration/merge/bos_image.h"
#include "beneficiary/migration/merge/tests/bos_images.h"

// One beneficiary at BOS, whose users change it at random, and which takes changes from here as
// examples/beneficiary/migration/bos/beneficiaries/write_back.py does.
namespace beneficiary {

// What can change by itself, as readable text.
using Parts = std::map<std::string, std::string>;

inline std::string PartOf(const types::v1::BankAccount& account) {
  return "account " + (account.legacy_id().empty() ? account.id() : account.legacy_id());
}

inline Parts PartsOf(const types::v1::BosImage& image) {
  Parts out;
  out["name"] = image.details().name();
  out["email_notification"] = image.details().email_notification() ? "yes" : "no";
  out["active"] = image.active() ? "yes" : "no";
  out["deleted"] = image.deleted() ? "yes" : "no";
  if (image.has_address()) out["address"] = "at " + image.address().ShortDebugString();
  if (image.has_regulatory()) out["regulatory"] = "has " + image.regulatory().ShortDebugString();
  for (const types::v1::Alias& row : image.aliases()) out["aliases"] += row.alias() + " ";
  for (const types::v1::Email& row : image.emails()) out["emails"] += row.email() + " ";
  for (types::v1::BankAccount account : image.bank_accounts()) {
    const std::string part = PartOf(account);
    account.clear_id();
    account.clear_legacy_id();
    account.mutable_bank();  // at BOS each has one
    out[part] = account.ShortDebugString();
  }
  return out;
}

class BosStandIn {
 public:
  explicit BosStandIn(Random& random) : random_(random) {}

  const types::v1::BosImage& image() const { return image_; }

  // One of its users changes something. `value`: a text that nobody has used.
  void Change(std::int64_t now_us, const std::string& value) {
    image_.set_updated_at_us(now_us);
    switch (random_.Below(4)) {
      case 0:
        return ChangeRow(value);
      case 1:
        return ChangeLists();
      default:
        return ChangeAccounts(value);
    }
  }

  enum class Result { kApplied, kNothing, kRepeat, kConflict };
  // `known_revision`: the last one that the caller knows BOS to have.
  Result Take(std::int64_t revision, std::int64_t known_revision, const types::v1::BosImage& replaces,
              const types::v1::BosImage& with, std::int64_t now_us) {
    if (image_.written_revision() == revision) return Result::kRepeat;
    if (image_.written_revision() > std::min(revision, known_revision)) return Result::kConflict;
    const Parts before = PartsOf(replaces);
    const Parts after = PartsOf(with);
    const Parts held = PartsOf(image_);
    std::set<std::string> changed;
    for (const Parts* const parts : {&before, &after}) {
      for (const auto& [part, value] : *parts) {
        if (TextOf(before, part) != TextOf(after, part)) changed.insert(part);
      }
    }
    const bool is_later = replaces.updated_at_us() != with.updated_at_us();
    if (changed.empty() && !is_later) return Result::kNothing;
    for (const std::string& part : changed) {
      if (TextOf(held, part) != TextOf(before, part)) return Result::kConflict;
    }
    image_.clear_written_parts();
    for (const std::string& part : changed) {
      Write(part, with);
      image_.add_written_parts(part);
    }
    image_.set_written_revision(revision);
    if (is_later) image_.set_updated_at_us(now_us);
    return Result::kApplied;
  }

 private:
  static std::string TextOf(const Parts& parts, const std::string& part) {
    const auto found = parts.find(part);
    return found == parts.end() ? "" : found->second;
  }

  template <class Rows, class IsIt>
  static void EraseIf(Rows& rows, IsIt is_it) {
    rows.erase(std::remove_if(rows.begin(), rows.end(), is_it), rows.end());
  }

  std::string NewKey() { return std::to_string(++last_key_); }

  void ChangeRow(const std::string& value) {
    switch (random_.Below(6)) {
      case 0:
        return image_.mutable_details()->set_name(value);
      case 1:
        return image_.mutable_address()->set_city(value);
      case 2:
        return random_.OneIn(2) ? image_.clear_address() : image_.clear_regulatory();
      case 3:
        return image_.mutable_regulatory()->set_inn(value);
      case 4:
        return image_.mutable_details()->set_email_notification(random_.OneIn(2));
      default:
        image_.set_deleted(random_.OneIn(4));
        image_.set_active(random_.OneIn(2));
    }
  }

  template <class Rows>
  auto* AddText(Rows& rows) {
    auto* const row = rows.Add();
    row->set_legacy_id(NewKey());
    return row;
  }

  void ChangeLists() {
    const std::string text = random_.Of(kTexts);
    if (random_.OneIn(2)) {
      const auto is_it = [&](const types::v1::Alias& row) { return row.alias() == text; };
      const int count = image_.aliases_size();
      EraseIf(*image_.mutable_aliases(), is_it);
      if (image_.aliases_size() == count) AddText(*image_.mutable_aliases())->set_alias(text);
    } else {  // it replaces all of them
      image_.clear_emails();
      for (int i = random_.Below(3); i > 0; --i) AddText(*image_.mutable_emails())->set_email(random_.Of(kTexts));
    }
  }

  void ChangeAccounts(const std::string& value) {
    auto& accounts = *image_.mutable_bank_accounts();
    const int chosen = accounts.empty() ? -1 : random_.Below(accounts.size());
    const int what = random_.Below(4);
    if (chosen < 0 || what == 0) {
      types::v1::BankAccount& account = *accounts.Add();
      account = Make<types::v1::BankAccount>(kAccountB);
      account.set_legacy_id(NewKey());
      account.set_id("acc-" + account.legacy_id());
      account.set_account_holder(value);
    } else if (what == 1) {
      accounts.DeleteSubrange(chosen, 1);
    } else if (what == 2) {
      for (int i = 0; i < accounts.size(); ++i) accounts[i].set_is_default(i == chosen);
    } else {
      accounts[chosen].set_account_holder(value);
    }
  }

  void Write(const std::string& part, const types::v1::BosImage& with) {
    if (part == "aliases") {
      WriteTexts(with.aliases(), "alias:", [](const auto& row) { return row.alias(); }, *image_.mutable_aliases());
    } else if (part == "emails") {
      WriteTexts(with.emails(), "email:", [](const auto& row) { return row.email(); }, *image_.mutable_emails());
    } else if (part.starts_with("account ")) {
      WriteAccount(part, with);
    } else {
      google::protobuf::RepeatedPtrField<std::string> parts;
      *parts.Add() = part;
      TakeParts(parts, with, image_);
    }
  }

  // Rows that are in order stay.
  template <class Rows, class Text>
  void WriteTexts(const Rows& wanted, const char* kind, Text text_of, Rows& rows) {
    int next = 0;
    EraseIf(rows, [&](const auto& row) {
      const bool stays = next < wanted.size() && text_of(row) == text_of(wanted[next]);
      next += stays ? 1 : 0;
      return !stays;
    });
    for (; next < wanted.size(); ++next) {
      *rows.Add() = wanted[next];
      rows[rows.size() - 1].set_legacy_id(NewKey());
      image_.add_written_rows(kind + rows[rows.size() - 1].legacy_id());
    }
  }

  void WriteAccount(const std::string& part, const types::v1::BosImage& with) {
    auto& accounts = *image_.mutable_bank_accounts();
    const auto is_it = [&](const types::v1::BankAccount& account) { return PartOf(account) == part; };
    const auto wanted = std::find_if(with.bank_accounts().begin(), with.bank_accounts().end(), is_it);
    if (wanted == with.bank_accounts().end()) return EraseIf(accounts, is_it);
    const auto held = std::find_if(accounts.begin(), accounts.end(), is_it);
    types::v1::BankAccount& account = held == accounts.end() ? *accounts.Add() : *held;
    account = *wanted;
    account.mutable_bank();
    if (!account.legacy_id().empty()) return;
    account.set_legacy_id(NewKey());
    image_.add_written_rows("bank_account:" + account.legacy_id());
  }

  const std::vector<std::string> kTexts = {"a", "b", "c", "d"};
  Random& random_;
  types::v1::BosImage image_ = Image();
  int last_key_ = 100;
};

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_MERGE_TESTS_BOS_STAND_IN_H_
