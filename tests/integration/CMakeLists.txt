# The built binary against real etcd, Prometheus and Alertmanager. Each file can also be run by itself,
# with the binary's path in WARDEN_BINARY (build/dev/etcd-warden otherwise).

set(integration_properties
  LABELS slow
  COST 10 # ctest starts higher costs first; tests that only compute keep the processors busy at the end
  TIMEOUT 1200 # only catches hangs
  ENVIRONMENT WARDEN_BINARY=${warden_program})

function(warden_integration_test name)
  warden_add_test(integration.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${ARGN})
  set_tests_properties(integration.${name} PROPERTIES ${integration_properties})
endfunction()

function(warden_integration_test_with_smoke subject case)
  warden_add_smoke_and_rest(integration.${subject} ${subject}_test.py ${case})
  set_tests_properties(integration.${subject} integration.${subject}_smoke PROPERTIES ${integration_properties})
endfunction()

warden_integration_test_with_smoke(copies_s3 ObjectStore.test_a_new_machine_learns_what_is_there_and_fetches_it)
warden_integration_test_with_smoke(drill Drills_3_6.test_every_version_that_can_read_it_holds_what_the_backup_does)
warden_integration_test_with_smoke(page Interactions.test_a_user_takes_pins_and_unpins)
warden_integration_test_with_smoke(wardens SharedWork.test_two_daemons_take_one_backup_for_each_tick)
foreach(suffix "" _smoke)
  # In the words of browser.py, page_test.py and destinations.py.
  warden_skips(integration.page${suffix} "no Chromium is here" "axe-core is not here")
  warden_skips(integration.copies_s3${suffix} "no S3 server is here")
endforeach()
warden_skips(integration.drill_smoke "etcd 3.6 is not here")

# The lock between wardens as a program, for lock_test.py.
add_executable(lock_claimer harness/lock_claimer.cc)
target_link_libraries(lock_claimer PRIVATE warden_etcd warden_options)

foreach(subject auth cli copies copies_newest copies_trouble destination doctor inputs leftovers prometheus quickstart
        reload runbooks scrape screens sidecar snapshot snapshot_files snapshot_forms trust webhook)
  warden_integration_test(${subject} ${subject}_test.py --verbose)
endforeach()
warden_integration_test(divergence divergence_test.py --verbose)
warden_integration_test(pasted_times pasted_times_test.py --verbose)
warden_integration_test(recoverability recoverability_test.py --verbose)
# In the words of destinations.py and copies_newest_test.py.
warden_skips(integration.copies_newest "no S3 server is here" "no newer rclone is here")
warden_skips(integration.snapshot_forms "no FUSE is here")
# Older patches that behave in a way of their own (tests/integration/harness/versions.py says which): here for
# what concerns members, hashes and restores, and with `tests/run --thorough` for everything.
option(WARDEN_THOROUGH "Every test of a version also for older patches of etcd" OFF)
set(older_patches 3.5.9 3.5.19)

warden_integration_test(panels boards_test.py --verbose Panels)
if(WARDEN_THOROUGH)
  warden_integration_test(boards boards_test.py --verbose Pictures)
  # In the words of browser.py and boards_test.py.
  warden_skips(integration.boards "no Chromium is here" "Perses is not here")
  # The test draws 18 dashboards, which takes minutes on a machine that is busy with other tests.
  set_tests_properties(integration.boards PROPERTIES TIMEOUT 1200 COST 100)
endif()

# The full run tests a subject with two versions of etcd, and these with one: they are large, and what they
# test hardly depends on the version. Together, the subjects test all versions. The tests with the other
# versions have the label `thorough`. `tests/run` leaves them out, except with `--thorough` or `-R`.
# A version that tiers.cmake names is always tested.
set(with_one_version archive_faults defragment keys_restore lock maintenance member_changes restore restore_check
    slow_backup space)

# SUBJECT_test.py once for each version of etcd; further arguments are its environment.
# If the variable class_of_SUBJECT is set to a file and a class, the subject is only that class.
function(warden_version_tests subject versions)
  set(file ${subject}_test.py)
  set(classes *)
  if(DEFINED class_of_${subject})
    list(POP_FRONT class_of_${subject} file class)
    set(classes *.${class})
  endif()
  if(WARDEN_THOROUGH)
    list(APPEND versions ${older_patches})
    list(REMOVE_DUPLICATES versions)
  endif()
  list(LENGTH versions count)
  # The subjects with equally many versions take turns.
  list(APPEND subjects_${count} ${subject})
  set(subjects_${count} ${subjects_${count}} PARENT_SCOPE)
  list(LENGTH subjects_${count} step)
  math(EXPR first "${step} % ${count}")
  math(EXPR second "(${step} + ${count} / 2) % ${count}")
  list(GET versions ${first} ${second} chosen)
  if(subject IN_LIST with_one_version)
    list(GET versions ${first} chosen)
  endif()
  foreach(version ${every_minor} ${older_patches})
    string(REPLACE . _ suffix ${version})
    warden_tier_of(integration.${subject}_${suffix} tier)
    if(NOT tier STREQUAL "full")
      list(APPEND chosen ${version})
    elseif(NOT version IN_LIST versions)
      continue()
    endif()
    warden_integration_test(${subject}_${suffix} ${file} --verbose -k "${classes}_${suffix}.*")
    if(class)
      warden_require_cases(integration.${subject}_${suffix})
    endif()
    # In the words of support.py.
    warden_skips(integration.${subject}_${suffix} "etcd ${version} is not here" "only root can mount")
    set_property(TEST integration.${subject}_${suffix} APPEND PROPERTY ENVIRONMENT ${ARGN})
    if(NOT version IN_LIST chosen)
      set_property(TEST integration.${subject}_${suffix} APPEND PROPERTY LABELS thorough)
    endif()
  endforeach()
endfunction()

set(every_minor 3.4 3.5 3.6 3.7)
foreach(subject versions versions_auth versions_snapshot)
  warden_version_tests(${subject} "${every_minor}")
endforeach()
foreach(subject members versions_attest)
  warden_version_tests(${subject} "${every_minor};${older_patches}")
endforeach()
# The oldest and the newest; by themselves versions_options_test.py and lock_test.py run for every
# version there is.
warden_version_tests(versions_options "3.4;3.7")
warden_version_tests(lock "3.4;3.7" WARDEN_CLAIMER=$<TARGET_FILE:lock_claimer>)
# The small files of a restore as a program, for restore_formats_test.py.
add_executable(restore_formats harness/restore_formats.cc)
target_link_libraries(restore_formats PRIVATE warden_restore warden_test_databases warden_options)
warden_version_tests(restore_formats "${every_minor}"
                     WARDEN_FORMATS=$<TARGET_FILE:restore_formats>)
# A database written anew, as a program for rewrite_test.py.
add_executable(rewrite_database harness/rewrite_database.cc)
target_link_libraries(rewrite_database PRIVATE warden_mvcc warden_options)
warden_version_tests(rewrite "${every_minor}" WARDEN_REWRITER=$<TARGET_FILE:rewrite_database>)
# Whole clusters restored by the command line; the matrix is by the version that is started.
warden_version_tests(restore_matrix "${every_minor};${older_patches}")
# Backups, drills and restores of a cluster that was restored.
warden_version_tests(restore_twice "${every_minor};${older_patches}")
# Clusters restored as of an earlier revision.
warden_version_tests(moment "${every_minor}")
# The hash of a snapshot at a revision, as a program for archive_test.py.
add_executable(snapshot_hash harness/snapshot_hash.cc)
target_link_libraries(snapshot_hash PRIVATE warden_mvcc warden_options)
# Compressed and offloaded backups.
add_executable(change_form harness/change_form.cc)
target_link_libraries(change_form PRIVATE warden_offsite warden_options)
warden_integration_test(stored_forms stored_forms_test.py --verbose)
warden_skips(integration.stored_forms "only root can make namespaces")
set_property(TEST integration.stored_forms APPEND PROPERTY ENVIRONMENT WARDEN_CHANGE_FORM=$<TARGET_FILE:change_form>)
warden_integration_test(backup_delete backup_delete_test.py --verbose)
warden_skips(integration.backup_delete "only root can act as the service user")
set_property(TEST integration.backup_delete APPEND PROPERTY ENVIRONMENT WARDEN_CHANGE_FORM=$<TARGET_FILE:change_form>)
# The first one is built for the others, so it is the one that the default tier needs.
foreach(program snapshot_hash change_form lock_claimer restore_formats rewrite_database)
  warden_precompile_helper(${program})
endforeach()
warden_version_tests(archive "3.4;3.6" WARDEN_HASHER=$<TARGET_FILE:snapshot_hash>)
warden_version_tests(archive_faults "3.4;3.7")
warden_version_tests(age "3.4")
warden_version_tests(defragment "3.4;3.7")
warden_version_tests(space "3.4;3.7")
warden_version_tests(slow_backup "${every_minor}")
warden_version_tests(keys_restore "3.4;3.6")
warden_version_tests(keys_history "3.6")
warden_version_tests(bundle "3.4;3.6")
warden_version_tests(data_loss "3.6")
set(class_of_member_replace member_replace_test.py MemberReplace)
set(class_of_member_replace_early_kills member_replace_test.py EarlyKills)
set(class_of_member_replace_late_kills member_replace_test.py LateKills)
set(member_replace_parts member_replace member_replace_early_kills member_replace_late_kills)
foreach(subject IN LISTS member_replace_parts)
  warden_version_tests(${subject} "3.4;3.7")
endforeach()
warden_version_tests(maintenance "3.4;3.7")
warden_version_tests(member_changes "3.4;3.7")
warden_version_tests(snapshot_salvage "${every_minor}")
warden_version_tests(repairs "${every_minor}")
# The large ones for two versions, each of which is started with the next one as well; by themselves
# restore_test.py and restore_check_test.py run for every version there is.
warden_version_tests(restore "3.4;3.6")
warden_version_tests(restore_check "3.4;3.7")
foreach(subject restore_misuse restore_places restore_trouble)
  warden_integration_test(${subject} ${subject}_test.py --verbose)
  warden_skips(integration.${subject} "etcd 3.4 is not here")
endforeach()
warden_integration_test(patroni patroni_test.py --verbose)
warden_skips(integration.patroni "etcd 3.4 is not here" "no Patroni is here")
warden_integration_test(kubeadm kubeadm_test.py --verbose)
warden_skips(integration.kubeadm "etcd 3.4 is not here")
warden_integration_test(kubeadm_learners kubeadm_learners_test.py --verbose)
warden_skips(integration.kubeadm_learners "etcd 3.5.19 is not here")
warden_integration_test(member_service member_service_test.py --verbose)
# In the words of support.py and member_service_test.py.
warden_skips(integration.member_service "etcd 3.5 is not here" "only root can mount")
warden_version_tests(etcdctl "${every_minor}")
warden_version_tests(startup_failures "${every_minor}")
warden_integration_test(recover recover_test.py --verbose)
warden_skips(integration.recover "only root can make namespaces")
warden_integration_test(recover_repairs recover_repairs_test.py --verbose)
warden_skips(integration.recover_repairs "only root can make namespaces")
warden_integration_test(recover_lock recover_lock_test.py --verbose)
warden_skips(integration.recover_lock "only root can make namespaces")
warden_integration_test(stale_member stale_member_test.py --verbose)
warden_skips(integration.stale_member "only root can make namespaces" "etcd 3.6 is not here")
warden_integration_test(routes routes_test.py --verbose)
warden_integration_test(existing_stack existing_stack_test.py --verbose)
warden_integration_test(rule_engines rule_engines_test.py --verbose)
warden_skips(integration.rule_engines "the engine is not here")
warden_integration_test(init_service init_service_test.py --verbose)
warden_skips(integration.init_service "only root can make namespaces")
warden_integration_test(control_plane_files control_plane_files_test.py --verbose)
warden_skips(integration.control_plane_files "only root can make namespaces")
warden_integration_test(lost_control_plane lost_control_plane_test.py --verbose)
warden_skips(integration.lost_control_plane "only root can make namespaces")
warden_integration_test(shared_disk shared_disk_test.py --verbose)
warden_skips(integration.shared_disk "only root can make namespaces")
warden_integration_test(standard_tools standard_tools_test.py --verbose)
warden_integration_test(readiness readiness_test.py --verbose)
warden_skips(integration.readiness "only root can make namespaces")
warden_integration_test(recover_salvage recover_salvage_test.py --verbose)
warden_skips(integration.recover_salvage "only root can make namespaces")
warden_integration_test(defaults defaults_test.py --verbose)
warden_skips(integration.defaults "only root can mount")
warden_integration_test(distributions distributions_test.py --verbose)
warden_skips(integration.distributions "only root can mount")
warden_integration_test(upgrade_check upgrade_check_test.py --verbose)
warden_skips(integration.upgrade_check "etcd 3.5.19 is not here")
foreach(subject alertmanager alerts endurance requests restore_kills schedules webhook_storm)
  warden_integration_test(${subject} ${subject}_test.py --verbose)
endforeach()
# CI runs these quick parts of two long files.
warden_integration_test(copy_guards copies_trouble_test.py --verbose Lies ThisMachine)
warden_integration_test(retention schedules_test.py --verbose Retention)
if(CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  set_property(TEST integration.endurance integration.webhook_storm APPEND PROPERTY ENVIRONMENT WARDEN_SANITIZED=yes)
endif()
# CI tests each rule with promtool, and the whole chain in the quickstart.
set_tests_properties(integration.alerts integration.endurance PROPERTIES LABELS "slow;thorough" TIMEOUT 1800)
# Beside other tests, etcd is really slow, and the alerts say so.
set_property(TEST integration.alerts PROPERTY RUN_SERIAL TRUE)
# Sets a property for all tests of some subjects, whatever their versions of etcd.
function(warden_set_for_subjects property value)
  foreach(subject IN LISTS ARGN)
    get_directory_property(tests TESTS)
    list(FILTER tests INCLUDE REGEX "^integration\\.${subject}(_[0-9_]+)?$")
    if(NOT tests)
      message(FATAL_ERROR "set ${property}: the test integration.${subject} does not exist; correct the list of subjects")
    endif()
    set_tests_properties(${tests} PROPERTIES ${property} "${value}")
  endforeach()
endfunction()
# These tests need etcd without the flags of tests/run. The quickstart must run as users see it, and `alerts`
# and `panels` check the fsync latency. The others read the database file of a member, which has spare room at its end
# only if etcd syncs.
warden_set_for_subjects(ENVIRONMENT_MODIFICATION "LAB_ETCD_FLAGS=unset:;PATH=path_list_prepend:${warden_servers}"
                        alerts panels quickstart restore_places shared_disk snapshot_files versions_snapshot)
# Tests that take about a minute start before shorter tests, so that no processor is idle at the end.
warden_set_for_subjects(COST 50 archive archive_faults copies_s3 defragment keys_restore lock
                        member_changes member_service restore_kills space)
warden_set_for_subjects(COST 100 age repairs shared_disk ${member_replace_parts})
# The longest, which wait for timers most of the time: nobody should wait for them at the end.
foreach(subject alertmanager copies_trouble existing_stack kubeadm lost_control_plane page patroni quickstart
        requests restore_trouble runbooks schedules wardens versions_options_3_4 versions_options_3_7)
  set_tests_properties(integration.${subject} PROPERTIES COST 100)
endforeach()
