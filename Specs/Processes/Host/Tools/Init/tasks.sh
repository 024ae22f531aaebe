#!/bin/bash
# Does a task of init with the commands that it prints. Each host has a network namespace, and only an IPv6 address.
# Usage, in a directory that has the programs in bin: tasks.sh TASK
set -Eeuo pipefail
(($$ == 1)) || exec unshare -rnmp --kill-child --mount-proc "$0" "$@"
stand_ins=$(cd "$(dirname "$0")/../../../../Repo/Runbooks/host" && pwd)
PATH=$PWD/bin:$stand_ins:$PATH:/usr/sbin
mkdir work && mount -t tmpfs tmpfs work && cd work
export HOSTS=$PWD/hosts HOSTS_HAVE_ADDRESSES=1 no_proxy='*'
unset "${!ETCD@}"
exec 3>&2
trap 'echo "failed at lines $LINENO ${BASH_LINENO[*]}: $BASH_COMMAND" >&3' ERR
trap '(($? == 0)) || tail -n 15 printed "$HOSTS"/*/log >&3 || true' EXIT

printf '%s\n' '127.0.0.1 localhost' 'fd00::1 db1.test lb.test' 'fd00::2 db_2' '127.0.1.1 own' > names
echo 'hosts: files' > resolvers
mount --bind names /etc/hosts
mount --bind resolvers /etc/nsswitch.conf
mount -t tmpfs tmpfs /run
printf '%s\n' 'link set lo up' 'link add name br0 up type bridge' 'addr add fd00::99/64 dev br0 nodad' | ip -b -
for n in 1 2 3 4; do
  ip netns add fd00::$n
  ip link add name veth$n up master br0 type veth peer name eth0 netns fd00::$n
  printf '%s\n' 'link set lo up' 'link set eth0 up' "addr add fd00::$n/64 dev eth0 nodad" | ip -n fd00::$n -b -
done

ssh() {
  local address
  [[ " ${down:-} " != *" ${1#root@} "* ]] || return 255
  echo "Welcome to ${1#root@}" >&2
  address=$(awk -v host="${1#root@}" '$2 == host { host = $1 } END { print host }' /etc/hosts)
  nsenter --net="/run/netns/$address" "$stand_ins/ssh" "$@"
}
etcdctl() { command etcdctl --dial-timeout 60s --command-timeout 60s "$@"; }
retry() { local end=$((SECONDS + 120)); until "$@"; do ((SECONDS < end)) || return; sleep 0.5; done; }
crash() { ssh "root@$1" systemctl kill --signal=KILL any; }
init() { echo "== $SECONDS s: init $*"; actor-etcd init "$@" --out "${out:-cluster}" > printed; }

# Runs the printed commands of the steps with these numbers. Text without steps is number 0.
follow() {
  local step commands
  for step; do
    commands=$(awk -v wanted="$step" '/^[0-9]+\. / { at = $1 + 0 } at == wanted && sub(/^    /, "")' printed |
      sed -E 's/etcdctl (member (add|remove)|standby status|endpoint health)/retry &/' | grep .)
    eval "$commands" <<< $'secret\nsecret'
  done
}

# A request on a new connection, with the files of the folder $1.
https() { curl -gsS -m 60 --cacert "$1/ca.pem" --cert "$1/client.pem" --key "$1/client-key.pem" "https://$2" "${@:3}"; }
admits() { https "$1" "$2:2379/version" | grep -q etcdserver; }
as() (. "$1/env" && ETCDCTL_ENDPOINTS=${at:-$ETCDCTL_ENDPOINTS} etcdctl "${@:2}")

# The key of the folder $1 is refused by these hosts, which admit root's.
locked_out() {
  cp cluster/admin/ca.pem "$1"
  for host in "${@:2}"; do
    retry admits cluster/admin "$host"
    if admits "$1" "$host"; then return 1; fi
  done
}

proxy_refuses() { ! https "$1" own:23790/health && https cluster/admin own:23790/health; }

# Calls the peer port of the first host from the second, with the key of the folder $1.
as_peer() {
  nsenter --net=/run/netns/fd00::2 curl -fsS -m 60 --cacert cluster/m1/peer-ca.pem --cert "$1/peer.pem" \
    --key "$1/peer-key.pem" https://db1.test:2380/version
}

log_in() {
  https "$1" "$2:2379/v3/auth/authenticate" -d "{\"name\":\"web\",\"password\":\"$(< "$1/password")\"}" |
    grep -oP '"token":"\K[^"]+'
}
json_put() { https "$1" "$2:2379/v3/kv/put" -d '{"key":"L3dlYi9r"}' -H "Authorization: $3" | grep '"revision"'; }

three=(db1.test db_2 '[fd00::3]')
deploy() { actor-etcd init "$@" --out cluster > printed; follow 1 2 3; }
deploy_three() { deploy --member m1=DB1.Test. --member m2=db_2 --member 'mü=[FD00:0::0003]'; }
add_web() { init client web --password-login; follow 0; }

clients() {
  deploy --member m1=db1.test
  add_web
  cp -r cluster/clients/web leaked
  cp -r cluster/admin laptop
  if admits leaked lb.test; then return 1; fi
  init renew --san LB.test. --san m1=fd00::1; follow 0
  json_put cluster/clients/web lb.test "$(log_in leaked '[fd00::1]')"

  init proxy proxy=own
  (cd cluster/clients/proxy && cp ../../../printed . && follow 0) &
  at=https://own:23790 retry as leaked put /web/k proxied

  cp -r cluster outdated
  cp -r cluster colleague
  out=colleague init client root
  admits colleague/clients/root db1.test
  init revoke client web; follow 1 2 4
  locked_out leaked db1.test
  admits laptop db1.test
  init revoke root; follow 1
  locked_out laptop db1.test
  locked_out leaked db1.test
  locked_out colleague/clients/root db1.test
  retry proxy_refuses leaked
  add_web
  as cluster/clients/web get /web/k | grep -x proxied

  out=outdated init renew
  if follow 0; then return 1; fi
  out=outdated init standby dr --member 's1=[fd00::4]'
  if follow 2; then return 1; fi
  rm -r outdated/dr
  out=outdated init revoke proxy proxy
  if follow 1; then return 1; fi
  locked_out laptop db1.test
  cat hosts/db1.test/etc/ledger.txt >> outdated/ca/ledger.txt
  out=outdated init revoke proxy proxy; follow 1
  for folder in laptop leaked cluster/clients/proxy; do locked_out $folder db1.test; done
}

# After the steps $2 of the task $1, the hosts refuse the task $3 of an earlier copy of the folder.
outdates() {
  cp -r cluster earlier
  init $1; follow $2
  (out=earlier init $3 && ! follow 1)
  rm -r earlier
}

# Copies of the folder from before a renewal and a rotation.
outdated() {
  deploy --member m1=db1.test
  for copy in revoking joining rotating; do cp -r cluster $copy; done
  init renew; follow 0
  out=revoking init revoke root
  if follow 1; then return 1; fi
  out=joining init member m2=db_2
  if follow 1; then return 1; fi
  if etcdctl member list | grep db_2; then return 1; fi
  for phase in trust issue; do init rotate $phase; follow 1; done
  outdates 'rotate retire' 1 'rotate issue'
  out=rotating init rotate trust
  if follow 1; then return 1; fi
  locked_out joining/admin db1.test

  cat hosts/db1.test/etc/ledger.txt >> rotating/ca/ledger.txt
  if out=rotating init rotate trust; then return 1; fi
  sed -i /authority/d hosts/db1.test/etc/ledger.txt rotating/ca/ledger.txt
  for phase in trust issue retire; do out=rotating init rotate $phase; follow 1; done
  admits rotating/admin db1.test
}

# Hosts that are down during a revocation, or whose settings are put back.
missed() {
  deploy_three
  init standby dr --member 's1=[fd00::4]'; follow 1 2 3 4
  cp -r cluster/admin laptop
  cp -r cluster earlier
  cp -r hosts/db_2/etc settings
  crash db_2
  crash fd00::4
  init revoke root
  down='db_2 fd00::4' follow 1 || true
  for host in db_2 fd00::4; do ssh root@$host systemctl restart actor-etcd; done
  locked_out laptop "${three[@]}" '[fd00::4]'

  cp cluster/admin/* earlier/admin
  out=earlier init replace m2=db_2
  if follow 1; then return 1; fi
  retry as cluster/admin member list | grep ', m2,'

  for host in db1.test db_2 fd00::3; do crash $host; done
  cp settings/* hosts/db_2/etc
  : > hosts/db_2/log
  ssh root@db_2 systemctl restart actor-etcd
  locked_out laptop db_2
  retry grep 'cannot ask any member for revocations' hosts/db_2/log
}

# A member that was down meets one that still runs with a revoked key.
returning() {
  deploy_three
  local revoked log=hosts/fd00::3/log
  revoked=$(etcdctl member list | grep ', m2,' | cut -d , -f 1)
  crash fd00::3
  init revoke member m2
  down='db_2 fd00::3' follow 2 || true
  : > $log
  ssh root@fd00::3 systemctl restart actor-etcd
  retry grep 'ready to serve client requests' $log
  retry grep 'certificate revoked (OU=m2)' $log
  if grep "peer became active.*$revoked" $log; then return 1; fi
}

# A standalone dashboard, of a member whose client URL is only for gRPC.
dashboard() {
  init --member m1=db1.test
  echo 'ETCD_LISTEN_CLIENT_HTTP_URLS="https://[::]:2381"' >> cluster/m1/etcd.conf
  follow 1
  init proxy viewer=own
  cp -r cluster/clients/viewer viewer
  cp -r cluster/admin laptop
  init revoke root; follow 1
  retry https cluster/admin db1.test:2379/version
  (cd viewer && actor-etcd dashboard --endpoints https://db1.test:2379 --listen-addr 127.0.1.1:23800 --cacert ca.pem \
    --cert client.pem --key client-key.pem --cert-file server.pem --key-file server-key.pem --trusted-ca-file ca.pem) &
  retry https cluster/admin own:23800/
  is_refused() { ! https laptop own:23800/ && https cluster/admin own:23800/; }
  retry is_refused
}

# Writes at each member without a retry, with whichever files the application has at that moment.
load() {
  local token host
  token=$(log_in application db1.test)
  until [ -e stop ]; do
    for host in "${three[@]}"; do json_put "$(readlink application)" "$host" "$token" >> writes; done
  done
}

# The same over gRPC, as root: 300 puts a second, on new connections after each 600.
grpc_load() {
  local files
  until [ -e stop ]; do
    files=$(readlink application)/admin
    actor-etcd bench put --endpoints "$ETCDCTL_ENDPOINTS" --conns 3 --clients 12 --rate 300 --total 600 \
      --cacert "$files/ca.pem" --cert "$files/client.pem" --key "$files/client-key.pem" > round
    if grep -F 'error[' round; then return 1; fi
    echo >> rounds
  done
}
has_lines() { (($(wc -l < "$1") >= $2)); }
await_lines() { retry has_lines "$1" $(($(wc -l < "$1") + $2)); }
await_writes() { await_lines writes 4; await_lines rounds 2; }
hand_out() { cp -r cluster/clients/web "$1"; cp -r cluster/admin "$1"; ln -s "$1" link; mv -T link application; }

rotation() {
  deploy_three
  add_web
  cp -r cluster/admin laptop
  cp -r cluster/m2 stolen
  as_peer stolen
  hand_out before
  touch writes rounds
  load &
  local writer=$!
  grpc_load &
  local grpc_writer=$!
  for phase in trust issue retire; do
    init rotate $phase; follow 1; await_writes
    hand_out $phase; await_writes
  done
  touch stop
  wait $writer
  wait $grpc_writer
  echo "$(wc -l < writes) JSON writes, and $(($(wc -l < rounds) * 600)) over gRPC"
  locked_out laptop "${three[@]}"
  if as_peer stolen; then return 1; fi
  follow 2
  retry etcdctl endpoint health
}

members() {
  deploy_three
  etcdctl put k v
  cp -r cluster/m2 stolen
  init renew; follow 0
  as_peer stolen
  init revoke member m2; follow 1 2 3
  as_peer cluster/m2
  if as_peer stolen; then return 1; fi
  retry etcdctl endpoint health

  cp cluster/m2/* stolen
  crash db_2
  (cd hosts/db1.test/etc && mv etcd.conf linked.conf && ln -s linked.conf etcd.conf)
  init replace 'm2=[fd00::4]'; follow 1 2 3 4 5
  at='https://[fd00::4]:2379' retry as cluster/admin get k | grep -x v
  follow 1
  etcdctl member list | grep -F 'm2, https://[fd00::4]:2380'
  grep -F 'm2=https://[fd00::4]:2380' hosts/db1.test/etc/linked.conf
  if as_peer stolen; then return 1; fi

  crash fd00::4
  rm -r cluster/m* hosts/fd00::4
  init replace 'm2=[fd00::4]' --member m1=db1.test --member 'mü=[fd00::3]'; follow 1 2 3 4 5
  follow 1
  etcdctl member list | grep -F 'm2, https://[fd00::4]:2380'
  init renew; follow 0
  retry etcdctl endpoint health
  at='https://[fd00::4]:2379' retry as cluster/admin get k | grep -x v
}

# At an unchanged address, the list of members cannot tell the old member from the new.
unmoved() {
  deploy_three
  local old
  old=$(etcdctl member list | grep ', m2,' | cut -d , -f 1)
  crash db_2
  rm -r hosts/db_2
  init replace m2=typo
  mv printed mistyped
  init replace m2=db_2
  cp -r cluster copy
  down=db_2 follow 1
  if etcdctl member list | grep "$old"; then return 1; fi
  follow 2 3 4 5
  down=db_2 follow 1
  rm -r cluster
  mv copy cluster
  mv mistyped printed; follow 1
  etcdctl member list | grep ', m2,'

  # A member that still runs is the old one again once its keys are revoked.
  init replace 'm2=[fd00::4]'; follow 1
  if etcdctl member list | grep ', m2,'; then return 1; fi
}

# The quorum needs the old member, so the cluster refuses its removal.
needed() {
  deploy_three
  crash db1.test
  cp hosts/fd00::3/etc/peer-revoked.crl before
  init replace 'm2=[fd00::4]'
  (retry() { "$@"; }; down=db1.test follow 1 2) || true
  (retry() { "$@"; }; down=db1.test follow 1 3) || true
  if etcdctl member list | grep -F fd00::4; then return 1; fi
  retry etcdctl member list | grep ', m2,'
  cmp before hosts/fd00::3/etc/peer-revoked.crl

  # The operator meant the dead member, and takes the printed way back.
  init replace m2=db_2
  init renew
  down=db1.test follow 0 || true
  init replace 'm1=[fd00::4]'; follow 1 2 3 4 5 6
  retry etcdctl endpoint health
}

# A host is lost for good during a rotation, and the operator goes on to the last phase all the same.
gone() {
  deploy_three
  init rotate trust; follow 1
  crash db_2
  for phase in issue retire; do
    init rotate $phase
    if down=db_2 follow 1; then return 1; fi
  done
  mv cluster/m2 lost
  init rotate retire; follow 1
  init replace 'm2=[fd00::4]'; follow 1 2 3 4 5 6
  retry etcdctl endpoint health
  if as_peer lost; then return 1; fi
}

unstarted() {
  deploy --member m1=db1.test
  init member m2=db_2
  etcdctl member add m2 --learner --peer-urls https://db_2:2380
  init replace 'm2=[fd00::4]'; follow 1 1
  [ "$(etcdctl member list | cut -d , -f 3)" = ' m1' ]
}

standby() {
  deploy --member m1=db1.test
  add_web
  cp -r cluster/admin laptop
  outdates 'standby dr --member s1=[fd00::4]' '1 2 3 4' 'revoke root'
  admits laptop '[fd00::4]'
  init revoke root; follow 1 2
  locked_out laptop db1.test '[fd00::4]'
  for phase in trust issue retire; do init rotate $phase; follow 1; done
  ssh root@db1.test systemctl restart actor-etcd
  retry as cluster/clients/web put /web/k rotated
  is_copied() { etcdctl get /web/k | grep -x rotated; }
  retry is_copied

  crash db1.test
  etcdctl standby promote --force <<< yes
  json_put cluster/clients/web '[fd00::4]' "$(log_in cluster/clients/web '[fd00::4]')"
}

# All on one machine, whose own name leads to loopback.
loopback() {
  init --member m1=OWN. --member m2=LocalHost.:2479 --member 'm3=[0::1]:2579' --member 'm4=[::ffff:127.0.0.4]:2679'
  for name in m1 m2 m3 m4; do
    "$stand_ins/ssh" $name "cp '$PWD'/cluster/$name/* etc && systemctl restart actor-etcd"
  done
  . cluster/admin/env
  retry etcdctl endpoint health
  if grep 'rejected connection on peer.*\(x509\|DNSNames\)' hosts/*/log; then return 1; fi
}

wildcards() {
  actor-etcd --listen-client-urls 'http://0.0.0.0:1,http://0.0.0.0:2,http://[::1]:2' --audit-log audit \
    --listen-peer-urls 'http://0.0.0.0:3,http://[::]:4,http://0.0.0.0:5,http://[::]:5' \
    --advertise-client-urls http://localhost:1 --initial-advertise-peer-urls http://localhost:3 2> printed &
  actor-etcd gateway start --endpoints 127.0.0.1:1 --listen-addr 0.0.0.0:6 &
  for url in http://{127.0.0.1,'[::1]'}:{1..6}/version; do retry curl -gfs -m 60 "$url"; done
  retry curl -fs 127.0.0.1:1/v3/kv/put -d '{"key":"aw=="}'
  retry grep '"127\.0\.0\.1:' audit
}

"$1"
echo "== $SECONDS s: done"
