#!/bin/sh
# The image's entry point, and its commands actor-etcd and etcd. It applies the image's defaults. They cannot be ENV instructions,
# because a flag and its variable must not both be set.
set -eu
volume=/var/lib/etcd

# etcd's image has no entry point, so its users name the program: "docker run IMAGE etcdctl ...". Its working directory is the volume.
case ${0##*/}:${1:--} in
  etcd:* | *:-*) ;;
  entrypoint.sh:ctl | entrypoint.sh:utl | entrypoint.sh:recover) [ "$PWD" != / ] || cd "$volume" ;;
  *)
    if command -v "$1" > /dev/null; then
      [ "$PWD" != / ] || cd "$volume"
      export ACTOR_ETCD_IMAGE_COMMAND="${1##*/}"
      exec "$@"
    fi
    ;;
esac

flags='' previous='' peer_urls=${ETCD_INITIAL_ADVERTISE_PEER_URLS:-} client_urls=${ETCD_ADVERTISE_CLIENT_URLS:-}
peer_certificate=${ETCD_PEER_CERT_FILE:-} client_certificate=${ETCD_CERT_FILE:-}
case ${ETCD_PEER_AUTO_TLS:-} in [1tT]*) peer_certificate=auto ;; esac
case ${ETCD_AUTO_TLS:-} in [1tT]*) client_certificate=auto ;; esac
for argument; do
  case $previous in
    -*=*) setting=$argument ;;
    -*advertise-*-urls | -*cert-file) setting=$previous=$argument ;;
    *) setting=$argument ;;
  esac
  case $setting in
    -*initial-advertise-peer-urls=*) peer_urls=${setting#*=} ;;
    -*advertise-client-urls=*) client_urls=${setting#*=} ;;
    -*peer-cert-file=?* | -*peer-auto-tls | -*peer-auto-tls=[1tT]*) peer_certificate=given ;;
    -cert-file=?* | --cert-file=?* | -*auto-tls | -*auto-tls=[1tT]*) client_certificate=given ;;
  esac
  previous=$argument
  case $argument in
    -*)
      argument=${argument#-}
      argument=${argument#-}
      flags="$flags ${argument%%=*} "
      ;;
  esac
done

has_flag() {
  for flag; do
    case $flags in *" $flag "*) return 0 ;; esac
  done
  return 1
}

has_file() { has_flag config-file || [ -n "${ETCD_CONFIG_FILE:-}" ]; }

expects_peers() {
  case ${peer_urls#*://} in
    *,*) return 0 ;;
    '' | localhost:* | 127.* | 0.0.0.0:* | '[::1]':*) return 1 ;;
  esac
}

# The scheme of a listener that is advertised at $1, with the certificate $2. Without one, a proxy in front ends TLS.
scheme() {
  if [ "${1#*https://}" != "$1" ] && [ -n "$2" ]; then echo https; else echo http; fi
}

# A command that was written for etcd's image gets etcd's defaults: a listener that it does not mention stays on localhost.
if [ "${ACTOR_ETCD_IMAGE_COMMAND:-}" = etcd ] ||
  { [ "${0##*/}" = etcd ] && has_flag data-dir listen-client-urls advertise-client-urls listen-peer-urls; }; then
  [ "$PWD" != / ] || cd "$volume"
elif ! has_file; then
  clients=$(scheme "$client_urls" "$client_certificate")
  peers=$(scheme "$peer_urls" "$peer_certificate")
  has_flag listen-client-urls || export ETCD_LISTEN_CLIENT_URLS="${ETCD_LISTEN_CLIENT_URLS-$clients://0.0.0.0:2379}"
  has_flag advertise-client-urls || export ETCD_ADVERTISE_CLIENT_URLS="${ETCD_ADVERTISE_CLIENT_URLS-http://localhost:2379}"

  # Auth does not protect the peer port, and other containers reach it without -p.
  if expects_peers && ! has_flag listen-peer-urls; then
    export ETCD_LISTEN_PEER_URLS="${ETCD_LISTEN_PEER_URLS-$peers://0.0.0.0:2380}"
  fi
fi

# The default data directory is the same for every form of the command, so that none starts empty beside existing data.
if ! has_flag data-dir && [ -z "${ETCD_DATA_DIR+set}" ]; then
  has_file || export ETCD_DATA_DIR="$volume"
  for member in "$volume"/*.etcd/member; do
    if [ -d "$member" ] && [ ! -e "$volume/member" ]; then
      # etcd's image has used this volume. Its default is NAME.etcd in the working directory.
      unset ETCD_DATA_DIR
      cd "$volume"
    fi
  done
fi

# A configuration file replaces ETCD_DATA_DIR. Changing the working directory instead would break its relative paths.
if [ "$PWD" = / ] || [ -e "$volume/member" ]; then
  export ACTOR_ETCD_IMAGE_VOLUME="$volume"
fi

exec /opt/actor-etcd/lib/actor-etcd "$@"
