#ifndef DAYBOOK_BASE_TESTS_FILES_H_
#define DAYBOOK_BASE_TESTS_FILES_H_

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

namespace daybook::testing {

// The bytes of a file, or none if it cannot be opened.
inline std::string BytesOfFile(const std::filesystem::path& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// The bytes of every file below a folder, by relative path. Folders are listed as empty.
inline std::map<std::string, std::string> ContentsOf(const std::string& folder) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    std::string& bytes = files[entry.path().lexically_relative(folder).string()];
    if (entry.is_regular_file()) bytes = BytesOfFile(entry.path());
  }
  return files;
}

}  // namespace daybook::testing

#endif  // DAYBOOK_BASE_TESTS_FILES_H_
