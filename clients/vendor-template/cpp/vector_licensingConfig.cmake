include(CMakeFindDependencyMacro)
find_dependency(cloudlicenses 0.1)
include(${CMAKE_CURRENT_LIST_DIR}/targets.cmake)
