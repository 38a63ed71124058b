# README.md describes the folders, and tiers.cmake the tiers. Labels: none for the fast tests, `slow` for
# those that start real servers, `thorough` for those that even `tests/run --full` leaves out.
include(GoogleTest)
include(tiers.cmake)

set(WARDEN_PROGRAM "" CACHE FILEPATH "The etcd-warden that the tests start, if not the one of this build")
set(warden_program ${PROJECT_BINARY_DIR}/etcd-warden)
if(WARDEN_PROGRAM)
  set(warden_program ${WARDEN_PROGRAM})
endif()

# By default, ctest starts each test program once, because the start takes longer than most tests. Its summary
# then does not list single tests that were skipped.
option(WARDEN_EACH_TEST "Register each test of the test programs with ctest, which starts a process for each" OFF)

option(WARDEN_STALLS "Stall the threads of the C++ tests at random" OFF)

# In ctest's summary the test is one that was not run if its output has one of these words and nothing
# failed: words alone would hide a failure beside them.
function(warden_skips test)
  list(JOIN ARGN "|" words)
  set_tests_properties(${test} PROPERTIES
    SKIP_REGULAR_EXPRESSION "(${words}).*OK \\(skipped=")
endfunction()

# For programs without GoogleTest. They cannot use the headers of base_test, because g++ refuses headers that were
# parsed with macros that the program does not define.
function(warden_precompile_helper name)
  get_property(parsed_by GLOBAL PROPERTY warden_headers_helpers)
  if(parsed_by)
    warden_precompile(${name} FROM ${parsed_by})
  else()
    warden_precompile(${name})
    set_property(GLOBAL PROPERTY warden_headers_helpers ${name})
  endif()
endfunction()

# The properties of long tests that only compute.
set(warden_computes COST 200 RESOURCE_LOCK computes)

add_subdirectory(unit)
add_subdirectory(checks)
add_subdirectory(checks/alerts)
add_subdirectory(checks/dashboards)
add_subdirectory(checks/docs)
add_subdirectory(deploy)
add_subdirectory(deploy/install)
add_subdirectory(deploy/systems)
add_subdirectory(integration)
add_subdirectory(long/campaign)
add_subdirectory(long/corruption)
add_subdirectory(long/fuzz)
add_subdirectory(long/incidents)
add_subdirectory(long/misconfigurations)
add_subdirectory(long/power_cuts)
add_subdirectory(long/retention)
add_subdirectory(long/sabotage)
add_subdirectory(long/simulation)
add_subdirectory(long/timelines)
add_subdirectory(long/unconfigured)
add_subdirectory(long/upgrades)

# The records of released builds: their interfaces must still work, and their data must still open.
set(released_port 22379) # The other tests claim ports from 23000 on.
foreach(commit 90ec834 566283d 771176c f946b4a 42de987 41ef69e b037baa)
  warden_add_test(released.${commit}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/released/check-released ${commit})
  set_tests_properties(released.${commit} PROPERTIES
    LABELS slow
    COST 100
    TIMEOUT 1200
    SKIP_RETURN_CODE 77
    ENVIRONMENT "PORT=${released_port};WARDEN=${warden_program};RULES=${PROJECT_SOURCE_DIR}/alerts")
  math(EXPR released_port "${released_port} + 100")
endforeach()
# These records start hundreds of programs, so they keep apart from the browser, which runs first.
set_tests_properties(released.771176c released.f946b4a released.42de987 released.41ef69e released.b037baa
  PROPERTIES COST 40)

warden_exclude_other_tiers()
