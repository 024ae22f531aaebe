#!/usr/bin/env bash
# Installs the archive in etcd's layout with the commands of docs/operating/install.md, checks that page's settings for
# Kubespray against it, and uses the three programs. It runs on x64 with OpenSSL 3, and does not run Kubespray.
#
#   Specs/Deployment/installer.sh RELEASE_DIRECTORY
#   Specs/Deployment/installer.sh PROGRAM      # packs this published actor-etcd first
set -euo pipefail
fail() { echo "installer.sh: $*" >&2; exit 1; }
[ -e "${1:-}" ] || fail "usage: installer.sh RELEASE_DIRECTORY|PROGRAM"
here=$(cd "$(dirname "$0")" && pwd)
source=$(realpath "$1")
work=$(mktemp -d)
trap 'jobs -p | xargs -r kill -9 2> /dev/null || true; rm -rf "$work"' EXIT
cd "$work"
unset "${!ETCD@}"

block() {
  PYTHONPATH=$here python3 -B -c 'import page, sys; print(page.blocks("install.md", sys.argv[1])[0])' "$1"
}
setting() { block Kubespray | sed -n "s/^$1: //p" | tr -d '"'; }

if [ -d "$source" ]; then
  cp "$source"/etcd-v*-linux-amd64.tar.gz .
else
  PUBLISHED=$(dirname "$source") "$here/../../Host/packaging/archives.sh" . linux-x64 > /dev/null
  "$here/../../Host/packaging/etcd-layout.sh" actor-etcd-*.tar.gz
fi
mkdir bin
block "In etcd's layout" | sed "s:/usr/local/bin:$work/bin:" | bash -e

version=$(setting etcd_version)
[ -f "$(basename "$(setting etcd_download_url)")" ] || fail "etcd_download_url does not name the archive"
rm -r "etcd-v$version-linux-amd64" || fail "Kubespray would not find the programs"
bin/etcd --version | grep -xF "etcd Version: $version" || fail "Kubespray would restart the members at every run"

# Ed25519 is the one feature that .NET does not bring along.
host=127.85.$((RANDOM % 256)).$((RANDOM % 254 + 1))
openssl req -x509 -newkey ed25519 -nodes -subj /CN=root -addext "subjectAltName=IP:$host" \
  -keyout tls.key -out tls.crt 2> /dev/null
bin/etcd --listen-client-urls "https://$host:12379" --advertise-client-urls "https://$host:12379" \
  --listen-peer-urls "http://$host:12380" --cert-file tls.crt --key-file tls.key --trusted-ca-file tls.crt \
  --auth-token jwt,sign-method=EdDSA,priv-key=tls.key 2> etcd.log &
deadline=$((SECONDS + 120))
until grep -qs 'ready to serve client requests' etcd.log; do
  kill -0 $! 2> /dev/null && ((SECONDS < deadline)) || fail "the member did not start: $(tail -n 3 etcd.log)"
  sleep .2
done

ctl() {
  bin/etcdctl --endpoints "https://$host:12379" --cacert tls.crt --cert tls.crt --key tls.key \
    --dial-timeout 60s --command-timeout 60s "$@"
}
ctl user add root:secret
ctl auth enable
ctl --user root:secret put key value
ctl --user root:secret snapshot save backup.db
bin/etcdutl snapshot restore backup.db --data-dir restored
kill $!
wait $!
"$here/three-members.sh" "$work/bin/etcd"
