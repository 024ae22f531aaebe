#!/usr/bin/env bash
# Tests the packages, the image and the pages' runbooks in a qemu guest without a network. It needs root, on Debian 12 for x64.
#
#   Specs/Deployment/guest/run.sh [deb] [rpm] [services] [cluster] [recovery] [image] [pod] [power]  # default: all; keep this order
#
#   RELEASE    a directory with the deb, the rpm and the image (default: pack them)
#   PUBLISHED  the output of 'dotnet publish' to pack (default: publish the working tree)
set -euo pipefail
fail() { echo "run.sh: $*" >&2; exit 1; }
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
cache=$root/.cache
[ "$(id -u)" -eq 0 ] || fail "building the guest needs root"
(($# > 0)) || set -- deb rpm services cluster recovery image pod power
for part; do grep -q "^part_$part()" "$here/parts.sh" || fail "unknown part '$part'; the top of this script lists them"; done

if ! type mmdebstrap qemu-system-x86_64 rpmbuild umoci mke2fs &> /dev/null; then
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends mmdebstrap qemu-system-x86 rpm umoci e2fsprogs > /dev/null
fi
mkdir -p "$cache"
[ -d "$cache/guest-root" ] || "$here/root.sh" "$cache/guest-root"
work=$(mktemp -d)
power_off() { [ ! -e "$work/pid" ] || kill -9 "$(< "$work/pid")" || true; rm -f "$work/pid"; }
trap 'power_off; rm -rf "$work"' EXIT

if [ -z "${RELEASE:-}" ]; then
  RELEASE=$work/release
  "$root/Host/packaging/archives.sh" "$RELEASE" linux-x64
  "$root/Host/packaging/packages.sh" "$RELEASE"/*.tar.gz
fi
mkdir "$work/in"
cp "$RELEASE"/{*_amd64.deb,*.x86_64.rpm} "$here"/{parts.sh,hosts.sh} "$root"/docs/operating/*.md "$work/in"
if [[ " $* " = *" pod "* ]]; then
  kube=$cache/conda/kubelet
  [ -d "$kube/bin" ] || micromamba create -y -q -p "$kube" -c conda-forge kubernetes-node=1.34 kubernetes-server=1.34
  cp "$kube"/bin/{kubelet,kubeadm} "$work/in"
fi

# Beside the release's image: the same with another user, which ctr cannot set, and a stand-in for Kubernetes' sandbox image.
mkdir "$work/oci"
tar -C "$work/oci" -xf "$RELEASE"/*-x64.oci.tar
umoci config --image "$work/oci:$(umoci list --layout "$work/oci")" --tag localhost/non-root:1 --config.user 65532:65532
echo 'int pause(void); int main(void) { return pause(); }' | cc -static -x c -o "$work/pause" -
tar -C "$work" -cf "$work/layer.tar" pause
image=(--image "$work/oci:localhost/pause:1")
umoci new "${image[@]}"
umoci raw add-layer "${image[@]}" "$work/layer.tar"
umoci config "${image[@]}" --config.entrypoint /pause
tar -C "$work/oci" -cf "$work/in/images.tar" oci-layout index.json blobs

cd "$work"
mke2fs -q -t ext4 -d "$cache/guest-root" root.img 12G > /dev/null
mke2fs -q -t ext4 -d in in.img 1G > /dev/null

# Runs the parts $@ until the guest reports its end, or has acknowledged enough writes for a power cut.
# Its clock counts instructions. With real time, the members' timers alone can saturate an emulated processor.
boot() {
  local line run="mount -r /dev/vdb /mnt && bash /mnt/parts.sh $* > /dev/ttyS1 2>&1"
  exec 3< <(exec timeout --foreground 2h qemu-system-x86_64 -accel tcg -cpu Nehalem -m 3072 -nodefaults -icount 1 \
    -nic none -display none -no-reboot -pidfile pid -serial "file:$cache/guest-console.log" -serial stdio \
    -kernel "$cache"/guest-root/boot/vmlinuz-* -initrd "$cache/guest-root/boot/small.img" \
    -drive file=root.img,format=raw,if=virtio,cache=unsafe -drive file=in.img,format=raw,if=virtio,readonly=on \
    -append "root=/dev/vda rw console=ttyS0 quiet panic=1 mitigations=off cryptomgr.notests \
      systemd.default_timeout_start_sec=600 systemd.run=\"sh -c '$run'\"" < /dev/null)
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
