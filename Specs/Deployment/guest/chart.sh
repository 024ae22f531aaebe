#!/usr/bin/env bash
# Follows docs/operating/helm.md on a real kubelet. The node is a qemu guest. The control plane, Helm and the clients
# run outside it, in a network namespace of their own. It needs root and the full git history, on Debian 12 for x64.
#
#   Specs/Deployment/guest/chart.sh [second_day] [upgrade]      # default: both
#
#   RELEASE        a directory with the archive and the image (default: pack them)
#   PUBLISHED      the output of 'dotnet publish' to pack (default: publish the working tree)
#   OLD_PUBLISHED  the same for the previous release (default: publish its commit, once)
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/common.sh"
previous=484b87ef

prepare image
KUBE=$(conda kubernetes-server=1.34)
HELM=$(conda kubernetes-helm=4)/helm
KUBECTL=$(conda kubernetes-client=1.34)/kubectl
COREDNS=$(conda coredns)/coredns

# The previous release packs itself, outside the repository, whose build settings must not apply to it.
mkdir "$work/old" "$work/program"
git -C "$root" archive $previous | tar -C "$work/old" -x --exclude global.json
if [ ! -e "$cache/image-$previous.tar" ]; then
  # A newer SDK would choose another patch of .NET than the one that it was released with.
  RuntimeFrameworkVersion=11.0.0 PUBLISHED=${OLD_PUBLISHED:-} \
    "$work/old/Host/packaging/archives.sh" "$work/old/dist" linux-x64
  "$work/old/Host/packaging/packages.sh" "$work/old/dist"/*.tar.gz image
  mv "$work/old/dist"/*.oci.tar "$cache/image-$previous.tar"
fi

cp "$cache/image-$previous.tar" "$work/in/old-image.tar"
cp "$KUBE"/{kubelet,kube-proxy} "$here/node.sh" "$work/in"
tar -C "$work/program" --strip-components=1 -xf "$RELEASE"/actor-etcd-*-linux-x64.tar.gz
make_disks

# All servers and the guest end with the first process of the PID namespace.
export KUBE HELM KUBECTL COREDNS ACTOR_ETCD_BINARY=$work/program/actor-etcd DOTNET_ROOT=
unshare --net --mount --pid --fork --kill-child --mount-proc /usr/bin/python3 -B "$here/../real_node.py" "$@"
