#!/bin/bash
# Runs the backup's runbooks on MinIO and SeaweedFS, which it installs from conda-forge.
# Usage: buckets.sh PROGRAM [CASE...], where a case is minio or seaweedfs, followed by -plain or -versioned.
set -Eeuo pipefail
here=$(cd "$(dirname "$0")" && pwd)
tools=$here/../../../.cache/buckets
program=$(realpath "${1:?usage: buckets.sh PROGRAM [CASE...]}")
shift

# Each case has a network of its own, and its servers end with it. SeaweedFS puts sockets into /tmp: run one at a time.
if [ $$ != 1 ]; then
  [ -d "$tools/bin" ] || micromamba create -y -q -p "$tools" -c conda-forge minio-server minio-client seaweedfs
  [ $# -gt 0 ] || set -- {minio,seaweedfs}-{plain,versioned}
  status=0
  for case; do
    work=$(mktemp -d)
    if timeout --foreground -s KILL 1200 unshare -rnp --kill-child --mount-proc --wd "$work" \
      "$here/buckets.sh" "$program" "$case" &> "$work/log"; then
      echo "$case passed"
      rm -r "$work"
    else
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
case $1 in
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
[[ $1 == *-plain ]] || mc version enable store/backups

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
