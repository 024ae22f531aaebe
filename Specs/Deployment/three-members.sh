#!/usr/bin/env bash
# A smoke test of an installed program: three members with mutual TLS, a killed leader, a snapshot and a graceful stop.
#
#   Specs/Deployment/three-members.sh [EMULATOR...] /ABSOLUTE/PATH/actor-etcd
set -euo pipefail
fail() { echo "three-members.sh: $*" >&2; exit 1; }
(($# > 0)) || fail "usage: three-members.sh [EMULATOR...] /ABSOLUTE/PATH/actor-etcd"
program=("$@")

finish() {
  local status=$?
  jobs -p | xargs -r kill -9 2> /dev/null || true
  if ((status == 0)); then rm -r "$work"; else echo "three-members.sh: the logs are in $work" >&2; fi
}

work=$(mktemp -d)
trap finish EXIT
cd "$work"

# A loopback address of its own keeps the ports apart from other servers'. Connections to it still come from 127.0.0.1.
host=127.84.$((RANDOM % 256)).$((RANDOM % 254 + 1))
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=smoke -addext "subjectAltName=IP:$host,IP:127.0.0.1" \
  -keyout tls.key -out tls.crt 2> /dev/null
unset "${!ETCD@}"

# An emulated TLS handshake can take seconds on a busy machine.
echo 'akka.remote.etcd.handshake-timeout = 60s' > slow.conf

start() {
  "${program[@]}" --name "m$1" --initial-cluster "m1=https://$host:12380,m2=https://$host:22380,m3=https://$host:32380" \
    --listen-client-urls "https://$host:${1}2379" --advertise-client-urls "https://$host:${1}2379" \
    --listen-peer-urls "https://$host:${1}2380" --initial-advertise-peer-urls "https://$host:${1}2380" \
    --listen-metrics-urls "http://$host:${1}2381" --heartbeat-interval 500 --election-timeout 5000 --snapshot-count 10 \
    --hocon-file slow.conf --cert-file tls.crt --key-file tls.key --client-cert-auth --trusted-ca-file tls.crt \
    --peer-cert-file tls.crt --peer-key-file tls.key --peer-client-cert-auth --peer-trusted-ca-file tls.crt 2>> "m$1.log" &
  pids[$1]=$!
}

ctl() {
  "${program[@]}" ctl --endpoints "https://$host:${1}2379" --cacert tls.crt --cert tls.crt --key tls.key \
    --dial-timeout 60s --command-timeout 60s "${@:2}"
}

retry() {
  local deadline=$((SECONDS + 300)) running
  until "$@" > /dev/null; do
    for running in "${!pids[@]}"; do
      kill -0 "${pids[running]}" 2> /dev/null || fail "m$running has exited: $(tail -n 1 "m$running.log")"
    done
    ((SECONDS < deadline)) || fail "timed out: $*"
    sleep 1
  done
}

get() { curl --silent --fail --noproxy '*' --max-time 30 "http://$host:${1}2381/$2"; }

find_leader() {
  for leader in 1 2 3; do
    [[ $(get "$leader" metrics) != *$'\netcd_server_is_leader 1'* ]] || return 0
  done
  return 1
}

for member in 1 2 3; do start $member; done
for member in 1 2 3; do retry get $member readyz; done
for member in 1 2 3; do retry ctl $member put "key/$member" "$member"; done

retry find_leader
kill -9 "${pids[leader]}"
wait "${pids[leader]}" 2> /dev/null || true
unset 'pids[leader]'
for key in 4 5 6; do retry ctl $((leader % 3 + 1)) put "key/$key" "$key"; done
start "$leader"
retry get "$leader" readyz
for member in 1 2 3; do
  [ "$(ctl $member get --prefix key/ --print-value-only)" = "$(seq 6)" ] || fail "m$member lacks writes"
done

ctl 1 snapshot save backup.db > /dev/null
"${program[@]}" utl snapshot restore backup.db --data-dir restored > /dev/null
for member in 1 2 3; do
  kill "${pids[member]}"
  wait "${pids[member]}" || fail "m$member exited with $?"
done
echo "ok: three members kept every write across a failover"
