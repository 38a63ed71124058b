# One static library per module, from the lowest layer to the highest. USES names the modules that a module
# includes and links; tests/unit/tidy_test.cc checks the includes against USES, and USES against the layers.
#
# Many sources are compiled as one (CMAKE_UNITY_BUILD), so that what they share is compiled once.
# The names in their anonymous namespaces are unique in a module, and differ from those in its headers.
#
# The preset dev compiles without optimization, which is fastest. WARDEN_OPTIMIZE_CORE makes an exception for the
# modules that parse JSON and databases, where the tests would otherwise spend most of their time.
set(warden_core_modules base bbolt mvcc)
function(warden_module name)
  cmake_parse_arguments(ARG "" "LAYER" "USES;SOURCES;LIBRARIES" ${ARGN})
  list(TRANSFORM ARG_USES PREPEND warden_)
  add_library(warden_${name} STATIC)
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/${name}/)
  target_sources(warden_${name} PRIVATE ${ARG_SOURCES})
  target_link_libraries(warden_${name} PUBLIC ${ARG_USES} ${ARG_LIBRARIES} PRIVATE warden_options)
  target_include_directories(warden_${name} PUBLIC ${PROJECT_SOURCE_DIR})
  # The first module of each group precompiles the headers for the others. g++ crashes if it reads headers that
  # were parsed with another optimization, and refuses those that were parsed with additional macros.
  if(WARDEN_OPTIMIZE_CORE AND name IN_LIST warden_core_modules)
    set(group core)
    set(headers)
    target_compile_options(warden_${name} PRIVATE -O1)
  elseif(name STREQUAL "backup" OR warden_backup IN_LIST ARG_USES OR ARG_LAYER STREQUAL "procedures")
    set(group stores)
    set(headers ${warden_store_headers})
  else()
    set(group usual)
    set(headers ${warden_ground_headers})
  endif()
  get_property(parsed_by GLOBAL PROPERTY warden_headers_${group})
  if(name STREQUAL cli)
    warden_precompile(warden_cli <CLI/App.hpp> ${headers})
  elseif(parsed_by)
    warden_precompile(warden_${name} FROM ${parsed_by})
  else()
    warden_precompile(warden_${name} ${headers})
    set_property(GLOBAL PROPERTY warden_headers_${group} warden_${name})
  endif()
  if(WARDEN_CLANG_TIDY)
    set_target_properties(warden_${name} PROPERTIES CXX_CLANG_TIDY "${WARDEN_CLANG_TIDY_PROGRAM};--quiet")
  endif()
endfunction()

warden_module(base
  LAYER ground
  SOURCES account.cc act_as_owner.cc aes.cc background.cc base64.cc channel.cc clock.cc crc32c.cc descriptors.cc
          env.cc environment.cc file_system_probe.cc
          files.cc finding.cc host.cc http_date.cc interruption.cc ip_address.cc json.cc
          key_source.cc key_text.cc variables.cc
          keyed_digest.cc listing.cc local_socket.cc log.cc memory_file.cc open_directory.cc posix_file.cc priority.cc
          process.cc prompt.cc record.cc record_store.cc redact.cc remedy.cc resolver.cc result.cc scratch_file.cc
          secret.cc service_manager.cc sha256.cc shell_word.cc socket.cc static_program.cc switch_user.cc system_roots.cc
          task_pool.cc tcp_probe.cc temporary_directory.cc terminal.cc text.cc text_file.cc tree.cc unified_diff.cc
          version.cc visible.cc wording.cc writable.cc write_back.cc x509.cc x509_chain.cc
          file_tree.cc isolation.cc tar.cc reopen.cc
  LIBRARIES absl::strings absl::time fmt::fmt spdlog::spdlog nlohmann_json::nlohmann_json OpenSSL::Crypto
            PkgConfig::ISAL Threads::Threads)

warden_module(config
  LAYER ground
  USES base
  SOURCES access.cc allowed_targets.cc attest_policy.cc backup.cc clusters.cc config.cc cron.cc
          destinations.cc disk.cc drill.cc endpoint.cc fields.cc limits.cc loader.cc matcher.cc matcher_list.cc
          member_metrics.cc pasted_time.cc probe.cc problems.cc retention.cc shown.cc space.cc spelling.cc
          storage.cc time_zone.cc timing.cc tls_names.cc typed_time.cc warnings.cc web.cc web_fields.cc web_tls.cc
          webhook.cc yaml.cc yaml_advice.cc
  LIBRARIES absl::time yaml-cpp::yaml-cpp re2::re2)

warden_module(disk
  LAYER ground
  USES base config
  SOURCES heavy_job.cc policy.cc reservation.cc turn_queue.cc)

warden_module(bbolt
  LAYER formats
  USES base
  SOURCES database.cc findings.cc freelist.cc leaf_scan.cc older_meta.cc page.cc page_writer.cc tree.cc
          tree_builder.cc writer.cc)

warden_module(mvcc
  LAYER formats
  USES base bbolt
  SOURCES census.cc claims.cc compare.cc contents.cc diff.cc hashes.cc history_summary.cc inspect.cc
          key_space.cc key_table.cc leases.cc moment.cc record.cc visible.cc wire.cc
  LIBRARIES PkgConfig::XXHASH)

warden_module(kubernetes
  LAYER formats
  USES base config mvcc
  SOURCES decode.cc encryption.cc exclusive.cc manifest.cc object.cc
          present.cc resource.cc schema.cc selector.cc yaml.cc)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS kubernetes/schema/fields.txt)
file(READ kubernetes/schema/fields.txt WARDEN_KUBERNETES_FIELDS)
configure_file(kubernetes/fields.cc.in fields.cc @ONLY)
target_sources(warden_kubernetes PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/fields.cc)

warden_module(datadir
  LAYER formats
  USES base bbolt config mvcc
  SOURCES buckets.cc data_directory.cc database.cc edits.cc encode.cc entries.cc expectation.cc
          kept.cc membership.cc snap_file.cc startup_check.cc target.cc verify_directory.cc wal.cc
          wal_record.cc wal_scan.cc)

# proto: the slice of etcd's API that is called, generated without our warnings.
set(proto_out ${CMAKE_CURRENT_BINARY_DIR}/proto_out)
set(proto_file ${CMAKE_CURRENT_SOURCE_DIR}/proto/etcd.proto)
set(proto_sources)
foreach(suffix pb.cc pb.h grpc.pb.cc grpc.pb.h)
  list(APPEND proto_sources ${proto_out}/exporter/proto/etcd.${suffix})
endforeach()
add_custom_command(
  OUTPUT ${proto_sources}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${proto_out}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${proto_out}
          --grpc_out=${proto_out} --plugin=protoc-gen-grpc=${WARDEN_GRPC_PLUGIN} ${proto_file}
  DEPENDS ${proto_file}
  VERBATIM)
add_library(warden_proto STATIC ${proto_sources})
target_include_directories(warden_proto SYSTEM PUBLIC ${proto_out})
target_link_libraries(warden_proto PUBLIC gRPC::grpc++ protobuf::libprotobuf)

warden_module(http_client
  LAYER observation
  USES base config
  SOURCES client.cc stream.cc
  LIBRARIES OpenSSL::SSL)

warden_module(etcd
  LAYER observation
  USES base config http_client mvcc proto
  SOURCES any_member.cc auth_evidence.cc calls.cc certificate.cc channel.cc cluster.cc connections.cc
          convert.cc discovery.cc edits.cc errors.cc fan_out.cc fan_out_failures.cc handshake.cc hash_kv.cc
          lock.cc lock_calls.cc member_metrics.cc membership.cc memory.cc metrics_reader.cc observe_all.cc
          connection.cc maintenance.cc maintenance_store.cc
          polled_call.cc quota.cc reads.cc rights.cc snapshot_stream.cc survey.cc tokens.cc upkeep.cc
          v2_keys.cc view.cc watch.cc watch_call.cc
  LIBRARIES $<TARGET_NAME_IF_EXISTS:absl::log_globals>)

warden_module(diagnosis
  LAYER observation
  USES base config etcd mvcc
  SOURCES alert_table.cc announce.cc cluster.cc data_loss.cc diagnose.cc disks.cc endpoints.cc failures.cc growth.cc
          impact.cc incident.cc incident_log.cc links.cc load.cc readings.cc roster.cc servers.cc shared_readings.cc
          cause_table.cc reporting.cc revision_gaps.cc slow_links.cc storage.cc trends.cc verdict.cc view_record.cc
          member_record.cc unusual.cc visibility.cc)

warden_module(machine
  LAYER observation
  USES base config datadir etcd http_client kubernetes mvcc
  SOURCES addresses.cc api_server.cc client_access.cc down_etcd.cc startup_failures.cc
          backup_disk.cc disk_use.cc kubeadm_checks.cc kubelet_limits.cc mounts.cc port_conflict.cc restart_loop.cc
          container.cc control_plane.cc describe.cc etcd_end.cc etcd_log.cc etcd_settings.cc installed.cc join_edit.cc
          join_settings.cc launch.cc listens.cc manifests.cc manual_node.cc member_node.cc peer_checks.cc
          k0s.cc openshift.cc pods.cc preflight.cc probes.cc processes.cc rancher.cc service_unit.cc
          services.cc settings_files.cc shell_command.cc static_pod.cc supervised_node.cc systemd.cc unit_files.cc
          unit_syntax.cc workload_etcd.cc
          certificate_mismatches.cc etcd_setup.cc mismatches.cc outdated_end.cc service_exit.cc setting.cc
          stored_member.cc second_cluster.cc host_errors.cc restart_check.cc settings_trial.cc trial_launch.cc)

warden_module(remote
  LAYER observation
  USES base
  SOURCES connection.cc link.cc operator_account.cc
  LIBRARIES PkgConfig::ZSTD)

warden_module(workload
  LAYER observation
  USES base machine remote
  SOURCES client.cc container_list.cc containers.cc helper_pod.cc member_pod.cc pod_control.cc
          stateful_set.cc)

warden_module(metrics
  LAYER observation
  USES base etcd
  SOURCES build_info.cc instruments.cc page.cc process.cc
  LIBRARIES prometheus-cpp::core)

warden_module(collector
  LAYER observation
  USES base config diagnosis etcd metrics
  SOURCES budget.cc certificates.cc cluster.cc findings.cc hashkv.cc incidents.cc members.cc monitor.cc observer.cc
          problem_text.cc problems.cc reachability.cc render.cc)

warden_module(snapshot
  LAYER stores
  USES base config diagnosis disk etcd mvcc
  SOURCES attest.cc brake.cc form.cc members.cc pace.cc receive.cc report.cc source.cc stream_check.cc
          seekable.cc stored_file.cc take.cc verify.cc
  LIBRARIES PkgConfig::ZSTD)

warden_module(backup
  LAYER stores
  USES base config diagnosis disk etcd kubernetes metrics mvcc snapshot
  SOURCES brief.cc catalogue.cc changes.cc client.cc engine.cc events.cc id_part.cc jobs.cc lineage.cc
          alert_incidents.cc engine_maintenance.cc engine_space.cc housekeeper.cc projection.cc reclaim_plan.cc
          divergence.cc loss_record.cc manifest.cc manifest_proof.cc marks.cc origins.cc preflight.cc
          prune.cc quarantine.cc queue.cc render.cc resources.cc restore_record.cc transitions.cc reliance.cc
          retention.cc revision_marks.cc save.cc schedule.cc schedule_store.cc summary.cc summary_cache.cc
          compress.cc inconsistent_members.cc legacy_text.cc local_forms.cc reclaimer.cc spread.cc timeline.cc
          worker.cc erase.cc last_writes.cc locations.cc scratch_note.cc)

warden_module(offsite
  LAYER stores
  USES backup base bbolt config disk metrics mvcc snapshot
  SOURCES age.cc copier.cc
          background_check.cc backup_collection.cc metadata_collection.cc reconcile.cc round.cc succession.cc transfer.cc
          copy.cc copy_retention.cc description.cc destination.cc digests.cc fetch.cc
          gunzip.cc handoff.cc inspect.cc ledger.cc manifests.cc mounted.cc offload.cc pack.cc
          preflight.cc rclone.cc rclone_batch.cc rclone_errors.cc rebuild.cc relocate.cc render.cc share.cc store.cc trust.cc
          unpacked.cc rclone_process.cc round_trip.cc stall_guard.cc storage_variables.cc url.cc zstd.cc
          file_versions.cc files_collection.cc
          host_exchange.cc hosts.cc sharing.cc azure_variables.cc copy_deletion.cc old_history.cc copy_pins.cc
          stranded.cc local_remote.cc pipe.cc
  LIBRARIES PkgConfig::ZSTD ZLIB::ZLIB)

warden_module(host_files
  LAYER stores
  USES backup base config datadir disk machine offsite
  SOURCES collect.cc discover.cc extract.cc keeper.cc kubelet.cc pods.cc protection.cc references.cc
          repository.cc seal.cc selection.cc store.cc)

warden_module(deletions
  LAYER stores
  USES base kubernetes mvcc
  SOURCES incident_tracker.cc incidents.cc inventory.cc)

warden_module(archive
  LAYER stores
  USES backup base bbolt config datadir deletions disk etcd kubernetes metrics mvcc offsite snapshot
  SOURCES activity.cc archiver.cc assemble.cc bases.cc branches.cc chain.cc copies.cc copy_names.cc copy_records.cc
          window.cc
          coverage.cc deleted.cc destination.cc destination_check.cc eras.cc folders.cc
          follower.cc history.cc index.cc inspector.cc keeper.cc leases.cc mass_deletion.cc merge.cc moment.cc
          moment_text.cc periods.cc proof.cc pulses.cc reader.cc recorder.cc remote.cc remote_records.cc render.cc
          retention.cc segment.cc settings.cc standing.cc store.cc stored_subject.cc time_search.cc upload.cc
          relocate.cc scrub.cc segment_collection.cc shared.cc write_moment.cc)

warden_module(recovery_point
  LAYER stores
  USES archive backup base config diagnosis etcd metrics mvcc offsite snapshot
  SOURCES archive_report.cc archived.cc leaders.cc locate_archived.cc lookup.cc other_clusters.cc
          recovery_point.cc snapshot_directory.cc snapshot_file.cc target.cc verify.cc
          verify_destination.cc backup_index.cc copies.cc search.cc backup_deletion.cc remnants.cc resolve.cc
          timelines.cc)

warden_module(restore
  LAYER procedures
  USES backup base datadir diagnosis etcd machine metrics mvcc offsite recovery_point snapshot
  SOURCES directory.cc local_run.cc member_restore.cc peers.cc planner.cc stages.cc undo.cc check/check.cc
          check/gather.cc check/hash.cc check/members.cc check/reference.cc run/apart.cc run/bump.cc run/crashed.cc
          run/directories.cc run/down.cc run/facts.cc run/foreign_tool.cc run/journal.cc run/moment.cc run/moves.cc
          run/plan.cc run/plan_maker.cc run/plan_text.cc run/preflight.cc run/run.cc run/snapshot_source.cc
          run/staging.cc run/succession.cc)

warden_module(drill
  LAYER procedures
  USES archive backup base config datadir disk etcd machine metrics mvcc offsite recovery_point snapshot
  SOURCES archive_step.cc choice.cc drill.cc etcd.cc expected.cc history.cc programs.cc receipt.cc render.cc
          memory.cc scratch.cc steps.cc worker.cc upgrade_drill.cc)

warden_module(salvage
  LAYER procedures
  USES base bbolt datadir drill kubernetes machine mvcc snapshot
  SOURCES alignment.cc audit.cc bases.cc candidate.cc cross_check.cc key_pages.cc membership.cc output.cc
          partial.cc partial_report.cc proposal.cc reconstruct.cc remains.cc replay.cc report.cc rewind.cc
          salvage.cc surviving_keys.cc wal.cc wal_merge.cc)

warden_module(history
  LAYER procedures
  USES archive backup base deletions etcd kubernetes machine mvcc recovery_point snapshot
  SOURCES archive_log.cc before.cc change_log.cc deletions.cc events.cc live.cc replay.cc snapshot_log.cc
          live_snapshot.cc manifests.cc usage.cc values.cc)

warden_module(keys
  LAYER procedures
  USES backup base etcd history kubernetes mvcc recovery_point
  SOURCES comparison.cc conflicts.cc effects.cc finished.cc forecast.cc living.cc losses.cc order.cc past.cc planner.cc
          readability.cc receipt.cc related.cc restore.cc restorer.cc room.cc selection.cc source.cc transactions.cc
          undo.cc undo_plan.cc volumes.cc claims.cc)

warden_module(upkeep
  LAYER procedures
  USES backup base collector config datadir diagnosis etcd machine metrics mvcc restore snapshot
  SOURCES claim.cc data_fault.cc defragment.cc disk_room.cc founders.cc guard.cc join.cc look.cc
          local_member.cc maintenance.cc
          member_change.cc member_guard.cc membership.cc occupancy.cc old_data.cc readiness.cc reclaim.cc
          render.cc replace.cc replace_journal.cc replace_member.cc replace_plan.cc replace_target.cc
          replace_text.cc rescue.cc space.cc
          space_plan.cc stale_members.cc)

warden_module(recover
  LAYER procedures
  USES backup base bbolt config datadir diagnosis drill etcd machine mvcc offsite recovery_point remote
       restore salvage snapshot upkeep workload host_files metrics
  SOURCES agent.cc assess.cc assignment.cc backup_records.cc backup_setup.cc copies.cc daemon_agent.cc daemon_client.cc
          daemon_request.cc daemon_store.cc database.cc empty_node.cc lost_control_plane.cc
          decide.cc distribution_steps.cc facts.cc agent_pool.cc guard.cc handover.cc
          manual_restore.cc remote_replace.cc inspector.cc link_adapters.cc inspection.cc
          member_data.cc member_steps.cc planning.cc restore_progress.cc proposal.cc readiness.cc recovery.cc
          dry_run.cc repair.cc request.cc later_writes.cc salvage.cc salvage_notes.cc salvage_result.cc salvager.cc
          sampler.cc cluster_survey.cc stages.cc direct_store.cc survey.cc
          host_comparison.cc non_members.cc api_server_check.cc file_choice.cc upgrade_check.cc
  LIBRARIES PkgConfig::CRYPT)

warden_module(health
  LAYER findings
  USES archive backup base collector config diagnosis disk drill etcd host_files kubernetes machine metrics mvcc offsite
       recovery_point snapshot upkeep
  SOURCES assess.cc assess_backups.cc backup_sample.cc checkup.cc cluster.cc data_watch.cc disk_reader.cc facts.cc
          backup_problems.cc incident_store.cc key_record.cc overview.cc recoverability.cc recovery_checks.cc
          recovery_report.cc offsite_probe.cc)

warden_module(http
  LAYER faces
  USES base config
  SOURCES audit.cc auth.cc connections.cc form_guard.cc gatekeeper.cc gzip.cc incoming.cc
          listen.cc passwords.cc rate_limit.cc request.cc response.cc router.cc self_check.cc server.cc
          service.cc tls.cc tls_settings.cc web_face.cc
  LIBRARIES warden_civetweb PkgConfig::CRYPT ZLIB::ZLIB)

warden_module(webhook
  LAYER faces
  USES backup base config metrics
  SOURCES decide.cc events.cc notification.cc)

warden_module(page
  LAYER faces
  USES backup base diagnosis etcd health
  SOURCES answers.cc assets.cc backup_list.cc backups.cc changes.cc cluster.cc database.cc document.cc drills.cc
          events.cc history.cc html.cc incidents.cc json.cc layout.cc marks.cc members.cc overview.cc page.cc
          recovery.cc timeline.cc views.cc)
# Its files become one source.
set(page_assets ${CMAKE_CURRENT_BINARY_DIR}/page_assets.cc)
add_custom_command(
  OUTPUT ${page_assets}
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${CMAKE_CURRENT_SOURCE_DIR}/page -DOUTPUT=${page_assets}
          -P ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
  DEPENDS ${PROJECT_SOURCE_DIR}/cmake/embed.cmake ${CMAKE_CURRENT_SOURCE_DIR}/page/page.css
          ${CMAKE_CURRENT_SOURCE_DIR}/page/page.js ${CMAKE_CURRENT_SOURCE_DIR}/page/icon.svg
  VERBATIM)
target_sources(warden_page PRIVATE ${page_assets})

# Every page that a user needs becomes a part of the program.
file(GLOB manual_texts RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS
     ${PROJECT_SOURCE_DIR}/docs/*.md ${PROJECT_SOURCE_DIR}/docs/*/*.md
     ${PROJECT_SOURCE_DIR}/alerts/runbooks/*.md)
set(manual_pages ${manual_texts} deploy/container/README.md deploy/debian/README.md
                 deploy/etcd-warden.example.yaml deploy/kubernetes/static-pod.yaml
                 deploy/kubernetes/cronjob.yaml deploy/kubernetes/kube-prometheus-stack.yaml
                 deploy/kubernetes/values.yaml deploy/quickstart/README.md alerts/README.md
                 alerts/alertmanager.yml alerts/etcd-native.rules.yml alerts/etcd-warden.rules.yml
                 alerts/inhibit-rules.yml dashboards/README.md)
list(JOIN manual_pages "," manual_list)
list(TRANSFORM manual_pages PREPEND ${PROJECT_SOURCE_DIR}/)
set(manual_source ${CMAKE_CURRENT_BINARY_DIR}/manual_pages.cc)
add_custom_command(
  OUTPUT ${manual_source}
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${manual_source}
          -DFILES=${manual_list} -P ${PROJECT_SOURCE_DIR}/cmake/manual.cmake
  DEPENDS ${PROJECT_SOURCE_DIR}/cmake/manual.cmake ${manual_pages}
  VERBATIM)
warden_module(manual
  LAYER faces
  USES base page
  SOURCES excerpt.cc html.cc markdown.cc navigation.cc pages.cc search.cc search_hints.cc terminal.cc
          topics.cc values.cc
  LIBRARIES PkgConfig::MD4C)
target_sources(warden_manual PRIVATE ${manual_source})

warden_module(doctor
  LAYER faces
  USES archive backup base config datadir diagnosis disk drill etcd health host_files http machine manual metrics offsite
       recovery_point snapshot upkeep workload
  SOURCES allowed_fields.cc allowed_logs.cc bundle.cc tarball.cc
          data_disk.cc disk_budget.cc disk_floor.cc recovery_key.cc abandoned_backups.cc
          access.cc backups.cc certificates.cc cluster.cc credentials.cc daemon.cc examine.cc installed_service.cc
          destinations.cc directory_access.cc down_members.cc host_problems.cc
          maintenance.cc members.cc repository.cc running_daemon.cc setup.cc snippets.cc
          service.cc service_files.cc service_state.cc upgrade_steps.cc)

warden_module(setup
  LAYER faces
  USES backup base config datadir doctor drill etcd health host_files kubernetes machine manual offsite recover
       recovery_point workload
  SOURCES alert_rules.cc chart_files.cc earlier_chart.cc node_tools.cc rule_overrides.cc template_check.cc
          choose_target.cc config_text.cc copies_plan.cc credential_watcher.cc destination.cc discovery.cc
          init_cluster.cc installation.cc installation_plan.cc key_file.cc rclone_settings.cc service_plan.cc
          files_service.cc target.cc watcher_unit.cc
  LIBRARIES PkgConfig::CRYPT)
set(service_files ${PROJECT_SOURCE_DIR}/deploy/systemd)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
             ${service_files}/etcd-warden.service ${service_files}/sysusers.conf)
file(READ ${service_files}/etcd-warden.service WARDEN_SERVICE_UNIT)
file(READ ${service_files}/sysusers.conf WARDEN_SERVICE_USER)
configure_file(setup/shipped.cc.in shipped.cc @ONLY)
target_sources(warden_setup PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/shipped.cc)

warden_module(app
  LAYER faces
  USES archive backup base collector config diagnosis doctor drill etcd health host_files http machine manual metrics offsite
       page snapshot upkeep webhook
  SOURCES actions.cc alerts.cc archive.cc backups.cc bearer.cc build.cc describe.cc discovery.cc drills.cc
          reclaim_sources.cc
          endpoint_log.cc heartbeat.cc
          idle_observer.cc host.cc local_etcds.cc local_reports.cc manual_routes.cc member_pages.cc
          page_look.cc page_routes.cc probe.cc public_address.cc routes.cc runtime.cc scrape.cc serve.cc space.cc
          maintenance.cc sidecar.cc supervision.cc targets.cc)
set_source_files_properties(app/build.cc PROPERTIES COMPILE_DEFINITIONS
  "WARDEN_VERSION=\"${PROJECT_VERSION}\";WARDEN_CIVETWEB_VERSION=\"${WARDEN_CIVETWEB_VERSION}\"")
set(revision_source ${CMAKE_CURRENT_BINARY_DIR}/revision.cc)
add_custom_target(warden_revision
  COMMAND ${CMAKE_COMMAND} -DSOURCE_DIR=${PROJECT_SOURCE_DIR} -DOUTPUT=${revision_source}
          -DTEMPLATE=${CMAKE_CURRENT_SOURCE_DIR}/app/revision.cc.in
          -P ${PROJECT_SOURCE_DIR}/cmake/revision.cmake
  BYPRODUCTS ${revision_source}
  VERBATIM)
target_sources(warden_app PRIVATE ${revision_source})
add_dependencies(warden_app warden_revision)

warden_module(cli
  LAYER faces
  USES app archive backup base config datadir diagnosis doctor drill etcd health history host_files http keys kubernetes machine manual metrics
       mvcc offsite recover recovery_point remote restore salvage setup snapshot upkeep workload
  SOURCES backup/adopt.cc backup/assemble.cc backup/drill.cc backup/list.cc backup/offsite.cc backup/pin.cc
          backup/activity.cc backup/unknown_backup.cc
          backup/prune.cc backup/ranges.cc backup/release.cc backup/show.cc backup/take.cc backup/verify.cc
          cluster/alarm_list.cc cluster/defragment.cc cluster/doctor.cc cluster/endpoint.cc cluster/health.cc
          cluster/maintenance.cc
          cluster/member_change.cc cluster/member_replace.cc cluster/members.cc cluster/status.cc complete.cc
          completion.cc completion_values.cc examples.cc flags/backup_target.cc flags/config_flags.cc flags/connection.cc
          flags/destination_flags.cc flags/dry_run.cc flags/endpoint_flags.cc flags/key_flags.cc flags/plan_flags.cc
          flags/source_flags.cc help.cc help_text.cc keys/diff.cc keys/history.cc keys/report.cc keys/restore.cc
          keys/export.cc keys/past_values.cc output/activity_line.cc output/private_file.cc
          keys/show.cc keys/top.cc keys/undo.cc man_page.cc output/backup_screen.cc output/command_printer.cc
          output/confirm.cc output/etcdctl_output.cc output/output.cc output/progress.cc output/screen.cc
          output/screen_buffer.cc output/status_screen.cc output/visible_output.cc program.cc restore/check.cc
          restore/kubeadm.cc restore/plan.cc restore/recover.cc restore/run.cc restore/undo.cc
          service/check_config.cc service/init.cc service/ping.cc service/rules.cc service/serve.cc
          service/install_node_tools.cc service/prepare_chart.cc service/watch_credentials.cc
          snapshot/diff.cc snapshot/get.cc snapshot/keys.cc snapshot/output.cc snapshot/restore.cc snapshot/save.cc
          snapshot/salvage.cc snapshot/salvage_report.cc snapshot/status.cc snapshot/verify.cc spelling.cc suggestions.cc version.cc
          files/seal.cc files/versions.cc backup/delete.cc cluster/doctor_upgrade.cc
  LIBRARIES CLI11::CLI11)
set(WARDEN_MATERIALS "" CACHE FILEPATH
    "A CycloneDX document with every library of a static program, for `version --sbom`")
set(materials_source ${CMAKE_CURRENT_BINARY_DIR}/materials.cc)
add_custom_command(
  OUTPUT ${materials_source}
  COMMAND ${CMAKE_COMMAND} -DBILL=${WARDEN_MATERIALS} -DOUTPUT=${materials_source}
          -P ${PROJECT_SOURCE_DIR}/cmake/materials.cmake
  DEPENDS ${PROJECT_SOURCE_DIR}/cmake/materials.cmake ${WARDEN_MATERIALS}
  VERBATIM)
target_sources(warden_cli PRIVATE ${materials_source})

# A generated source would wait for every library that its module links. A target that links nothing
# tells CMake that the source needs none of them, so that all modules compile side by side.
add_custom_target(warden_generated DEPENDS ${page_assets} ${manual_source} ${materials_source})

add_executable(etcd-warden main.cc)
target_link_libraries(etcd-warden PRIVATE warden_cli warden_options)
set_target_properties(etcd-warden PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
