#!/usr/bin/env bash
# Runs three-members.sh on the linux-arm64 archive under qemu-user, on Debian for x64.
# It needs root only to install the emulator and the cross-compiler.
#
#   Specs/Deployment/arm64.sh [ARCHIVE]      # default: build the archive; SHA256SUMS must be beside it
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
fail() { echo "arm64.sh: $*" >&2; exit 1; }

prepare() {
  if ! command -v qemu-aarch64 > /dev/null || ! command -v aarch64-linux-gnu-gcc > /dev/null; then
    [ "$(id -u)" -eq 0 ] || fail "run as root, or install qemu-user, gcc-aarch64-linux-gnu and libc6-dev-arm64-cross"
    apt-get update -qq
    apt-get install -y -qq --no-install-recommends qemu-user gcc-aarch64-linux-gnu libc6-dev-arm64-cross > /dev/null
  fi

  # Package lists of its own keep this machine's architectures unchanged.
  if [ ! -d "$libraries/usr/lib/aarch64-linux-gnu" ]; then
    mkdir -p "$libraries/lists/partial"
    local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User=root
      -o "Dir::State::Lists=$libraries/lists" -o "Dir::Cache=$libraries" -o Dir::State::status=/dev/null)
    (cd "$libraries" && "${apt[@]}" update && "${apt[@]}" download libssl3 && dpkg -x libssl3*.deb .)
  fi
}

libraries=$root/.cache/arm64-libraries
prepare
if (($# == 0)); then
  rm -rf "$root/.cache/arm64"
  "$root/Host/packaging/archives.sh" "$root/.cache/arm64" linux-arm64
  set -- "$root"/.cache/arm64/*.tar.gz
fi

(cd "$(dirname "$1")" && sha256sum --check --ignore-missing --quiet SHA256SUMS)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -xf "$1" -C "$work" --strip-components=1
program=(qemu-aarch64 -L /usr/aarch64-linux-gnu -E "LD_LIBRARY_PATH=$libraries/usr/lib/aarch64-linux-gnu" "$work/etcd")
"${program[@]}" --version | grep linux-arm64
"$root/Specs/Deployment/three-members.sh" "${program[@]}"
