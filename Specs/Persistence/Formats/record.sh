#!/usr/bin/env bash
# Records what a release stores, and what it answers about that data, in Releases/VERSION.txt:
#
#   record.sh PROGRAM [ASSEMBLIES]
#
# PROGRAM is the release's actor-etcd. ASSEMBLIES is the folder with its libraries, if they are not beside PROGRAM.
# The specs in Specs/Host/Formats open every recording. Each password here is its user's name, and guards nothing.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
program=$(realpath "$1")
assemblies=$(realpath "${2:-$(dirname "$program")}")
release=$("$program" --version | grep -i actor | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | head -1)
net=127.83.$(cut -d. -f2 <<<"$release")
work=$(mktemp -d)
declare -A pids
trap 'status=$?; kill -9 "${pids[@]}" 2>/dev/null || true; ((status == 0)) || tail "$work"/*.log; rm -rf "$work"' EXIT
mkdir "$work/out"
cd "$work/out"

since() { sort -CV <<<"$1"$'\n'"$release"; }
b64() { printf %s "$1" | base64 -w0; }
kv() { printf '"key":"%s","value":"%s"' "$(b64 "$1")" "$(b64 "$2")"; }
range() { printf '"key":"%s","range_end":"%s"' "$(b64 "$1")" "$(b64 "$2")"; }
ctl() { "$program" ctl --endpoints "$url" --user root:root --dial-timeout 60s --command-timeout 60s "$@"; }
http() { curl --fail-with-body --silent --show-error --max-time 60 "$url$1" "${@:2}"; }
v2() { http "/v2$1" --user root:root "${@:2}"; }
v3() { printf %s "$2" | http "/v3/$1" ${token:+--header "Authorization: $token"} --data-binary @-; }
put() { v3 kv/put "{$(kv "$1" "$2")${3:+,$3}}"; }
login() { token=; token=$(v3 auth/authenticate '{"name":"root","password":"root"}' | jq -er .token); }
has_metric() { http /metrics | grep -x "actor_etcd_$1"; }
use() { url=http://$net.$1:2379 token=; }

await() {
  for _ in {1..240}; do
    "$@" &>/dev/null && return
    for pid in "${pids[@]}"; do kill -0 "$pid" || break 2; done
    sleep 0.5
  done
  echo "record.sh: gave up waiting for: $*" >&2
  return 1
}

# start NAME HOST FLAG...
start() {
  local client=http://$net.$2:2379 peer=http://$net.$2:2380
  "$program" --name "$1" --data-dir "$1" --initial-cluster "${cluster:-$1=$peer}" --bcrypt-cost 4 --enable-v2 \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --auth-token-ttl 3600 \
    --listen-client-urls "$client" --advertise-client-urls "$client" "${@:3}" &>"$work/$1.log" &
  pids[$1]=$!
}

crash() {
  for name; do
    kill -9 "${pids[$name]}"
    wait "${pids[$name]}" 2>/dev/null || true
    unset "pids[$name]"
  done
}

# ask TOPIC PATH [BODY] prints the question with the release's answer.
ask() {
  if (($# == 3)); then v3 "${2#/v3/}" "$3"; else v2 "${2#/v2}"; fi |
    jq -c --arg topic "$1" --arg path "$2" --argjson body "${3:-null}" '{$topic, $path, $body, answer: .}'
}

revision() { v3 kv/range "{$(range a b)}" | jq -r .header.revision; }

ask_history() {
  for at in $(seq "$1" "$(revision)"); do
    ask keys /v3/kv/range "{$(range ' ' '~'),\"revision\":$at,\"serializable\":true}"
  done
}

# One of each kind of change. Round 1 ends up in a checkpoint, and round 2 only in the WAL.
change_everything() {
  put "key$1" first
  put "key$1" second
  put "deleted$1" gone
  v3 kv/deleterange "{$(range deleted deletee)}"
  v3 kv/put "{\"key\":\"$(printf 'binary%s\0\377' "$1" | base64)\",\"value\":\"AP8A\"}"
  v3 kv/txn "{\"compare\":[{\"key\":\"$(b64 "key$1")\",\"target\":\"VERSION\",\"version\":2}],
    \"success\":[{\"request_put\":{$(kv shared "$1")}},{\"request_put\":{$(kv "empty$1" '')}}]}"
  v3 lease/grant "{\"ID\":${1}1,\"TTL\":100000000}"
  v3 lease/grant "{\"ID\":${1}2,\"TTL\":100000000}"
  put "leased$1" kept "\"lease\":${1}1"
  put "revoked$1" gone "\"lease\":${1}2"
  v3 lease/revoke "{\"ID\":${1}2}"
  v3 auth/role/add "{\"name\":\"role$1\"}"
  v3 auth/role/grant "{\"name\":\"role$1\",\"perm\":{\"permType\":\"READ\",$(range key kez)}}"
  v3 auth/user/add "{\"name\":\"user$1\",\"password\":\"former\"}"
  v3 auth/user/changepw "{\"name\":\"user$1\",\"password\":\"user$1\"}"
  v3 auth/user/grant "{\"user\":\"user$1\",\"role\":\"role$1\"}"
  v3 auth/user/add "{\"name\":\"deleted$1\",\"options\":{\"no_password\":true}}"
  v3 auth/user/delete "{\"name\":\"deleted$1\"}"
  v2 "/keys/dir/key$1" -XPUT -d "value=$1" -d ttl=2000000000
  v2 /keys/queue -XPOST -d "value=$1"
  if since 0.3.0; then ctl quota set "limited$1/" --keys 1 --bytes 1MiB --rate 1000; fi
  put "limited$1/a" full
}

ask_everything() {
  ask_history "$1"
  ask keys /v3/kv/range "{$(range '~' '~~'),\"serializable\":true}"
  ask latest /v3/kv/range "{$(range ' ' '~')}"
  ask state /v3/lease/leases '{}'
  ask state /v3/auth/user/list '{}'
  ask state /v3/auth/role/list '{}'
  for round in 1 2; do
    ask state /v3/lease/timetolive "{\"ID\":${round}1,\"keys\":true}"
    ask state /v3/auth/user/get "{\"name\":\"user$round\"}"
    ask state /v3/auth/role/get "{\"role\":\"role$round\"}"
  done
  ask v2 '/v2/keys/?recursive=true&sorted=true&quorum=true'
  ask own /v3/auth/status '{}'
  ask own /v3/cluster/member/list '{}'
}

# A member with auth, its encrypted backup, a snapshot, its standby, and a cluster that was recovered from it.
record_member() {
  local flags=() prune='' compacted last
  head -c 32 /dev/zero | base64 >"$work/backup.key"
  if since 0.2.0; then flags+=(--backup-url "file://$PWD/backup" --backup-key-file "$work/backup.key"); fi
  printf root >"$work/root.txt"
  if since 0.7.0; then prune='"prune":true,'; fi
  echo "{$prune"'"users":{"root":{"passwordFile":"root.txt"},"declared":{}}}' >"$work/users.json"
  if since 0.6.0; then flags+=(--auth-file "$work/users.json"); fi

  # A small heap has small segments, so that a few large values seal one.
  DOTNET_GCHeapHardLimit=0xC000000 start member 1 "${flags[@]}"
  use 1
  await http /health
  if ! since 0.6.0; then
    v3 auth/user/add '{"name":"root","password":"root"}'
    v3 auth/user/grant '{"user":"root","role":"root"}'
    v3 auth/enable '{}'
  fi
  await login
  if since 0.2.0; then
    start standby 2 --standby-of "$url" --standby-user root --standby-password-file "$work/root.txt" \
      --snapshot-count 10
    use 2
    await login
    await revision
    use 1
    login
  fi

  if since 0.6.0; then
    for large in 1 2 3 4; do put "~$large" "$(printf "%999999s$large" '')"; done
  fi
  change_everything 1
  compacted=$(($(revision) - 4))
  v3 kv/compaction "{\"revision\":$compacted,\"physical\":true}"
  v3 maintenance/defragment '{}'
  change_everything 2
  last=$(revision)
  ctl snapshot save snapshot.db
  if since 0.2.0; then
    await has_metric "backup_revision $last"
    use 2
    await login
    await v3 auth/user/get '{"name":"user2"}'
    await v3 kv/range "{$(range a b),\"revision\":$last}"
    if since 0.3.0; then await ctl quota get limited2/; fi
    crash standby
    use 1
    login
  fi

  v3 maintenance/alarm '{"action":"ACTIVATE","alarm":"NOSPACE","memberID":1}'
  ask_everything "$compacted" >member.answers
  crash member
  if since 0.5.0; then
    if since 0.6.0; then flags=(--replacement); else flags=(); fi
    "$program" recover --from member --data-dir recovered --yes --bump-revision 1000 "${flags[@]}"
  fi
}

# Two members, of which the second misses the last writes if they have an arbiter. Their backup is not encrypted.
record_pair() {
  local flags=()
  if since 0.2.0; then flags+=(--backup-url "file://$PWD/pair-backup"); fi
  if since 0.5.0; then
    start arbiter 5
    flags+=(--arbiter "http://$net.5:2379/pairs")
  fi
  for member in 1 2; do
    cluster=m1=http://$net.3:2380,m2=http://$net.4:2380 start "m$member" $((member + 2)) "${flags[@]}"
  done
  for host in 4 3; do
    use $host
    await http /health
    if since 0.5.0; then await has_metric 'pair_state{state="protected"} 1'; fi
    await put "through$host" both
    v3 maintenance/defragment '{}'
  done
  if since 0.5.0; then
    crash m2
    await has_metric 'pair_state{state="alone"} 1'
    await put alone one
  fi
  {
    ask_history 1
    ask own /v3/cluster/member/list '{}'
  } >pair.answers
  if since 0.2.0; then await is_pair_backed_up "$(revision)"; fi
  crash "${!pids[@]}"
}

is_pair_backed_up() { has_metric "backup_revision $1" || url=http://$net.4:2379 has_metric "backup_revision $1"; }

# Compiles application.cs.in against the release's libraries, and runs it on the installed runtime.
record_application() {
  local root version symbols=RECORDING references=()
  root=$(dirname "$(realpath "$(command -v dotnet)")")
  version=$(dotnet --list-runtimes | awk '/AspNetCore/ { last = $2 } END { print last }')
  mkdir "$work/app"
  for file in "$assemblies"/*.dll; do
    compgen -G "$root/shared/*/$version/${file##*/}" >/dev/null || cp "$file" "$work/app"
  done
  for file in "$work"/app/*.dll "$root"/shared/*/"$version"/*.dll; do references+=("-r:$file"); done
  if since 0.4.0; then symbols+=,ENTRIES; fi
  if since 0.7.0; then symbols+=,CLUSTERING; fi
  dotnet "$root/sdk/$(dotnet --version)/Roslyn/bincore/csc.dll" -shared -nologo -warn:0 "-define:$symbols" \
    "-out:$work/app/application.dll" "${references[@]}" "$here/application.cs.in"
  jq -n --arg version "$version" '{runtimeOptions: {framework: {name: "Microsoft.AspNetCore.App", $version}}}' \
    >"$work/app/application.runtimeconfig.json"
  DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 timeout -s KILL 300 dotnet "$work/app/application.dll" "$net.6" \
    &>"$work/application.log" || test -s application.answers
}

record_init() {
  init() { "$program" init "$@" --out init; }
  init --member "m1=$net.7"
  init client app
  if since 0.5.0; then
    init client leaked
    init client web --password-login
    init proxy "edge=$net.8"
    init standby dr --member "s1=$net.9"
    init revoke client leaked
    init rotate trust
  fi
}

record_member >"$work/requests.log"
record_pair >"$work/requests.log"
if since 0.3.0; then record_application; fi
if since 0.4.0; then record_init >"$work/init.log"; fi

# Private keys and generated passwords are left empty. Most of a WAL file is zeros, for which its length stands.
python3 - <<'PYTHON' | zstd -9 --long=27 -q | base64 -w 120 >"$here/Releases/$release.txt"
import io, pathlib, sys, tarfile

with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as archive:
    for path in sorted(filter(pathlib.Path.is_file, pathlib.Path().rglob("*"))):
        content = path.read_bytes()
        if b"PRIVATE KEY" in content or path.name == "password":
            content = b""
        entry, kept = tarfile.TarInfo(str(path)), content.rstrip(b"\0")
        entry.size = len(kept)
        entry.pax_headers = {"ACTORETCD.length": str(len(content)), "ACTORETCD.mtime": str(path.stat().st_mtime_ns)}
        archive.addfile(entry, io.BytesIO(kept))
PYTHON
