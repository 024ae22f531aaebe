#!/usr/bin/env bash
# Runs docs/operating/kubernetes.md with real kubeadm and a real control plane, in namespaces of its own.
# machine.py plays the kubelet. It needs root, micromamba and Specs/install.sh.
#
#   Specs/Deployment/two-machines.sh PROGRAM      # the native actor-etcd
set -euo pipefail
fail() { echo "two-machines.sh: $*" >&2; exit 1; }
root=$(cd "$(dirname "$0")/../.." && pwd)
[ -x "${1:-}" ] || fail "usage: two-machines.sh PROGRAM"
[ "$(id -u)" -eq 0 ] || fail "the test creates network and mount namespaces; run as root"

export ACTOR_ETCD_BINARY=$1 KUBE_VERSIONS=$root/.cache/conda DOTNET_ROOT=${DOTNET_ROOT:-}
for version in $(grep -oP ' v\K1\.\d+\.\d+' "$root/docs/operating/kubernetes.md"); do
  prefix=$KUBE_VERSIONS/kubernetes-server-$version
  [ -d "$prefix/bin" ] || micromamba create -y -q -p "$prefix" -c conda-forge "kubernetes-server=$version"
done

# All servers end with the first process of the PID namespace.
exec unshare --net --mount --pid --fork --kill-child --mount-proc \
  /usr/bin/python3 -B "$root/Specs/Deployment/two_machines.py"
