#!/usr/bin/env bash
# Runs what takes too long for .ci/run, and ends with a summary. A failed part does not stop the others.
#
# usage: Specs/long.sh [PART...] [OPTIONS for 'dotnet test']
#
#   specs        every spec at full length: all variations, new seeds, longer chaos runs, and coverage-guided fuzzing
#   soak         three members under churn and faults for an hour, or for SOAK_SECONDS; nothing may keep growing
#   machines     short chaos runs on 100 drawn machines, or on MACHINES; a CPU quota needs root
#   races        chaos runs whose threads pause at handovers, and planted races
#   trimmed      the application API's contract in a trimmed application, and in a NativeAOT one
#   client       the packed client in a file-based program and a Native AOT service, against ActorEtcd and etcd
#   aspire       the Aspire integration and its sample, from the built packages
#   model        the model of recovery and membership, within larger bounds
#   mutation     all mutants of the code that decides safety, and a new sample of others
#   deployment   the alert rules, the image's commands and the Helm chart; needs root
#   guest        the packages, the image and the runbooks under systemd and a kubelet, in qemu; needs root
#   kubelet      the Helm chart on a real kubelet, in qemu: installation, faults and an upgrade; needs root
#   buckets      the backup's runbooks and an arbiter on MinIO and SeaweedFS, with and without versioning
#   tenants      two Kubernetes API servers under prefix quotas
#   isolation    a Kubernetes API server while a member is cut off; needs root
#   large        a store of four times its memory limit: restart, copies, and compaction under Kubernetes; needs root
#   overload     three members in 256 MiB under 100 drawn overloads, or under SEEDS, such as '7 20..30'; needs root
#   applications client libraries, Patroni, Vault, Traefik, RabbitMQ, CoreDNS and Kubernetes through faults; needs root
#   balancers    the same through the gateway, HAProxy and nginx; needs root
#   matrix       single faults under etcd's Go client, beside etcd, through one address, and on a pair; needs root
#   pair         Patroni on two hosts with an arbiter, and a pair's throughput; needs root
#   kubeadm      Kubernetes on two machines: init, join, the loss of either, and upgrades; needs root
#   installer    the archive in etcd's layout, of which only the three programs are installed
#   arm64        the arm64 archive under qemu-user
#   portable     specs on the portable path and under Wine
#   format       all of 'dotnet format', which also checks the order of usings
#   site         the documentation site and its links
#   disk-errors  every disk error, in the JIT build; 'specs' has them in the published program
#
# Without a part, all of them run. With --list, it only prints their names.
# With RELEASE=DIRECTORY, 'guest', 'kubelet', 'installer' and 'arm64' test the output of release.sh instead of their own.
set -uo pipefail
export ACTOR_ETCD_SPECS_LONG=1
source "$(dirname "$0")/build.sh"

# The parts 'matrix', 'machines' and 'races' run the specs that are left out here.
part_specs() {
  local filter='FullyQualifiedName!~Cells_of_the_command&FullyQualifiedName!~on_drawn_machines'
  with_program && "$root/test.sh" --filter "$filter&FullyQualifiedName!~Chaos.Races." "$@"
}

# Runs the specs of a filter, and then prints their log of runs, which can also be followed meanwhile.
logged() {
  local log=$root/.cache/$1.log filter=$2 status=0
  shift 2
  rm -f "$log"
  echo "each run adds a line to $log"
  "$root/test.sh" --filter "FullyQualifiedName~$filter" "$@" || status=$?
  cat "$log"
  return "$status"
}

part_machines() {
  with_program && ACTOR_ETCD_SPECS_CHAOS_MACHINES=${MACHINES:-100} logged machines on_drawn_machines "$@"
}

part_races() { logged races Chaos.Races. "$@"; }
part_soak() { with_program && "$root/Specs/Benchmarks/soak.py" --ours "$ACTOR_ETCD_BINARY" --seconds "${SOAK_SECONDS:-3600}"; }
part_aspire() { with_program && "$root/Specs/Aspire/run.sh" "$ACTOR_ETCD_BINARY"; }
part_client() {
  with_program && "$root/Specs/Packed/run.sh" "$ACTOR_ETCD_BINARY" "${ACTOR_ETCD_SPECS_ETCD:-/usr/bin/etcd}"
}
part_model() { "$root/Specs/Model/run.sh" long; }
part_mutation() { "$root/Specs/Mutation/run.sh" && "$root/Specs/Mutation/run.sh" --no-build --sample $RANDOM; }
part_deployment() { with_program && "$root/Specs/Deployment/run.sh"; }
part_guest() { "$root/Specs/Deployment/guest/run.sh"; }
part_kubelet() { "$root/Specs/Deployment/guest/chart.sh"; }
part_buckets() { with_program && "$root/Specs/Repo/Runbooks/buckets.sh" "$ACTOR_ETCD_BINARY"; }
part_tenants() { with_program && "$root/Specs/Benchmarks/tenants.py" --ours "$ACTOR_ETCD_BINARY"; }
part_isolation() { with_program && "$root/Specs/Benchmarks/isolation.py" --ours "$ACTOR_ETCD_BINARY"; }
part_format() { RunAnalyzers=true dotnet format "$root/ActorEtcd.sln" --verify-no-changes; }
part_site() { "$root/docs/site/build.py"; }
part_applications() { with_program && "$root/Specs/Applications/run.py" --ours "$ACTOR_ETCD_BINARY"; }
part_kubeadm() { with_program && "$root/Specs/Deployment/two-machines.sh" "$ACTOR_ETCD_BINARY"; }
part_arm64() { "$root/Specs/Deployment/arm64.sh" ${RELEASE:+"$RELEASE"/*-arm64.tar.gz}; }
part_portable() { "$root/Specs/Portable/run.sh"; }

part_balancers() {
  with_program || return
  local run=("$root/Specs/Applications/run.py" --ours "$ACTOR_ETCD_BINARY") balancer status=0
  for balancer in gateway haproxy-tcp haproxy-http nginx; do
    "${run[@]}" --through $balancer || status=1
  done
  "${run[@]}" --through nginx-defaults --programs requests && return $status
}

part_trimmed() {
  with_program || return
  local mode
  for mode in trimmed aot; do
    dotnet publish "$root/Specs/Trimmed" -c Release --nologo -v quiet -p:RunAnalyzers=false -p:Mode=$mode \
      -o "$root/.cache/$mode" || return
    ACTOR_ETCD_SPECS_LONG=0 "$root/.cache/$mode/ActorEtcd.Specs.Trimmed" || return
  done
}

part_large() {
  with_program &&
    "$root/Specs/Benchmarks/large.py" --ours "$ACTOR_ETCD_BINARY" &&
    "$root/Specs/Benchmarks/inherited.py" --ours "$ACTOR_ETCD_BINARY"
}

part_overload() {
  local seeds
  read -ra seeds <<<"${SEEDS:+--seeds $SEEDS}"
  with_program && "$root/Specs/Overload/run.py" --ours "$ACTOR_ETCD_BINARY" "${seeds[@]}"
}

part_installer() {
  [ -n "${RELEASE:-}" ] || with_program || return
  "$root/Specs/Deployment/installer.sh" "${RELEASE:-$ACTOR_ETCD_BINARY}"
}

part_matrix() {
  with_program &&
    "$root/Specs/Processes/Chaos/Matrix/run.py" --ours "$ACTOR_ETCD_BINARY" --etcd "${ACTOR_ETCD_SPECS_ETCD:-/usr/bin/etcd}"
}

part_pair() {
  with_program &&
    "$root/Specs/Applications/run.py" --ours "$ACTOR_ETCD_BINARY" --pair &&
    "$root/Specs/Benchmarks/pair.py" --ours "$ACTOR_ETCD_BINARY"
}

# The published program and the JIT build reach libc in different ways. The latter is precompiled here, because the
# specs start it hundreds of times.
part_disk-errors() {
  compile publish "$root/Host" -o "$root/.cache/program-jit" -p:PublishAot=false &&
    ACTOR_ETCD_BINARY=$root/.cache/program-jit/actor-etcd "$root/test.sh" --filter FullyQualifiedName~DiskErrorSpec "$@"
}

all=(specs soak machines races trimmed client aspire model mutation deployment guest kubelet buckets tenants isolation
  large overload applications balancers matrix pair kubeadm installer arm64 portable format site disk-errors)
parts=()
while [ $# -gt 0 ] && [[ $1 != -* ]]; do
  if ! declare -F "part_$1" >/dev/null; then
    echo "long.sh: unknown part '$1'; choose from: ${all[*]}" >&2
    exit 2
  fi
  parts+=("$1")
  shift
done
[ ${#parts[@]} -gt 0 ] || parts=("${all[@]}")
[ "${1:-}" != --list ] || { printf '%s\n' "${parts[@]}"; exit; }

trap 'exit 130' INT
"$root/Specs/install.sh" || exit
summary=()
status=0
for part in "${parts[@]}"; do
  echo "running $part"
  start=$SECONDS
  outcome=passed
  "part_$part" "$@" || { outcome=FAILED; status=1; }
  summary+=("$(printf '%-12s %s after %d min' "$part" "$outcome" $(((SECONDS - start + 30) / 60)))")
done
printf '%s\n' '' "${summary[@]}"
exit "$status"
