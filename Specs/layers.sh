#!/usr/bin/env bash
# Prints the layers whose specs a filter of 'dotnet test' can match, so that test.sh builds no others.
# It understands parts of names, joined by '|'. For any other filter, or an unknown part, it prints every layer.
set -u
cd "$(dirname "$0")" || exit
all=(Actors Persistence Host Processes)

# Prints the full name of every spec. A class can inherit specs from one in a lower layer, as with the contracts.
names() {
  find "${all[@]}" -name '*.cs' -not -path '*/obj/*' -exec cat {} + | awk '
    /^namespace / { space = substr($2, 1, length($2) - 1) }
    /^public / && match($0, /class [A-Za-z0-9_]+/) {
      name = substr($0, RSTART + 6, RLENGTH - 6)
      class = space "." name
      if (/ abstract /) abstract[name] = class; else concrete[class] = 1
    }
    /^(public |    : )/ && match($0, / : [A-Za-z0-9_]+/) { base[class] = substr($0, RSTART + 3, RLENGTH - 3) }
    /^    public .*class [A-Za-z0-9_]+ : / {
      split(substr($0, index($0, "class ")), word, /[^A-Za-z0-9_]+/)
      concrete[class "+" word[2]] = 1
      base[class "+" word[2]] = word[3]
    }
    /^    public / && match($0, /[A-Za-z0-9_]+\(/) { specs[class] = specs[class] " " substr($0, RSTART, RLENGTH - 1) }
    END {
      for (class in concrete)
        for (owner = class; owner != ""; owner = abstract[base[owner]])
          for (i = split(specs[owner], spec, " "); i > 0; i--) print class "." spec[i]
    }'
}

every_layer() { printf '%s\n' "${all[@]}"; exit; }

parts=${1//FullyQualifiedName[~=]/}
only_names='^[A-Za-z0-9_.|]+$'
[[ $parts =~ $only_names ]] || every_layer
known=$(names)

# An unknown part may name specs that the patterns above miss. The run would pass on the other parts alone.
for part in ${parts//|/ }; do
  grep -qiF "$part" <<< "$known" || every_layer
done
grep -iF "$(tr '|' '\n' <<< "$parts")" <<< "$known" | cut -d. -f3 | sort -u
