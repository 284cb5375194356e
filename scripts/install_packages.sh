#!/usr/bin/env bash
# Installs the Debian packages of scripts/packages.txt, or of another list, that are missing.
#
# Usage: install_packages.sh [--simulate | --list] [list [group...]]
#   --simulate: resolve them, but install nothing; --list: only print their names
#
# Versions are pinned on Debian 12 only. Other systems with apt get the versions that they offer, and on a system
# without apt, CMake says what is missing.
#
# A package counts as present when its installed upstream version is at least the pinned one, so nothing is
# ever downgraded; when all are present, apt and the network are not touched. If apt no longer offers a pinned
# version (a point release of Debian replaced it), the offered one of the same major version is taken
# instead, with a warning. A package listed without a version is taken in any version.
set -euo pipefail

simulate=() lists=false
if [[ ${1:-} == --simulate ]]; then
  simulate=(--simulate)
  shift
elif [[ ${1:-} == --list ]]; then
  lists=true
  shift
fi
list="${1:-$(dirname "$0")/packages.txt}"
groups=("${@:2}")

# "4:12.2.0-3" -> "4:12.2.0"
upstream() { echo "${1%-*}"; }
# "4:12.2.0-3" -> "12"
major() { local v="${1#*:}"; echo "${v%%[.+-]*}"; }
say() { echo "install_packages: $*" >&2; }

installed_version() {
  dpkg-query -W -f='${db:Status-Status} ${Version}' "$1" 2>/dev/null | sed -n 's/^installed //p' || true
}

# The lines of the chosen groups, or all.
listed() {
  awk -v groups=" ${groups[*]} " '
    /^\[/ { group = substr($0, 2, length($0) - 2) }
    /^[a-z0-9]/ && (groups == "  " || index(groups, " " group " "))' "$list"
}

# A name with one of Debian 12's versions in it -> the package that stands for the system's own version.
name_elsewhere() {
  case "$1" in
    clang-tidy-22) echo clang-tidy ;;
    libclang-rt-14-dev) echo libclang-rt-dev ;;
    openjdk-17-jdk-headless) echo default-jdk-headless ;;
    postgresql-15) echo postgresql ;;
    *) echo "$1" ;;
  esac
}

for group in "${groups[@]}"; do
  if ! grep -qxF "[$group]" "$list"; then
    say "$list has no group [$group]"
    exit 2
  fi
done
if ! command -v apt-get >/dev/null; then
  say "this system has no apt, so nothing is installed; $list names the Debian packages that are needed"
  exit 0
fi
# shellcheck source=/dev/null
system="$(. /etc/os-release && echo "$ID ${VERSION_ID:-}")"

missing=()
while IFS='=' read -r name pinned; do
  if [[ $system != "debian 12" ]]; then
    name="$(name_elsewhere "$name")" pinned=
  fi
  installed="$(installed_version "$name")"
  if [[ -z $installed ]] || dpkg --compare-versions "$(upstream "$installed")" lt "$(upstream "$pinned")"; then
    missing+=("$name=$pinned")
  fi
done < <(listed)

if ((${#missing[@]} == 0)); then
  exit 0
fi
if "$lists"; then
  echo "${missing[@]%%=*}"
  exit 0
fi
say "missing: ${missing[*]%=}"

as_root=()
if (($(id -u) != 0)); then
  if ! command -v sudo >/dev/null; then
    say "installing packages needs root or sudo; run this script as root once"
    exit 1
  fi
  as_root=(sudo)
fi
apt_get() {
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Use-Pty=0 "$@" </dev/null
}
# Reads stdin into a log file that is shown only if the installation fails.
log="$(mktemp)"
trap 'rm -f "$log"' EXIT
install() { apt_get install -y --no-install-recommends "${simulate[@]}" "$@" >"$log" 2>&1; }

apt_get update

exact=()
offered=()
for package in "${missing[@]}"; do
  name="${package%%=*}"
  pinned="${package#*=}"
  candidate="$(LC_ALL=C apt-cache policy "$name" | sed -n 's/^ *Candidate: //p')"
  if [[ -z $candidate || $candidate == "(none)" ]]; then
    say "apt does not offer $name on $system; install its equivalent, and build with CMake (CONTRIBUTING.md)"
    exit 1
  fi
  pinned="${pinned:-$candidate}"
  if [[ $(major "$candidate") != $(major "$pinned") ]]; then
    say "apt offers $name $candidate, expected major version $(major "$pinned") (pinned: $pinned)"
    exit 1
  fi
  offered+=("$name=$candidate")
  if apt-cache madison "$name" | awk '{print $3}' | grep -qxF "$pinned"; then
    exact+=("$name=$pinned")
  else
    say "warning: $name $pinned is no longer offered, taking $candidate"
    exact+=("$name=$candidate")
  fi
done

header_packages() { dpkg-query -W -f='${db:Status-Status} ${Package} ${Version}\n' | sed -n '/^installed .*-dev /p' | sort; }
headers_before="$(header_packages)"

if ! install "${exact[@]}"; then
  # A library that is already installed in a newer build refuses the older pinned -dev package.
  say "warning: the pinned versions do not fit what is installed, taking the offered ones: ${offered[*]}"
  if ! install "${offered[@]}"; then
    cat "$log" >&2
    say "apt-get install failed"
    exit 1
  fi
fi
# apt may have upgraded headers too. They keep their package's old dates, so Ninja would rebuild nothing, while Clang
# refuses what it has precompiled from the former ones.
if [[ -n $(comm -23 <(echo "$headers_before") <(header_packages)) ]]; then
  say "system headers were upgraded, so the next build starts over"
  rm -f "$(dirname "$0")"/../build/*/CMakeFiles/*.dir/cmake_pch.hxx.pch
fi
if ((${#simulate[@]} > 0)); then
  say "would install ${#missing[@]} packages"
else
  say "installed ${#missing[@]} packages"
fi
