# Everything is installed into build/. The requirements-*.txt pin it; `make lock` writes them anew.

PYTHON   ?= python3
VERSIONS := 3.9 3.10 3.11 3.12 3.13 3.14 3.15
TEMPLATE := ../vendor-template/python
UV       := build/uv/bin/uv
BIN      := build/venv/bin
# Python for Windows with its packages, in a folder for each set of them.
WINDOWS  := $(HOME)/.cache/cloudlicenses/python-windows-$(firstword $(shell cksum requirements-test.txt))

export UV_PYTHON_DOWNLOADS := never
export UV_CACHE_DIR ?= $(HOME)/.cache/cloudlicenses/python
# Compiling the libraries at each start would take longer than the tests do.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: check lint test driver driver-windows package lock

check: lint test

lint: build/venv/.installed
	$(BIN)/ruff format --config pyproject.toml --check . $(TEMPLATE)
	$(BIN)/ruff check --config pyproject.toml . $(TEMPLATE)
	$(BIN)/mypy src driver $(TEMPLATE)/src

test: build/venv/.installed
	$(BIN)/python -m pytest -q
	tests/other-versions $(UV) $(BIN)/python $(VERSIONS)

driver: build/driver build/driver-async

build/driver build/driver-async: build/venv/.installed
	printf '#!/bin/sh\nPYTHONDONTWRITEBYTECODE= PYTHONPATH="%s" exec "%s" "%s" %s\n' \
		"$(CURDIR)/src" "$(CURDIR)/$(BIN)/python" "$(CURDIR)/driver/driver.py" $(@F) >$@
	chmod +x $@

driver-windows: $(WINDOWS)/.installed
	mkdir -p build
	printf '#!/bin/sh\nPYTHONDONTWRITEBYTECODE= PYTHONPATH="Z:%s" exec wine "%s" "Z:%s"\n' \
		"$(CURDIR)/src" "$(WINDOWS)/python.exe" "$(CURDIR)/driver/driver.py" >build/$@
	chmod +x build/$@

$(WINDOWS)/.installed: | $(UV)
	rm -rf $(WINDOWS)
	micromamba create -q -y -p $(WINDOWS) --platform win-64 --override-channels -c conda-forge python=3.13
	$(UV) pip install -q --python $(PYTHON) --target $(WINDOWS)/Lib/site-packages --only-binary :all: \
		--python-platform x86_64-pc-windows-msvc --python-version 3.13 -r requirements-test.txt
	touch $@

package: build/venv/.installed
	$(BIN)/hatchling build --directory ../../dist

lock: $(UV)
	for set in test tools; do \
		$(UV) pip compile -q --universal --python-version 3.9 --no-header --no-annotate \
			requirements-$$set.in -o requirements-$$set.txt || exit; \
	done

$(UV):
	$(PYTHON) -m pip install -q --root-user-action=ignore --target build/uv uv==0.14.1

build/venv/.installed: requirements-test.txt requirements-tools.txt | $(UV)
	$(UV) venv -q --clear --python "$$($(PYTHON) -c 'import sys; print(sys.executable)')" build/venv
	$(UV) pip install -q --python $(BIN)/python -r requirements-test.txt -r requirements-tools.txt
	touch $@
