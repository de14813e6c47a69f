# Every third-party package, in one place; packages.txt in this folder names the Debian packages behind them.
# Global, so that a project which takes Daybook in by add_subdirectory sees what our targets link.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ON)

# A project that takes Daybook in needs the packages behind the components that it links, and no others. It can be
# configured without the rest: daybook_module then leaves out what cannot be built.
set(daybook_need REQUIRED)
if(NOT PROJECT_IS_TOP_LEVEL AND NOT DAYBOOK_BUILD_TESTS AND NOT DAYBOOK_BUILD_EXAMPLES AND NOT DAYBOOK_BUILD_BENCH)
  set(daybook_need QUIET)
endif()

find_package(Threads ${daybook_need})
find_package(absl CONFIG ${daybook_need})
find_package(Protobuf MODULE ${daybook_need})
find_package(gRPC CONFIG ${daybook_need})
find_package(RocksDB CONFIG ${daybook_need})
find_package(Boost 1.81 CONFIG ${daybook_need} COMPONENTS json)
find_package(simdjson CONFIG ${daybook_need})
find_package(prometheus-cpp CONFIG ${daybook_need})
find_package(spdlog CONFIG ${daybook_need})
find_package(xxhash MODULE ${daybook_need})
find_package(RdKafka MODULE ${daybook_need})
find_package(OpenSSL ${daybook_need})
find_package(ZLIB ${daybook_need})
if(DAYBOOK_BUILD_TESTS)
  find_package(GTest CONFIG REQUIRED)
else()
  find_package(GTest CONFIG QUIET)  # for the components with testing in their names
endif()
if(DAYBOOK_BUILD_EXAMPLES)
  find_package(ICU REQUIRED COMPONENTS uc i18n)
  find_package(mongoc-1.0 1.23 CONFIG QUIET)  # only for daybook-mongo, which is skipped without it
  find_package(PostgreSQL QUIET)  # likewise for daybook-tables
endif()
if(DAYBOOK_BUILD_BENCH)
  find_package(benchmark CONFIG REQUIRED)
endif()

include(DaybookRocksDB)
if(RocksDB_FOUND)
  daybook_check_rocksdb_version("${RocksDB_VERSION}")
endif()
