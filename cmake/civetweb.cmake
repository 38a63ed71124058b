# The packaged civetweb library cannot serve TLS with OpenSSL 3 and has no IPv6, so its source is built here.
# The source comes from the first of: WARDEN_CIVETWEB_DIR, the Debian source package that deploy/dependencies
# has unpacked (which gets security updates), and a pinned archive.
set(WARDEN_CIVETWEB_DIR "" CACHE PATH "A directory with the source of civetweb 1.15 or newer")
set(WARDEN_CIVETWEB_URL https://deb.debian.org/debian/pool/main/c/civetweb/civetweb_1.16+dfsg.orig.tar.xz
    CACHE STRING "The pinned civetweb archive, or a mirror of it")
set(warden_civetweb_sha256 41dbfd68cd3b914ce440a5813f21058813b61a972600cc04fb8233a0d2d04fe4)

# Not FetchContent, because its failures cannot say how to build without a network.
function(warden_download_civetweb directory)
  set(scratch ${directory}.partial)
  set(remedy "Unpack the source of civetweb 1.15 or newer, and pass -DWARDEN_CIVETWEB_DIR=DIRECTORY.")
  file(REMOVE_RECURSE ${scratch})
  message(STATUS "Downloading ${WARDEN_CIVETWEB_URL}")
  file(DOWNLOAD ${WARDEN_CIVETWEB_URL} ${scratch}/archive STATUS status INACTIVITY_TIMEOUT 30 TIMEOUT 300)
  list(POP_FRONT status code)
  if(code)
    message(FATAL_ERROR "Could not download ${WARDEN_CIVETWEB_URL}: ${status}. ${remedy}")
  endif()
  file(SHA256 ${scratch}/archive sha256)
  if(NOT sha256 STREQUAL warden_civetweb_sha256)
    message(FATAL_ERROR "${WARDEN_CIVETWEB_URL} has SHA-256 ${sha256}, expected ${warden_civetweb_sha256}. ${remedy}")
  endif()
  file(ARCHIVE_EXTRACT INPUT ${scratch}/archive DESTINATION ${scratch})
  file(RENAME ${scratch}/civetweb-1.16 ${directory})
  file(REMOVE_RECURSE ${scratch})
endfunction()

if(WARDEN_CIVETWEB_DIR)
  if(NOT EXISTS ${WARDEN_CIVETWEB_DIR}/src/civetweb.c)
    message(FATAL_ERROR "WARDEN_CIVETWEB_DIR: ${WARDEN_CIVETWEB_DIR} has no src/civetweb.c. Name the top directory "
                        "of the civetweb source, or leave the setting empty to download it.")
  endif()
elseif(EXISTS ${PROJECT_SOURCE_DIR}/build/dependencies/civetweb/src/civetweb.c)
  set(WARDEN_CIVETWEB_DIR ${PROJECT_SOURCE_DIR}/build/dependencies/civetweb)
else()
  set(WARDEN_CIVETWEB_DIR ${PROJECT_BINARY_DIR}/civetweb-1.16)
  if(NOT EXISTS ${WARDEN_CIVETWEB_DIR})
    warden_download_civetweb(${WARDEN_CIVETWEB_DIR})
  endif()
endif()

# Debian's version of the source, so that scanners can find known vulnerabilities. An update of the source changes
# the version, and then civetweb is compiled again.
set(warden_civetweb_stamp ${WARDEN_CIVETWEB_DIR}/.debian-version)
if(EXISTS ${warden_civetweb_stamp})
  file(STRINGS ${warden_civetweb_stamp} WARDEN_CIVETWEB_VERSION LIMIT_COUNT 1)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${warden_civetweb_stamp})
else()
  file(STRINGS ${WARDEN_CIVETWEB_DIR}/include/civetweb.h WARDEN_CIVETWEB_VERSION
       REGEX "^#define CIVETWEB_VERSION \"")
  string(REGEX REPLACE "[^\"]*\"([^\"]*)\".*" "\\1" WARDEN_CIVETWEB_VERSION "${WARDEN_CIVETWEB_VERSION}")
endif()
# civetweb_socket.c is civetweb.c with one function more.
add_library(warden_civetweb STATIC ${PROJECT_SOURCE_DIR}/exporter/http/civetweb_socket.c)
target_include_directories(warden_civetweb SYSTEM PUBLIC ${WARDEN_CIVETWEB_DIR}/include)
target_include_directories(warden_civetweb PRIVATE ${WARDEN_CIVETWEB_DIR}/src)
target_compile_definitions(warden_civetweb PUBLIC OPENSSL_API_3_0 NO_SSL_DL USE_IPV6 NO_CGI NO_FILES NO_CACHING)
# STOP_FLAG_NEEDS_LOCK makes the flag that ends its threads atomic instead of volatile; the quantum is how
# often they look at it (by default every 2 s, and each shutdown would wait that long).
target_compile_definitions(warden_civetweb PRIVATE STOP_FLAG_NEEDS_LOCK SOCKET_TIMEOUT_QUANTUM=100)
target_link_libraries(warden_civetweb PUBLIC OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_compile_options(warden_civetweb PRIVATE -w)
