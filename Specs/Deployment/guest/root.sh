#!/usr/bin/env bash
# Builds the guest's Debian in the directory $1, from this machine's apt sources.
set -euo pipefail
shopt -s nullglob
root=$1.new
rm -rf "$root"
mmdebstrap --quiet --variant=apt \
  --dpkgopt='path-exclude=/usr/share/[dlm][oa][cn]*/*' \
  --include=systemd-sysv,dbus,kmod,tiny-initramfs,linux-image-cloud-amd64,iproute2,curl,containerd,containernetworking-plugins,iptables,rpm,etcd-server,etcd-client \
  bookworm "$root" /etc/apt/sources.lis[t] /etc/apt/sources.list.d/debian.source[s]
chroot "$root" mktirfs -o /boot/small.img -m no -M no --include-modules=virtio_pci,virtio_blk "$(ls "$root/lib/modules")"
chroot "$root" systemctl --quiet disable containerd etcd
chroot "$root" systemctl --quiet mask systemd-logind getty.target timers.target
echo guest > "$root/etc/hostname"
echo '127.0.0.1 localhost guest' > "$root/etc/hosts"
: > "$root/etc/resolv.conf"
mv "$root" "$1"
