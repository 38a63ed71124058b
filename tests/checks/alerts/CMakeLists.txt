# The rules, the Alertmanager example and the runbooks in alerts/, by promtool and amtool.

foreach(subject alertmanager mixin problems rules runbooks)
  warden_add_test(alerts.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --verbose)
  # Collecting garbage is a third of what promtool does.
  set_tests_properties(alerts.${subject} PROPERTIES
    ENVIRONMENT "WARDEN_BINARY=${warden_program};GOGC=800")
endforeach()
set_tests_properties(alerts.mixin alerts.rules PROPERTIES ${warden_computes})
