# The tests that run.sh starts in the guest, with its files in /mnt.
[ "$(uname -n)" = guest ] || { echo "parts.sh deletes this machine's etcd data; use run.sh" >&2; exit 1; }
set -Eeuo pipefail
trap 'echo "failed in line $LINENO: $BASH_COMMAND"' ERR
trap 'if (($? == 0)); then echo "guest: passed"; else logs | cut -c-400; echo "guest: failed"; fi' EXIT
. /mnt/hosts.sh
export HOME=/root DEBIAN_FRONTEND=noninteractive SYSTEMD_PAGER= TERM=dumb
cd
ln -sf /mnt/actor-etcd* .

logs() { journalctl -n 40 --no-pager; tail /var/log/pods/*/*/*.log 2> /dev/null || true; }
expect() { [ "$1" = "$2" ] || { echo "expected '$1', got '$2'"; false; }; }
fails() { ! "$@"; }
slow=(--dial-timeout 120s --command-timeout 120s)
etcdctl() {
  # A flag conflicts with its variable, and a command may set either.
  if [ -z "${ETCDCTL_COMMAND_TIMEOUT:-}" ]; then set -- "${slow[@]}" "$@"; fi
  command etcdctl "$@"
}
value() { etcdctl get "$1" --print-value-only; }
service() { systemd-run --quiet --collect --service-type=notify --unit "$1" "${@:2}"; }
apt() { apt-get -qq -y -o Dpkg::Use-Pty=0 "$@"; }

retry() {
  local deadline=$((SECONDS + 300))
  until "$@"; do
    ((SECONDS < deadline))
    sleep 2
  done
}

# Prints code block number $3 below the heading $2 of the page $1.
block() {
  awk -v heading="$2" -v wanted="$3" '
    /^ *```/ { inside = !inside; if (inside && found) count++; next }
    !inside && /^#/ { sub(/^#+ /, ""); found = $0 == heading }
    inside && found && count == wanted' "/mnt/$1.md" | grep .
}

# Runs those blocks.
page() {
  local number commands
  for number in "${@:3}"; do
    commands=$(block "$1" "$2" "$number")
    eval "$commands"
  done
}

# Runs the init command below the heading $1 of the page $2, and then the commands that it prints.
follow_init() {
  page "${2:-deploy}" "$1" 1 > printed
  sed -n 's/actor-etcd dashboard/service dashboard &/; s/etcdctl member add/retry &/; s/^    //p' printed > steps
  . ./steps <<< $'secret\nsecret'
}

# Runs the recover command in block $2 below the heading $1, and then the commands that it prints.
follow_recover() {
  page restore "$1" "$2" <<< yes | tee printed

  # Emulated members can take longer to start than the printed check waits.
  sed -n 's/etcdctl endpoint health/retry &/; s/^    //p' printed > steps
  . ./steps
  expect '' "$(find /hosts/*/etc ! -user root -o -perm /022 -o -type f -perm /007; find /hosts/*/data ! -user etcd)"
}

lose_hosts() {
  for host; do
    systemctl stop "host-$host"
    rm -r "/hosts/$host"/{data,etc}/*
  done
}

wipe() {
  [ ! -e /usr/lib/systemd/system/actor-etcd.service ] || systemctl stop actor-etcd
  rm -rf /var/lib/etcd/*
}

install_deb() {
  [ -e /usr/bin/actor-etcd ] || page install Packages 1
  wipe
  cp /usr/share/actor-etcd/etcd.conf /etc/etcd
}

part_deb() {
  printf '%s\n' ETCD_QUOTA_BACKEND_BYTES=123456789 'DAEMON_ARGS="--listen-metrics-urls http://127.0.0.1:2381"' >> /etc/default/etcd
  systemctl enable --now etcd
  etcdctl put from etcd
  page migration 'Replace a packaged etcd' 1 2

  # A purge script that deletes the data in an unknown way stops the installation.
  local postrm=/var/lib/dpkg/info/etcd-server.postrm
  echo '[ "$1" != purge ] || rm -fr "/var/lib/etcd"' >> $postrm
  fails apt install --purge ./actor-etcd_*.deb
  test -d /var/lib/etcd/default/member
  sed -i '$d' $postrm

  apt install --purge ./actor-etcd_*.deb
  dpkg --purge etcd-server
  fails systemctl is-active actor-etcd
  page migration 'Replace a packaged etcd' 3
  expect etcd "$(value from)"
  curl -fs 127.0.0.1:2381/metrics | grep -x 'etcd_server_quota_backend_bytes 123456789'

  # A recovery on Debian's settings, which have another data directory and no peer URL.
  etcdctl snapshot save backup.db
  etcdctl del from
  systemctl stop actor-etcd
  mv /var/lib/etcd/default{,.old}
  install -o etcd backup.db /var/lib/etcd
  runuser -u etcd -- actor-etcd recover --from /var/lib/etcd/backup.db --data-dir /var/lib/etcd/default --yes \
    --name guest --initial-cluster guest=http://localhost:2380
  systemctl start actor-etcd

  apt purge actor-etcd
  fails systemctl is-active actor-etcd
  page install Packages 1 2
  expect etcd "$(value from)"

  apt purge actor-etcd
  rm -r /etc/etcd /var/lib/etcd
  userdel etcd
  page install Packages 1
  fails systemctl is-enabled actor-etcd
  page install Packages 2
  test -d /var/lib/etcd/member
  bash -c '. /usr/share/bash-completion/completions/etcdctl && complete -p etcdctl'
}

part_rpm() {
  dpkg --purge actor-etcd etcd-server etcd-client
  rm -rf /etc/etcd /var/lib/etcd
  install -D <(echo ETCD_DATA_DIR=/var/lib/etcd/former) /etc/etcd/etcd.conf.rpmsave
  rpm --install --nodeps actor-etcd-*.rpm
  fails systemctl is-active actor-etcd
  page install Packages 2
  rpm --reinstall --nodeps actor-etcd-*.rpm
  systemctl is-active actor-etcd
  rpm --erase actor-etcd
  fails systemctl is-active actor-etcd
  test -d /var/lib/etcd/former/member
  cmp /etc/etcd/etcd.conf{,.rpmsave}
}

part_services() {
  install_deb
  systemctl start actor-etcd
  service gateway actor-etcd gateway start --endpoints 127.0.0.1:2379 --listen-addr 127.0.0.1:3001
  service grpc-proxy actor-etcd grpc-proxy start --endpoints 127.0.0.1:2379 --listen-addr 127.0.0.1:3002
  service v2-proxy actor-etcd --proxy on --initial-cluster default=http://localhost:2380 --listen-client-urls http://127.0.0.1:3003
  etcdctl --endpoints 127.0.0.1:3001,127.0.0.1:3002 endpoint health
  ETCDCTL_API=2 command etcdctl --timeout 60s --total-timeout 60s --no-sync --endpoints http://127.0.0.1:3003 set k v
  systemctl stop gateway grpc-proxy v2-proxy actor-etcd
}

as_app() (. cluster/clients/app/env && etcdctl "$@")
pids() { systemctl show --property MainPID --value host-10.0.0.{1,2,3} | grep . | sort; }
served_certificate() { curl -fs --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" https://10.0.0.2:2379/metrics | grep '"cert-file"'; }

form_cluster() {
  install_deb
  for host in 10.0.0.{1..4}; do add_host "$host"; done
  follow_init 'Form the cluster'
  page deploy 'Form the cluster' 2
}

remove_hosts() {
  systemctl disable --now host-10.0.0.{1..4}
  rm -r /hosts cluster
  unset "${!ETCD@}"
}

part_cluster() {
  local before
  form_cluster
  expect world "$(value hello)"
  curl -s -H 'Dashboard-Request: 1' --json '{"name":"root","password":"secret"}' 127.0.0.1:23800/dashboard/v3/auth/authenticate |
    grep -c '"token"'
  systemctl stop dashboard
  journalctl --unit 'host-*' | fails grep 'has no effect'

  # Another cluster's folders must not replace these keys, and the service's account must be unable to.
  actor-etcd init --member m1=10.0.0.1 --out other | sed -n '/^2\./q; s/^    //p' > steps
  fails . ./steps
  diff -r cluster/m1 /hosts/10.0.0.1/etc
  expect '' "$(find /hosts/*/etc ! -user root -o -perm /022 -o -type f -perm /007)"

  follow_init 'Add an application'
  as_app put /app/k v
  fails as_app get hello
  local peer=(curl -fs --interface 10.0.0.2 --cacert cluster/m1/peer-ca.pem https://10.0.0.1:2380/version)
  "${peer[@]}" --cert cluster/m2/peer.pem --key cluster/m2/peer-key.pem
  fails "${peer[@]}" --cert cluster/m2/server.pem --key cluster/m2/server-key.pem

  before=$(served_certificate)
  follow_init 'Renew the certificates' certificates
  served_certificate | grep -vF "$before"
  expect root:etcd:640 "$(stat -c %U:%G:%a /hosts/10.0.0.1/etc/server-key.pem)"

  pids > pids
  dpkg -i actor-etcd_*.deb
  pids | cmp - pids
  page upgrade Upgrade 1 2 3
  expect '' "$(pids | comm -12 - pids)"

  remove_hosts
}

part_recovery() {
  form_cluster
  follow_init 'Add an application'
  page continuous-backup 'Save a snapshot' 1
  etcdctl put hello mistake
  systemctl stop host-10.0.0.{1,2,3}
  follow_recover 'Restore a snapshot' 2
  expect world "$(value hello)"

  # One survivor. The recovery also brings the hosts the settings of a backup.
  ETCDCTL_ENDPOINTS=https://10.0.0.1:2379 retry etcdctl put hello survivor
  lose_hosts 10.0.0.{2,3}
  local url=file:///hosts/backup member
  install -d -o etcd /hosts/backup
  (umask 077; head -c 32 /dev/urandom | base64 > backup.key)
  for member in cluster/m{1,2,3}; do
    cp backup.key "$member"
    printf '%s\n' "ETCD_BACKUP_URL=$url" ETCD_BACKUP_KEY_FILE=/etc/etcd/backup.key >> "$member/etcd.conf"
  done
  page restore 'Recover from a lost quorum' 1
  follow_recover 'Recover from a lost quorum' 2
  expect survivor "$(value hello)"

  # The backup alone.
  retry etcdctl put hello latest
  retry etcdutl backup verify $url --backup-key-file backup.key --endpoints "$ETCDCTL_ENDPOINTS" "${slow[@]}"
  lose_hosts 10.0.0.{1,2,3}
  follow_recover 'Restore the continuous backup' 1
  expect latest "$(value hello)"
  fails as_app get hello

  etcdctl member safe-to-stop m1 --wait 5m
  follow_init 'Add a member' cluster
  ETCDCTL_ENDPOINTS=https://10.0.0.4:2379 retry value hello | grep -x latest
  remove_hosts
}

import_image() {
  export CONTAINERD_NAMESPACE=k8s.io
  [ -z "${image:-}" ] || return 0
  printf '%s\n' 'version = 2' '[plugins."io.containerd.grpc.v1.cri"]' 'sandbox_image = "localhost/pause:1"' > /etc/containerd/config.toml
  systemctl start containerd
  ctr images import /mnt/images.tar
  image=$(ctr images list --quiet | grep ^localhost/actor-etcd:)
}

inside() { ctr tasks exec --exec-id "$SRANDOM" "$@" < /dev/null; }

part_image() {
  local name
  wipe
  import_image
  install -d -o 65532 /volume
  echo 'name: m1' > /etcd.yml
  for name in first second; do
    ctr run --detach --null-io --read-only --net-host --memory-limit 268435456 \
      --mount type=bind,src=/volume,dst=/var/lib/etcd,options=rbind:rw --mount type=bind,src=/etcd.yml,dst=/etcd.yml,options=rbind:ro \
      --env ETCD_CONFIG_FILE=/etcd.yml localhost/non-root:1 $name
    retry curl -fs 127.0.0.1:2379/readyz
    inside $name etcdctl "${slow[@]}" put $name container
    expect container "$(inside $name etcdctl "${slow[@]}" get first --print-value-only)"
    # The programs of the chart's script.
    inside $name bash -ec 'curl -fs 127.0.0.1:2379/readyz | awk 1; find /var/lib/etcd -maxdepth 1; tar --version > /dev/null'
    ctr tasks kill $name
    retry ctr tasks delete $name
  done
  expect 65532 "$(stat -c %u /volume/member)"
}

pod_is_ready() { curl -fs 127.0.0.1:10255/pods | grep -o '"ready":true,"restartCount":0'; }

part_pod() {
  wipe
  import_image
  ip link add node type dummy
  ip address add 192.0.2.1/24 dev node
  ip link set node up
  ip route add default dev node
  { block kubernetes kubeadm 2; echo "kubernetesVersion: $(/mnt/kubeadm version -o short)"; } > kubeadm.yaml
  echo 'encryptionAlgorithm: ECDSA-P256' >> kubeadm.yaml
  /mnt/kubeadm init phase certs all --config kubeadm.yaml > /dev/null
  /mnt/kubeadm init phase etcd local --config kubeadm.yaml
  ctr images tag "$image" "$(sed -n 's/^ *image: //p' /etc/kubernetes/manifests/etcd.yaml)"
  cat > kubelet.yaml << 'END'
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
staticPodPath: /etc/kubernetes/manifests
authentication: {webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
enableServer: false
address: 127.0.0.1
readOnlyPort: 10255
makeIPTablesUtilChains: false
tlsCertFile: /etc/kubernetes/pki/apiserver.crt
tlsPrivateKeyFile: /etc/kubernetes/pki/apiserver.key
END
  systemd-run --quiet --unit kubelet /mnt/kubelet --config "$PWD/kubelet.yaml"
  retry pod_is_ready
  local pki=/etc/kubernetes/pki/etcd container
  container=$(ctr containers list --quiet 'labels."io.kubernetes.container.name"==etcd')
  inside "$container" etcdctl "${slow[@]}" --cacert $pki/ca.crt --cert $pki/peer.crt --key $pki/peer.key put k v
  systemctl stop kubelet
  ctr tasks kill --signal KILL "$container"
  retry fails curl -s 127.0.0.1:2381/livez
}

# run.sh cuts the power during the loop.
part_power() {
  install_deb
  echo ETCD_SNAPSHOT_COUNT=40 >> /etc/etcd/etcd.conf
  systemctl start actor-etcd
  touch unsynced
  sync
  for ((key = 1; ; key++)); do
    retry curl -fso /dev/null -d "{\"key\":\"$(printf $key | base64)\"}" 127.0.0.1:2379/v3/kv/put
    echo $key >> unsynced
    echo "acknowledged $key"
  done
}

part_after_power_cut() {
  systemctl start actor-etcd
  expect "$(seq "$1")" "$(etcdctl get '' --prefix --keys-only | grep . | sort -n | sed -n "1,$1p")"
  echo "all $1 acknowledged keys are there, and $(wc -l < unsynced) lines of the file without fsync"
  (($(wc -l < unsynced) < $1))
}

systemctl start dbus
for part; do
  echo "== $part (at $SECONDS s)"
  "part_${part%=*}" "${part#*=}"
done
