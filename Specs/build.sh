# shellcheck shell=bash
# How test.sh, long.sh and .ci/run build.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
published=$root/.cache/program/actor-etcd

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_CLI_UI_LANGUAGE=en

# Compilers and specs JIT-compile most of their code, and W^X double mapping would add a tenth to their CPU time.
export DOTNET_EnableWriteXorExecute=0

# With a gen0 budget of 128 MiB, compilers use a fifth less CPU time. They also end before the runtime's profiles of
# their code would pay off.
compile() {
  DOTNET_TieredPGO=0 DOTNET_GCgen0size=8000000 dotnet "$@" -c Release --nologo -v quiet
}

# Publishes the program, unless ACTOR_ETCD_BINARY names one.
# The JIT build starts too slowly for hundreds of servers, and for a comparison of timings.
with_program() {
  [ -z "${ACTOR_ETCD_BINARY:-}" ] || return 0
  echo "publishing the program"
  compile publish "$root/Host" -o "${published%/*}" && export ACTOR_ETCD_BINARY=$published
}
