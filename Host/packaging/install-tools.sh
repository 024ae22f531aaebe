#!/usr/bin/env bash
# Installs what release.sh needs on Debian 12 for x64, besides the .NET SDK and micromamba. It needs root.
set -euo pipefail
helm=$(cd "$(dirname "$0")/../.." && pwd)/.cache/conda/kubernetes-helm-4
apt-get update -qq
apt-get install -y -qq --no-install-recommends git curl openssl gcc libc6-dev rpm umoci \
  gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user
[ -d "$helm/bin" ] || micromamba create -y -q -p "$helm" -c conda-forge kubernetes-helm=4
