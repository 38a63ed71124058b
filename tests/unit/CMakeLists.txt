# One test program per module, sources listed by hand. The programs are in tests/ of the build.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

if(NOT WARDEN_STATIC AND NOT CMAKE_CXX_FLAGS MATCHES "-fsanitize")
  add_library(stalls MODULE support/stalls.cc)
  target_link_libraries(stalls PRIVATE warden_options ${CMAKE_DL_LIBS})
endif()

function(warden_test name)
  cmake_parse_arguments(ARG "SLOW" "" "SOURCES;DEPENDS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_DEPENDS} warden_options GTest::gtest_main)
  target_compile_definitions(${name} PRIVATE WARDEN_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  # Optimizing a test takes longer than running it. The modules that it links keep their optimization.
  target_compile_options(${name} PRIVATE $<$<NOT:$<CONFIG:Debug>>:-Og>)
  if(name STREQUAL base_test)
    warden_precompile(base_test <gtest/gtest.h>)
  elseif(NOT name STREQUAL tidy_test)
    warden_precompile(${name} FROM base_test)
  endif()
  # Only catches hangs. The tests that let every operation fail take minutes without optimization, or with sanitizers.
  set(timeout 2400)
  # Huge pages halve the time of tests that keep whole data directories in memory.
  set(properties TIMEOUT ${timeout} ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
  if(WARDEN_STALLS)
    set(properties TIMEOUT 600 ENVIRONMENT LD_PRELOAD=${PROJECT_BINARY_DIR}/tests/libstalls.so)
  endif()
  if(ARG_SLOW)
    list(APPEND properties LABELS slow)
  endif()
  warden_tier_of(${name} tier)
  if(WARDEN_EACH_TEST AND tier IN_LIST WARDEN_TIERS)
    gtest_discover_tests(${name} TEST_PREFIX "${name}." DISCOVERY_MODE PRE_TEST PROPERTIES ${properties})
  else()
    warden_add_test(${name} COMMAND ${name})
    set_tests_properties(${name} PROPERTIES ${properties})
  endif()
endfunction()

# Databases of etcd's format and a cluster that sends them, for whatever takes or reads snapshots.
add_library(warden_test_databases STATIC support/bolt_builder.cc support/etcd_database.cc support/fake_cluster.cc)
target_link_libraries(warden_test_databases PUBLIC warden_etcd PRIVATE warden_options)
get_property(parsed_by GLOBAL PROPERTY warden_headers_usual)
warden_precompile(warden_test_databases FROM ${parsed_by})

# A gRPC server that imitates etcd.
add_library(warden_fake_etcd STATIC support/fake_etcd.cc support/fake_etcd_kv.cc)
target_link_libraries(warden_fake_etcd PUBLIC warden_etcd PRIVATE warden_options)
warden_precompile(warden_fake_etcd FROM ${parsed_by})

warden_test(tidy_test
  SOURCES tidy/modules.cc tidy/modules_test.cc tidy/rules.cc tidy/rules_test.cc tidy/source.cc tidy_test.cc
  DEPENDS re2::re2)

warden_test(base_test
  SOURCES base/act_as_owner_test.cc base/background_test.cc base/base64_test.cc base/crc32c_test.cc
          base/files_test.cc base/finding_test.cc base/interruption_test.cc base/ip_address_test.cc
          base/json_test.cc base/keyed_digest_test.cc base/log_test.cc base/number_test.cc
          base/openssl_lifetime_test.cc base/process_test.cc base/prompt_test.cc base/record_store_test.cc
          base/record_test.cc base/redact_test.cc base/resolver_test.cc base/result_test.cc
          base/service_manager_test.cc base/sha256_test.cc base/task_pool_test.cc base/tcp_probe_test.cc
          base/socket_test.cc
          base/text_file_test.cc base/text_test.cc base/tree_test.cc base/unified_diff_test.cc base/visible_test.cc
          base/wait_notice_test.cc base/wording_test.cc base/x509_chain_test.cc base/x509_test.cc
          base/toolchain_test.cc base/write_back_test.cc
  DEPENDS warden_base)

warden_test(config_test
  SOURCES config/allowed_targets_test.cc config/bad_backup_config_test.cc config/bad_config_test.cc
          config/config_test.cc config/cron_property_test.cc config/cron_test.cc
          config/default_rules_test.cc config/deployed_test.cc config/drill_config_test.cc
          config/endpoint_test.cc config/inputs_test.cc config/matcher_list_test.cc config/matcher_test.cc
          config/disk_config_test.cc config/limits_test.cc config/member_metrics_test.cc
          config/shown_test.cc config/space_config_test.cc config/spelling_test.cc config/time_zone_test.cc config/typed_time_test.cc
          config/warnings_test.cc config/web_test.cc config/yaml_test.cc
  DEPENDS warden_config PkgConfig::CRYPT)

warden_test(etcd_test
  SOURCES etcd/auth_evidence_test.cc etcd/authentication_test.cc etcd/certificate_test.cc etcd/connect_test.cc
          etcd/convert_test.cc etcd/credentials_test.cc etcd/discover_test.cc etcd/edits_test.cc
          etcd/errors_test.cc etcd/fan_out_test.cc etcd/handshake_test.cc etcd/hash_kv_test.cc
          etcd/health_test.cc etcd/lock_test.cc etcd/lock_trouble_test.cc etcd/maintenance_test.cc etcd/membership_test.cc
          etcd/member_metrics_test.cc etcd/network_test.cc etcd/observe_again_test.cc etcd/observe_test.cc
          etcd/quota_test.cc etcd/linearizable_read_test.cc etcd/reads_test.cc etcd/rights_test.cc
          etcd/snapshot_test.cc etcd/survey_test.cc etcd/tokens_test.cc etcd/view_test.cc
  DEPENDS warden_diagnosis warden_fake_etcd)

warden_test(diagnosis_test
  SOURCES diagnosis/alert_table_test.cc diagnosis/causes_test.cc diagnosis/incident_log_test.cc
          diagnosis/rolling_restart_test.cc diagnosis/roster_test.cc diagnosis/slow_disk_test.cc
          diagnosis/states_test.cc diagnosis/trends_test.cc diagnosis/impact_test.cc diagnosis/replay_test.cc
          diagnosis/member_record_test.cc diagnosis/revision_gaps_test.cc diagnosis/visibility_test.cc
  DEPENDS warden_diagnosis yaml-cpp::yaml-cpp PkgConfig::ZSTD)

warden_test(heavy_job_test
  SOURCES disk/heavy_job_test.cc
  DEPENDS warden_disk)

warden_test(bbolt_test
  SOURCES bbolt/bucket_test.cc bbolt/database_test.cc bbolt/findings_test.cc bbolt/freelist_test.cc
          bbolt/older_meta_test.cc bbolt/reading_test.cc bbolt/tree_test.cc bbolt/walk_test.cc bbolt/writer_test.cc
          bbolt/writer_trouble_test.cc support/bolt_builder.cc
  DEPENDS warden_bbolt)

warden_test(mvcc_test
  SOURCES mvcc/census_test.cc mvcc/contents_test.cc mvcc/diff_test.cc mvcc/hashes_test.cc
          mvcc/inspect_damage_test.cc mvcc/inspect_test.cc mvcc/key_space_test.cc
          mvcc/key_table_test.cc mvcc/moment_test.cc mvcc/record_test.cc mvcc/wire_test.cc
          mvcc/written_test.cc support/bolt_builder.cc
  DEPENDS warden_mvcc)

warden_test(keys_test
  SOURCES keys/comparison_test.cc keys/conflicts_test.cc
          keys/forecast_test.cc keys/guards_test.cc keys/objects_test.cc
          keys/receipt_test.cc keys/restore_test.cc keys/restorer_test.cc keys/room_test.cc
          keys/source_test.cc
          kubernetes/decode_test.cc kubernetes/encryption_test.cc kubernetes/selector_test.cc
          keys/large_selection_test.cc keys/claims_test.cc
  DEPENDS warden_keys warden_test_databases)

warden_test(history_test
  SOURCES history/deletions_test.cc history/events_test.cc history/manifests_test.cc
  DEPENDS warden_history)

warden_test(http_test
  SOURCES http/audit_test.cc http/auth_test.cc http/connections_test.cc http/form_guard_test.cc
          http/gzip_test.cc
          http/limits_test.cc http/listen_test.cc http/passwords_test.cc http/rate_limit_test.cc
          http/request_test.cc http/response_test.cc http/router_test.cc http/self_check_test.cc
          http/server_test.cc http/siege_test.cc http/tls_test.cc
          http/web_face_test.cc http_client/client_test.cc
  DEPENDS warden_http warden_http_client)

warden_test(metrics_test
  SOURCES metrics/page_test.cc metrics/process_test.cc
  DEPENDS warden_metrics)

warden_test(collector_test
  SOURCES collector/budget_test.cc collector/certificates_test.cc collector/golden_test.cc
          collector/hash_checker_test.cc collector/hashkv_test.cc
          collector/highest_revision_test.cc collector/monitor_test.cc collector/observer_test.cc
          collector/problem_text_test.cc collector/render_test.cc
  DEPENDS warden_collector warden_test_databases)

warden_test(snapshot_test
  SOURCES snapshot/attest_answers_test.cc snapshot/attest_test.cc
          snapshot/form_test.cc snapshot/members_test.cc snapshot/pace_test.cc snapshot/receive_test.cc
          snapshot/report_test.cc snapshot/source_test.cc
          snapshot/stream_check_test.cc snapshot/take_test.cc snapshot/verify_test.cc
  DEPENDS warden_snapshot warden_test_databases)

warden_test(backup_test
  SOURCES backup/catalogue_test.cc backup/changes_test.cc backup/client_test.cc backup/crash_test.cc
          backup/id_part_test.cc
          backup/fault_loop_test.cc backup/jobs_test.cc backup/lineage_test.cc backup/manifest_proof_test.cc
          backup/manifest_test.cc backup/origins_test.cc backup/prune_test.cc backup/queue_test.cc backup/render_test.cc
          backup/retention_property_test.cc backup/retention_test.cc backup/revision_marks_test.cc
          backup/save_test.cc backup/schedule_property_test.cc backup/schedule_test.cc backup/summary_test.cc
          backup/timeline_test.cc
          backup/housekeeper_test.cc backup/legacy_text_test.cc backup/reclaim_plan_test.cc backup/worker_disk_test.cc disk/policy_test.cc disk/reservation_test.cc
          backup/worker_claims_test.cc backup/worker_orders_test.cc backup/worker_requests_test.cc
          backup/worker_restart_test.cc backup/worker_schedule_test.cc backup/worker_space_test.cc
          backup/worker_test.cc
  DEPENDS warden_backup warden_test_databases warden_test_retention)

warden_test(archive_test
  SOURCES archive/copies_test.cc archive/deleted_test.cc archive/eras_test.cc archive/follower_test.cc
          archive/incidents_test.cc archive/inspector_test.cc archive/leases_test.cc archive/merge_test.cc archive/moment_test.cc
          archive/keeper_test.cc archive/recorder_test.cc archive/render_test.cc archive/restart_test.cc archive/retention_test.cc
          archive/segment_test.cc archive/standing_test.cc archive/time_search_test.cc
  DEPENDS warden_archive warden_test_databases)

# Thousands of backups.
warden_test(year_test SLOW
  SOURCES backup/year_test.cc
  DEPENDS warden_backup)

warden_test(stored_forms_test
  SOURCES backup/compress_test.cc backup/erase_test.cc offsite/offload_test.cc snapshot/seekable_test.cc
  DEPENDS warden_offsite warden_test_databases)

warden_test(offsite_test
  SOURCES offsite/copier_test.cc offsite/reconcile_test.cc offsite/destination_test.cc
          offsite/fetch_test.cc offsite/last_good_copy_test.cc offsite/mounted_test.cc offsite/pack_test.cc
          offsite/rclone_errors_test.cc offsite/rclone_test.cc offsite/rebuild_test.cc
          offsite/rebuild_trouble_test.cc offsite/repair_test.cc offsite/render_test.cc
          offsite/unpacked_test.cc offsite/local_remote_test.cc
  DEPENDS warden_offsite warden_test_databases)

warden_test(sharing_test
  SOURCES archive/shared_test.cc offsite/sharing_test.cc ../long/simulation/bucket.cc
  DEPENDS warden_archive warden_test_databases)

# A real rclone for every operation that fails.
warden_test(copy_faults_test SLOW
  SOURCES offsite/cache_loss_test.cc offsite/fault_loop_test.cc
  DEPENDS warden_offsite warden_test_databases)

warden_test(webhook_test
  SOURCES webhook/decide_space_test.cc webhook/decide_test.cc webhook/notification_test.cc
  DEPENDS warden_webhook warden_test_databases)

warden_test(datadir_test
  SOURCES datadir/buckets_test.cc datadir/data_directory_test.cc datadir/data_directory_trouble_test.cc
          datadir/database_test.cc datadir/edits_test.cc datadir/encode_test.cc datadir/membership_test.cc
          datadir/snap_file_test.cc datadir/startup_check_test.cc datadir/target_test.cc
          datadir/verify_directory_test.cc datadir/wal_test.cc
  DEPENDS warden_datadir warden_test_databases)

warden_test(machine_test
  SOURCES machine/api_server_test.cc machine/installed_test.cc machine/join_settings_test.cc machine/listens_test.cc
          machine/preflight_test.cc machine/host_problems_test.cc machine/probes_test.cc machine/service_unit_test.cc
          machine/static_pod_test.cc machine/unknown_test.cc machine/workload_etcd_test.cc
          machine/backup_disk_test.cc machine/disk_use_test.cc machine/mismatches_test.cc
          machine/etcd_end_test.cc workload/container_list_test.cc workload/containers_test.cc workload/helper_pod_test.cc
          workload/stateful_set_test.cc machine/settings_trial_test.cc
  DEPENDS warden_workload warden_test_databases)

warden_test(recovery_point_test
  SOURCES recovery_point/catalog_archive_test.cc recovery_point/catalog_test.cc
          recovery_point/recovery_point_test.cc
          recovery_point/target_test.cc recovery_point/verify_test.cc recovery_point/backup_deletion_test.cc
          recovery_point/change_log_bases_test.cc recovery_point/timelines_test.cc
  DEPENDS warden_history warden_test_databases)

warden_test(restore_test
  SOURCES restore/check/check_test.cc restore/check/expected_test.cc restore/check/gather_test.cc
          restore/check/hash_test.cc restore/check/report_test.cc restore/kubeadm/inspect_test.cc
          restore/kubeadm/kubeadm_test.cc restore/kubeadm/peers_test.cc restore/kubeadm/pods_test.cc
          restore/kubeadm/trouble_test.cc restore/kubeadm/undo_test.cc restore/run/apart_test.cc
          restore/run/bump_test.cc restore/run/crashed_test.cc restore/run/down_test.cc
          restore/run/journal_test.cc restore/run/leaders_test.cc
          restore/run/moment_test.cc restore/run/moves_test.cc
          restore/run/others_test.cc restore/run/place_test.cc restore/run/plan_members_test.cc
          restore/run/plan_test.cc restore/run/plan_text_test.cc restore/run/preflight_test.cc
          restore/run/resume_test.cc restore/run/run_test.cc restore/run/succession_test.cc
          restore/run/tool_test.cc restore/member_restore_test.cc restore/planner_test.cc
          restore/stages_test.cc restore/run/adopt_after_undo_test.cc
  DEPENDS warden_restore warden_test_databases)

warden_test(drill_test
  SOURCES drill/archive_test.cc drill/choice_test.cc drill/copy_test.cc drill/drill_test.cc
          drill/etcd_test.cc drill/expected_test.cc drill/history_test.cc drill/programs_test.cc
          drill/receipt_test.cc drill/memory_test.cc drill/render_test.cc drill/scratch_test.cc
          drill/worker_test.cc
  DEPENDS warden_drill warden_test_databases)

warden_test(salvage_test
  SOURCES salvage/partial_test.cc salvage/reconstruct_test.cc salvage/salvage_test.cc
  DEPENDS warden_salvage warden_test_databases)

warden_test(upkeep_test
  SOURCES upkeep/defragment_test.cc upkeep/fake_upkeep.cc upkeep/founders_test.cc upkeep/guard_test.cc
          upkeep/disk_room_test.cc upkeep/maintenance_test.cc
          upkeep/member_change_test.cc upkeep/occupancy_test.cc upkeep/reclaim_test.cc upkeep/render_test.cc
          upkeep/replace_plan_test.cc upkeep/replace_test.cc upkeep/rescue_test.cc upkeep/space_plan_test.cc
          upkeep/stale_members_test.cc
  DEPENDS warden_upkeep warden_test_databases)

warden_test(recover_test
  SOURCES recover/backup_setup_test.cc recover/compare_test.cc recover/daemon_store_test.cc
          recover/decide_test.cc recover/hosts_test.cc recover/link_test.cc recover/model_test.cc
          recover/proposal_test.cc recover/salvage_test.cc recover/unknown_test.cc recover/world.cc
          recover/file_choice_test.cc recover/upgrade_check_test.cc
  DEPENDS warden_doctor warden_recover warden_test_databases)
# The default tier plays a sample of the model's worlds, and the full tier all of them.
warden_add_test(model.all_worlds COMMAND recover_test --gtest_filter=Model.*)
set_tests_properties(model.all_worlds PROPERTIES LABELS slow TIMEOUT 2400 COST 100 ENVIRONMENT WARDEN_THOROUGH=yes)
add_custom_target(model_worlds ALL DEPENDS recover_test)

warden_test(health_test
  SOURCES health/assess_backups_test.cc health/assess_test.cc health/checkup_test.cc health/data_watch_test.cc
          health/backup_problems_test.cc health/disk_reader_test.cc health/facts_test.cc health/thresholds_test.cc
          health/recovery_checks_test.cc health/restore_record_test.cc
          health/transitions_test.cc
  DEPENDS warden_health warden_test_databases)

warden_test(page_test
  SOURCES page/html_test.cc page/json_test.cc page/page_test.cc page/views_test.cc
  DEPENDS warden_page warden_test_databases)

warden_test(manual_test
  SOURCES manual/markdown_test.cc manual/pages_test.cc manual/render_test.cc manual/search_test.cc
          manual/navigation_test.cc manual/values_test.cc
  DEPENDS warden_manual)

warden_test(host_files_test
  SOURCES host_files/discover_test.cc host_files/extract_test.cc host_files/protection_test.cc
          host_files/retention_test.cc
  DEPENDS warden_host_files)

warden_test(doctor_test
  SOURCES doctor/access_test.cc doctor/backups_test.cc doctor/cluster_test.cc doctor/credentials_test.cc
          doctor/daemon_test.cc doctor/failures_test.cc doctor/members_test.cc doctor/running_daemon_test.cc
          doctor/data_disk_test.cc doctor/maintenance_test.cc doctor/service_test.cc doctor/upgrade_steps_test.cc
          doctor/down_members_test.cc doctor/bundle_test.cc doctor/setup_test.cc doctor/snippets_test.cc
  DEPENDS warden_doctor warden_fake_etcd warden_setup warden_test_databases)

warden_test(setup_test
  SOURCES setup/choose_target_test.cc setup/credential_watcher_test.cc setup/key_file_test.cc
          setup/installation_test.cc setup/rclone_settings_test.cc
          setup/rule_overrides_test.cc
  DEPENDS warden_setup warden_test_databases)

warden_test(app_test
  SOURCES app/actions_test.cc app/alerts_test.cc app/backups_test.cc app/describe_test.cc
          app/discovery_test.cc app/drills_test.cc app/endpoint_log_test.cc app/golden_test.cc app/instruments_test.cc
          app/maintenance_test.cc app/manual_test.cc app/member_pages_test.cc
          app/page_test.cc app/probe_test.cc app/public_address_test.cc app/reload_test.cc
          app/reload_turns_test.cc app/routes_test.cc app/scrape_test.cc app/supervision_test.cc
          app/targets_test.cc
  DEPENDS warden_app warden_fake_etcd warden_test_databases)

warden_test(cli_test
  SOURCES cli/command_printer_test.cc cli/completion_test.cc cli/connection_test.cc cli/copies_test.cc
          cli/help_test.cc cli/help_text_test.cc cli/latest_test.cc cli/output_test.cc cli/program_test.cc
          cli/progress_test.cc cli/screen_test.cc cli/spelling_test.cc cli/status_screen_test.cc
          cli/activity_line_test.cc cli/everyday_output_test.cc cli/visible_output_test.cc
  DEPENDS warden_cli warden_test_databases re2::re2)

# Long tests that only compute run one after the other from the start. They keep a processor busy while
# the other tests wait for timers.
if(NOT WARDEN_EACH_TEST)
  # These suites fail each file operation in turn, which takes too long for the default tier.
  set(fault_suites EveryFault.*:PowerCut.*)
  # These take half of the remaining time, so they run beside the other suites.
  set(policy_suites Retention*:ScheduleProperty.*)
  set_property(TEST backup_test APPEND PROPERTY ENVIRONMENT GTEST_FILTER=-${fault_suites}:${policy_suites})
  warden_add_test(backup_faults_test COMMAND backup_test --gtest_filter=${fault_suites})
  warden_add_test(backup_policies_test COMMAND backup_test --gtest_filter=${policy_suites})
  set_tests_properties(backup_faults_test backup_policies_test PROPERTIES
    TIMEOUT 2400
    ENVIRONMENT GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
  add_custom_target(backup_faults_test ALL DEPENDS backup_test)

  set_tests_properties(backup_faults_test backup_test restore_test year_test PROPERTIES ${warden_computes})
  set_tests_properties(copy_faults_test etcd_test http_test offsite_test PROPERTIES COST 50)
  # The default tier would otherwise end with one of these alone.
  set_tests_properties(backup_policies_test recover_test PROPERTIES COST 200)
endif()
