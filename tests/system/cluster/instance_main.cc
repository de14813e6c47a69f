// An instance of a clustered service, which a test tells when to take over.
//
// usage: journal_instance BROKERS TOPIC DIRECTORY [BUG]      with a seeded bug enabled
//
// Says "ready", and then answers each line of its standard input with one line:
//   begin     "ok", or why it did not take over
//   end       "ok"
//   answered  how many commands were answered since it was started
//   digest    of its copy, read to the journal's end
#include <iostream>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "tests/system/cluster/instance.h"

namespace {

std::string CarryOut(const std::string& order, daybook::cluster::TestedInstance& instance) {
  if (order == "begin") {
    const absl::Status begun = instance.Begin();
    return begun.ok() ? "ok" : begun.ToString();
  }
  if (order == "end") {
    instance.End();
    return "ok";
  }
  if (order == "answered") return absl::StrCat(instance.answered());
  if (order != "digest") return "no such order";
  const absl::StatusOr<std::string> digest = instance.Digest();
  return digest.ok() ? *digest : digest.status().ToString();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4 && argc != 5) {
    std::cerr << "usage: journal_instance BROKERS TOPIC DIRECTORY [BUG]\n";
    return 2;
  }
  std::optional<daybook::testing::SeededBug> bug;
  if (argc == 5) bug.emplace(argv[4]);
  auto instance = daybook::cluster::TestedInstance::Open(argv[1], argv[2], argv[3]);
  if (!instance.ok()) {
    std::cout << instance.status() << std::endl;
    return 1;
  }
  std::cout << "ready" << std::endl;
  for (std::string order; std::getline(std::cin, order);) std::cout << CarryOut(order, **instance) << std::endl;
  return 0;
}
