"""Checks the licence notices of an unpacked package against its binaries and the compiler's record of the build."""

import re
import subprocess
import sysconfig
from pathlib import Path

# Their licences ask for no notice in a program that was compiled with them, or they are only in tests.
EXEMPT = re.compile(r"libc6-dev|linux-libc-dev|libstdc\+\+-\d+-dev|lib(gtest|gmock|benchmark)-dev")
# For each namespace duckdb_NAME in DuckDB's libraries, some words of that part's notice.
DUCKDB_PARTS = {
    "adbc": "Licensed to the Apache Software Foundation", "apache": "third_party/thrift", "brotli": "Brotli Authors",
    "fast_float": "third_party/fast_float", "fastpforlib": "third_party/fastpforlib", "fmt": "Victor Zverovich",
    "hll": "Salvatore Sanfilippo", "httplib": "Yuji Hirose", "jaro_winkler": "Max Bachmann",
    "libpgquery": "PostgreSQL Global Development", "lz4": "Yann Collet", "mbedtls": "Mbed TLS Contributors",
    "miniz": "Rich Geldreich", "moodycamel": "Cameron Desrochers", "nanoarrow": "Apache Software Foundation",
    "parquet": "third_party/parquet", "pdqsort": "Orson Peters", "re2": "The RE2 Authors",
    "ska_sort": "Malte Skarupke", "skiplistlib": "Paul Ross", "snappy": "third_party/snappy", "tdigest": "Ted Dunning",
    "vergesort": "Morwenn", "yyjson": "YaoYuan", "zstd": "Meta Platforms"}
# ICU, jemalloc, FSST, utf8proc, PCG, ALP and a hash function have no such namespace.
OTHER_DUCKDB_PARTS = ("Unicode, Inc.", "Jason Evans", "FSU Jena", "Jan Behrens", "Melissa O'Neill", "Azim Afroozeh",
                      "Martin Ankerl")


def owners_of(paths):
    """dpkg knows a library under /lib or under /usr/lib."""
    owners = {path.removeprefix("/usr"): file.stem.split(":")[0] for file in Path("/var/lib/dpkg/info").glob("*.list")
              for path in file.read_text(errors="replace").splitlines()}
    return {owners[str(path).removeprefix("/usr")] for path in paths}


def check_notices(test, prefix, build, text=None):
    """`text` is what must have the notices, by default all files of share/doc/varve/licenses."""
    text = text or "".join(file.read_text() for file in prefix.glob("share/doc/varve/licenses/*") if file.is_file())
    headers = re.findall(rb"/usr/include/[\w+./-]+\.(?:hpp|h)\b", (build / ".ninja_deps").read_bytes())
    duckdb = set(prefix.glob("lib/varve/libduckdb*"))
    system = Path("/usr/lib", sysconfig.get_config_var("MULTIARCH"))
    files = [Path(header.decode()) for header in headers]
    files += [system / file.name for file in set(prefix.glob("lib/varve/*")) - duckdb]
    packages = {name for name in owners_of(file.resolve() for file in files) if not EXEMPT.fullmatch(name)}
    test.assertLessEqual({"librocksdb-dev", "libabsl-dev", "libasio-dev"}, packages)
    for package in packages:
        test.assertTrue(Path("/usr/share/doc", package, "copyright").read_text() in text, f"no notice of {package}")
    for source in subprocess.check_output(["dpkg-query", "-W", "-f=${source:Package}=${source:Version}\n", *packages],
                                          text=True).split():
        test.assertTrue(f"apt-get source {source} " in text, f"no source of {source}")

    symbols = {name for file in duckdb for name in re.findall(rb"\0_ZN(\d+)(duckdb_\w{,20})", file.read_bytes())}
    parts = {name[len("duckdb_"):int(length)].decode() for length, name in symbols}
    test.assertEqual(parts, set(DUCKDB_PARTS))
    for words in *DUCKDB_PARTS.values(), *OTHER_DUCKDB_PARTS:
        test.assertTrue(words in text, f"no notice with {words}")
    test.assertFalse("extension/tpch" in text, "the library does not have this extension, whose terms are not free")
