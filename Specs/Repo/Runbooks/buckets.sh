#!/bin/bash
# Runs the backup's runbooks and a pair's arbiter on MinIO and SeaweedFS, which it installs from conda-forge.
# Usage: buckets.sh PROGRAM [CASE...], where a case is minio or seaweedfs, followed by -plain or -versioned.
# With a further -arbiter, it runs the pair instead of the runbooks.
set -Eeuo pipefail
here=$(cd "$(dirname "$0")" && pwd)
tools=$here/../../../.cache/buckets
program=$(realpath "${1:?usage: buckets.sh PROGRAM [CASE...]}")
shift

# Each case has a network of its own, and its servers end with it. SeaweedFS puts sockets into /tmp: run one at a time.
if [ $$ != 1 ]; then
  [ -d "$tools/bin" ] || micromamba create -y -q -p "$tools" -c conda-forge minio-server minio-client seaweedfs
  [ $# -gt 0 ] || set -- {minio,seaweedfs}-{plain,versioned}{,-arbiter}
  status=0
  for case; do
    work=$(mktemp -d)
    if timeout --foreground -s KILL 1200 unshare -rnp --kill-child --mount-proc --wd "$work" \
      "$here/buckets.sh" "$program" "$case" &> "$work/log"; then
      echo "$case passed"
      rm -r "$work"
    else
      tail -n 30 "$work/log"
      echo "$case FAILED; see $work/log"
      status=1
    fi
  done
  exit $status
fi

trap 'echo "failed: $BASH_COMMAND" >&2' ERR
ip link set lo up
unset "${!AWS_@}"
export AWS_ACCESS_KEY_ID=specs AWS_SECRET_ACCESS_KEY=specs-secret AWS_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true
export MC_HOST_store=http://specs:specs-secret@127.0.0.1:9000 no_proxy='*' NO_PROXY='*'
work=$PWD
mc() { "$tools/bin/mc" --config-dir "$work/mc" "$@"; }
verify() { bin/etcdutl backup verify "$BACKUP_URL" --backup-key-file backup.key; }

mkdir data
case ${1%-arbiter} in
  minio-plain | minio-versioned)
    MINIO_UPDATE=off MINIO_BROWSER=off MINIO_ROOT_USER=specs MINIO_ROOT_PASSWORD=specs-secret \
      "$tools/bin/minio" server --address 127.0.0.1:9000 --certs-dir certs data &> server.log &
    ;;
  seaweedfs-plain | seaweedfs-versioned)
    # It takes its credentials from the AWS variables.
    "$tools/bin/weed" server -ip=127.0.0.1 -dir=data -master.telemetry=false -volume.max=100 \
      -filer.localSocket="$work/filer.sock" -s3 -s3.port=9000 -s3.localSocket="$work/s3.sock" &> server.log &
    ;;
  *) echo "unknown case $1" >&2; exit 2 ;;
esac
# SeaweedFS has reported a new, empty bucket as missing.
until mc mb --ignore-existing store/backups && mc pipe store/backups/probe <<< probe && mc ls store/backups/; do
  kill -0 $!
  sleep 1
done
[[ $1 == *-plain* ]] || mc version enable store/backups

if [[ $1 == *-arbiter ]]; then
  start() {
    local client=http://127.0.0.1:${1}2379 peer=http://127.0.0.1:${1}2380
    "$program" --name "m$1" --listen-client-urls "$client" --advertise-client-urls "$client" \
      --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
      --initial-cluster m1=http://127.0.0.1:12380,m2=http://127.0.0.1:22380 \
      --arbiter 's3://backups/pairs?endpoint=http://127.0.0.1:9000' &>> "m$1.log" &
    members[$1]=$!
  }
  retry() {
    local end=$((SECONDS + 90))
    until "$@"; do ((SECONDS < end)); sleep 1; done
  }
  start 1
  start 2
  if [[ $1 == minio-* ]]; then
    retry grep 'cannot be an arbiter, because the service accepts If-Match for a missing object' m1.log m2.log
    if grep 'the pair is protected' m1.log m2.log; then exit 1; fi
    retry "$program" ctl --endpoints 127.0.0.1:12379 put together 1
    exit
  fi
  for victim in 1 2; do
    retry curl -fsS "http://127.0.0.1:${victim}2379/safe-to-stop"
    kill -KILL "${members[victim]}"
    retry "$program" ctl --endpoints "127.0.0.1:$((3 - victim))2379" put "without/$victim" kept
    start $victim
  done
  [ "$("$program" ctl --endpoints 127.0.0.1:12379 get --prefix without/ | grep -c kept)" = 2 ]
  exit
fi

for runbook in backup incident; do
  mkdir -p "$work/$runbook/bin"
  cd "$work/$runbook"
  for name in actor-etcd etcdctl etcdutl; do ln -s "$program" "bin/$name"; done
  export BACKUP_URL="s3://backups/$runbook?endpoint=http://127.0.0.1:9000"
  "$here/run.sh" $runbook 2379
done

# The manual says that removing the delete markers brings a deleted backup back.
mc rm --recursive --force store/backups/incident/
if verify; then exit 1; fi
if [[ $1 == *-versioned ]]; then
  mc ls --recursive --versions store/backups/incident/ | awk '$(NF - 1) == "DEL" { print $(NF - 3), $NF }' |
    while read -r version name; do
      # On SeaweedFS, mc does not find a delete marker to remove.
      curl -fsS -X DELETE --aws-sigv4 aws:amz:us-east-1:s3 -u specs:specs-secret \
        -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "http://127.0.0.1:9000/backups/incident/$name?versionId=$version"
    done
  verify
fi
