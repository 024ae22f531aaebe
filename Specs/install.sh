#!/usr/bin/env bash
# Installs the programs that './test.sh --all', the model and long.sh drive, from Debian's packages and npm.
# It needs root or sudo only if one is missing.
# The specs start their own servers and never use the packages' services.
set -euo pipefail
cd "$(dirname "$0")/.."

packages=()
needs() {
  local file=$1
  shift
  [ -e "$file" ] || command -v "$file" >/dev/null || packages+=("$@")
}

needs /usr/bin/etcd etcd-server
needs /usr/bin/etcdctl etcd-client
needs strace strace
needs spin spin
needs shellcheck shellcheck
needs /usr/bin/pg_ctlcluster postgresql

# The C compiler links the published program, and builds the model's checker and the disk fault injector.
needs cc gcc
needs /usr/include/stdlib.h libc6-dev

# Client libraries, the dashboard's browser, the shells that complete commands, and the checker of the systemd unit.
needs /usr/lib/python3/dist-packages/etcd3gw python3-etcd3gw
needs /usr/bin/chromium-headless-shell chromium-headless-shell
needs zsh zsh
needs fish fish
needs /usr/bin/systemd-analyze systemd

# The long runs cut members off in a network namespace.
needs /usr/sbin/nft nftables
needs /usr/sbin/ip iproute2
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/bin/patroni patroni python3-etcd
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/lib/rabbitmq/bin/rabbitmq-server rabbitmq-server
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/sbin/haproxy haproxy
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/sbin/nginx nginx
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/lib/python3/dist-packages/yaml python3-yaml
[ -z "${ACTOR_ETCD_SPECS_LONG:-}" ] || needs /usr/lib/python3/dist-packages/grpc python3-grpcio

as_root() { if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi; }

# A registry can fail for a moment.
retry() { "$@" || { sleep 5 && "$@"; } || { sleep 30 && "$@"; }; }

if [ ${#packages[@]} -gt 0 ]; then
  if ! command -v apt-get >/dev/null || ! as_root true; then
    echo "install.sh: run this on Debian as root or as a user with sudo, or install the equivalents of: ${packages[*]}" >&2
    exit 1
  fi

  # A temporary policy keeps the packages from starting a service on etcd's default port.
  policy=/usr/sbin/policy-rc.d
  if [ ! -e "$policy" ]; then
    trap 'as_root rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' | as_root tee "$policy" >/dev/null
    as_root chmod +x "$policy"
  fi

  echo "installing ${packages[*]}"
  retry as_root apt-get update -qq
  retry as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
fi

if [ ! -d .cache/go/usr ]; then
  echo "unpacking Go and etcd's client into .cache"
  go=Specs/Processes/Conformance/ClientLibraries/go.sh
  "$go" version || { retry as_root apt-get update -qq && retry "$go" version; }
fi

# Debian's Node.js is too old.
node_major=$(node -p 'parseInt(process.versions.node)' 2> /dev/null || echo 0)
if [ "$node_major" -lt "$(cat .node-version)" ]; then
  echo "install.sh: install Node.js $(cat .node-version) or later from https://nodejs.org, and put it on the PATH" >&2
  exit 1
fi

if [ ! -d .cache/npm/node_modules/etcd3 ]; then
  echo "installing npm's etcd3 into .cache"
  retry timeout 120 npm install --prefix .cache/npm --no-save --no-audit --no-fund --ignore-scripts --loglevel=error etcd3@1.1.2 >/dev/null
fi
