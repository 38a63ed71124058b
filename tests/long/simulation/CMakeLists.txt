set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

warden_test(simulation_test SLOW
  SOURCES bucket.cc bucket_check.cc cluster.cc data_check.cc disk.cc events.cc host.cc inventory.cc
          policy_check.cc replica_events.cc rules.cc simulation_test.cc space_check.cc
          space_events.cc trouble_events.cc year.cc
  DEPENDS warden_archive warden_test_databases warden_test_retention PkgConfig::ZSTD)

# The ci tier plays ten years with one host and three with replicas; the full tier 200 and 20.
warden_add_test(simulation.all_seeds COMMAND simulation_test)
set_tests_properties(simulation.all_seeds PROPERTIES
  LABELS slow TIMEOUT 7200 ${warden_computes} ENVIRONMENT WARDEN_YEARS=200)
set_property(TEST simulation.all_seeds APPEND PROPERTY ENVIRONMENT WARDEN_REPLICA_YEARS=20)
add_custom_target(simulation_seeds ALL DEPENDS simulation_test)
