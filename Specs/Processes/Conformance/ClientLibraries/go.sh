#!/usr/bin/env bash
# Runs 'go' with etcd's client on its path. The first call unpacks Debian's packages into .cache, which needs no root.
set -euo pipefail
cache=$(cd "$(dirname "$0")/../../../.." && pwd)/.cache/go

if [ ! -d "$cache/usr" ]; then
  mkdir -p "$cache/debs"
  (
    cd "$cache/debs"

    # With an empty status, apt also lists the dependencies that are installed.
    apt-get install --simulate --no-install-recommends -o Dir::State::status=/dev/null golang-go golang-etcd-server-dev |
      awk '/^Inst golang/ { print $2 }' | xargs apt-get download -qq
    for package in *.deb; do dpkg-deb --extract "$package" .; done
  ) >&2
  mv "$cache/debs/usr" "$cache/usr"
  rm -r "$cache/debs"
fi

export GOROOT=$cache/usr/lib/go GOPATH=$cache/usr/share/gocode GOCACHE=$cache/build GO111MODULE=off CGO_ENABLED=0
exec "$GOROOT/bin/go" "$@"
