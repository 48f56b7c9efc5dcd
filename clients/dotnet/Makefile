# Needs a .NET SDK, 10 or newer, or micromamba to get one; and what ../cpp needs. No package feed is used.
# `make NATIVE=FOLDER` takes the C library from a copy of ../cpp/build, and builds nothing there.
NATIVE ?= ../cpp/build
# `make package WITH_WINDOWS=1` adds the C library for Windows, which needs MinGW.
WITH_WINDOWS ?=
SDK_VERSION := 10.0.401

cached := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/cloudlicenses/programs/dotnet-sdk-$(SDK_VERSION)
dotnet := $(or $(shell command -v dotnet),$(cached)/lib/dotnet/dotnet)
native = $(if $(filter ../cpp/build,$(NATIVE)),$(MAKE) -C ../cpp $(1))
quietly := --configuration Release --disable-build-servers --verbosity quiet -maxCpuCount:1
contents := build/contents

export DOTNET_CLI_TELEMETRY_OPTOUT := 1
export DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE := 1
export DOTNET_GENERATE_ASPNET_CERTIFICATE := false
export DOTNET_NOLOGO := 1
export DOTNET_TieredPGO := 0

.PHONY: check format driver package library sdk

check: build/built library
	$(dotnet) format whitespace --folder --exclude build --verify-no-changes
	LD_LIBRARY_PATH=$(CURDIR)/build/native $(dotnet) build/bin/Test/release/Test.dll

format: | $(dotnet)
	$(dotnet) format whitespace --folder --exclude build

driver: build/built library
	ln -sf ../../../native/libcloudlicenses.so build/bin/Driver/release/
	printf '#!/bin/sh\nDOTNET_EnableDiagnostics=0 exec "%s" "$$(dirname "$$0")/bin/Driver/release/Driver.dll"\n' '$(dotnet)' >build/$@
	chmod +x build/$@

# The notices are those that CMake has found for the C library. Those for Windows include Linux's.
package: build/built library
	../cpp/cmake/check-symbols build/native/libcloudlicenses.so
	rm -rf $(contents)
	install -D -s build/native/libcloudlicenses.so $(contents)/runtimes/linux-x64/native/libcloudlicenses.so
ifneq ($(WITH_WINDOWS),)
	$(call native,dll)
	install -D $(NATIVE)/windows/cloudlicenses.dll $(contents)/runtimes/win-x64/native/cloudlicenses.dll
endif
	mkdir $(contents)/notices
	sed -n 's|^NOTICE_\(.*\):FILEPATH=\(.*\)|\2 $(contents)/notices/\1.txt|p' $(NATIVE)$(if $(WITH_WINDOWS),/windows)/CMakeCache.txt | xargs -L 1 cp
	$(dotnet) pack src --no-build $(quietly) --output ../../dist

library:
	$(call native,driver)
	install -D -C $(NATIVE)/libcloudlicenses.so build/native/libcloudlicenses.so

# One run for all projects, with the analyzers, since each start of MSBuild takes seconds.
build/built: $(wildcard src src/* driver/*.cs driver/*.csproj test/*) Directory.Build.props | $(dotnet)
	$(dotnet) build $(quietly)
	touch $@

# Prints the folder of `dotnet`, for PATH.
sdk: | $(dotnet)
	@dirname $(dotnet)

$(cached)/lib/dotnet/dotnet:
	@command -v micromamba >/dev/null || { echo "missing: dotnet. Install the .NET SDK 10, or micromamba." >&2 && exit 1; }
	micromamba create -q -y -p $(cached) --override-channels -c conda-forge dotnet-sdk=$(SDK_VERSION) >&2
