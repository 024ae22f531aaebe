#!/usr/bin/env bash
# Measures the events per second of 100 persistent actors: the plug-in on an embedded node, on ActorEtcd and on etcd, and
# Akka.Persistence.Sql on PostgreSQL. Each store is one node on loopback with its default settings, so each commit waits for an fsync.
#
# usage: journals.sh [SECONDS]   warm up for SECONDS, then measure for as long (4)
# Needs etcd and PostgreSQL (Debian: etcd-server, postgresql). NO_BUILD=1 uses the last build; ACTOR_ETCD_BINARY selects a published server.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
seconds=${1:-4}
ours=${ACTOR_ETCD_BINARY:-$root/Host/bin/Release/net10.0/actor-etcd}
postgres=$(dirname "$(find /usr/lib/postgresql -name initdb | sort -V | tail -n 1)")
[ -x "$postgres/initdb" ] || { echo "PostgreSQL was not found in /usr/lib/postgresql: apt install postgresql" >&2; exit 1; }

if [ -z "${NO_BUILD:-}" ]; then
    [ -n "${ACTOR_ETCD_BINARY:-}" ] || dotnet build "$root/Host" -c Release --nologo -v quiet >&2
    dotnet build "$root/Specs/Benchmarks/Journals" -c Release --nologo -v quiet >&2
fi

work=$(mktemp -d)
server=
stop() { [ -z "$server" ] || { kill "$server"; wait "$server"; } 2>/dev/null || true; server=; }
trap 'stop; rm -rf "$work"' EXIT

free_port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
measure() { dotnet "$root/Specs/Benchmarks/Journals/bin/Release/net10.0/Journals.dll" "$1" "$seconds" "$2"; }
plugin='akka.persistence.journal.plugin = akka.persistence.journal.etcd'

remote() {
    local client=http://127.0.0.1:$(free_port) peer=http://127.0.0.1:$(free_port)
    "$2" --data-dir "$(mktemp -d -p "$work")" --listen-client-urls "$client" --advertise-client-urls "$client" --listen-peer-urls "$peer" \
        --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer" >"$work/server.log" 2>&1 &
    server=$!
    measure "$1" "$plugin, akka.etcd.endpoints = \"$client\""
    stop
}

echo "| Journal | Events/s | Mean latency, ms |"
echo "|---|--:|--:|"
measure "This plug-in, embedded" "$plugin, akka.etcd.data-directory = \"$work/embedded\""
remote "This plug-in, remote ActorEtcd" "$ours"
remote "This plug-in, remote etcd" etcd

# PostgreSQL refuses to run as root.
mkdir "$work/postgres"
owner=()
if [ "$(id -u)" = 0 ]; then
    chmod 711 "$work"
    chown postgres "$work/postgres"
    owner=(setpriv --reuid postgres --regid postgres --clear-groups)
fi
port=$(free_port)
cd "$work"
"${owner[@]}" "$postgres/initdb" -D postgres -U bench --auth trust --no-sync >server.log
"${owner[@]}" "$postgres/postgres" -D postgres -h 127.0.0.1 -p "$port" -k '' >server.log 2>&1 &
server=$!
until "$postgres/pg_isready" -q -h 127.0.0.1 -p "$port"; do kill -0 "$server" && sleep 0.1 || { cat server.log >&2; exit 1; }; done
measure "Akka.Persistence.Sql, PostgreSQL" "akka.persistence.journal { plugin = akka.persistence.journal.sql, sql {
    connection-string = \"Host=127.0.0.1;Port=$port;Username=bench;Database=postgres\", provider-name = PostgreSQL, auto-initialize = true } }"
