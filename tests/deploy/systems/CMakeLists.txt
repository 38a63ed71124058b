# The part of other releases of Debian that every machine can test. `tests/run --system` tests the rest.

foreach(subject civetweb_source installer)
  warden_add_test(systems.${subject}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --verbose)
  warden_skips(systems.${subject} "no apt is here")
endforeach()
