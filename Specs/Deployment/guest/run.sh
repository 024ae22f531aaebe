#!/usr/bin/env bash
# Tests the packages, the image and the pages' runbooks in a qemu guest without a network. It needs root, on Debian 12 for x64.
#
#   Specs/Deployment/guest/run.sh [deb] [rpm] [services] [cluster] [recovery] [image] [pod] [power]  # default: all; keep this order
#
#   RELEASE    a directory with the deb, the rpm and the image (default: pack them)
#   PUBLISHED  the output of 'dotnet publish' to pack (default: publish the working tree)
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/common.sh"
(($# > 0)) || set -- deb rpm services cluster recovery image pod power
for part; do grep -q "^part_$part()" "$here/parts.sh" || fail "unknown part '$part'; the top of this script lists them"; done

prepare deb rpm image
power_off() { [ ! -e "$work/pid" ] || kill -9 "$(< "$work/pid")" || true; rm -f "$work/pid"; }
trap 'power_off; rm -rf "$work"' EXIT
cp "$RELEASE"/{*_amd64.deb,*.x86_64.rpm} "$here"/{parts.sh,hosts.sh} "$root"/docs/operating/*.md "$work/in"
if [[ " $* " = *" pod "* ]]; then
  kube=$(conda kubernetes-server=1.34)
  cp "$kube"/{kubelet,kubeadm} "$work/in"
fi

# Beside the release's image: the same with another user, which ctr cannot set.
umoci config --image "$work/oci:$release_image" --tag localhost/non-root:1 --config.user 65532:65532
make_disks

# Runs the parts $@ until the guest reports its end, or has acknowledged enough writes for a power cut.
boot() {
  local line
  exec 3< <(exec "$here/qemu.sh" "parts.sh $*" -m 3072 -icount 1 -nic none -pidfile pid < /dev/null)
  while read -r line <&3; do
    line=${line%$'\r'}
    if [[ $line =~ ^acknowledged\ ([0-9]+)$ ]]; then
      acknowledged=${BASH_REMATCH[1]}
      ((acknowledged != 100)) || power_off
    else
      echo "$line"
      [[ $line != "guest: "* ]] || { outcome=$line; power_off; }
    fi
  done
}

outcome= acknowledged=0
boot "$@"
[[ -n $outcome || $acknowledged -lt 100 ]] || boot "after_power_cut=$acknowledged"
[ "$outcome" = "guest: passed" ] || fail "the guest failed; its console is in $cache/guest-console.log"
