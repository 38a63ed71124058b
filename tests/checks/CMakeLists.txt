# Tests of the checks around the tests: the CMake setup, tests/checks/lint, the list of skipped tests, and tests/checks/release.

add_executable(skipping_test skipping_test.cc)
target_link_libraries(skipping_test PRIVATE warden_options GTest::gtest_main)

foreach(subject bench cmake lint release skips)
  warden_add_test(checks.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --verbose)
  set_tests_properties(checks.${subject} PROPERTIES
    TIMEOUT 600
    ENVIRONMENT WARDEN_SKIPPING_TEST=$<TARGET_FILE:skipping_test>)
endforeach()
# The linters are not installed for --fast.
set_tests_properties(checks.lint PROPERTIES LABELS slow)
