# The program without shared libraries: one file that runs on every Linux of its processor. Each shared
# library of Debian is replaced by the static archive next to it. `deploy/release/archives` builds the few
# archives that Debian's packages lack; deploy/release/build calls it.
option(WARDEN_STATIC "Link every program without shared libraries" OFF)
set(WARDEN_ARCHIVES "" CACHE PATH "A directory with static archives that are missing next to shared libraries")
# The tests start the program thousands of times. Loading the fifty libraries of gRPC is half of each start.
option(WARDEN_STATIC_GRPC "Link gRPC, Protobuf and Abseil statically if the system has their archives" OFF)

# Sets `result` to the archive of the shared library `file`; other words stay as they are. Ninja names an
# archive that the program needs and that is missing.
function(warden_find_archive file result)
  if(file MATCHES "^(/.*)/(lib[^/]+)\\.so[.0-9]*$")
    set(file ${CMAKE_MATCH_1}/${CMAKE_MATCH_2}.a)
    if(EXISTS "${WARDEN_ARCHIVES}/${CMAKE_MATCH_2}.a")
      set(file ${WARDEN_ARCHIVES}/${CMAKE_MATCH_2}.a)
    endif()
  endif()
  set(${result} ${file} PARENT_SCOPE)
endfunction()

# Replaces the shared libraries of the given imported targets.
function(warden_use_archives)
  foreach(target ${ARGN})
    get_target_property(configurations ${target} IMPORTED_CONFIGURATIONS)
    set(names IMPORTED_LOCATION INTERFACE_LINK_LIBRARIES)
    foreach(configuration ${configurations})
      list(APPEND names IMPORTED_LOCATION_${configuration})
    endforeach()
    foreach(name ${names})
      get_target_property(files ${target} ${name})
      if(files)
        set(archives "")
        foreach(file ${files})
          warden_find_archive("${file}" archive)
          list(APPEND archives "${archive}")
        endforeach()
        set_target_properties(${target} PROPERTIES ${name} "${archives}")
      endif()
    endforeach()
  endforeach()
endfunction()

# Called when all packages were found and all targets exist.
function(warden_finish_static)
  get_directory_property(targets IMPORTED_TARGETS)
  warden_use_archives(${targets})
  # A module for another C library would end the process: see exporter/base/static_program.cc.
  target_link_options(etcd-warden PRIVATE -Wl,--wrap=dlopen)
endfunction()

# Replaces all libraries of gRPC or none, because a mix would have two copies of Abseil.
function(warden_use_grpc_archives)
  # Later versions of re2 load Abseil's shared libraries themselves.
  get_target_property(needs re2::re2 INTERFACE_LINK_LIBRARIES)
  if(needs MATCHES absl)
    return()
  endif()
  foreach(target absl::base gRPC::grpc protobuf::libprotobuf)
    get_target_property(file ${target} LOCATION)
    warden_find_archive(${file} archive)
    if(NOT EXISTS ${archive})
      return()
    endif()
  endforeach()
  get_directory_property(targets IMPORTED_TARGETS)
  list(FILTER targets INCLUDE REGEX "^(absl|gRPC|protobuf)::")
  warden_use_archives(${targets})
endfunction()

if(WARDEN_STATIC)
  set(CMAKE_SKIP_RPATH ON)
  # Static and still loaded to a random address.
  add_link_options(-static-pie)
  cmake_language(DEFER CALL warden_finish_static)
elseif(WARDEN_STATIC_GRPC)
  warden_use_grpc_archives()
endif()
