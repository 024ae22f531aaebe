#!/usr/bin/env bash
# Mutation testing: changes single instructions of the built product, and lists the changes that no spec detects.
#
# usage: Specs/Mutation/run.sh [OPTIONS] [ID...]
#
#   ID           a mutant of an earlier report, to test again
#   --count N    the size of the sample; 200, or 0 if ids are given
#   --seed N     selects the sample; random by default
#   --budget N   the CPU seconds after which a mutant gets no further spec; 60
#   --minimum N  the percentage that must be detected; 65, or 100 without a sample
#   --no-build   uses the specs and this tool as they were last built
set -euo pipefail
cd "$(dirname "$0")/../.."

seed=${ACTOR_ETCD_SPECS_SEED:-$RANDOM} budget=60 projects=(Specs/Specs.csproj Specs/Mutation) count='' minimum=''
while [[ ${1:-} == -* ]]; do
  case $1 in
    --count | --seed | --budget | --minimum) declare "${1#--}=${2:?$1 needs a number}"; shift ;;
    --no-build) projects=() ;;
    *) sed -n '2,11s/^# \?//p' Specs/Mutation/run.sh >&2; exit 2 ;;
  esac
  shift
done
: "${count:=$(($# ? 0 : 200))}" "${minimum:=$((count ? 65 : 100))}"

for project in "${projects[@]}"; do
  dotnet build "$project" -c Release --nologo -v quiet
done

work=.cache/mutation
rm -rf $work
mkdir -p $work/bin
cp Specs/bin/Release/net10.0/*.dll $work/bin

# The specs run at their short length. A mutant may crash, allocate without end, or leave files behind.
unset ACTOR_ETCD_SPECS_LONG ACTOR_ETCD_SPECS_SEED
TMPDIR=$(mktemp -d)
trap 'rm -rf "$TMPDIR"' EXIT
ulimit -c 0
export TMPDIR DOTNET_GCHeapHardLimit=80000000 DOTNET_GCgen0size=4000000 DOTNET_EnableWriteXorExecute=0
tool() { dotnet Specs/Mutation/bin/Release/net10.0/Mutation.dll "$@"; }

tool sample "$seed" "$count" "$@"
until before=$(cksum $work/state.json) && tool test "$budget" >> $work/log 2>&1; do
  if [ "$before" = "$(cksum $work/state.json)" ]; then
    echo "run.sh: the run makes no progress; see $work/log" >&2
    exit 1
  fi
done
tool report "$minimum"
