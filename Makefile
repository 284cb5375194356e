# make build | test | test-client | test-ecosystem | demo | install | dist | deb | bench | bench-client | lint | format | test-asan | test-tsan | fuzz | soak
#
# Each target does all it needs on a fresh Debian: packages, configuration, build, run.

JOBS ?= $(shell nproc)
# One status line on a terminal; only warnings and errors in a log.
NINJA_FLAGS := $(if $(MAKE_TERMOUT),,--quiet)
# ThreadSanitizer needs its memory map undisturbed by address randomisation.
NO_ASLR := $(shell setarch -R true 2>/dev/null && echo setarch -R)

PREFIX ?= /usr/local

# How long a fuzzer runs, in seconds.
FUZZ_SECONDS ?= 60

# Which benchmarks run: a regular expression.
BENCH ?= .

# Which files of tests/ecosystem run: a pattern, without _test.py.
TESTS ?= *

# How long the soak test runs, in minutes.
SOAK_MINUTES ?= 10

.PHONY: build install dist deb test test-client test-ecosystem test-asan test-tsan fuzz soak demo bench bench-client lint format
.PHONY: build-packages packaging-packages packages pyiceberg test-packages
.DEFAULT_GOAL := build

# What building the program needs, without the tools of tests and lint.
build-packages:
	@scripts/install_packages.sh scripts/packages.txt build
	@scripts/install_duckdb.sh

packaging-packages: build-packages
	@scripts/install_packages.sh scripts/packages.txt package

packages:
	@scripts/install_packages.sh
	@scripts/install_duckdb.sh

PYICEBERG_PACKAGES := python=3.13 pyiceberg=0.11 pyarrow
pyiceberg:
	@scripts/install_conda_packages.sh pyiceberg $(PYICEBERG_PACKAGES)

# Large optional dependencies of tests, which are skipped without them: an object store, drivers, a browser, PyIceberg.
test-packages: packages pyiceberg
	@scripts/install_packages.sh scripts/ceph_packages.txt
	@scripts/install_packages.sh scripts/packages-clients.txt
	@scripts/install_node_postgres.sh

# $(call configure,<preset>): quiet unless it fails.
define configure
	@mkdir -p build
	@echo "== configure ($(1))"
	@cmake --preset $(1) >build/configure-$(1).log 2>&1 </dev/null || { cat build/configure-$(1).log; exit 1; }
endef

# $(call build,<preset>[,<target>])
define build
	$(call configure,$(1))
	@echo "== build ($(1))"
	@cmake --build --preset $(1) $(if $(2),--target $(2)) -j $(JOBS) -- $(NINJA_FLAGS)
endef

build: build-packages
	$(call build,release)

LIBDUCKDB := build/third_party/duckdb/libduckdb.so

install: build-packages
	$(call build,release,varve varve_shared)
	@DESTDIR="$(DESTDIR)" scripts/install.sh build/release $(LIBDUCKDB) $(PREFIX)

# An archive that runs from any folder, in build/ (docs/installation.md).
dist: packaging-packages
	$(call build,release,varve varve_shared)
	@scripts/make_dist.sh build/release build

# A package for this release of Debian, in build/.
deb: packaging-packages
	$(call build,release,varve varve_shared)
	@scripts/make_deb.sh build/release $(LIBDUCKDB) build

test: packages
	$(call build,release)
	@echo "== test"
	@JOBS=$(JOBS) scripts/run_tests.sh release; status=$$?; \
	  printf '%s\n' "== not run by make test" \
	    "make test-client      tests/client: a real DuckDB, with the random histories" \
	    "make test-ecosystem   tests/ecosystem: other programs and other systems" \
	    "make test-asan        these tests under AddressSanitizer" \
	    "make test-tsan        these tests under ThreadSanitizer" \
	    "make fuzz             the fuzzers" \
	    "make soak             the long soak test"; \
	  exit $$status

# All tests that need a real DuckDB (tests/client/README.md).
test-client: packages pyiceberg
	@test -n "$(DUCKDB)" && command -v "$(DUCKDB)" >/dev/null || { \
	  echo "test-client needs a DuckDB shell with the ducklake and postgres extensions:" \
	    "make test-client DUCKDB=/path/to/duckdb" >&2; exit 2; }
	$(call build,release,varve varve_with_switches)
	@echo "== test (client)"
	@AWS_EC2_METADATA_DISABLED=true VARVE="$(CURDIR)/build/release/bin/varve" DUCKDB="$(DUCKDB)" \
	  python3 -B -m unittest discover --verbose --start-directory tests/client --pattern '*_test.py'

# Slow tests with other programs and other systems (tests/ecosystem/README.md).
test-ecosystem: packages
	@test -n "$(DUCKDB)" && command -v "$(DUCKDB)" >/dev/null && test -x "$(POSTGRES)/pg_dump" || { \
	  echo "test-ecosystem needs a DuckDB shell with the ducklake and postgres extensions, and PostgreSQL 18's programs:" \
	    "make test-ecosystem DUCKDB=/path/to/duckdb POSTGRES=/path/to/postgresql/bin" >&2; exit 2; }
	@scripts/install_packages.sh scripts/packages-ecosystem.txt
	@scripts/install_azurite.sh
	@scripts/install_npm_package.sh chdb 3.4.0 chdb
	@scripts/install_conda_packages.sh trino --no-deps trino-server=434
	@scripts/install_conda_packages.sh polars $(PYICEBERG_PACKAGES) polars=1.44
	$(call build,release,varve varve_shared objects_test)
	@echo "== test (ecosystem)"
	@AWS_EC2_METADATA_DISABLED=true VARVE="$(CURDIR)/build/release/bin/varve" DUCKDB="$(DUCKDB)" POSTGRES="$(POSTGRES)" \
	  /usr/bin/python3 -B -m unittest discover --verbose --start-directory tests/ecosystem --pattern '$(TESTS)_test.py'

test-asan: packages
	$(call build,asan)
	@echo "== test (asan)"
	@JOBS=$(JOBS) scripts/run_tests.sh asan

test-tsan: packages
	$(call build,tsan)
	@echo "== test (tsan)"
	@JOBS=$(JOBS) $(NO_ASLR) scripts/run_tests.sh tsan

FUZZERS := columnar_file_fuzzer record_fuzzer protocol_fuzzer copy_reader_fuzzer statement_fuzzer
fuzz: packages
	$(call build,fuzz,$(FUZZERS))
	@for fuzzer in $(FUZZERS); do \
	  echo "== $$fuzzer"; \
	  mkdir -p build/fuzz/corpus/$$fuzzer; \
	  LSAN_OPTIONS=suppressions=tests/lsan.supp:print_suppressions=0 \
	    build/fuzz/bin/$$fuzzer -max_total_time=$(FUZZ_SECONDS) build/fuzz/corpus/$$fuzzer || exit 1; \
	done

soak: packages
	$(call build,release,varve)
	@python3 tests/soak/soak.py --varve="$(CURDIR)/build/release/bin/varve" --minutes=$(SOAK_MINUTES)

demo: build-packages
	$(call build,release,varve)
	@VARVE="$(CURDIR)/build/release/bin/varve" scripts/demo.sh

bench: packages
	$(call build,release,varve_bench)
	@mkdir -p build/bench
	@build/release/bin/varve_bench --benchmark_filter='$(BENCH)' --benchmark_out=build/bench/figures.json --benchmark_out_format=json
	@! grep -q '"Compare/' build/bench/figures.json || bench/report.py build/bench/figures.json build/bench

# A real DuckDB on Varve and on PostgreSQL (docs/benchmarks.md).
bench-client: packages
	@test -n "$(DUCKDB)" && test -x "$(POSTGRES)/postgres" || { \
	  echo "bench-client needs a DuckDB shell with the ducklake and postgres extensions, and PostgreSQL's programs:" \
	    "make bench-client DUCKDB=/path/to/duckdb POSTGRES=/path/to/postgresql/bin" >&2; exit 2; }
	$(call build,release,varve)
	@/usr/bin/python3 -B -m bench.client --varve="$(CURDIR)/build/release/bin/varve" --duckdb="$(DUCKDB)" \
	  --postgres="$(POSTGRES)" $(BENCH_FLAGS)

lint: packages
	$(call build,release,varve_generated)
	@scripts/lint.py --jobs=$(JOBS) $(FILES)

format: packages
	@git ls-files -z -- '*.h' '*.cc' '*.proto' | xargs -0 -r clang-format -i
