#!/usr/bin/env bash
# Measures continuous backup against its goals, with a directory and with an S3 server on loopback, and prints a Markdown table.
# Every case gets fresh directories and free loopback ports; only processes started here are stopped.
set -euo pipefail
export LC_ALL=C

usage() {
    cat <<'USAGE'
usage: backup.sh [options]
  --quick          a small fraction of the load: shows that it works, not how fast it is
  --only REGEX     only these cases: loss throughput idle restore recover
  --targets LIST   comma-separated: dir, s3 (dir,s3)
  --trials N       times that the cluster is destroyed under load, per target (3)
  --total N        puts of a throughput run, from 1,000 clients to 3 members (200000)
  --rounds N       throughput runs per target, of which the median is shown (3)
  --idle SECONDS   how long an idle cluster is observed (10)
  --keys N         keys of 8+256 bytes to restore (1000000)
  --megabytes N    data to recover, in values of 1,000 bytes (1000); needs twelve times that on disk
  --encrypt        with a key file
  --ours PATH      a published actor-etcd; without it, one is published first
  --etcd PATH      the etcd to compare with (etcd)
  --etcdctl PATH   the tool that restores its snapshots (etcdctl)
  --rclone PATH    the S3 server (rclone)
Values are random and compress by half. Needs python3.
USAGE
}

quick=0 only=. targets=dir,s3 trials= total= rounds= idle= keys= megabytes= encrypt=0 ours= etcd=etcd etcdctl=etcdctl rclone=rclone
while [ $# -gt 0 ]; do
    case $1 in
        --quick) quick=1 ;;
        --encrypt) encrypt=1 ;;
        --only|--targets|--trials|--total|--rounds|--idle|--keys|--megabytes|--ours|--etcd|--etcdctl|--rclone) printf -v "${1#--}" %s "$2"; shift ;;
        -h|--help) usage; exit 0 ;;
        *) usage >&2; exit 1 ;;
    esac
    shift
done
if [ "$quick" = 1 ]; then
    : "${trials:=1}" "${total:=2000}" "${rounds:=1}" "${idle:=1}" "${keys:=2000}" "${megabytes:=1}"
else
    : "${trials:=3}" "${total:=200000}" "${rounds:=3}" "${idle:=10}" "${keys:=1000000}" "${megabytes:=1000}"
fi
IFS=, read -ra kinds <<<"$targets"

repo=$(cd "$(dirname "$0")/../.." && pwd)
work=$(mktemp -d "${TMPDIR:-/tmp}/backup.XXXXXX")
declare -a members=() clients=() services=()

stop() { # PIDS
    [ $# = 0 ] || { kill -KILL "$@" || true; wait "$@" || true; } 2>/dev/null
}
trap 'stop "${members[@]}" "${clients[@]}" "${services[@]}"; rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

if [ -z "$ours" ]; then
    echo "publishing ..." >&2
    dotnet publish "$repo/Host" -c Release -o "$work/bin" --nologo -v quiet >&2
    ours=$work/bin/actor-etcd
fi

declare -a key=()
if [ "$encrypt" = 1 ]; then
    head -c 32 /dev/urandom | base64 >"$work/key"
    key=(--backup-key-file "$work/key")
fi

is_listening() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

next_port=${ACTOR_ETCD_SPECS_FIRST_PORT:-$((11000 + ($$ * 37) % 18000))}
free_port() { # sets $port
    while next_port=$((next_port + 1)); is_listening "$next_port"; do :; done
    port=$next_port
}

await() { # WHAT COMMAND...
    local what=$1 deadline=$((SECONDS + 120))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$deadline" ] || { echo "timed out waiting for $what" >&2; tail -n 20 "$work"/*.log >&2; exit 1; }
        sleep 0.1
    done
}

quietly() { # COMMAND...: its output is shown only if it fails
    "$@" >"$work/output" 2>&1 || { echo "$* failed:" >&2; cat "$work/output" >&2; exit 1; }
}

# With an explicit endpoint and credentials, the SDK contacts nothing else.
unset "${!AWS_@}"
export AWS_ACCESS_KEY_ID=benchmark AWS_SECRET_ACCESS_KEY=benchmark-secret AWS_EC2_METADATA_DISABLED=true
if [[ $targets == *s3* ]]; then
    mkdir -p "$work/s3/bucket"
    free_port
    s3_port=$port
    "$rclone" serve s3 "$work/s3" --addr "127.0.0.1:$s3_port" --auth-key "$AWS_ACCESS_KEY_ID,$AWS_SECRET_ACCESS_KEY" \
        --config /dev/null --cache-dir "$work/rclone" >"$work/s3.log" 2>&1 &
    services+=($!)
    await "the S3 server" is_listening "$s3_port"
fi

# --- clusters ------------------------------------------------------------------------------------------------

runs=0
new_cluster() { # TARGET MEMBERS: sets url, backup, client_ports, peer_ports, cluster, endpoints
    local i
    runs=$((runs + 1))
    case $1 in
        none) url= ;;
        dir) url=file://$work/dir/$runs ;;
        s3) url="s3://bucket/$runs?endpoint=http://127.0.0.1:$s3_port&region=us-east-1" ;;
        *) usage >&2; exit 1 ;;
    esac
    backup=() client_ports=() peer_ports=() cluster='' endpoints=''
    [ -z "$url" ] || backup=(--backup-url "$url" "${key[@]}")
    for ((i = 0; i < $2; i++)); do
        free_port; client_ports+=("$port"); endpoints+="${endpoints:+,}127.0.0.1:$port"
        free_port; peer_ports+=("$port"); cluster+="${cluster:+,}n$i=http://127.0.0.1:$port"
    done
}

identity_of() { # INDEX: sets identity, the flags that a server shares with its restore
    identity=(--name "n$1" --data-dir "$work/data/n$1" --initial-advertise-peer-urls "http://127.0.0.1:${peer_ports[$1]}" --initial-cluster "$cluster")
}

start() { # PROGRAM FLAGS...
    local i
    for i in "${!client_ports[@]}"; do
        identity_of "$i"
        "$@" "${identity[@]}" --log-level error --quota-backend-bytes 8589934592 --listen-peer-urls "http://127.0.0.1:${peer_ports[i]}" \
            --listen-client-urls "http://127.0.0.1:${client_ports[i]}" --advertise-client-urls "http://127.0.0.1:${client_ports[i]}" \
            >"$work/n$i.log" 2>&1 &
        members+=($!)
    done
    quietly "$ours" bench ready --endpoints "$endpoints" --timeout 300
}

destroy() {
    stop "${members[@]}"
    members=()
    rm -rf "$work/data"
}

metric() { # NAME: the sum over the members
    python3 - "$1" "${client_ports[@]}" <<'PYTHON'
import http.client, sys
total = 0
for port in sys.argv[2:]:
    member = http.client.HTTPConnection("127.0.0.1", int(port))
    member.request("GET", "/metrics")
    [value] = [line.split()[1] for line in member.getresponse().read().decode().splitlines() if line.startswith(sys.argv[1] + " ")]
    total += float(value)
print(int(total))
PYTHON
}

revision() { "$ours" ctl --endpoints "$endpoints" --command-timeout 60s get none -w fields | awk '$1 == "\"Revision\"" { print $3 }'; }

has_archived() { [ "$(metric actor_etcd_backup_revision)" -ge "$1" ]; }

await_backup() { await "the backup" has_archived "$(revision)"; }

# A leader change during the first upload can leave a second, empty timeline.
newest_timeline() {
    "$ours" utl backup list "$url" "${key[@]}" -w json | python3 -c 'import json, sys; print(json.load(sys.stdin)["timelines"][0]["id"])'
}

put() { "$ours" bench put --endpoints "$endpoints" --conns 100 --clients 1000 --val-size 256 --random-values --sequential-keys "$@"; }

row() { printf '| %-54s | %-6s | %14s | %-14s |\n' "$@"; }

since() { awk -v from="$1" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.2f", to - from }'; }

# --- acknowledged writes that are lost with all members and disks ---------------------------------------------

# Beside the load, one client notes when each of its writes was acknowledged, and at which revision.
write_and_note() {
    exec python3 -u -c '
import http.client, json, sys, time
member = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]))
while True:
    member.request("POST", "/v3/kv/put", json.dumps({"key": "bm90ZQ==", "value": "eA=="}))
    response = json.load(member.getresponse())
    if "header" in response:
        print(response["header"]["revision"], time.monotonic())
    time.sleep(0.01)' "${client_ports[0]}" >"$work/acknowledged" 2>/dev/null
}

loss() {
    local kind trial restored
    for kind in "${kinds[@]}"; do
        for ((trial = 0; trial < trials; trial++)); do
            new_cluster "$kind" 3
            start "$ours" "${backup[@]}"
            await_backup
            "$ours" bench put --endpoints "$endpoints" --conns 10 --clients 100 --val-size 256 --random-values --key-space-size 100000 --total 100000000 --rate 5000 >/dev/null 2>&1 &
            clients=($!)
            : >"$work/acknowledged"
            write_and_note &
            clients+=($!)
            await "the first write" test -s "$work/acknowledged"

            # At a random phase of the uploads.
            sleep "3.$((RANDOM % 10))$((RANDOM % 10))"
            destroy
            stop "${clients[@]}"
            clients=()
            quietly "$ours" utl backup restore "$url" "${key[@]}" --timeline "$(newest_timeline)" --data-dir "$work/data/restored"
            restored=$(sed -En 's/^restored .* revision ([0-9]+) at .*/\1/p' "$work/output")
            rm -rf "$work/data"

            # From the last acknowledgement that survived to the last one at all, which errs on the long side.
            awk -v restored="${restored:?}" 'NR == 1 || $1 <= restored { kept = $2 } { last = $2 } END { printf "%.2f\n", last - kept }' \
                "$work/acknowledged" >>"$work/loss.$kind"
        done
        row "Seconds of acknowledged writes lost, worst of $trials" "$kind" "$(sort -n "$work/loss.$kind" | tail -1)" "at most 2"
    done
}

# --- put throughput ------------------------------------------------------------------------------------------

median() { sort -n "$1" | awk '{ line[NR] = $1 } END { printf "%.0f", line[int((NR + 1) / 2)] }'; }

throughput() {
    local round kind without with
    for ((round = 0; round < rounds; round++)); do
        for kind in none "${kinds[@]}"; do
            new_cluster "$kind" 3
            start "$ours" "${backup[@]}"
            quietly put --total "$total" --warmup $((total / 5)) --key-space-size 100000
            awk '$1 == "requests_per_second:" { print $2 }' "$work/output" >>"$work/rate.$kind"

            # Throughput that was bought with a gap would not count.
            if [ "$kind" != none ]; then
                await_backup
                metric actor_etcd_backup_gaps_total >>"$work/gaps.$kind"
            fi
            destroy
        done
    done
    without=$(median "$work/rate.none")
    row "Puts per second, 3 members, 1,000 clients" none "$without" ""
    for kind in "${kinds[@]}"; do
        with=$(median "$work/rate.$kind")
        row "Puts per second, 3 members, 1,000 clients" "$kind" "$with" ""
        row "Share of the put throughput lost, %" "$kind" "$(awk -v a="$with" -v b="$without" 'BEGIN { printf "%.1f", 100 * (b - a) / b }')" "at most 10"
        row "Gaps in the backup under that load" "$kind" "$(sort -n "$work/gaps.$kind" | tail -1)" 0
    done
}

# --- requests while idle -------------------------------------------------------------------------------------

idle() {
    local kind before
    for kind in "${kinds[@]}"; do
        new_cluster "$kind" 3
        start "$ours" "${backup[@]}"
        quietly "$ours" ctl --endpoints "$endpoints" --command-timeout 60s put key value
        await_backup

        # The followers look at the archive once after an election.
        sleep 4
        before=$(metric actor_etcd_backup_requests_total)
        sleep "$idle"
        row "Requests to the target in $idle idle seconds" "$kind" $(($(metric actor_etcd_backup_requests_total) - before)) 0
        destroy
    done
}

# --- restore -------------------------------------------------------------------------------------------------

timed_restore() { # TOOL TARGET SERVER COMMAND...
    local tool=$1 target=$2 server=$3 begun restored found goal="at most etcd's"
    shift 3
    [ "$target" != file ] || goal=
    identity_of 0
    sync
    begun=$EPOCHREALTIME
    quietly "$@" "${identity[@]}"
    restored=$(since "$begun")
    start "$server"
    row "Seconds to restore $keys keys, $tool" "$target" "$restored" "$goal"
    row "Seconds until they are served, $tool" "$target" "$(since "$begun")" ""
    found=$("$ours" ctl --endpoints "$endpoints" --command-timeout 60s get '' --prefix --count-only -w fields | awk '$1 == "\"Count\"" { print $3 }')
    [ "$found" = "$keys" ] || { echo "$tool restored $found keys" >&2; exit 1; }
    destroy
}

restore() {
    local kind
    for kind in "${kinds[@]}"; do
        new_cluster "$kind" 1
        start "$ours" "${backup[@]}"
        quietly put --total "$keys" --key-space-size "$keys"
        await_backup
        [ -e "$work/snapshot.db" ] || quietly "$ours" ctl --endpoints "$endpoints" snapshot save "$work/snapshot.db"
        destroy
        timed_restore ActorEtcd "$kind" "$ours" "$ours" utl backup restore "$url" "${key[@]}"
    done
    timed_restore etcd file "$etcd" env ETCDCTL_API=3 "$etcdctl" snapshot restore "$work/snapshot.db"
}

# --- choosing among sources, against restoring one -----------------------------------------------------------

timed_recovery() { # WHAT GOAL ARGUMENTS...
    local begun
    sync
    begun=$EPOCHREALTIME
    quietly "$ours" "${@:3}" --data-dir "$work/recovered"
    row "Seconds for $megabytes MB, $1" "${kinds[0]}" "$(since "$begun")" "$2"
    rm -r "$work/recovered"
}

recover() {
    local count=$((megabytes * 1000))
    new_cluster "${kinds[0]}" 3
    start "$ours" "${backup[@]}"
    quietly put --total "$count" --key-space-size "$count" --val-size 1000
    await_backup
    stop "${members[@]}"
    members=()
    timed_recovery "restore of a directory" "" utl snapshot restore "$work/data/n0"
    timed_recovery "restore of the backup" "" utl backup restore "$url" "${key[@]}" --timeline "$(newest_timeline)"
    timed_recovery "recover from a directory" "a little more" recover --yes --from "$work/data/n0"
    timed_recovery "recover from two and the backup" "a little more" \
        recover --yes --from "$work/data/n0" --from "$work/data/n1" --from "$url" "${key[@]}"
    destroy
}

row Case Target Result Goal
echo '|--------------------------------------------------------|--------|---------------:|----------------|'
for name in loss throughput idle restore recover; do
    [[ ! $name =~ $only ]] || "$name"
done
