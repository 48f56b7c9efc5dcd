# Needs Debian's g++, cmake, ninja-build, libcurl4-openssl-dev, libssl-dev, nlohmann-json3-dev, libgtest-dev,
# clang-format-14, clang-tidy-14, and for the .deb dpkg-dev and file.
CLANG_FORMAT ?= clang-format-14
CLANG_TIDY ?= clang-tidy-14
JOBS ?= 2
# `make driver SANITIZE=thread` (or address,undefined) builds with a sanitizer.
SANITIZE ?=

template := ../vendor-template/cpp
sources := $(filter-out %/codes.h,$(wildcard include/*/* src/* test/*pp $(template)/include/*/* $(template)/src/*))
format := $(CLANG_FORMAT) --style=file:.clang-format
tidy := $(CLANG_TIDY) --quiet --config-file=.clang-tidy
build := cmake --build build --parallel $(JOBS) --target

.PHONY: check lint test format driver package configure

check: lint test

lint: configure
	$(format) --dry-run --Werror $(sources)
	$(CC) -std=c99 -Wall -Wextra -Wpedantic -Wstrict-prototypes -Werror -fsyntax-only -x c include/cloudlicenses/cloudlicenses.h
	$(tidy) -p build build/CMakeFiles/cloudlicenses_objects.dir/Unity/unity_0_cxx.cxx
	$(tidy) $(template)/src/*.cpp -- -std=c++17 -Wall -Wextra -I$(CURDIR)/include -I$(abspath $(template))/include

test: configure
	$(build) unit cloudlicenses
	build/unit --gtest_brief=1
	@echo "checking that the library exports the header's functions, and nothing else"
	@grep -oE '\bcloudlicenses_[a-z_]+\(' include/cloudlicenses/cloudlicenses.h | tr -d '(' | sort -u >build/declared
	@nm -D --defined-only --format=just-symbols build/libcloudlicenses.so | sort | diff build/declared -

format:
	$(format) -i $(sources)

driver: configure
	$(build) driver

package: configure
	$(build) cloudlicenses
	cd build && cpack -B packages
	mkdir -p ../../dist
	cp build/packages/*.tar.gz build/packages/*.deb ../../dist/

configure:
	@cmake -S . -B build -G Ninja --log-level=WARNING -DCLOUDLICENSES_DEVELOP=ON -DCMAKE_EXPORT_COMPILE_COMMANDS=ON \
		-DCMAKE_BUILD_TYPE=MinSizeRel -DCMAKE_CXX_FLAGS="$(if $(SANITIZE),-g -fsanitize=$(SANITIZE) -fno-sanitize-recover=all)"
