# What the libraries need on Linux.
find_package(CURL 7.76 REQUIRED)
find_package(OpenSSL 1.1.1 REQUIRED COMPONENTS Crypto)
find_package(Threads REQUIRED)

target_sources(cloudlicenses_objects PRIVATE
  src/posix/crypto.cpp src/posix/file.cpp src/posix/system.cpp src/posix/transport.cpp)
target_compile_options(cloudlicenses_objects PRIVATE -fstack-protector-strong)
target_link_libraries(cloudlicenses_objects PUBLIC CURL::libcurl OpenSSL::Crypto Threads::Threads)

# nodelete: a host such as MATLAB may unload the library while its threads run.
target_link_options(cloudlicenses PRIVATE
  LINKER:--version-script=${PROJECT_SOURCE_DIR}/cmake/exports.map LINKER:-z,nodelete,-z,relro,-z,now)
# Programs of every release load libcloudlicenses.so.0, whatever its major version is.
set_target_properties(cloudlicenses PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0)

# Debian's libcurl gives its symbols a version that RHEL's lacks. This empty one has its name and comes first, so the
# linker ignores the real one, and the packages' library asks for no version.
if(CLOUDLICENSES_DEVELOP)
  file(CONFIGURE OUTPUT empty.cpp CONTENT "")
  add_library(empty_curl SHARED ${PROJECT_BINARY_DIR}/empty.cpp)
  set_target_properties(empty_curl PROPERTIES NO_SONAME ON LINK_OPTIONS LINKER:-soname,libcurl.so.4)
  add_dependencies(cloudlicenses empty_curl)
  target_link_options(cloudlicenses PRIVATE LINKER:--push-state,--no-as-needed,$<TARGET_FILE:empty_curl>,--pop-state)
endif()

set_target_properties(cloudlicenses_static PROPERTIES OUTPUT_NAME cloudlicenses)
target_link_libraries(cloudlicenses_static INTERFACE curl crypto stdc++ m pthread)
# A static link gives a private copy: it exports nothing of the archive, and calls no other plug-in's inline functions.
# pkg-config can't tell C++ from C, so its file has the linker see to the latter.
set(private_copy --exclude-libs=libcloudlicenses.a)
# But a library like the vendors' template, which exports all it has and passes this target on, shares its copy with its programs.
set(passed_on "$<IN_LIST:cloudlicenses::cloudlicenses_static,$<TARGET_PROPERTY:INTERFACE_LINK_LIBRARIES>>")
set(shared_copy "$<AND:$<BOOL:$<TARGET_PROPERTY:WINDOWS_EXPORT_ALL_SYMBOLS>>,${passed_on}>")
target_link_options(cloudlicenses_static INTERFACE LINKER:-z,nodelete "$<$<NOT:${shared_copy}>:LINKER:${private_copy}>")
target_compile_options(cloudlicenses_static INTERFACE $<$<COMPILE_LANGUAGE:CXX>:-fvisibility-inlines-hidden>)

# Relative to the file itself, so that the archive works wherever it is unpacked.
file(RELATIVE_PATH pc_to_include ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
foreach(name cloudlicenses cloudlicenses-static)
  configure_file(cmake/${name}.pc.in ${name}.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endforeach()

set(package_formats TGZ DEB)
