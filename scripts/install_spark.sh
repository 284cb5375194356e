#!/usr/bin/env bash
# Installs Spark from PyPI, and Iceberg's runtime for it from Maven Central, into build/third_party/spark.
set -euo pipefail
cd "$(dirname "$0")/.."

runtime=iceberg-spark-runtime-4.1_2.13
version=1.12.0
sha256=3123c3798af642dd537230923548e013ef41cc28b6626e5225808cf5670a0f82
jars="$PWD/build/third_party/spark/packages/pyspark/jars"

scripts/install_python_packages.sh spark pyspark==4.1.4
if [[ ! -f "$jars/$runtime-$version.jar" ]]; then
  mvn --batch-mode --quiet -Dmaven.repo.local=build/third_party/spark/maven dependency:copy \
    -Dartifact="org.apache.iceberg:$runtime:$version" -DoutputDirectory="$jars" </dev/null
fi
sha256sum --check --quiet <<<"$sha256  $jars/$runtime-$version.jar"
