#!/usr/bin/env bash
# Prints the path of promtool. Debian's package is only unpacked, because installing it would start a server.
set -euo pipefail
cache=$(cd "$(dirname "$0")/../.." && pwd)/.cache/prometheus
if [ -z "${PROMTOOL:-}" ] && [ ! -x "$cache/usr/bin/promtool" ]; then
  mkdir -p "$cache"
  cd "$cache"
  apt-get download -qq prometheus >&2 || { apt-get update -qq && apt-get download -qq prometheus; } >&2
  dpkg -x prometheus_*.deb .
fi
echo "${PROMTOOL:-$cache/usr/bin/promtool}"
