# Histories of backups and what must hold for them: for the unit tests, and for the program of `run`
# beside this file.
add_library(warden_test_retention STATIC history.cc life.cc oracle.cc properties.cc)
target_link_libraries(warden_test_retention PUBLIC warden_backup PRIVATE warden_options)

add_executable(retain campaign.cc)
target_link_libraries(retain PRIVATE warden_test_retention warden_options)

# This short run only proves that the campaign works. In CI,
# RetentionProperties checks as many histories.
warden_add_test(retention.short
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --short --seed=1 --build-dir=${CMAKE_BINARY_DIR})
set_tests_properties(retention.short PROPERTIES LABELS "slow;thorough" TIMEOUT 120)
