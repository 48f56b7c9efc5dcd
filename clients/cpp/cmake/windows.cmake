# What the libraries need on Windows: a static libsodium, and parts of the system.
find_path(SODIUM_INCLUDE_DIR sodium/crypto_sign_ed25519.h REQUIRED)
find_library(SODIUM_LIBRARY NAMES libsodium.a sodium libsodium REQUIRED)
set(system_libraries winhttp bcrypt ncrypt crypt32 ws2_32 advapi32)

# Two units, so that the macros of windows.h stay out of the rest.
get_target_property(portable cloudlicenses_objects SOURCES)
set(own src/windows/certificates.cpp src/windows/crypto.cpp src/windows/file.cpp src/windows/names.cpp
  src/windows/proxy.cpp src/windows/system.cpp src/windows/transfer.cpp src/windows/transport.cpp)
set_source_files_properties(${portable} PROPERTIES UNITY_GROUP portable)
set_source_files_properties(${own} PROPERTIES UNITY_GROUP windows)
set_target_properties(cloudlicenses_objects PROPERTIES UNITY_BUILD_MODE GROUP)
target_sources(cloudlicenses_objects PRIVATE ${own})
target_include_directories(cloudlicenses_objects SYSTEM PRIVATE ${SODIUM_INCLUDE_DIR})
target_compile_definitions(cloudlicenses_objects PRIVATE CLOUDLICENSES_STATIC SODIUM_STATIC
  _WIN32_WINNT=0x0A00 NOMINMAX WIN32_LEAN_AND_MEAN _WINSOCK_DEPRECATED_NO_WARNINGS)
target_link_libraries(cloudlicenses_objects PUBLIC ${SODIUM_LIBRARY} ${system_libraries})

# The exports are listed, not marked by dllexport, so that both libraries can be of the same objects.
set(header ${PROJECT_SOURCE_DIR}/include/cloudlicenses/cloudlicenses.h)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header})
file(READ ${header} declarations)
string(REGEX MATCHALL "cloudlicenses_[a-z_]+\\(" exports "${declarations}")
list(REMOVE_DUPLICATES exports)
string(REGEX REPLACE "\\(;?" "\n" exports "${exports}")
file(CONFIGURE OUTPUT cloudlicenses.def CONTENT "LIBRARY cloudlicenses.dll\nEXPORTS\n${exports}")
target_sources(cloudlicenses PRIVATE ${PROJECT_BINARY_DIR}/cloudlicenses.def)
set_target_properties(cloudlicenses PROPERTIES PREFIX "")
install(FILES ${PROJECT_BINARY_DIR}/cloudlicenses.def TYPE LIB)

set(own_sodium ${CMAKE_STATIC_LIBRARY_PREFIX}cloudlicenses_sodium${CMAKE_STATIC_LIBRARY_SUFFIX})
install(FILES ${SODIUM_LIBRARY} TYPE LIB RENAME ${own_sodium})
target_compile_definitions(cloudlicenses_static INTERFACE CLOUDLICENSES_STATIC)
target_link_libraries(cloudlicenses_static INTERFACE $<BUILD_INTERFACE:${SODIUM_LIBRARY}>
  $<INSTALL_INTERFACE:$<INSTALL_PREFIX>/${CMAKE_INSTALL_LIBDIR}/${own_sodium}> ${system_libraries})

install_notice(libsodium libsodium)
if(MSVC)
  target_compile_options(cloudlicenses_objects PRIVATE /utf-8 /bigobj)
else()
  target_compile_options(cloudlicenses_objects PRIVATE -Wa,-mbig-obj)
  target_link_options(cloudlicenses PRIVATE -static -s) # with the compiler's runtime
  install_notice(mingw-w64 mingw-w64-common)
  install_notice(gcc-runtime gcc-mingw-w64-base)
endif()

set(package_formats ZIP)
