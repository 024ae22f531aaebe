#!/usr/bin/env bash
# Prints the directory of the oldest supported glibc, and installs it from conda-forge if necessary.
#
#   Host/packaging/sysroot.sh x86_64|aarch64
set -euo pipefail
machine=${1:?usage: sysroot.sh x86_64|aarch64}
prefix=$(cd "$(dirname "$0")/../.." && pwd)/.cache/conda/sysroot-$machine
sysroot=$prefix/$machine-conda-linux-gnu/sysroot
[ -d "$sysroot" ] || micromamba create -y -q -p "$prefix" -c conda-forge "sysroot_linux-${machine#x86_}=2.17" >&2
echo "$sysroot"
