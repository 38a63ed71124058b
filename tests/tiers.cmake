# Assigns every test, and every program that only tests use, to a tier: default, ci or full.
# A build compiles and registers only the tiers in WARDEN_TIERS.
set(WARDEN_TIERS default CACHE STRING "Test tiers to build and run: a list of default, ci and full")
if(NOT "${WARDEN_TIERS};" MATCHES "^((default|ci|full);)+$")
  message(FATAL_ERROR "WARDEN_TIERS is '${WARDEN_TIERS}'; use a list of default, ci and full, such as 'default;ci'.")
endif()

# The default tier needs no Go, so it uses the etcd that the distribution has packaged.
set(warden_servers ${PROJECT_SOURCE_DIR}/build/servers/bin)
find_program(warden_etcd etcd HINTS ${warden_servers} NO_CACHE)
execute_process(COMMAND ${warden_etcd} --version OUTPUT_VARIABLE version ERROR_QUIET)
if(version MATCHES "etcd Version: (3\\.[4-7])\\.")
  set(warden_packaged_etcd ${CMAKE_MATCH_1})
else()
  set(warden_packaged_etcd 3.4)
  message(WARNING "The integration tests will fail without etcd 3.4 to 3.7. Run ./deploy/dependencies, or put "
                  "etcd in PATH, and configure again.")
endif()
string(REPLACE . _ packaged ${warden_packaged_etcd})

# Regular expressions for whole names. The first tier that matches wins; everything else is in `full`.
set(warden_tier_default
  "(backup|backup_policies|base|bbolt|collector|diagnosis|keys|metrics|mvcc|recover|snapshot|webhook)_test"
  "integration\\.(copies|quickstart|recover|scrape|snapshot|webhook)"
  "integration\\.(archive|keys_restore|member_replace(_.*_kills)?|moment|restore)_${packaged}"
  snapshot_hash)
set(warden_tier_ci
  ".*_(test|fuzz|smoke)"
  "(alerts|checks|docs|systems)\\..*"
  "released\\.b037baa" # the newest record
  "campaign\\.(judges|plan)"
  "dashboards\\.(lint|perses|queries)"
  "deploy\\.(config|dependencies|install|node_mounts|node_tools|prepare_chart|publish|released_values|rule_templates)"
  "integration\\.(auth|cli|defaults|doctor|inputs|recover_salvage|reload|screens|stored_forms|trust)"
  # Only the subjects that are about the versions run with both the oldest and the newest etcd.
  "integration\\.(versions|versions_snapshot)_3_[47]"
  "integration\\.snapshot_salvage_3_7"
  "integration\\.(init_service|routes)"
  # Guards against data loss that take little CPU time.
  "integration\\.(copy_guards|destination|restore_misuse|retention|(data_loss|member_changes)_3_4)"
  "integration\\.(distributions|divergence|pasted_times|recover_repairs|recoverability|stale_member)"
  "power_cuts\\.seeds"
  misconfigurations_running
  "integration\\.(backup_delete|control_plane_files|lost_control_plane|standard_tools)"
  change_form
  stalls)

function(warden_tier_of name result)
  foreach(tier default ci)
    foreach(pattern IN LISTS warden_tier_${tier})
      if(name MATCHES "^${pattern}$")
        set(${result} ${tier} PARENT_SCOPE)
        return()
      endif()
    endforeach()
  endforeach()
  set(${result} full PARENT_SCOPE)
endfunction()

# Like add_test. A test of another tier is tied to a configuration that is never run: ctest does not
# see it, but the caller can still set its properties.
function(warden_add_test name)
  warden_tier_of(${name} tier)
  if(tier IN_LIST WARDEN_TIERS)
    add_test(NAME ${name} ${ARGN})
  else()
    add_test(NAME ${name} CONFIGURATIONS OtherTier ${ARGN})
  endif()
  set_property(TEST ${name} PROPERTY TIMEOUT 2400) # without one, ctest would wait forever
  set_property(TEST ${name} PROPERTY ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${warden_servers}
               PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/build/python/bin)
endfunction()

# unittest succeeds if -k matches nothing, as it would after a rename.
function(warden_require_cases name)
  set_tests_properties(${name} PROPERTIES FAIL_REGULAR_EXPRESSION "Ran 0 tests in [0-9.]+s\n\nOK\n")
endfunction()

# Registers a unittest FILE as two tests: NAME_smoke has one end-to-end CASE (Class.method), so that CI runs it,
# and NAME has the other cases.
function(warden_add_smoke_and_rest name file case)
  set(python ${Python3_EXECUTABLE} -B)
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/${file})
  warden_add_test(${name}_smoke COMMAND ${python} ${file} --verbose -k "*.${case}")
  warden_add_test(${name} COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/other-cases ${case} ${file} --verbose)
  warden_require_cases(${name}_smoke)
  # The cases of a class share a state directory.
  set_tests_properties(${name}_smoke ${name} PROPERTIES RESOURCE_LOCK ${name})
endfunction()

# Targets of other tiers are still built when they are named, or when a selected target needs them.
function(warden_exclude_other_tiers)
  get_directory_property(directories SUBDIRECTORIES)
  foreach(directory IN LISTS directories)
    get_directory_property(targets DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
    foreach(target IN LISTS targets)
      warden_tier_of(${target} tier)
      if(NOT tier IN_LIST WARDEN_TIERS)
        set_target_properties(${target} PROPERTIES EXCLUDE_FROM_ALL ON)
      endif()
    endforeach()
  endforeach()
endfunction()
