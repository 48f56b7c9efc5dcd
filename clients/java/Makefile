# Needs JDK 17 or newer. `check` needs JDK 25, Maven, to fetch its tools, openssl and unshare.
# `driver-windows` needs micromamba, to fetch a JDK for Windows.

VERSION := $(shell sed -n 's|^  <version>\(.*\)</version>|\1|p' pom.xml)
JAR     := build/cloudlicenses-$(VERSION).jar
SOURCES := build/cloudlicenses-$(VERSION)-sources.jar
MAVEN   := build/classes/META-INF/maven/com.cloudlicenses/cloudlicenses
CACHE   := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/cloudlicenses/java
TOOLS   := $(CACHE)/$(shell sha256sum tools.sha256 | cut -c -12)
WINDOWS := $(CACHE)/windows-17

MAIN   := $(shell find src/main -name '*.java')
TESTS  := $(shell find src/test -name '*.java')
DRIVER := $(shell find src/driver -name '*.java')
# All but the generated file.
WRITTEN := $(filter-out %/Refused.java,$(MAIN)) $(TESTS) $(DRIVER)

# These JVMs run for seconds: the optimizing compiler would only cost time.
QUICK := -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
JAVAC := javac $(QUICK:%=-J%) --release 17 -encoding UTF-8 -proc:none -Xlint:all -Werror
# A driver runs for less than a second, so little of it is worth compiling. The JVM's own log would
# go to standard output, between the answers.
BRIEF := $(QUICK) -XX:CompileThresholdScaling=10 -XX:-UsePerfData -Xlog:disable
DRIVE := java $(BRIEF) -cp "$(CURDIR)/build/conformance.jar:$(CURDIR)/$(JAR)"
# The classes that a driver loads, parsed and verified. Where a JVM can't write it, drivers do without.
ARCHIVE := build/conformance.jsa

.PHONY: check test format driver driver-windows package
.DELETE_ON_ERROR:

check: $(TOOLS)/verified test
	java $(QUICK) -jar $(TOOLS)/format.jar --dry-run --set-exit-if-changed $(WRITTEN)

test: build/tests.jar
	java $(QUICK) -cp $(TOOLS)/junit.jar:$(JAR):$< org.junit.platform.console.ConsoleLauncher execute \
		--scan-classpath $< --fail-if-no-tests --disable-banner --disable-ansi-colors --details=summary \
		--config=junit.jupiter.execution.timeout.default=90s

format: $(TOOLS)/verified
	java $(QUICK) -jar $(TOOLS)/format.jar --replace $(WRITTEN)

driver: build/driver

driver-windows: build/driver $(WINDOWS)/installed
	printf '#!/bin/sh\nexec wine %s\n' '"$(WINDOWS)/Library/lib/jvm/bin/java.exe" $(BRIEF) -cp "Z:$(CURDIR)/build/conformance.jar;Z:$(CURDIR)/$(JAR)" com.cloudlicenses.Driver' >build/$@
	chmod +x build/$@

package: $(JAR) $(SOURCES)
	mkdir -p ../../dist
	cp $^ ../../dist/

$(JAR): $(MAIN) pom.xml
	rm -rf build/classes
	$(JAVAC) -g -Xdoclint:all/protected --module-version $(VERSION) -d build/classes $(MAIN)
	mkdir -p $(MAVEN)
	cp pom.xml $(MAVEN)/
	printf 'groupId=com.cloudlicenses\nartifactId=cloudlicenses\nversion=$(VERSION)\n' >$(MAVEN)/pom.properties
	jar --create --file $@ -C build/classes .

$(SOURCES): $(MAIN)
	mkdir -p build
	jar --create --file $@ -C src/main .

build/tests.jar: $(TESTS) $(JAR) $(TOOLS)/verified
	rm -rf build/tests
	$(JAVAC) -cp $(TOOLS)/junit.jar:$(JAR) -d build/tests $(TESTS)
	jar --create --file $@ -C build/tests .

build/driver: $(DRIVER) $(JAR)
	rm -rf build/conformance
	$(JAVAC) -cp $(JAR) -d build/conformance $(DRIVER)
	jar --create --file build/conformance.jar -C build/conformance .
	rm -f $(ARCHIVE)
	-$(DRIVE) -XX:ArchiveClassesAtExit="$(CURDIR)/$(ARCHIVE)" com.cloudlicenses.Rehearsal >build/conformance/log
	printf '#!/bin/sh\nLC_ALL=C.UTF-8 exec %s\n' '$(DRIVE) -XX:SharedArchiveFile="$(CURDIR)/$(ARCHIVE)" com.cloudlicenses.Driver' >$@
	chmod +x $@

$(TOOLS)/verified:
	MAVEN_OPTS="$(QUICK) $$MAVEN_OPTS" mvn --batch-mode --quiet --file tools.xml dependency:copy \
		-DoutputDirectory=$(TOOLS) -DmarkersDirectory=$(TOOLS)
	cd $(TOOLS) && sha256sum --check --quiet $(CURDIR)/tools.sha256
	touch $@

$(WINDOWS)/installed:
	rm -rf $(WINDOWS)
	micromamba create --yes --quiet --prefix $(WINDOWS) --platform win-64 --override-channels --channel conda-forge openjdk=17
	touch $@
