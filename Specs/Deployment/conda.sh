# shellcheck shell=bash
# Prints the directory with the programs of conda-forge's package $1, which it installs below $root/.cache.
conda() {
  local prefix=$root/.cache/conda/${1/=/-}
  [ -d "$prefix/bin" ] || micromamba create -y -q -p "$prefix" -c conda-forge "$1" >&2 || return
  echo "$prefix/bin"
}
