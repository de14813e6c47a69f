#ifndef DAYBOOK_STORE_ROCKS_TESTS_TRACES_H_
#define DAYBOOK_STORE_ROCKS_TESTS_TRACES_H_

#include <rocksdb/sst_file_reader.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace daybook::store {

// Returns whether a row of this table file contains the text. Unlike a byte search, this sees compressed blocks.
inline bool TableContains(const std::string& file, std::string_view text) {
  rocksdb::SstFileReader table((rocksdb::Options()));
  if (!table.Open(file).ok()) return false;
  const std::unique_ptr<rocksdb::Iterator> rows(table.NewIterator(rocksdb::ReadOptions()));
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    if ((rows->key().ToString() + rows->value().ToString()).find(text) != std::string::npos) return true;
  }
  return false;
}

// A running service may delete a folder during the walk, which then starts again.
inline std::vector<std::filesystem::directory_entry> EntriesBelow(const std::string& directory) {
  std::vector<std::filesystem::directory_entry> entries;
  std::error_code error;
  do {
    entries.clear();
    error.clear();
    for (std::filesystem::recursive_directory_iterator walk(directory); walk != end(walk); walk.increment(error)) {
      entries.push_back(*walk);
    }
  } while (error == std::errc::no_such_file_or_directory);
  if (error) throw std::filesystem::filesystem_error("cannot list the files", directory, error);
  return entries;
}

// Returns the files below a directory that contain the text, in their bytes or in their rows.
inline std::vector<std::string> FilesWith(std::string_view text, const std::string& directory) {
  std::vector<std::string> files;
  std::error_code vanished;
  for (const auto& entry : EntriesBelow(directory)) {
    if (!entry.is_regular_file(vanished)) continue;
    std::ostringstream bytes;
    bytes << std::ifstream(entry.path(), std::ios::binary).rdbuf();
    const bool is_table = entry.path().extension() == ".sst";
    if (bytes.view().find(text) != std::string::npos || (is_table && TableContains(entry.path(), text))) {
      files.push_back(entry.path());
    }
  }
  return files;
}

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_ROCKS_TESTS_TRACES_H_
