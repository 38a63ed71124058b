# The part of other releases of Debian that every machine can test. `tests/run --system` tests the rest.

add_test(NAME systems.civetweb_source
         COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/civetweb_source_test.py --verbose)
warden_skips(systems.civetweb_source "no apt is here")
