#!/usr/bin/env bash
# Packs the client, and uses it outside the checkout: in a file-based program, and in a Native AOT service that must
# compile without a warning to less than 20 MB. Both run against ActorEtcd and against etcd.
#
# usage: Specs/Packed/run.sh PROGRAM [ETCD...]      # default: /usr/bin/etcd
set -euo pipefail
source "$(dirname "$0")/../build.sh"
: "${1:?usage: run.sh PROGRAM [ETCD...]}"
[ $# -gt 1 ] || set -- "$1" /usr/bin/etcd
mapfile -t servers < <(realpath -- "$@")
work=$(mktemp -d)
started=()
trap 'kill "${started[@]}" 2> /dev/null || true; wait; rm -rf "$work"' EXIT

fail() { echo "run.sh: $*" >&2; exit 1; }
free_url() { python3 -c 'import socket; print("http://%s:%d" % socket.create_server(("127.0.0.1", 0)).getsockname())'; }

# expect URL TEXT: waits for that response.
expect() {
  local end=$((SECONDS + 120))
  until [[ $(curl --silent --max-time 10 "$1") == *"$2"* ]]; do
    ((SECONDS < end)) || fail "$1 did not respond with '$2'"$'\n'"$(tail -n 20 "$work"/*.log)"
    sleep 0.2
  done
}

echo "packing the client"
compile pack "$root/Host/Api" -o "$work/feed" -p:PackageVersion=0.0.0-spec
cd "$work"
cp "$root"/Specs/Packed/{program,service}.cs .
echo '<configuration><packageSources><add key="packed" value="feed" /></packageSources></configuration>' > nuget.config

# This package stays out of the user's cache.
export NUGET_FALLBACK_PACKAGES=${NUGET_PACKAGES:-$HOME/.nuget/packages} NUGET_PACKAGES=$work/packages
export MSBUILDDISABLENODEREUSE=1

echo "compiling the program and the service"
compile build program.cs -o program
compile publish service.cs -o service -p:CppCompilerAndLinker=cc \
  -p:TreatWarningsAsErrors=true -p:TrimmerSingleWarn=false
mapfile -t others < <(grep -oP '^    "\K[^/"]+(?=/)' program/program.deps.json |
  grep -vE '^(program|ActorEtcd\.Client|Microsoft\.Extensions\..*)$' | sort -u)
bytes=$(stat -c %s service/service)
echo "the client brings ${others[*]}, and the service has $bytes bytes"
[[ ${#others[@]} -le 6 && ${others[*]} != *Akka* ]] || fail "the client may bring six packages, and no Akka.NET"
((bytes < 20000000)) || fail "the service must be smaller than 20 MB"

for server in "${servers[@]}"; do
  echo "running them against $server"
  url=$(free_url) peer=$(free_url) web=$(free_url)
  "$server" --name one --data-dir "$(mktemp -d -p .)/data" --listen-client-urls "$url" --advertise-client-urls "$url" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "one=$peer" &> server.log &
  started=($!)
  expect "$url/health" true
  dotnet program/program.dll "$url"
  service/service --urls "$web" --ConnectionStrings:etcd "$url" &> service.log &
  started+=($!)
  expect "$web/health" Healthy
  expect "$web/greeting" hello
  curl --silent --fail --request PUT "$web/greeting/welcome"
  expect "$web/greeting" welcome
  expect "$web/visit" '"count":2'
  expect "$web/leader" stocktaking
  kill "${started[1]}"
  wait "${started[1]}" || fail "the service did not stop cleanly"$'\n'"$(cat service.log)"
  kill "${started[0]}"
  wait
done
echo passed
