# Runs as many compilers at once as fit into the memory. Ninja by itself starts two more than there are
# processors, and each of them needs up to 1.4 GB.
cmake_host_system_information(RESULT warden_memory QUERY TOTAL_PHYSICAL_MEMORY) # in MiB
set(warden_limit /sys/fs/cgroup/memory.max) # of a container; "max" if it has none
if(EXISTS ${warden_limit})
  file(READ ${warden_limit} warden_limit)
  string(STRIP "${warden_limit}" warden_limit)
  if(warden_limit MATCHES "^[0-9]+$")
    math(EXPR warden_limit "${warden_limit} >> 20")
    if(warden_limit LESS warden_memory)
      set(warden_memory ${warden_limit})
    endif()
  endif()
endif()
math(EXPR warden_compilers "(${warden_memory} - 512) / 1400")
# Compilers that share a processor slow each other down, because they also share its caches.
cmake_host_system_information(RESULT warden_processors QUERY NUMBER_OF_LOGICAL_CORES)
if(warden_compilers GREATER warden_processors)
  set(warden_compilers ${warden_processors})
endif()
if(warden_compilers LESS 1)
  set(warden_compilers 1)
endif()
set_property(GLOBAL PROPERTY JOB_POOLS compilers=${warden_compilers})
set(CMAKE_JOB_POOL_COMPILE compilers)
# g++ collects its garbage only when its heap reaches twice this size in KiB, which most sources never do.
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:--param=ggc-min-heapsize=409600>)
