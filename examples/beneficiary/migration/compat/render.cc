#include "beneficiary/migration/compat/render.h"

#include <array>
#include <cstdint>

#include "beneficiary/migration/compat/compat_order.h"

namespace beneficiary {

namespace {

using state::v1::BeneficiaryState;
using types::v1::BankAccount;

enum Escape : char { kPlain = 0, kHex = 'u', kLineSeparatorLead = 1 };

constexpr std::array<char, 256> MakeEscapes() {
  std::array<char, 256> out = {};
  for (std::size_t c = 0; c < 0x20; ++c) out[c] = kHex;
  out['\b'] = 'b';
  out['\f'] = 'f';
  out['\n'] = 'n';
  out['\r'] = 'r';
  out['\t'] = 't';
  out['"'] = '"';
  out['\\'] = '\\';
  out[0xe2] = kLineSeparatorLead;  // U+2028 and U+2029 are e2 80 a8 and e2 80 a9
  return out;
}
constexpr std::array<char, 256> kEscapes = MakeEscapes();

void AppendHexEscape(unsigned char c, std::string& out) {
  static constexpr char kHexDigits[] = "0123456789abcdef";
  out.append("\\u00");
  out.push_back(kHexDigits[c >> 4]);
  out.push_back(kHexDigits[c & 15]);
}

class Compat {
 public:
  explicit Compat(std::string& out) : out_(out) {}

  void Raw(std::string_view bytes) { out_.append(bytes); }

  void Text(std::string_view text) {
    out_.push_back('"');
    std::size_t copied = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
      const char escape = kEscapes[static_cast<unsigned char>(text[i])];
      if (escape == kPlain) [[likely]]
        continue;
      if (escape == kLineSeparatorLead) {
        if (!IsLineSeparator(text, i)) continue;
        out_.append(text, copied, i - copied);
        out_.append(text[i + 2] == '\xa8' ? "\\u2028" : "\\u2029");
        i += 2;
      } else {
        out_.append(text, copied, i - copied);
        if (escape == kHex) {
          AppendHexEscape(static_cast<unsigned char>(text[i]), out_);
        } else {
          out_.push_back('\\');
          out_.push_back(escape);
        }
      }
      copied = i + 1;
    }
    out_.append(text, copied);
    out_.push_back('"');
  }

  void Bool(bool value) { out_.append(value ? "true" : "false"); }

 private:
  static bool IsLineSeparator(std::string_view text, std::size_t i) {
    return i + 2 < text.size() && text[i + 1] == '\x80' && (text[i + 2] == '\xa8' || text[i + 2] == '\xa9');
  }

  std::string& out_;
};

template <class List, class TextOf>
void AppendTexts(Compat& w, const List& list, TextOf text_of) {
  w.Raw("[");
  bool first = true;
  for (const auto& element : list) {
    if (!first) w.Raw(",");
    first = false;
    w.Text(text_of(element));
  }
  w.Raw("]");
}

void AppendCompatAccount(Compat& w, const BeneficiaryState& s, const BankAccount& a) {
  w.Raw(R"({"account_id":)");
  w.Text(a.legacy_id().empty() ? a.id() : a.legacy_id());
  w.Raw(R"(,"account_number":)");
  w.Text(a.account_number());
  w.Raw(R"(,"iban":)");
  w.Text(a.iban());
  w.Raw(R"(,"swift_code":)");
  w.Text(a.swift_code());
  w.Raw(R"(,"bank_identifier":)");
  w.Text(a.bank_identifier());
  w.Raw(R"(,"bank_name":)");
  w.Text(a.bank().name());
  w.Raw(R"(,"bank_address_line_1":)");
  w.Text(a.bank().address_line_1());
  w.Raw(R"(,"bank_country_code":)");
  w.Text(a.bank().country_code());
  w.Raw(R"(,"bank_currency_code":)");
  w.Text(a.currency());
  w.Raw(R"(,"correspondent_account":)");
  w.Text(a.correspondent_account());
  w.Raw(R"(,"correspondent_swift_code":)");
  w.Text(a.correspondent_swift_code());
  w.Raw(R"(,"reference_information":)");
  w.Text(s.details().reference_information());
  w.Raw(R"(,"reason_for_trade":)");
  w.Text(s.details().reason_for_trade());
  const types::v1::Regulatory& r = s.regulatory();
  w.Raw(R"(,"inn":)");
  w.Text(r.inn());
  w.Raw(R"(,"kbk":)");
  w.Text(r.kbk());
  w.Raw(R"(,"kio":)");
  w.Text(r.kio());
  w.Raw(R"(,"kpp":)");
  w.Text(r.kpp());
  w.Raw(R"(,"vo":)");
  w.Text(r.vo());
  w.Raw(R"(,"russian_central_bank_account":)");
  w.Text(r.russian_central_bank_account());
  w.Raw("}");
}

void AppendCompatAddress(Compat& w, const types::v1::Address& a) {
  w.Raw(R"(,"address_line_1":)");
  w.Text(a.address_line_1());
  w.Raw(R"(,"street_name":)");
  w.Text(a.street_name());
  w.Raw(R"(,"building_number":)");
  w.Text(a.building_number());
  w.Raw(R"(,"floor":)");
  w.Text(a.floor());
  w.Raw(R"(,"apartment_office_number":)");
  w.Text(a.apartment_office_number());
  w.Raw(R"(,"city":)");
  w.Text(a.city());
  w.Raw(R"(,"state_region":)");
  w.Text(a.state_region());
  w.Raw(R"(,"post_code":)");
  w.Text(a.post_code());
  w.Raw(R"(,"country_code":)");
  w.Text(a.country_code());
}

// Accounts are nearly all of a large beneficiary: without room for them, its text is copied again and again.
void MakeRoom(const BeneficiaryState& s, std::string& out) {
  constexpr std::size_t kAccountBytes = 512;  // a little more than most have
  out.reserve(out.size() + 1024 + kAccountBytes * static_cast<std::size_t>(s.bank_accounts_size()));
}

}  // namespace

void AppendCompatJson(const BeneficiaryState& s, std::string& out) {
  MakeRoom(s, out);
  Compat w(out);
  w.Raw(R"({"beneficiary_id":)");
  const std::string& key = internal::KeyOf(s).id();
  w.Text(key.empty() ? s.id() : key);
  w.Raw(R"(,"client_id":)");
  w.Text(s.client_id());
  w.Raw(R"(,"name":)");
  w.Text(s.details().name());
  w.Raw(R"(,"aliases":)");
  AppendTexts(w, s.aliases(), [](const types::v1::Alias& a) -> const std::string& { return a.alias(); });
  w.Raw(R"(,"email_addresses":)");
  AppendTexts(w, s.emails(), [](const types::v1::Email& e) -> const std::string& { return e.email(); });
  w.Raw(R"(,"email_notification":)");
  w.Bool(s.details().email_notification());
  w.Raw(R"(,"active":)");
  w.Bool(s.active());
  AppendCompatAddress(w, s.address());
  w.Raw(R"(,"bank_accounts":[)");
  bool first = true;
  for (const BankAccount& account : s.bank_accounts()) {
    if (!account.active()) continue;
    if (!first) w.Raw(",");
    first = false;
    AppendCompatAccount(w, s, account);
  }
  w.Raw("]}");
}

void AppendCompatString(std::string_view text, std::string& out) { Compat(out).Text(text); }

}  // namespace beneficiary
