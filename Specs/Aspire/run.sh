#!/usr/bin/env bash
# Runs AppHostSpec and the Cart sample under Aspire, from the built packages and outside the checkout.
#
# usage: Specs/Aspire/run.sh PROGRAM [OPTIONS for 'dotnet test']
set -euo pipefail
source "$(dirname "$0")/../build.sh"
program=$(realpath "${1:?usage: run.sh PROGRAM}")
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
version=0.0.0-spec

ours() { echo "<PackageReference Include=\"$1\" Version=\"$version\" />"; }
version_of() { sed -n "s/.*Include=\"$1\" Version=\"\([^\"]*\)\".*/\1/p" "$root/Directory.Packages.props"; }
pinned() { for id; do echo "<PackageReference Include=\"$id\" Version=\"$(version_of "$id")\" />"; done; }

# project FOLDER SDK ITEMS: copies the folder's sources into a new project of the same name.
project() {
  local name=${1##*/}
  mkdir "$name"
  cp "$root/$1"/*.cs "$name"
  cat > "$name/$name.csproj" << EOF
<Project Sdk="$2">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <OutputType>Exe</OutputType>
    <ImplicitUsings>enable</ImplicitUsings>
    <RunAnalyzers>false</RunAnalyzers>
    <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
    <NuGetAudit>false</NuGetAudit>
    <NoWarn>NU1603</NoWarn>
  </PropertyGroup>
  <ItemGroup>$3</ItemGroup>
</Project>
EOF
}

echo "packing the libraries"
for library in Api Aspire Member Server ServiceDiscovery; do
  compile pack "$root/Host/$library" -o "$work/feed" -p:PackageVersion=$version
done

cd "$work"
echo '<configuration><packageSources><add key="packed" value="feed" /></packageSources></configuration>' > nuget.config
aspire=$(version_of Aspire.Hosting.Dotnet)
project Host/Samples/Cart Microsoft.NET.Sdk.Web \
  "$(ours 'ActorEtcd.Server;ActorEtcd.ServiceDiscovery'; pinned Microsoft.Extensions.ServiceDiscovery.Yarp)"
project Host/Samples/CartAppHost Microsoft.NET.Sdk \
  "$(ours ActorEtcd.Aspire.Hosting; pinned Aspire.Hosting.AppHost Aspire.Hosting.Dotnet)"
project Specs/Aspire Microsoft.NET.Sdk "
  $(ours ActorEtcd; pinned Aspire.Hosting.AppHost Microsoft.NET.Test.Sdk xunit xunit.runner.visualstudio)
  <PackageReference Include=\"Aspire.Hosting.Testing\" Version=\"$aspire\" />
  <ProjectReference Include=\"../CartAppHost/CartAppHost.csproj\" />"

mkdir path
ln -s "$program" path/actor-etcd
dotnet tool install Aspire.Cli --version "$aspire" --tool-path path

# These packages stay out of the user's cache.
export NUGET_FALLBACK_PACKAGES=${NUGET_PACKAGES:-$HOME/.nuget/packages} NUGET_PACKAGES=$work/packages
export ASPIRE_VERSION_CHECK_DISABLED=true MSBUILDDISABLENODEREUSE=1
PATH=$work/path:$PATH dotnet test Aspire "$@"
