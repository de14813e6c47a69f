# In layer order: a module may depend on those above it only (CONTRIBUTING.md; tests/repo/lint checks it).
foreach(module core base codec store cloudevents runtime projection bus kafka process cdc grpc forwarding cluster http
        observe console app engine api admin host subscriptions erasure auth postgres topics capture testing tool)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/daybook/${module}/CMakeLists.txt")
    add_subdirectory(daybook/${module})
  endif()
endforeach()
