#!/usr/bin/env bash
# Builds everything and runs specs. The last line counts them.
#
# usage: ./test.sh                 the default tier, which needs only the .NET SDK
#        ./test.sh --all           every spec, after Specs/install.sh has installed the programs that they drive
#        ./test.sh --rest          what --all adds to the default tier
#        ./test.sh --filter EXPR   the specs that match, for example FullyQualifiedName~Raft
#
# Further arguments are passed to 'dotnet test', whose whole output goes to .cache/specs.log.
set -uo pipefail
cd "$(dirname "$0")"

tier=default
case ${1:-} in
  --all | --rest) tier=${1#--}; shift ;;
  -h | --help) sed -n '2,9s/^# \?//p' "$0"; exit ;;
esac
[[ " $*" != *" --filter"* ]] || tier=filter

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en

# Compilers and specs JIT-compile most of their code, and W^X double mapping would add a tenth to their CPU time.
export DOTNET_EnableWriteXorExecute=0

results=$(mktemp -d)
trap 'jobs -p | xargs -r kill 2>/dev/null; rm -rf "$results"' EXIT
touch "$results/outcomes" "$results/failures"
log=.cache/specs.log
mkdir -p .cache
: > "$log"
status=0

# With a gen0 budget of 128 MiB, compilers use a fifth less CPU time.
compile() {
  DOTNET_GCgen0size=8000000 dotnet "$@" -c Release --nologo -v quiet
}

# Reduces the runner's output to the failures and a line of progress every 20 seconds, and keeps the start of each failure for the end.
report() {
  local line outcome='' finished=0 shown=$SECONDS kept=0
  while IFS= read -r line; do
    if [[ $line =~ ^\ \ (Passed|Failed|Skipped)\ ActorEtcd\. ]]; then
      outcome=${BASH_REMATCH[1]} kept=12
      echo "$outcome" >> "$results/outcomes"
      ((++finished))
      if ((SECONDS - shown >= 20)); then
        echo "$finished specs finished after $SECONDS s"
        shown=$SECONDS
      fi
    fi

    # Lines in brackets are the logs of other specs, which run at the same time.
    if [[ $outcome == Failed && $line != \[* ]]; then
      echo "$line"
      ((kept-- <= 0)) || echo "${line:0:400}" >> "$results/failures"
    fi
  done
}

# A shell's background jobs ignore interrupts, and so would some programs that the specs start and interrupt.
# Specs/Support/RunnerSettings keeps the collector's setting from the programs that specs start.
run_specs() {
  env --default-signal=INT DOTNET_GCgen0size=4000000 \
    dotnet test Specs/Specs.csproj -c Release --no-build --nologo --logger "console;verbosity=normal" "$@" 2>&1 | tee -a "$log" | report
}

if [[ $tier == all || $tier == rest ]]; then
  Specs/install.sh || echo "test.sh: specs that need a missing program are skipped or fail" >&2
fi

echo "building"
compile build ActorEtcd.sln || exit

case $tier in
  filter) run_specs "$@" || status=1 ;;
  default) run_specs --filter '(Category!=Processes&Category!=Extended)|Category=Smoke' "$@" || status=1 ;;
  *)
    # The specs start about a thousand servers, and the published program starts with far less CPU time. Publishing takes
    # minutes, so the specs that do not need it run meanwhile, at a lower priority.
    publishing=
    if [ -z "${ACTOR_ETCD_BINARY:-}" ]; then
      echo "publishing the program"
      compile publish Host -o .cache/program &
      publishing=$!
    fi

    meanwhile='Category!=Processes'
    [ "$tier" = all ] || meanwhile+='&Category=Extended'
    (renice -n 4 "$BASHPID" >/dev/null; run_specs --filter "$meanwhile" "$@") || status=1
    if [ -n "$publishing" ]; then
      if wait "$publishing"; then
        export ACTOR_ETCD_BINARY=$PWD/.cache/program/actor-etcd
      else
        echo "test.sh: the program cannot be published; the specs run it as it was built" >&2
        [ -z "${ACTOR_ETCD_SPECS_REQUIRE_TOOLS:-}" ] || status=1
      fi
    fi

    echo "running the specs that start processes"
    run_specs --filter 'Category=Processes' "$@" || status=1
    ;;
esac

count() { grep -c "$1" "$results/outcomes"; }
if [ "$(count Failed)" -gt 0 ]; then
  echo "failed specs:"
  head -n 60 "$results/failures"
elif [ "$status" -ne 0 ]; then
  tail -n 30 "$log"
  echo "test.sh: the run failed outside any spec; see $log"
elif [ "$(count Passed)" -eq 0 ]; then
  echo "test.sh: no spec was run"
  status=1
fi
echo "$(count Passed) passed, $(count Failed) failed, $(count Skipped) skipped in $SECONDS s"
exit "$status"
