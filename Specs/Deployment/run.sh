#!/usr/bin/env bash
# Tests the alert rules, the image's commands and the Helm chart without a container engine. The API server, the controllers and Helm
# are real; node.py plays the kubelet. It needs root, and installs the programs that the variables below do not name.
#
#   Specs/Deployment/run.sh [image] [objects] [plain] [tls] [peers] [disasters] [backup] [secured] [neighbours] [pair] [takeover]
#
# Without a name, all of them run.
#
#   ACTOR_ETCD_BINARY  the program, in a directory that every user can read (default: the Release build)
#   KUBE               a directory with kubeadm, kube-apiserver and kube-controller-manager
#   HELM, KUBECTL, PROMTOOL   these programs
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
[ "$(id -u)" -eq 0 ] || { echo "run.sh: the tests create network and mount namespaces; run as root" >&2; exit 1; }

source "$root/Specs/Deployment/conda.sh"

PROMTOOL=$("$root/Specs/Deployment/promtool.sh")
"$PROMTOOL" check rules "$root/Host/packaging/chart/files/alerts.yaml"
"$PROMTOOL" test rules "$root/Specs/Deployment/alerts.test.yaml"

command -v ip > /dev/null || { apt-get update -qq && apt-get install -y -qq --no-install-recommends iproute2 > /dev/null; }
KUBE=${KUBE:-$(conda kubernetes-server=1.34)}
HELM=${HELM:-$(conda kubernetes-helm=4)/helm}
KUBECTL=${KUBECTL:-$(conda kubernetes-client=1.34)/kubectl}
[ -x /usr/bin/etcd ] || "$root/Specs/install.sh"
ACTOR_ETCD_BINARY=${ACTOR_ETCD_BINARY:-$root/Host/bin/Release/net11.0/actor-etcd}
DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
export PROMTOOL KUBE HELM KUBECTL ACTOR_ETCD_BINARY DOTNET_ROOT

# All servers end with the first process of the PID namespace.
exec unshare --net --mount --pid --fork --kill-child --mount-proc "$(python3 -c 'import sys; print(sys.executable)')" -B "$root/Specs/Deployment/scenarios.py" "$@"
