cmake_minimum_required(VERSION 3.18)
project(cloudlicenses VERSION 0.1.0 DESCRIPTION "Client library of cloudlicenses for C and C++" LANGUAGES CXX)

option(CLOUDLICENSES_DEVELOP "Build the tests and the driver, with warnings as errors" OFF)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
find_package(CURL 7.80 REQUIRED)
find_package(OpenSSL 1.1.1 REQUIRED COMPONENTS Crypto)
find_package(nlohmann_json 3.9 REQUIRED)
find_package(Threads REQUIRED)

set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_EXTENSIONS OFF)
if(CLOUDLICENSES_DEVELOP)
  add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
endif()

# The library and the unit tests share these objects. As one unit, they parse the headers only once.
add_library(cloudlicenses_objects OBJECT
  src/borrower.cpp src/caller.cpp src/client.cpp src/client_calls.cpp src/crypto.cpp src/keeper.cpp
  src/keeper_ends.cpp src/notes.cpp src/route.cpp src/seat_file.cpp src/settings.cpp src/text.cpp src/transport.cpp
  src/verifier.cpp src/wait.cpp src/wire.cpp src/border_values.cpp src/border_handles.cpp src/border_borrowed.cpp)
set_target_properties(cloudlicenses_objects PROPERTIES
  POSITION_INDEPENDENT_CODE ON UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(cloudlicenses_objects PUBLIC include src)
target_compile_definitions(cloudlicenses_objects PUBLIC CLOUDLICENSES_VERSION="${PROJECT_VERSION}")
target_compile_options(cloudlicenses_objects PRIVATE
  -fstack-protector-strong -ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
target_link_libraries(cloudlicenses_objects
  PUBLIC CURL::libcurl OpenSSL::Crypto Threads::Threads
  PRIVATE nlohmann_json::nlohmann_json)

add_library(cloudlicenses SHARED)
add_library(cloudlicenses::cloudlicenses ALIAS cloudlicenses)
target_link_libraries(cloudlicenses PRIVATE cloudlicenses_objects)
target_include_directories(cloudlicenses PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
# nodelete: a host such as MATLAB may unload the library while its threads run.
target_link_options(cloudlicenses PRIVATE
  LINKER:--version-script=${PROJECT_SOURCE_DIR}/cmake/exports.map LINKER:-z,nodelete,-z,relro,-z,now)
set_target_properties(cloudlicenses PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR})

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/cloudlicenses)
install(TARGETS cloudlicenses EXPORT cloudlicenses)
install(DIRECTORY include/ TYPE INCLUDE)
install(EXPORT cloudlicenses NAMESPACE cloudlicenses:: FILE cloudlicensesConfig.cmake DESTINATION ${package_dir})
write_basic_package_version_file(cloudlicensesConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${PROJECT_BINARY_DIR}/cloudlicensesConfigVersion.cmake DESTINATION ${package_dir})
# Relative to the file itself, so that the archive works wherever it is unpacked.
file(RELATIVE_PATH pc_to_include ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(cmake/cloudlicenses.pc.in cloudlicenses.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/cloudlicenses.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  set(CPACK_GENERATOR TGZ DEB)
  set(CPACK_PACKAGE_FILE_NAME cloudlicenses-cpp-${PROJECT_VERSION}-linux-${CMAKE_SYSTEM_PROCESSOR})
  set(CPACK_PACKAGE_CONTACT cloudlicenses)
  set(CPACK_PACKAGE_DESCRIPTION "Checks seats out, keeps them by heartbeats and returns them.")
  set(CPACK_STRIP_FILES ON)
  set(CPACK_DEBIAN_PACKAGE_NAME libcloudlicenses)
  set(CPACK_DEBIAN_PACKAGE_SECTION libs)
  set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  set(CPACK_DEBIAN_PACKAGE_DEPENDS "libcurl4 (>= 7.80)") # options do not show in the symbols
  include(CPack)
endif()

if(CLOUDLICENSES_DEVELOP)
  add_subdirectory(test)
endif()
