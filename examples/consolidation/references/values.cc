// JSON is edited as text, because parsing and printing it would round numbers and change the layout of `json` columns.
#include "consolidation/references/values.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "consolidation/references/names.h"

namespace tables {
namespace {

constexpr std::size_t kNowhere = std::string::npos;
constexpr std::size_t kJsonDepthMax = 256;
constexpr std::size_t kLinkBytesMax = 2000;
constexpr std::size_t kFileNameBytesMax = 255;
constexpr std::size_t kSeparatorBytesMax = 3;
constexpr char kDigits[] = "0123456789";
constexpr char kJsonSpace[] = " \t\r\n";

struct Token {
  std::size_t begin;
  std::string text;
};

// Copies a text, and replaces tokens from left to right.
class Editor {
 public:
  explicit Editor(const std::string& text) : text_(text) {}

  void Replace(const Token& token, const std::string& replacement) {
    result_.append(text_, copied_, token.begin - copied_).append(replacement);
    copied_ = token.begin + token.text.size();
  }
  std::string Finish() const { return result_ + text_.substr(copied_); }

 private:
  const std::string& text_;
  std::string result_;
  std::size_t copied_ = 0;
};

bool IsJson(const std::string& text) {
  boost::system::error_code error;
  boost::json::parse_options options;
  options.max_depth = kJsonDepthMax;
  boost::json::parse(text, error, {}, options);
  return !error;
}

std::size_t ClosingQuote(const std::string& text, std::size_t at) {
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\') ++at;
  }
  return at;
}

// Returns the JSON values from `at` to the end of their container. An object's keys and values alternate.
std::vector<Token> JsonTokens(const std::string& json, std::size_t at) {
  std::vector<Token> tokens;
  while ((at = json.find_first_not_of(" \t\r\n,:]}", at)) != kNowhere) {
    const std::size_t begin = at;
    for (int depth = 0; at < json.size(); ++at) {
      const char letter = json[at];
      if (depth == 0 && std::string_view(" \t\r\n,:]}").find(letter) != kNowhere) break;
      if (letter == '"') at = ClosingQuote(json, at);
      if (letter == '[' || letter == '{') ++depth;
      if (letter == ']' || letter == '}') --depth;
    }
    tokens.push_back({begin, json.substr(begin, at - begin)});
  }
  return tokens;
}

std::string JsonString(const std::string& quoted) {
  const boost::json::value parsed = boost::json::parse(quoted);
  return {parsed.get_string().data(), parsed.get_string().size()};
}

// A path must fit into a list of settings.
std::string PathStep(const std::string& name) {
  return "/" + absl::StrReplaceAll(name, {{"/", "%2F"}, {",", "%2C"}, {"=", "%3D"}, {"*", "%2A"}, {" ", "%20"}});
}

// Returns the step to an object's member, with the type that another member gives it.
std::string MemberStep(const std::string& key, const std::map<std::string, const std::string*>& members) {
  std::vector<std::string> labels;
  if (key == "id" || key == "pk" || key == "value" || key == "fields") labels = {"type", "model"};
  if (key.ends_with("_id")) labels = {key.substr(0, key.size() - 2) + "type"};
  if (key.ends_with("Id")) labels = {key.substr(0, key.size() - 2) + "Type"};
  if (key == "object_id" || key == "object_pk") labels.emplace_back("content_type");
  for (const std::string& label : labels) {
    const auto found = members.find(label);
    if (found != members.end() && found->second->starts_with('"'))
      return PathStep(key + ":" + JsonString(*found->second));
  }
  return PathStep(key);
}

struct Attribute {
  std::string name;
  Token value;
};

// Returns the quoted attributes of a tag.
std::vector<Attribute> AttributesOf(const Token& tag) {
  std::vector<Attribute> found;
  const std::string& text = tag.text;
  for (std::size_t at = text.find('='); at != kNowhere && at + 1 < text.size(); at = text.find('=', at)) {
    ++at;
    if (text[at] != '"' && text[at] != '\'') continue;
    const std::size_t name = text.find_last_of(kJsonSpace, at) + 1;
    const std::size_t end = text.find(text[at], at + 1);
    if (end == kNowhere) break;
    found.push_back({text.substr(name, at - 1 - name), {tag.begin + at + 1, text.substr(at + 1, end - at - 1)}});
    at = end;
  }
  return found;
}

// Returns the step to an attribute that can hold a key, and otherwise "". Wagtail stores links as
// <a linktype="page" id="3">, and django CMS stores plugins as <cms-plugin id="5">.
std::string AttributeStep(const Token& tag, const std::vector<Attribute>& all, const std::string& name) {
  if (name.starts_with("data-")) return PathStep(name);
  for (const Attribute& other : all) {
    if (name == "id" && (other.name == "linktype" || other.name == "embedtype"))
      return PathStep("link:" + other.value.text);
  }
  const std::string element = tag.text.substr(1, tag.text.find_first_of(kJsonSpace) - 1);
  if (element.find_first_of("-:") == kNowhere) return "";
  return PathStep(name == "id" || name == "pk" ? name + ":" + element : name);
}

// Returns the word that ends at `end`, if it starts with a letter.
Token WordBefore(const std::string& text, std::size_t end) {
  std::size_t begin = end;
  while (begin > 0 && (absl::ascii_isalnum(text[begin - 1]) || text[begin - 1] == '_' || text[begin - 1] == '-'))
    --begin;
  return {begin, absl::ascii_isalpha(text[begin]) ? text.substr(begin, end - begin) : ""};
}

// A file's name must not change, and it is relative, unlike a link.
bool IsWithinLink(const std::string& text, std::size_t at) {
  const std::size_t first = at - std::min(at, kLinkBytesMax);
  const std::string_view before = std::string_view(text).substr(first, at + 1 - first);
  const std::string_view link = before.substr(before.find_last_of(" \t\r\n\"'(<>") + 1);
  return link.starts_with('/') || link.starts_with("http://") || link.starts_with("https://");
}

// Returns the step to a number that follows its name, as in /orders/7, ?order=7, [image:7] and {'order': 7}.
std::string MentionStep(const std::string& text, const Token& number) {
  const std::size_t end = number.begin + number.text.size();
  if (number.begin < 3 || absl::ascii_isalpha(text[end])) return "";
  const std::string_view before = std::string_view(text).substr(0, number.begin);
  for (const std::string_view mark : {"/", "=", ":", "': ", "': '"}) {
    if (!before.ends_with(mark)) continue;
    const Token word = WordBefore(text, before.size() - mark.size());
    if (word.text.empty() || word.begin == 0) continue;
    const char opening = text[word.begin - 1];
    if (opening == '\'' && mark.starts_with('\'')) return PathStep(word.text);
    if (opening == '[' && mark == ":") return PathStep("type:" + word.text);
    const bool is_step = (opening == '/' && mark == "/") || ((opening == '?' || opening == '&') && mark == "=");
    if (is_step && IsWithinLink(text, word.begin - 1)) return PathStep("url:" + word.text);
  }
  return "";
}

// Returns where the key begins in a text such as Order:7, and otherwise 0.
std::size_t KeyAfterType(const std::string& text) {
  const std::size_t mark = text.find_last_not_of(kDigits);
  const bool has_type = mark != kNowhere && mark != 0 && mark + 1 < text.size() &&
                        (text[mark] == ':' || text[mark] == '#') && text.find_first_of("0123456789 /\n") > mark;
  return has_type ? mark + 1 : 0;
}

// Returns the letters before `end` in lower case, after skipping a short separator.
Token LettersBefore(const std::string& text, std::size_t end) {
  const std::size_t first = end - std::min(end, kSeparatorBytesMax);
  while (end > first && std::string_view(" #:=._-/(").find(text[end - 1]) != kNowhere) --end;
  std::size_t begin = end;
  while (begin > 0 && absl::ascii_isalpha(text[begin - 1])) --begin;
  return {begin, absl::AsciiStrToLower(text.substr(begin, end - begin))};
}

// Returns whether the word that continues at `at` ends like a file's name.
bool HasExtension(const std::string& text, std::size_t at) {
  std::string_view rest = std::string_view(text).substr(at, kFileNameBytesMax);
  rest = rest.substr(0, rest.find_first_of(" \t\r\n\"'<>)?#"));
  const std::size_t dot = rest.rfind('.');
  return dot != kNowhere && dot + 1 < rest.size() && rest.size() - dot <= 5 && absl::ascii_isalpha(rest[dot + 1]);
}

// Returns whether a number is like the one in "see #7" or **#7**, unlike those in &#38;, href="#7" and /page#7.
bool FollowsHashMark(const std::string& text, const Token& number) {
  std::string_view before = std::string_view(text).substr(0, number.begin);
  if (!before.ends_with('#')) return false;
  before.remove_suffix(1);
  if (before.empty()) return true;
  return !absl::ascii_isalpha(before.back()) && !before.ends_with('&') && !before.ends_with("=\"") &&
         !before.ends_with("='") && !IsWithinLink(text, before.size());
}

// Returns whether a number begins a date such as 2026-01-04 or 4.1.2026.
bool BeginsDate(const std::string& text, const Token& number) {
  const std::size_t first = number.begin + number.text.size();
  if (first == text.size() || std::string_view("-./").find(text[first]) == kNowhere) return false;
  const std::size_t second = text.find_first_not_of(kDigits, first + 1);
  if (second == kNowhere || second == first + 1 || second > first + 3 || text[second] != text[first]) return false;
  const std::size_t last_digits = std::min(text.find_first_not_of(kDigits, second + 1), text.size()) - second - 1;
  return last_digits > 0 && (number.text.size() == 4 || last_digits == 4);
}

// Returns whether a number is like the one in [support-7].
bool EndsBracketedName(const std::string& text, const Token& number) {
  if (text[number.begin + number.text.size()] != ']' || number.begin == 0 || text[number.begin - 1] != '-')
    return false;
  const Token name = WordBefore(text, number.begin);
  return !name.text.empty() && name.begin > 0 && text[name.begin - 1] == '[';
}

// Returns the step to a number in prose or in a file's name, as in "Order #7", "order no. 7" and invoice_7.pdf.
std::string ProseStep(const std::string& text, const Token& number, const std::set<std::string>& roots) {
  const std::size_t end = number.begin + number.text.size();
  if (absl::ascii_isalpha(text[end]) || (end == text.size() && KeyAfterType(text) > 0)) return "";
  Token word = LettersBefore(text, number.begin);
  const bool is_attached = word.begin + word.text.size() == number.begin;
  for (const char* filler : {"id", "pk", "no", "nr", "number", "object"}) {
    if (word.text == filler) word = LettersBefore(text, word.begin);
  }
  const bool has_word = word.text.size() >= 2;
  const bool names_table = has_word && roots.contains(RootOf(word.text));
  if (!names_table && FollowsHashMark(text, number)) return number.text.starts_with('0') ? "/text:#0" : "/text:#";
  if (!names_table && EndsBracketedName(text, number)) return "/text:-";
  if (!has_word) return "";
  if (HasExtension(text, end)) return "/file:" + word.text;
  return is_attached || BeginsDate(text, number) ? "" : "/text:" + word.text;
}

// Returns whether a text is like 12_7.
bool IsJoinedNumbers(const std::string& text) {
  return text.find_first_not_of("0123456789_") == kNowhere && text.find('_') != kNowhere && !text.starts_with('_') &&
         !text.ends_with('_') && text.find("__") == kNowhere;
}

class Rewriter {
 public:
  Rewriter(const std::set<std::string>& roots, ScalarVisitor visit) : roots_(roots), visit_(visit) {}

  std::string Text(const std::string& path, const std::string& text) {
    const std::size_t first = text.find_first_not_of(kJsonSpace);
    if (first != kNowhere && first == text.find_first_of("{[\"") && IsJson(text)) return Elements(path, text, 0);
    if (text.find(" linktype=\"") != kNowhere || text.find(" embedtype=\"") != kNowhere) return Markup(path, text);
    if (text.starts_with("---")) return Yaml(path, text);
    if (text.starts_with('(') && text.ends_with(')') && text.find_first_not_of("0123456789, ", 1) == text.size() - 1)
      return "(" + visit_(path, text.substr(1, text.size() - 2)) + ")";  // a Python tuple
    if (!text.starts_with("gid://") || std::ranges::count(text, '/') != 4) {
      std::string next = Scalar(path, text);
      if (next != text) return next;
      return IsJoinedNumbers(text) ? Parts(path, text) : Markup(path, text);
    }
    const std::size_t key = text.rfind('/') + 1;
    const std::size_t type = text.rfind('/', key - 2) + 1;
    return text.substr(0, key) + visit_(path + PathStep("gid:" + text.substr(type, key - 1 - type)), text.substr(key));
  }

  std::string Elements(const std::string& path, const std::string& json, std::size_t first) {
    Editor editor(json);
    for (const Token& token : JsonTokens(json, first)) editor.Replace(token, JsonValue(path, token.text));
    return editor.Finish();
  }

  // Reads PostgreSQL's text form of an array or an hstore.
  std::string Collection(const std::string& text) {
    Editor editor(text);
    std::string path;
    std::size_t at = text.starts_with('[') ? text.find('{') : 0;  // skips explicit bounds
    while ((at = text.find_first_not_of("{}, ", at)) != kNowhere) {
      const bool is_quoted = text[at] == '"';
      const std::size_t end = is_quoted ? ClosingQuote(text, at) + 1 : text.find_first_of(",}", at);
      const Token token{at, text.substr(at, end - at)};
      at += token.text.size();
      const std::string element =
          is_quoted ? absl::StrReplaceAll(token.text.substr(1, token.text.size() - 2), {{"\\\\", "\\"}, {"\\\"", "\""}})
                    : token.text;
      if (text.compare(at, 2, "=>") == 0) {
        path = PathStep(element);
        at += 2;
      } else if (const std::string next = token.text == "NULL" ? element : Text(path, element); next != element) {
        const bool is_plain = !is_quoted && next.find_first_of("{}, \"\\") == kNowhere;
        editor.Replace(token,
                       is_plain ? next : '"' + absl::StrReplaceAll(next, {{"\\", "\\\\"}, {"\"", "\\\""}}) + '"');
      }
    }
    return editor.Finish();
  }

 private:
  // A prefix, as in Order:7, becomes a step.
  std::string Scalar(const std::string& path, const std::string& text) {
    const std::size_t key = KeyAfterType(text);
    if (key == 0) return visit_(path, text);
    return text.substr(0, key) + visit_(path + PathStep("type:" + text.substr(0, key - 1)), text.substr(key));
  }

  // Each of the joined numbers can be a key of another table.
  std::string Parts(const std::string& path, const std::string& text) {
    std::vector<std::string> parts = absl::StrSplit(text, '_');
    for (std::size_t i = 0; i < parts.size(); ++i) parts[i] = visit_(absl::StrCat(path, "/part:", i + 1), parts[i]);
    return absl::StrJoin(parts, "_");
  }

  // Visits the integers in the block style that Rails writes.
  std::string Yaml(const std::string& path, const std::string& text) {
    Editor editor(text);
    std::map<std::size_t, std::string> steps;  // by indentation
    for (std::size_t at = 0; (at = text.find('\n', at)) != kNowhere;) {
      ++at;
      const std::string line = text.substr(at, text.find('\n', at) - at) + " ";
      const std::size_t indent = line.find_first_not_of(" -");
      if (indent == kNowhere) continue;
      const std::size_t colon = line.find(": ", indent);
      steps.erase(steps.lower_bound(indent), steps.end());
      if (colon != kNowhere)
        steps[indent] = PathStep(std::string(absl::StripPrefix(line.substr(indent, colon - indent), ":")));
      const std::size_t begin = line.find_first_not_of(" '", colon == kNowhere ? indent : colon + 1);
      const std::size_t end = line.find_first_not_of(kDigits, begin);
      if (begin == end || line.find_first_not_of(" '", end) != kNowhere || text[at + begin - 1] == '-') continue;
      std::string full = path;
      for (const auto& [depth, step] : steps) full += step;
      const Token number{at + begin, line.substr(begin, end - begin)};
      editor.Replace(number, visit_(full, number.text));
    }
    return editor.Finish();
  }

  std::string JsonValue(const std::string& path, const std::string& json) {
    if (json == "null") visit_(path, json);  // shows the path before it has a key
    if (json.starts_with('[')) return Elements(path, json, 1);
    if (json.starts_with('{')) return Object(path, json);
    if (!json.starts_with('"')) return absl::ascii_isalpha(json.front()) ? json : visit_(path, json);
    const std::string text = JsonString(json);
    const std::string next = Text(path, text);
    return next == text ? json : boost::json::serialize(boost::json::string(next));
  }

  std::string Object(const std::string& path, const std::string& json) {
    const std::vector<Token> tokens = JsonTokens(json, 1);
    std::map<std::string, const std::string*> members;
    for (std::size_t i = 0; i < tokens.size(); i += 2) members[JsonString(tokens[i].text)] = &tokens[i + 1].text;
    Editor editor(json);
    for (std::size_t i = 0; i < tokens.size(); i += 2) {
      const std::string key = JsonString(tokens[i].text);
      const bool is_number = !key.empty() && key.find_first_not_of(kDigits) == kNowhere;
      if (is_number) editor.Replace(tokens[i], JsonValue(path + "/:key", tokens[i].text));
      const std::string step = is_number ? "/:value" : MemberStep(key, members);
      editor.Replace(tokens[i + 1], JsonValue(path + step, tokens[i + 1].text));
    }
    return editor.Finish();
  }

  // Visits the attributes of tags, and the named numbers elsewhere. Each part of the text is visited once.
  std::string Markup(const std::string& path, const std::string& text) {
    Editor editor(text);
    std::size_t done = 0;
    const auto visit_until = [&](std::size_t end) {
      const Token between{done, text.substr(done, end - done)};
      editor.Replace(between, Mentions(path, between.text));
    };
    for (std::size_t at = 0; (at = text.find('<', at)) != kNowhere;) {
      const Token tag{at, text.substr(at, text.find_first_of("<>", at + 1) - at)};
      at += tag.text.size();
      const std::vector<Attribute> attributes = AttributesOf(tag);
      for (const auto& [name, value] : attributes) {
        const std::string step = AttributeStep(tag, attributes, name);
        if (step.empty()) continue;
        visit_until(value.begin);
        editor.Replace(value, Text(path + step, value.text));
        done = value.begin + value.text.size();
      }
    }
    visit_until(text.size());
    return editor.Finish();
  }

  std::string Mentions(const std::string& path, const std::string& text) {
    Editor editor(text);
    for (std::size_t at = 0; (at = text.find_first_of(kDigits, at)) != kNowhere;) {
      const Token number{at, text.substr(at, text.find_first_not_of(kDigits, at) - at)};
      at += number.text.size();
      std::string step = MentionStep(text, number);
      if (step.empty()) step = ProseStep(text, number, roots_);
      if (!step.empty()) editor.Replace(number, visit_(path + step, number.text));
    }
    return editor.Finish();
  }

  const std::set<std::string>& roots_;
  ScalarVisitor visit_;
};

}  // namespace

std::optional<std::string> RewriteScalars(const v1::Column& column, const std::string& cell,
                                          const std::set<std::string>& roots, ScalarVisitor visit) {
  Rewriter rewriter(roots, visit);
  const std::string& type = column.sql_type();
  if (type.ends_with("[]") || type.ends_with("hstore")) return rewriter.Collection(cell);
  if (type != "json" && type != "jsonb") return rewriter.Text("", cell);
  return IsJson(cell) ? std::optional(rewriter.Elements("", cell, 0)) : std::nullopt;
}

std::string MentionedWord(const std::string& path) {
  const std::string last = path.substr(path.rfind('/') + 1);
  return last.starts_with("text:") || last.starts_with("file:") ? last.substr(last.find(':') + 1) : "";
}

bool IsUnnamedMention(const std::string& path) {
  const std::string word = MentionedWord(path);
  return word.starts_with('#') || word == "-";
}

std::optional<std::string> RewriteIntegers(const std::string& text,
                                           absl::FunctionRef<std::string(const std::string&)> replace) {
  if (text.find_first_not_of("0123456789-,./;:| ") != kNowhere) return std::nullopt;
  Editor editor(text);
  for (std::size_t at = 0; (at = text.find_first_of(kDigits, at)) != kNowhere;) {
    const std::size_t end = text.find_first_not_of(kDigits, at);
    const bool has_sign = at > 0 && text[at - 1] == '-' && (at == 1 || !absl::ascii_isdigit(text[at - 2]));
    if (has_sign && !text.ends_with('-')) --at;  // "-1-5-" is a path
    const Token token{at, text.substr(at, end - at)};
    const std::size_t zeros = std::min(token.text.find_first_not_of('0'), token.text.size() - 1);
    std::string next = replace(token.text.substr(zeros));
    if (zeros > 0 && next.size() < token.text.size()) next.insert(0, token.text.size() - next.size(), '0');
    editor.Replace(token, next);
    at = end;
  }
  return editor.Finish();
}

}  // namespace tables
