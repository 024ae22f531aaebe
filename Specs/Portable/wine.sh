#!/usr/bin/env bash
# Runs specs inside a self-contained win-x64 build under Wine, one at a time. As root it first installs Debian's Wine.
#
# usage: wine.sh                    build, then run
#        wine.sh build              only build, into .cache/wine
#        wine.sh run [PATTERN...]   the default tier and specs.txt, or the specs whose full names contain a pattern
#        wine.sh resume             the specs of the last run that have not passed yet
#
# A spec has hung if one of its cases takes more than ACTOR_ETCD_SPECS_HANG_SECONDS, or 300. A new process then goes
# on, as after a crash. Wine 8 sometimes ends a socket's read without its bytes, so the specs that have failed are named
# and get a second attempt. The results and the output are in .cache/wine.
set -euo pipefail
cd "$(dirname "$0")/../.."
source Specs/build.sh

work=.cache/wine
program=$work/program plan=$work/plan results=$work/results log=$work/log
hang_seconds=${ACTOR_ETCD_SPECS_HANG_SECONDS:-300}
mkdir -p "$work"

patterns() { sed -E '/^(#|$)/d' "$@"; }

build() {
  rm -rf "$program"
  compile build Specs/Processes
  compile publish Host -r win-x64 -o "$program"
  # As under 'dotnet test', the specs and their files are beside the program.
  cp -r --no-clobber Specs/Processes/bin/Release/net11.0/* "$program"
  # Wine 8 can lose a thread after an exception has crossed native frames, which reflection otherwise has.
  sed -i '/"configProperties"/a "Switch.System.Reflection.ForceEmitInvoke": true,' \
    "$program/actor-etcd.runtimeconfig.json"
}

install_wine() {
  if [ "$(id -u)" -ne 0 ]; then
    echo "wine.sh: the specs need Wine; install wine and wine64, or run as root" >&2
    exit 1
  fi
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends wine wine64 >/dev/null
}

# Ends the processes of this script's prefix, including the servers that specs have started.
stop_wine() {
  wineserver --kill || true
  wineserver --wait
}

prepare_wine() {
  if [ ! -f "$program/ActorEtcd.Specs.Processes.dll" ]; then
    echo "wine.sh: there is no build in $program; run 'wine.sh build'" >&2
    exit 1
  fi
  command -v wine >/dev/null || install_wine

  # The prefix links to the root directory, so it stays out of the repository, which specs search. Without the
  # overrides, a new prefix offers to download Mono and Gecko, and adds entries to the desktop's menus.
  WINEPREFIX=$(mktemp -d)
  export WINEPREFIX WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
  trap 'stop_wine; rm -rf "$WINEPREFIX"' EXIT
  wineboot --init
  wine winecfg /v win10

  # Wine needs its mscoree to load managed assemblies. Its debugger would keep a crashed program waiting.
  export WINEDLLOVERRIDES='mshtml,winemenubuilder.exe,winedbg.exe=' DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1
  DOTNET_STARTUP_HOOKS=$(winepath --windows "$program/ActorEtcd.Specs.Processes.dll")
  export DOTNET_STARTUP_HOOKS DOTNET_GCgen0size=4000000
}

# Prints each spec of the plan with its latest state, its tier and its number of cases.
states() {
  awk 'FILENAME == ARGV[1] { state[$2] = $1; cases[$2] = $3; next }
       { print ($1 == "due" && $2 in state ? state[$2] : $1), $2, $3, cases[$2] + 0 }' "$results" "$plan"
}

# Runs the specs of $work/due until the process ends or hangs. Sets $ending.
run_process() {
  local process size known='' since=$SECONDS
  wine "$program/actor-etcd.exe" run "$work/due" "$results" </dev/null > >(cat >>"$log") 2>&1 &
  process=$! ending=crashed
  while kill -0 "$process" 2>/dev/null; do
    size=$(stat -c %s "$results")
    [ "$size" = "$known" ] || known=$size since=$SECONDS
    if ((SECONDS - since > hang_seconds)); then
      ending=hung
      break
    fi
    sleep 1
  done
  # Wine's server may have crashed, and then ends nothing.
  [ "$ending" != hung ] || kill -KILL "$process" || true
  stop_wine
  if wait "$process" && [ "$ending" != hung ]; then
    ending=finished
  fi
}

run_due_specs() {
  local ending before state spec
  while states | awk '$1 == "due" || $1 == "started" { print $2 }' >"$work/due" && [ -s "$work/due" ]; do
    echo "$(wc -l <"$work/due") specs to run after $SECONDS s"
    before=$(wc -l <"$results")
    run_process
    if ! read -r state spec _ < <(tail -n "+$((before + 1))" "$results" | tail -n 1); then
      echo "wine.sh: the process $ending before its first spec; see $log" >&2
      exit 1
    fi
    if [ "$state" = started ]; then
      echo "$ending $spec" | tee -a "$results" "$log"
    elif [ "$ending" != finished ]; then
      echo "$ending $spec afterwards" | tee -a "$results" "$log"
    fi
  done
}

# Fails unless a spec has passed, and all others are skipped or excluded.
print_totals() {
  states | awk -v output="$log" '
    $1 !~ /^(passed|skipped|excluded)$/ { print $1, $2; $1 = "failed"; failures++ }
    $1 == "passed" { cases[$3] += $4; passes++ }
    { count[$3, $1]++; tiers[$3] }
    END {
      for (tier in tiers)
        printf "%s tier: %d specs passed with %d cases, %d failed, %d skipped on Windows, %d excluded for Wine\n",
          tier, count[tier, "passed"], cases[tier], count[tier, "failed"], count[tier, "skipped"],
          count[tier, "excluded"]
      if (failures) print "see " output ", or run wine.sh resume"
      exit failures || !passes
    }'
}

resume() {
  local chosen spec
  if [ ! -f "$work/patterns" ]; then
    echo "wine.sh: there is no earlier run; start one with 'wine.sh run'" >&2
    exit 1
  fi
  prepare_wine
  mapfile -t chosen < <(patterns "$work/patterns" Specs/Portable/not-under-wine.txt)
  timeout 300 wine "$program/actor-etcd.exe" plan "$plan" "${chosen[@]}" </dev/null 2>&1 | cat
  run_due_specs
  for spec in $(states | awk '$1 ~ /^(failed|hung|crashed)$/ { print $2 }'); do
    echo "repeating $spec" | tee -a "$log"
    echo "due $spec" >>"$results"
  done
  run_due_specs
  print_totals
}

run() {
  [ $# -gt 0 ] || set -- default: "$(patterns Specs/Portable/specs.txt)"
  printf '%s\n' "$@" >"$work/patterns"
  : >"$results"
  : >"$log"
  resume
}

case "${1:-all}" in
  all) build; run ;;
  build) build ;;
  run) run "${@:2}" ;;
  resume) resume ;;
  *) sed -n '2,11s/^# \{0,1\}//p' Specs/Portable/wine.sh >&2; exit 2 ;;
esac
