# Needs Debian's g++, cmake, ninja-build, libcurl4-openssl-dev, libssl-dev, nlohmann-json3-dev, libgtest-dev,
# clang-format-14, clang-tidy-14, and for the .deb dpkg-dev and file. For Windows: g++-mingw-w64-x86-64-posix.
CLANG_FORMAT ?= clang-format-14
CLANG_TIDY ?= clang-tidy-14
# The packages are built with the system's compiler, because a newer one needs a libstdc++ that RHEL 9 lacks.
# The unit tests are built with the one on the PATH, as a vendor's own build would be.
PACKAGE_CXX ?= /usr/bin/c++
JOBS ?= 2
# `make driver SANITIZE=thread` (or address,undefined) builds with a sanitizer.
SANITIZE ?=
# `make package WITH_WINDOWS=1` adds the zip for Windows.
WITH_WINDOWS ?=

template := ../vendor-template/cpp
sources := $(filter-out %/codes.h,$(wildcard include/*/* src/*pp src/*/* test/*pp $(template)/include/*/* $(template)/src/*))
format := $(CLANG_FORMAT) --style=file:.clang-format
tidy := $(CLANG_TIDY) --quiet --config-file=.clang-tidy
configure := cmake -S . -G Ninja --log-level=WARNING -DCLOUDLICENSES_DEVELOP=ON -DCMAKE_EXPORT_COMPILE_COMMANDS=ON \
	-DCMAKE_BUILD_TYPE=MinSizeRel -DCMAKE_CXX_FLAGS="$(if $(SANITIZE),-g -fsanitize=$(SANITIZE) -fno-sanitize-recover=all)"
build := cmake --build build --parallel $(JOBS) --target
build_windows := cmake --build build/windows --parallel $(JOBS) --target
sodium := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/cloudlicenses/sodium-windows-$(firstword $(shell cksum cmake/fetch-sodium))

# With ccache, a new clone compiles only what differs from earlier ones.
export CMAKE_CXX_COMPILER_LAUNCHER ?= $(shell command -v ccache)
export CCACHE_BASEDIR ?= $(CURDIR)

.PHONY: check lint test format driver driver-oldest driver-windows dll package package-windows configure configure-windows mingw

check: lint test

lint: configure
	$(format) --dry-run --Werror $(sources)
	$(CC) -std=c99 -Wall -Wextra -Wpedantic -Wstrict-prototypes -Werror -fsyntax-only -x c include/cloudlicenses/cloudlicenses.h
	$(tidy) -p build build/CMakeFiles/cloudlicenses_objects.dir/Unity/unity_0_cxx.cxx
	$(tidy) $(template)/src/*.cpp -- -std=c++17 -Wall -Wextra -I$(CURDIR)/include -I$(abspath $(template))/include

test: configure
	@$(configure) -B build/tests
	cmake --build build/tests --parallel $(JOBS) --target unit
	build/tests/unit --gtest_brief=1
	$(build) cloudlicenses
	@echo "checking that the library exports the header's functions, and nothing else"
	@grep -oE '\bcloudlicenses_[a-z_]+\(' include/cloudlicenses/cloudlicenses.h | tr -d '(' | sort -u >build/declared
	@nm -D --defined-only --format=just-symbols build/libcloudlicenses.so | sort | diff build/declared -
	@echo "checking that it has the name by which released programs load it"
	@objdump -p build/libcloudlicenses.so | grep -q 'SONAME *libcloudlicenses.so.0$$'

format:
	$(format) -i $(sources)

driver: configure
	$(build) driver

# The same driver with the versions of libcurl and libstdc++ that RHEL 9 has.
driver-oldest: driver
	libraries=$$(../../.ci/tool rhel9-libraries) && printf '#!/bin/sh\nexec "%s" "$$(dirname "$$0")/driver"\n' "$$libraries" >build/$@
	chmod +x build/$@

driver-windows: configure-windows
	$(build_windows) driver
	printf '#!/bin/sh\nexec wine "$$(dirname "$$0")/windows/driver.exe"\n' >build/$@
	chmod +x build/$@

dll: configure-windows
	$(build_windows) cloudlicenses

package: configure $(if $(WITH_WINDOWS),package-windows)
	$(build) cloudlicenses cloudlicenses_static
	cmake/check-symbols build/libcloudlicenses.so
	cd build && cpack -B packages
	mkdir -p ../../dist
	cp build/packages/*.tar.gz build/packages/*.deb ../../dist/

package-windows: configure-windows
	$(build_windows) cloudlicenses cloudlicenses_static
	cd build/windows && cpack -B ../packages
	mkdir -p ../../dist
	cp build/packages/*.zip ../../dist/

configure:
	@CXX=$(PACKAGE_CXX) $(configure) -B build

mingw:
	@command -v x86_64-w64-mingw32-g++-posix >/dev/null || ../../.ci/tools wine

# nlohmann-json gets a folder of its own, as Linux's other headers must not be found.
configure-windows: $(sodium)/lib/libsodium.a
	@mkdir -p build/windows/json && ln -sfn /usr/include/nlohmann build/windows/json/nlohmann
	@cmake -S . -B build/windows -G Ninja --log-level=WARNING --no-warn-unused-cli -DCLOUDLICENSES_DEVELOP=ON -DCMAKE_TOOLCHAIN_FILE=cmake/mingw.cmake \
		-DCMAKE_BUILD_TYPE=MinSizeRel -DCMAKE_CXX_FLAGS_MINSIZEREL='-O1 -DNDEBUG' -DCMAKE_PREFIX_PATH=$(sodium) \
		-DJSON_INCLUDE_DIR=$(CURDIR)/build/windows/json

$(sodium)/lib/libsodium.a: | mingw
	cmake/fetch-sodium $(sodium)
