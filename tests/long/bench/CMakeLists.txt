# The peers and the load of `tests/run --bench`, which builds them with the release preset; `tests/run`
# builds them only with `--thorough` or `-R`.
add_executable(fleet fleet.cc)
add_executable(fleet_calls fleet_calls.cc)
add_executable(status_calls status_calls.cc)
foreach(name fleet fleet_calls status_calls)
  target_link_libraries(${name} PRIVATE warden_proto warden_options)
endforeach()

add_executable(age_history age_history.cc)
target_link_libraries(age_history PRIVATE warden_archive warden_options)

# load writes to etcd, which the program's own slice of the API cannot.
set(load_out ${CMAKE_CURRENT_BINARY_DIR}/proto_out)
set(load_sources)
foreach(suffix pb.cc pb.h grpc.pb.cc grpc.pb.h)
  list(APPEND load_sources ${load_out}/tests/long/bench/load.${suffix})
endforeach()
add_custom_command(
  OUTPUT ${load_sources}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${load_out}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${load_out}
          --grpc_out=${load_out} --plugin=protoc-gen-grpc=${WARDEN_GRPC_PLUGIN}
          ${CMAKE_CURRENT_SOURCE_DIR}/load.proto
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/load.proto
  VERBATIM)
add_library(load_proto STATIC EXCLUDE_FROM_ALL ${load_sources})
target_include_directories(load_proto SYSTEM PUBLIC ${load_out})
target_link_libraries(load_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)
set_property(SOURCE load.proto PROPERTY HEADER_FILE_ONLY ON)
add_executable(load load.cc objects.cc load.proto)
target_link_libraries(load PRIVATE load_proto warden_options)

if(WARDEN_TESTS AND "full" IN_LIST WARDEN_TIERS AND (WARDEN_THOROUGH OR WARDEN_EACH_TEST))
  # Says that the benchmarks work; no time is judged.
  add_test(NAME bench.short
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run all --short --build-dir=${CMAKE_BINARY_DIR})
  set_tests_properties(bench.short PROPERTIES LABELS "slow;thorough" TIMEOUT 600
                       ENVIRONMENT_MODIFICATION LAB_ETCD_FLAGS=unset:)
else()
  set_target_properties(age_history fleet fleet_calls status_calls load PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
