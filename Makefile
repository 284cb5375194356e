# make build | test | test-slow | test-client | test-ecosystem | demo | install | wheel | dist | deb | bench | bench-client | lint | format | test-asan | test-tsan | fuzz | soak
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

# How long the soak test runs in each of its two configurations, in minutes.
SOAK_MINUTES ?= 10

# The DuckDB that tests, benchmarks and the demo attach: a release of scripts/clients/, unless DUCKDB names a shell.
# Likewise, the tests of Python use that release's module, unless DUCKDB_PYTHON names a Python that has another.
# For example: make test DUCKDB=/path/to/duckdb DUCKDB_PYTHON=/path/to/python
DEFAULT_CLIENT := 1.5.5
OLDEST_CLIENT := 1.5.2
CLIENT ?= $(DEFAULT_CLIENT)
installed_client = $(CURDIR)/build/third_party/client-$(1)/duckdb
CLIENT_SHELL := $(if $(DUCKDB),$(abspath $(shell command -v "$(DUCKDB)")),$(call installed_client,$(CLIENT)))
CLIENT_PYTHON := $(if $(DUCKDB_PYTHON),$(abspath $(shell command -v "$(DUCKDB_PYTHON)")),$(dir $(call installed_client,$(CLIENT)))python)
CLIENT_PROGRAMS := DUCKDB="$(CLIENT_SHELL)" DUCKDB_PYTHON="$(CLIENT_PYTHON)"
WITH_CLIENT := AWS_EC2_METADATA_DISABLED=true VARVE="$(CURDIR)/build/release/bin/varve" $(CLIENT_PROGRAMS)

.PHONY: build programs install wheel dist deb test test-slow test-client test-ecosystem test-asan test-tsan fuzz soak demo bench bench-client lint format
.PHONY: build-packages packaging-packages packages pyiceberg ducklakepy wheel-tools test-packages
.PHONY: client client-python duckdb-module quick-start-clients
# Prerequisites run in order: apt takes one caller at a time, and a client that cannot be installed ends a target early.
.NOTPARALLEL:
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

client:
ifeq ($(DUCKDB),)
	@scripts/install_client.sh $(CLIENT)
else
	@test -x "$(CLIENT_SHELL)" || { \
	  echo "DUCKDB=$(DUCKDB) is no program: name a DuckDB shell with the ducklake and postgres extensions," \
	    "or leave DUCKDB out" >&2; exit 2; }
endif

quick-start-clients:
	@scripts/install_client.sh $(DEFAULT_CLIENT)
	@scripts/install_client.sh $(OLDEST_CLIENT)

client-python:
ifeq ($(DUCKDB_PYTHON),)
	@scripts/install_client.sh $(CLIENT)
else
	@"$(CLIENT_PYTHON)" -c 'import duckdb; duckdb.connect().execute("LOAD ducklake; LOAD postgres")' || { \
	  echo "DUCKDB_PYTHON=$(DUCKDB_PYTHON) does not work: name a Python whose module duckdb has the ducklake and" \
	    "postgres extensions, or leave DUCKDB_PYTHON out" >&2; exit 2; }
endif

# The module of DuckDB 2.0.1 alone, for those tests of the Python package that need no extension.
duckdb-module: packages
	@scripts/install_python_packages.sh duckdb-2.0.1 --only-binary=:all: --requirement=scripts/clients/modules/2.0.1.txt

PYICEBERG_PACKAGES := pyiceberg==0.12.0 pyarrow==27.0.0 pydantic==2.14.4
pyiceberg: packages
	@scripts/install_python_packages.sh pyiceberg $(PYICEBERG_PACKAGES)

# The one released writer of DuckLake 1.1.
DUCKLAKEPY_PACKAGES := ducklakepy==0.1.0.dev0 sqlalchemy==2.1.10 'psycopg[binary]==3.3.11' pyarrow==27.0.0 pydantic==2.14.4 numpy==2.4.6
ducklakepy: packages
	@scripts/install_python_packages.sh ducklakepy $(DUCKLAKEPY_PACKAGES)

wheel-tools: packages
	@scripts/install_python_packages.sh wheel-tools auditwheel==6.4.2 pytest==8.4.2 pandas==3.1.2 numpy==2.4.6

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

programs: build-packages
	$(call build,release,varve varve_shared)

install: programs
	@DESTDIR="$(DESTDIR)" scripts/install.sh build/release $(LIBDUCKDB) $(PREFIX)

# The Python package with the program, in build/ (docs/installation.md).
wheel: packaging-packages programs
	@/usr/bin/python3 -B python/backend/varve_wheel.py build/release build

# An archive that runs from any folder, in build/ (docs/installation.md).
dist: packaging-packages programs
	@scripts/make_dist.sh build/release build

# A package for this release of Debian, in build/.
deb: packaging-packages programs
	@scripts/make_deb.sh build/release $(LIBDUCKDB) build

test: client client-python quick-start-clients packages duckdb-module pyiceberg ducklakepy wheel-tools
	$(call build,release)
	@echo "== test"
	@JOBS=$(JOBS) $(CLIENT_PROGRAMS) scripts/run_tests.sh release --label-exclude slow; status=$$?; \
	  printf '%s\n' "== not run by make test" \
	    "make test-slow        the slowest tests with the model client and with PostgreSQL" \
	    "make test-client      the rest of tests/client, with more random histories and pairs" \
	    "make test-ecosystem   tests/ecosystem: other programs and other systems" \
	    "make test-asan        these tests under AddressSanitizer" \
	    "make test-tsan        these tests under ThreadSanitizer" \
	    "make fuzz             the fuzzers" \
	    "make soak             the long soak test"; \
	  exit $$status

test-slow: client packages
	$(call build,release)
	@echo "== test (slow)"
	@JOBS=$(JOBS) DUCKDB="$(CLIENT_SHELL)" scripts/run_tests.sh release --label-regex slow

# The modules of tests/client that make test does not run in full; with another client than the default, all.
# One module chooses its own client.
CLIENT_TESTS := $(filter-out oldest_client_test,$(sort $(basename $(notdir $(wildcard tests/client/*_test.py)))))
ifeq ($(CLIENT_SHELL),$(call installed_client,$(DEFAULT_CLIENT)))
CLIENT_TESTS := $(filter-out $(shell grep -x '[a-z0-9_]*' tests/client/core.txt),$(CLIENT_TESTS))
endif
test-client: client client-python quick-start-clients packages pyiceberg ducklakepy
	$(call build,release,varve varve_with_switches)
	@echo "== test (client)"
	@$(WITH_CLIENT) PYTHONPATH="$(CURDIR)/tests/client" /usr/bin/python3 -B -m unittest --verbose $(CLIENT_TESTS)

# Slow tests with other programs and other systems (tests/ecosystem/README.md).
test-ecosystem: client packages pyiceberg
	@test -x "$(POSTGRES)/pg_dump" || { \
	  echo "test-ecosystem needs PostgreSQL 18's programs: make test-ecosystem POSTGRES=/path/to/postgresql/bin" >&2; exit 2; }
	@scripts/install_packages.sh scripts/packages-ecosystem.txt
	@scripts/install_azurite.sh
	@scripts/install_dbt.sh
	@scripts/install_python_packages.sh loaders 'dlt[ducklake]==1.31.0' sqlmesh==0.236.4 psycopg2-binary==2.9.13 duckdb==1.5.5
	@scripts/install_python_packages.sh libraries 'ducklake-sdk[polars]==0.0.21' polars==2.2.0 polars-ducklake==0.2.1 \
	  'sqlalchemy[asyncio]==2.1.10' 'psycopg[binary]==3.3.11' psycopg2-binary==2.9.13 asyncpg==0.32.0
	@scripts/install_npm_package.sh chdb 3.4.0 chdb
	@scripts/install_conda_packages.sh trino --no-deps trino-server=434
	@scripts/install_python_packages.sh polars $(PYICEBERG_PACKAGES) polars==2.2.0
	@scripts/install_spark.sh
	$(call build,release,varve varve_shared objects_test)
	@echo "== test (ecosystem)"
	@$(WITH_CLIENT) POSTGRES="$(POSTGRES)" \
	  /usr/bin/python3 -B -m unittest discover --verbose --start-directory tests/ecosystem --pattern '$(TESTS)_test.py'
	@$(WITH_CLIENT) scripts/with_loopback_only.sh \
	  /usr/bin/python3 -B -m unittest discover --verbose --start-directory tests/ecosystem/iceberg --pattern '$(TESTS)_test.py'

test-asan: client packages ducklakepy
	$(call build,asan)
	@echo "== test (asan)"
	@JOBS=$(JOBS) DUCKDB="$(CLIENT_SHELL)" scripts/run_tests.sh asan

test-tsan: client packages ducklakepy
	$(call build,tsan)
	@echo "== test (tsan)"
	@VARVE_MODEL_THREADS=1 JOBS=$(JOBS) DUCKDB="$(CLIENT_SHELL)" $(NO_ASLR) scripts/run_tests.sh tsan

FUZZERS := columnar_file_fuzzer record_fuzzer protocol_fuzzer copy_reader_fuzzer statement_fuzzer
fuzz: packages
	$(call build,fuzz,$(FUZZERS))
	@for fuzzer in $(FUZZERS); do \
	  echo "== $$fuzzer"; \
	  mkdir -p build/fuzz/corpus/$$fuzzer; \
	  LSAN_OPTIONS=suppressions=tests/lsan.supp:print_suppressions=0 \
	    build/fuzz/bin/$$fuzzer -max_total_time=$(FUZZ_SECONDS) build/fuzz/corpus/$$fuzzer || exit 1; \
	done

soak: client packages pyiceberg
	$(call build,release,varve)
	@$(WITH_CLIENT) /usr/bin/python3 -B -m tests.soak.production --minutes=$(SOAK_MINUTES) --defaults
	@$(WITH_CLIENT) /usr/bin/python3 -B -m tests.soak.production --minutes=$(SOAK_MINUTES)

demo: client build-packages
	$(call build,release,varve)
	@$(WITH_CLIENT) scripts/demo.sh

bench: packages
	$(call build,release,varve_bench)
	@mkdir -p build/bench
	@build/release/bin/varve_bench --benchmark_filter='$(BENCH)' --benchmark_out=build/bench/figures.json --benchmark_out_format=json
	@! grep -q '"Compare/' build/bench/figures.json || bench/report.py build/bench/figures.json build/bench

# A real DuckDB on Varve and on PostgreSQL (docs/benchmarks.md).
bench-client: client packages
	@test -x "$(POSTGRES)/postgres" || { \
	  echo "bench-client needs PostgreSQL's programs: make bench-client POSTGRES=/path/to/postgresql/bin" >&2; exit 2; }
	$(call build,release,varve)
	@/usr/bin/python3 -B -m bench.client --varve="$(CURDIR)/build/release/bin/varve" --duckdb="$(CLIENT_SHELL)" \
	  --postgres="$(POSTGRES)" $(BENCH_FLAGS)

lint: packages
	$(call build,release,varve_generated)
	@scripts/lint.py --jobs=$(JOBS) $(FILES)

format: packages
	@git ls-files -z -- '*.h' '*.cc' '*.proto' | xargs -0 -r clang-format -i
