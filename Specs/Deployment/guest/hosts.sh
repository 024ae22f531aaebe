# Several hosts in one guest. Each has its own address, /etc/etcd, /var/lib/etcd and copy of the installed unit.

add_host() {
  ip address replace "$1/32" dev lo
  install -d "/hosts/$1/etc"
  install -d -m 700 -o etcd -g etcd "/hosts/$1/data"
  sed -e "s#^EnvironmentFile=-/etc/etcd#BindPaths=/hosts/$1/etc:/etc/etcd\nEnvironmentFile=/hosts/$1/etc#" \
    -e "s#^StateDirectory=.*#BindPaths=/hosts/$1/data:/var/lib/etcd#; /^Alias=/d" \
    /usr/lib/systemd/system/actor-etcd.service > "/etc/systemd/system/host-$1.service"

  # An emulated TLS handshake can take seconds.
  echo 'akka.remote.etcd.handshake-timeout = 60s' > /hosts/slow.conf
  printf '%s\n' '[Service]' 'Environment=ETCD_HEARTBEAT_INTERVAL=500 ETCD_ELECTION_TIMEOUT=5000 ETCD_HOCON_FILE=/hosts/slow.conf' \
    >> "/etc/systemd/system/host-$1.service"
}

ssh() {
  HOST=${1#root@} unshare --mount bash -c '
    mount --bind /hosts/$HOST/etc /etc/etcd && mount --bind /hosts/$HOST/data /var/lib/etcd && cd /hosts/$HOST || exit
    systemctl() { command systemctl --no-reload "${@/#actor-etcd/host-$HOST}"; }
    unset "${!ETCD@}"
    eval "$*"' ssh "${@:2}"
}
