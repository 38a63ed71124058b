# Finds the libraries, and reports all missing ones in one message with their Debian package names.
# These are macros because find_package sets variables in its caller's scope.
set(warden_missing "")
macro(warden_require found package)
  if(NOT ${found})
    list(APPEND warden_missing ${package})
  endif()
endmacro()
macro(warden_find_package package name)
  find_package(${name} ${ARGN} QUIET)
  warden_require(${name}_FOUND ${package})
endmacro()
macro(warden_find_module package prefix module)
  if(PkgConfig_FOUND)
    pkg_check_modules(${prefix} QUIET IMPORTED_TARGET ${module})
    warden_require(${prefix}_FOUND ${package})
  endif()
endmacro()

find_package(Threads REQUIRED)
warden_find_package(pkg-config PkgConfig)
warden_find_package(libssl-dev OpenSSL 3.0)
warden_find_package(zlib1g-dev ZLIB)
warden_find_package(libprotobuf-dev Protobuf)
find_program(WARDEN_GRPC_PLUGIN grpc_cpp_plugin)
warden_require(WARDEN_GRPC_PLUGIN protobuf-compiler-grpc)
if(warden_missing)
  # Without the packages above, gRPC's own CMake files would abort with a less helpful error.
  find_path(WARDEN_GRPC_HEADERS grpcpp/grpcpp.h)
  warden_require(WARDEN_GRPC_HEADERS libgrpc++-dev)
else()
  warden_find_package(libgrpc++-dev gRPC CONFIG)
endif()
# gRPC looks for re2, too. A second look by pkg-config would take half a minute with the newer versions.
if(gRPC_FOUND AND NOT TARGET re2::re2)
  warden_find_package(libre2-dev re2 CONFIG)
endif()
warden_find_package(prometheus-cpp-dev prometheus-cpp CONFIG)
warden_find_package(libyaml-cpp-dev yaml-cpp CONFIG)
warden_find_package(libspdlog-dev spdlog CONFIG)
warden_find_package(nlohmann-json3-dev nlohmann_json CONFIG)
warden_find_package(libcli11-dev CLI11 CONFIG)
find_path(WARDEN_BEAST_DIR boost/beast/http/parser.hpp) # only headers, in a directory of the system
warden_require(WARDEN_BEAST_DIR libboost-dev)
warden_find_module(libisal-dev ISAL libisal)
warden_find_module(libxxhash-dev XXHASH libxxhash)
warden_find_module(libzstd-dev ZSTD libzstd)
warden_find_module(libmd4c-dev MD4C md4c)
warden_find_module(libcrypt-dev CRYPT libxcrypt)
if(WARDEN_TESTS)
  warden_find_package(libgtest-dev GTest)
endif()

if(warden_missing)
  list(JOIN warden_missing " " warden_missing)
  message(FATAL_ERROR "Build dependencies are missing or too old. On Debian and Ubuntu, run ./deploy/dependencies or:\n"
                      "  sudo apt-get install ${warden_missing}\n"
                      "Elsewhere, install the equivalent packages, or add their prefix to CMAKE_PREFIX_PATH.")
endif()

if(WARDEN_TESTS)
  # This environment has the tests' libraries.
  if(NOT DEFINED Python3_ROOT_DIR)
    set(Python3_ROOT_DIR ${PROJECT_SOURCE_DIR}/build/python)
  endif()
  file(STRINGS ${PROJECT_SOURCE_DIR}/.python-version warden_python)
  find_package(Python3 ${warden_python} COMPONENTS Interpreter QUIET)
  # A release's build root has no such Python, and only compiles C++ tests.
  if(NOT Python3_FOUND AND NOT WARDEN_STATIC)
    message(FATAL_ERROR "The tests need Python ${warden_python}. Install it and run ./deploy/dependencies, or pass "
                        "-DWARDEN_TESTS=OFF.")
  endif()
endif()

if(NOT TARGET yaml-cpp::yaml-cpp) # before version 0.8
  add_library(yaml-cpp::yaml-cpp ALIAS yaml-cpp)
endif()
