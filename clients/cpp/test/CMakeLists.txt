set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_compile_options(-O0) # nothing here is worth the optimizer's time

add_executable(driver driver.cpp)
target_link_libraries(driver PRIVATE cloudlicenses nlohmann_json::nlohmann_json)

if(WIN32)
  target_link_options(driver PRIVATE -static)
  return()
endif()

find_package(GTest)
if(NOT GTest_FOUND) # the packages need none
  return()
endif()
add_executable(unit borrower_test.cpp caller_test.cpp host_test.cpp keeper_test.cpp lost_test.cpp
  notes_test.cpp paths_test.cpp root_test.cpp settings_test.cpp verifier_test.cpp wait_test.cpp wire_test.cpp)
set_target_properties(unit PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_link_libraries(unit PRIVATE cloudlicenses_objects GTest::gtest_main)
target_compile_definitions(unit PRIVATE TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
