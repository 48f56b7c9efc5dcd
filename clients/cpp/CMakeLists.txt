cmake_minimum_required(VERSION 3.18)
project(cloudlicenses VERSION 1.2.0 DESCRIPTION "Client library of cloudlicenses for C and C++" LANGUAGES CXX)

option(CLOUDLICENSES_DEVELOP "Build the tests and the driver, with warnings as errors" OFF)

include(CMakePackageConfigHelpers)
include(GNUInstallDirs)
set(JSON_INCLUDE_DIR "" CACHE PATH "The folder with nlohmann/json.hpp, instead of its package")
if(JSON_INCLUDE_DIR)
  add_library(nlohmann_json::nlohmann_json INTERFACE IMPORTED)
  target_include_directories(nlohmann_json::nlohmann_json INTERFACE ${JSON_INCLUDE_DIR})
else()
  find_package(nlohmann_json 3.9 REQUIRED)
endif()

set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_EXTENSIONS OFF)
if(CLOUDLICENSES_DEVELOP)
  add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror)
endif()

# Both libraries and the unit tests share these objects. As one unit, they parse the headers only once.
add_library(cloudlicenses_objects OBJECT
  src/borrower.cpp src/caller.cpp src/client.cpp src/client_calls.cpp src/crypto.cpp src/keeper.cpp
  src/keeper_ends.cpp src/keeper_proofs.cpp src/lost.cpp src/notes.cpp src/paths.cpp src/proxy.cpp src/records.cpp
  src/root.cpp src/route.cpp src/seat_file.cpp src/settings.cpp src/text.cpp src/transport.cpp src/verifier.cpp
  src/versions.cpp src/wait.cpp src/wire.cpp src/border_values.cpp src/border_handles.cpp src/border_borrowed.cpp
  src/border_job.cpp src/border_terminate.cpp)
set_target_properties(cloudlicenses_objects PROPERTIES
  POSITION_INDEPENDENT_CODE ON UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(cloudlicenses_objects PUBLIC include src)
target_compile_definitions(cloudlicenses_objects PUBLIC CLOUDLICENSES_VERSION="${PROJECT_VERSION}")
target_link_libraries(cloudlicenses_objects PRIVATE nlohmann_json::nlohmann_json)
if(NOT MSVC)
  target_compile_options(cloudlicenses_objects PRIVATE -ffile-prefix-map=${PROJECT_SOURCE_DIR}=.)
endif()

add_library(cloudlicenses SHARED)
target_link_libraries(cloudlicenses PRIVATE cloudlicenses_objects)
add_library(cloudlicenses_static STATIC $<TARGET_OBJECTS:cloudlicenses_objects>)
foreach(library cloudlicenses cloudlicenses_static)
  add_library(cloudlicenses::${library} ALIAS ${library})
  target_include_directories(${library} PUBLIC
    $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
endforeach()

# Installs the terms of code that is compiled in, from where Debian or vcpkg keep them.
function(install_notice name package)
  find_file(NOTICE_${name} copyright NO_DEFAULT_PATH PATHS ${CMAKE_PREFIX_PATH} /usr
    PATH_SUFFIXES share/${name} share/doc/${package})
  if(NOTICE_${name})
    install(FILES ${NOTICE_${name}} DESTINATION ${CMAKE_INSTALL_DOCDIR}/notices RENAME ${name}.txt)
  elseif(CLOUDLICENSES_DEVELOP)
    message(FATAL_ERROR "The license of ${name} is missing: name its file with -DNOTICE_${name}=")
  else()
    message(WARNING "Ship the license of ${name} with the library, or name it with -DNOTICE_${name}=")
  endif()
endfunction()
install_notice(nlohmann-json nlohmann-json3-dev)

string(TOLOWER ${CMAKE_SYSTEM_NAME} system)
if(WIN32)
  include(cmake/windows.cmake)
else()
  include(cmake/linux.cmake)
endif()

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/cloudlicenses)
install(TARGETS cloudlicenses cloudlicenses_static EXPORT cloudlicenses)
install(DIRECTORY include/ TYPE INCLUDE)
install(EXPORT cloudlicenses NAMESPACE cloudlicenses:: FILE cloudlicensesConfig.cmake DESTINATION ${package_dir})
write_basic_package_version_file(cloudlicensesConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/cloudlicensesConfigVersion.cmake DESTINATION ${package_dir})

if(CMAKE_SOURCE_DIR STREQUAL PROJECT_SOURCE_DIR)
  set(CPACK_GENERATOR ${package_formats})
  set(CPACK_PACKAGE_FILE_NAME cloudlicenses-cpp-${PROJECT_VERSION}-${system}-${CMAKE_SYSTEM_PROCESSOR})
  set(CPACK_PACKAGE_CONTACT cloudlicenses)
  set(CPACK_PACKAGE_DESCRIPTION "Checks seats out, keeps them by heartbeats and returns them.")
  set(CPACK_STRIP_FILES ON)
  set(CPACK_DEBIAN_PACKAGE_NAME libcloudlicenses)
  set(CPACK_DEBIAN_PACKAGE_SECTION libs)
  set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
  set(CPACK_DEBIAN_PACKAGE_DEPENDS "libcurl4 (>= 7.76)") # options do not show in the symbols
  include(CPack)
endif()

if(CLOUDLICENSES_DEVELOP)
  add_subdirectory(test)
endif()
