#!/usr/bin/env bash
# Builds the NuGet packages, the Helm chart, the archives, debs, rpms and images from a clean clone of HEAD, and smoke-tests them.
# It uploads nothing.
#
#   Host/packaging/release.sh OUTPUT_DIRECTORY [linux-x64] [linux-arm64]      # default: both
#
# docs/internals/release.md has the requirements and the whole procedure.
set -euo pipefail
fail() { echo "release.sh: $*" >&2; exit 1; }
needs() { command -v "$1" > /dev/null || fail "$1 is missing; docs/internals/release.md lists the requirements"; }
stage() { echo "== $* (at $SECONDS s)"; }

[[ ${1:--} != -* ]] || fail "usage: release.sh OUTPUT_DIRECTORY [linux-x64] [linux-arm64]"
root=$(cd "$(dirname "$0")/../.." && pwd)
output=$(realpath -m "$1")
shift
(($# > 0)) || set -- linux-x64 linux-arm64

# Where install-tools.sh puts Helm.
PATH+=:$root/.cache/conda/kubernetes-helm-4/bin

# Checked now, because the stages that need these come after minutes of compiling.
[ -z "$(ls -A "$output" 2> /dev/null)" ] || fail "$output is not an empty directory; name a new one"
for tool in git dotnet helm gcc curl openssl micromamba dpkg-deb rpmbuild umoci; do needs "$tool"; done
for runtime; do
  case $runtime/$(uname -m) in
    linux-x64/x86_64 | linux-arm64/aarch64) ;;
    linux-arm64/x86_64) needs aarch64-linux-gnu-gcc; needs qemu-aarch64 ;;
    *) fail "cannot build and test '$runtime' here: choose linux-x64 on x64, or linux-arm64 on x64 or arm64" ;;
  esac
done

# The native program contains the runtime, so users cannot patch it.
# Every patch counts, because NuGet does not mark those that fix security faults.
linked=$(dotnet msbuild "$root/Host" -getProperty:BundledNETCoreAppPackageVersion)
for runtime; do
  newest=$(dotnet package search "Microsoft.NETCore.App.Runtime.NativeAOT.$runtime" --exact-match --format json |
    grep -oP "\"version\": *\"\K\Q${linked%.*}.\E[0-9]+(?=\")" | sort -V | tail -1) ||
    fail "cannot find the patches of .NET $linked for $runtime; check the access to the package source"
  [ "$newest" = "$linked" ] ||
    fail "this SDK links .NET $linked, but $runtime has the patch $newest; install the newest SDK"
done

commit=$(git -C "$root" rev-parse HEAD)
[ -z "$(git -C "$root" status --porcelain)" ] || echo "release.sh: uncommitted changes are not part of the release" >&2
clone=$(mktemp -d)
trap 'rm -rf "$clone"' EXIT
git clone --quiet --no-checkout "$root" "$clone"
cd "$clone"
git checkout --quiet --detach "$commit"
# The build would take this local path for the project's address.
git remote remove origin

version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)
for field in version appVersion; do
  grep -qxF "$field: $version" Host/packaging/chart/Chart.yaml || fail "set $field in Host/packaging/chart/Chart.yaml to $version"
done
mkdir -p "$output"

# MSBuild reads properties from the environment. The symbols in each assembly include its sources, and no path of this machine.
export ContinuousIntegrationBuild=true EmbedAllSources=true MSBUILDDISABLENODEREUSE=1

stage "the chart"
helm package Host/packaging/chart --destination "$output"

stage "the packages"
dotnet restore ActorEtcd.sln --nologo -v quiet
for project in Host Host/{TestKit,ServiceDiscovery,DistributedLock,Aspire}; do dotnet build "$project" -c Release --no-restore --nologo -v quiet; done
dotnet pack ActorEtcd.sln -c Release --no-build --nologo -v quiet -o "$output"

# The native programs are compiled from the same libraries that were packed. They have no symbols to embed sources in.
stage "the archives"
PUBLISHED= BuildProjectReferences=false EmbedAllSources=false Host/packaging/archives.sh "$output" "$@"

stage "the debs, rpms, images and archives in etcd's layout"
for archive in "$output"/actor-etcd-*.tar.gz; do
  Host/packaging/packages.sh "$archive"
  Host/packaging/etcd-layout.sh "$archive"
done
(cd "$output" && sha256sum -- *.tar.gz *.deb *.rpm *.oci.tar *.nupkg *.tgz > SHA256SUMS)

stage "the smoke test"
Specs/Deployment/smoke.sh "$output" || fail "the smoke test failed; repeat it with: Specs/Deployment/smoke.sh $output"
echo "ActorEtcd $version of commit $commit is in $output after $SECONDS s"
