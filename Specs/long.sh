#!/usr/bin/env bash
# Runs the long form of the specs that ./test.sh runs briefly: thousands of seeds, longer chaos runs, and coverage-guided fuzzing.
# It also checks the model within larger bounds, and runs specs on the portable path and under Wine.
# Arguments are passed to 'dotnet test'.
set -euo pipefail
export ACTOR_ETCD_SPECS_LONG=1
root=$(cd "$(dirname "$0")/.." && pwd)
"$root/test.sh" --filter Speed=Slow "$@"

"$root/Specs/Model/run.sh" long

"$root/Specs/Deployment/run.sh"
"$root/Specs/Deployment/arm64.sh"

"$root/Specs/Portable/run.sh"

# The published program and the JIT build reach libc in different ways, so disk errors are injected into the other one too.
if [ -n "${ACTOR_ETCD_BINARY:-}" ]; then
  unset ACTOR_ETCD_BINARY
else
  dotnet publish "$root/Host" -c Release --nologo -v quiet -p:RunAnalyzers=false -o "$root/.cache/program"
  export ACTOR_ETCD_BINARY=$root/.cache/program/actor-etcd
fi
exec "$root/test.sh" --filter FullyQualifiedName~DiskErrorSpec "$@"
