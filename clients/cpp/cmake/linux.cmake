# What the libraries need on Linux.
find_package(CURL 7.80 REQUIRED)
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

set_target_properties(cloudlicenses_static PROPERTIES OUTPUT_NAME cloudlicenses)
target_link_libraries(cloudlicenses_static INTERFACE curl crypto stdc++ m pthread)
target_link_options(cloudlicenses_static INTERFACE LINKER:-z,nodelete)

# Relative to the file itself, so that the archive works wherever it is unpacked.
file(RELATIVE_PATH pc_to_include ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_FULL_INCLUDEDIR})
configure_file(cmake/cloudlicenses.pc.in cloudlicenses.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/cloudlicenses.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

set(package_formats TGZ DEB)
