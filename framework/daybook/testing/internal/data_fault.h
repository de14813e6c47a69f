#ifndef DAYBOOK_TESTING_INTERNAL_DATA_FAULT_H_
#define DAYBOOK_TESTING_INTERNAL_DATA_FAULT_H_

#include <string>
#include <string_view>

namespace daybook::testing {

// Returns the failure message for a check that finds lost, duplicated or altered data.
//
//   EXPECT_EQ(found, acknowledged) << DataFault("acknowledged events are missing after a power cut");
//
// The message has a line "DATA FAULT: …". CI retries a failed test in case it is flaky, but never a test that printed
// this line: data loss is a failure even if it happens once in a thousand runs.
//
// Thread safety: a pure function.
inline std::string DataFault(std::string_view what) {
  std::string line = "\nDATA FAULT: ";  // on a line of its own, whatever the check printed before it
  line.append(what);
  line.push_back('\n');
  return line;
}

}  // namespace daybook::testing

#endif  // DAYBOOK_TESTING_INTERNAL_DATA_FAULT_H_
