# Stored messages stay readable: today's schemas against the committed snapshot.
if(NOT DAYBOOK_BUILD_EXAMPLES OR NOT DAYBOOK_BUILD_API)
  return()
endif()
set(schemas daybook::codec daybook::proto beneficiary::proto beneficiary::api_proto archive_proto tables_proto)
add_executable(schema_snapshot schema_snapshot.cc)
target_link_libraries(schema_snapshot PRIVATE daybook_warnings ${schemas})
daybook_test(schema_compat_test SOURCES schema_compat_test.cc DEPS ${schemas})
target_compile_definitions(schema_compat_test PRIVATE
  DAYBOOK_SCHEMA_SNAPSHOT="${CMAKE_CURRENT_SOURCE_DIR}/stored_schemas.textproto")
foreach(target schema_snapshot schema_compat_test)
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
endforeach()
