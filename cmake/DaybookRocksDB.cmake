# The event store parses RocksDB's write-ahead log and depends on the order in which RocksDB syncs its files. Neither is
# a stable interface, so a version counts as supported only after the crash, fault and erasure tests have passed on it.
function(daybook_check_rocksdb_version version)
  set(tested 7.8 9.10 11.8)  # Debian 12, Debian 13, conda-forge
  string(REGEX MATCH "^[0-9]+\\.[0-9]+" series "${version}")
  if(series IN_LIST tested)
    return()
  endif()
  list(JOIN tested ", " tested)
  if(DEFINED PROJECT_IS_TOP_LEVEL AND NOT PROJECT_IS_TOP_LEVEL AND NOT DAYBOOK_ALLOW_UNTESTED_ROCKSDB)
    # A project that builds Daybook may not link the store at all. daybook_module then treats RocksDB as missing.
    # The text is linked like a target, and CMake refuses a missing one only if its name contains "::".
    string(CONCAT wanted "RocksDB::rocksdb in a tested version (${tested} are tested, '${version}' was found, "
                         "and -DDAYBOOK_ALLOW_UNTESTED_ROCKSDB=ON accepts it)")
    set(daybook_missing_rocksdb "${wanted}" PARENT_SCOPE)
    return()
  endif()
  set(problem "Daybook is tested with RocksDB ${tested}, but version '${version}' was found. With another version, "
              "crash recovery may lose data or refuse an intact store.")
  if(NOT DAYBOOK_ALLOW_UNTESTED_ROCKSDB)
    message(FATAL_ERROR ${problem} " Point -DRocksDB_DIR at a tested version. To build with this one anyway, add "
                        "-DDAYBOOK_ALLOW_UNTESTED_ROCKSDB=ON.")
  endif()
  message(WARNING ${problem} " Run './dev test' and './dev test --long store' before you store real data.")
endfunction()
