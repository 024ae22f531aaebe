#!/usr/bin/env bash
# Checks the models with Spin: every state within the bounds of each line of scenarios.txt.
# Usage: run.sh [quick | long | NAME]. "long" includes the quick scenarios. A NAME also prints the steps to its violation.
set -euo pipefail
model=$(cd "$(dirname "$0")" && pwd)
wanted=${1:-quick}

if ! command -v spin >/dev/null || ! command -v cc >/dev/null; then
  "$model/../install.sh"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check() {
  local name tier expected bounds
  read -r name tier expected bounds <<< "$1"
  mkdir "$work/$name"
  cp -r "$model"/*.pml "$model/arbiter" "$work/$name"
  read -ra defines <<< "-D${bounds// / -D}"
  began=$SECONDS

  # Optimizing the program of a quick search would take longer than the search.
  options=(-O0)
  [ "$tier" = quick ] || options=(-O2 -DCOLLAPSE)
  cd "$work/$name"
  main=lifecycle.pml
  if [[ $name == pair-* ]]; then
    cd arbiter
    main=pair.pml
    # Checking array indexes would take much of the time. The searches for planted bugs still do it.
    [ "$expected" = holds ] && options=(-O1 -DNOBOUNDCHECK) || options=(-O0)
  fi
  spin "${defines[@]}" -a "$main"
  cc "${options[@]}" -w -DSAFETY -DNOREDUCE -DNOFAIR -DVECTORSZ=2048 -DMEMLIM=6000 -o pan pan.c
  ./pan -E -n -m100000 -w24 > report

  found=$(sed -nE 's/^pan:1: (assertion violated )?(.*) \(at depth.*/\2/p' report)
  if [ -z "$found" ]; then
    grep -qE 'Search not completed|too small' report && found="an incomplete search" || found=holds
  fi

  printf '%-20s %-26s %9s states %4d s\n' "$name" "$found" "$(awk '/states, stored/ { print $1 }' report)" $((SECONDS - began))
  if [[ -e $main.trail && ($found != "$expected" || $wanted == "$name") ]]; then
    spin "${defines[@]}" -t -T "$main" | sed -n 's/^\(.* with p=.*\)/    \1/p'
  fi
  if [ "$found" = "$expected" ]; then echo "$name" >> "$work/passed"; else echo "    $name expected: $expected"; fi
}

awk -v wanted="$wanted" '/^[^#]/ && (wanted == "long" || wanted == $1 || wanted == $2)' "$model/scenarios.txt" \
  > "$work/chosen"
touch "$work/passed"

# A search uses one core. The long ones take turns, because each may need 6 GB.
[ "$wanted" = quick ] && jobs=2 || jobs=1
export model wanted work
export -f check
xargs -r -d '\n' -n 1 -P "$jobs" bash -euo pipefail -c 'check "$0"' < "$work/chosen"

ran=$(wc -l < "$work/chosen")
failed=$((ran - $(wc -l < "$work/passed")))
echo "the model: $ran scenarios, $failed failed"
[ "$ran" -gt 0 ] && [ "$failed" -eq 0 ]
