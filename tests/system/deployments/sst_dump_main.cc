// RocksDB's sst_dump, in the version that the services link. Not every package of RocksDB includes the program.
#include <rocksdb/sst_dump_tool.h>

int main(int argc, char** argv) { return rocksdb::SSTDumpTool().Run(argc, argv); }
