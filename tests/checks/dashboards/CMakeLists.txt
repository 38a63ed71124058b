# The boards in dashboards/; tests/integration/boards_test.py draws them.

foreach(subject lint perses schema sites)
  warden_add_test(dashboards.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --verbose)
endforeach()
# In the words of schema_test.py.
warden_skips(dashboards.schema "TypeScript is not here")

set(tables ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tables_test.py --verbose)
warden_add_test(dashboards.queries COMMAND ${tables} Queries)
warden_add_test(dashboards.tables COMMAND ${tables} Tables)
set_tests_properties(dashboards.queries dashboards.tables PROPERTIES LABELS slow)
warden_skips(dashboards.tables "@grafana/data is not here")

if(WARDEN_THOROUGH)
  warden_add_test(dashboards.import
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/import_test.py --verbose)
  set_tests_properties(dashboards.import PROPERTIES LABELS slow TIMEOUT 300)
  warden_skips(dashboards.import "no Perses server is here")  # in the words of import_test.py
endif()
