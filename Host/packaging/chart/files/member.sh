#!/bin/bash
# Runs one member in a pod of the chart's StatefulSet.
#
#   member.sh init                 the init container: decides whether this pod creates the cluster
#   member.sh start FLAG...        the container: joins the cluster if necessary, and runs the server
#   member.sh stop                 the preStop hook: removes members after a scale-down, or waits until the stop is safe
#   member.sh recover FLAG...      for operators: runs 'actor-etcd recover' to give this pod the data of a new cluster
#   member.sh restore ARGUMENT...  the same with a command of etcdutl
#
# Empty volumes and silent peers look the same in a new cluster and in one that has lost volumes. So the right to create the cluster
# comes from Kubernetes: it belongs to the one request that creates the ConfigMap STATEFULSET-bootstrapped.
#
# The image has only bash, coreutils, awk, curl, find and tar. It lacks grep and sed.
set -euo pipefail

# This script may create the data directory before the server does.
umask 077

# Variables that would override the flags below.
unset ETCD_CONFIG_FILE

volume=/var/lib/etcd
data=$volume/data
account=/var/run/secrets/kubernetes.io/serviceaccount
ordinal=${POD_NAME##*-}
peer_url=$PEER_SCHEME://$POD_NAME.$PEER_DOMAIN:2380
# This member's URL from before a change of tls.peerEnabled.
former_url=http://${peer_url#*://}
[ "$PEER_SCHEME" = https ] || former_url=https://${peer_url#*://}
own_domain=.$STATEFULSET-peers.$POD_NAMESPACE.svc.
record=$STATEFULSET-bootstrapped
record_path=api/v1/namespaces/$POD_NAMESPACE/configmaps/$record

# The permit is inside the member directory, so that it cannot outlive the data that it was used for.
permit=$data/member/bootstrap-permit

last_message=
log() {
  [ "$*" = "$last_message" ] || echo "member.sh: $*" >&2
  last_message=$*
}

fail() {
  log "$@"
  exit 1
}

has_data() {
  [ -e "$data/member" ] && [ -n "$(find "$data/member/" -type f ! -name LOCK ! -name "${permit##*/}" -print -quit)" ]
}

stored_members() {
  [ ! -e "$data/member/members" ] || tr -cd '[:graph:]' < "$data/member/members"
}

# The file lists the members of the first start, and then the current ones.
has_stored_former_url() {
  local table address=://${peer_url#*://}
  table=$(stored_members)
  [[ ${table%"$address"*}$address = *"$former_url" ]]
}

# Whether the volume is a copy from another namespace or release. Its server would act as the original's member.
has_foreign_data() {
  local table any_pod='://[a-z0-9-]+-[0-9]+\.[a-z0-9-]+-peers\.[a-z0-9-]+\.svc\.'
  table=$(stored_members)
  [[ $table =~ $any_pod && $table != *"$own_domain"* ]]
}

# Calls the Kubernetes API and sets $status and $body. The status is 000 without a response.
api() {
  local host=$KUBERNETES_SERVICE_HOST response
  [[ $host != *:* ]] || host=[$host]
  response=$(echo "Authorization: Bearer $(< "$account/token")" |
    curl --silent --globoff --noproxy '*' --max-time 5 --cacert "$account/ca.crt" --header @- --write-out '%{http_code}' \
      "${@:2}" "https://$host:$KUBERNETES_SERVICE_PORT/$1") || response=000
  status=${response: -3}
  body=${response%???}
}

# Sets $replicas to the number of pods that the StatefulSet should have now. It fails if that is unknown.
read_replicas() {
  api "apis/apps/v1/namespaces/$POD_NAMESPACE/statefulsets/$STATEFULSET/scale?pretty=false"
  [[ $status = 200 && $body =~ \"spec\":\{(\"replicas\":([0-9]+))?\} ]] && replicas=${BASH_REMATCH[2]:-0}
}

# The status is 201 for the one request that creates the ConfigMap, and 200 for all later ones.
record_bootstrap() {
  api "$record_path?fieldManager=actor-etcd" --request PATCH --header 'Content-Type: application/apply-patch+yaml' \
    --data "{\"apiVersion\": \"v1\", \"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"$record\"},
      \"data\": {\"note\": \"While this ConfigMap exists, the pods of $STATEFULSET do not create an empty cluster.\"}}"
}

# Runs etcdctl with the endpoints $1.
ctl() {
  ETCDCTL_ENDPOINTS=$1 "${0%/*}/etcdctl" --dial-timeout=3s --command-timeout=5s "${@:2}"
}

# Sets $members to lines of "ID NAME PEER_URLS", with "-" for the name of a member that has not started, or $error if it fails.
# The read is linearizable, so only a cluster with a quorum responds.
#
# The Service selects only ready pods, but may include those of another subchart. So changes go to $voters instead.
read_members() {
  local output
  if output=$(ctl "${1:-$SERVICE_URL}" member list 2>&1); then
    members=$(awk -F ', ' 'NF == 6 && $1 ~ /^[0-9a-f]+$/ { print $1, ($3 == "" ? "-" : $3), $4 }' <<< "$output")
    voters=$(awk -F ', ' -v domain="$own_domain" '
      NF == 6 && $6 == "false" && index($5, domain) { printf "%s%s", comma, $5; comma = "," }' <<< "$output")
    [ -z "$voters" ] || return 0
    [ -z "$members" ] || output="the Service led to another cluster"
  fi
  error=${output##*$'\n'}
  return 1
}

# Prints the id of the member with the peer URL $1, or fails.
id_at() {
  awk -v url="$1" '$3 == url { print $1; found = 1 } END { exit !found }' <<< "$members"
}

is_listed() { id_at "$1" > /dev/null; }

# Requests a path from the metrics port of the pod with the given address.
probe() {
  curl --silent --globoff --noproxy '*' --max-time 10 "${@:3}" "http://$1:2381/$2"
}

# Whether every other pod has had its chance to record that it has data.
others_are_initialized() {
  local i initialized='"type":"Initialized"[^}]*"status":"True"'
  for ((i = 1; i < replicas; i++)); do
    api "api/v1/namespaces/$POD_NAMESPACE/pods/$STATEFULSET-$i?pretty=false"
    [[ $status = 200 && $body =~ $initialized ]] || return 1
  done
}

another_server_runs() {
  local i
  for ((i = 1; i < replicas; i++)); do
    ! probe "$STATEFULSET-$i.$PEER_DOMAIN" livez --connect-timeout 2 --output /dev/null || return 0
  done
  return 1
}

init() {
  trap 'exit 1' TERM INT
  if has_data; then
    # The ConfigMap is missing if only the volumes were copied to this namespace. A restart must not depend on the API.
    record_bootstrap
    return
  fi

  [[ $ordinal = 0 && $BOOTSTRAP = true ]] || return 0
  while :; do
    api "$record_path"
    if [ "$status" = 200 ] || read_members; then
      return
    elif [ "$status" != 404 ] || ! read_replicas; then
      log "cannot tell whether the cluster exists: the Kubernetes API responded with status $status"
    elif ! others_are_initialized; then
      log "waiting for the other pods to start, because their volumes may have data"
    elif another_server_runs; then
      log "another pod has data, so this one does not create a cluster"
      return
    else
      record_bootstrap
      if [ "$status" = 201 ]; then
        log "this pod creates the cluster"
        mkdir -p "${permit%/*}"
        cat /proc/sys/kernel/random/uuid > "$permit"
        sync "$permit" "${permit%/*}" "$data" "$volume"
        return
      fi
      log "did not create the ConfigMap $record: the Kubernetes API responded with status $status"
    fi
    sleep 2
  done
}

# Arguments are flags. The later of two equal flags wins, and a variable for one of these flags is an error.
serve() {
  local any=0.0.0.0 scheme=${peer_url%%:*}
  [[ $POD_IP != *:* ]] || any=[::]

  # Checking a caller's names needs a reverse lookup, which is ambiguous behind two Services and stale after a restart.
  [ "$scheme" = http ] || set -- --peer-client-cert-auth --peer-skip-client-san-verification "$@"
  exec etcd --force-new-cluster=false "$@" --name="$POD_NAME" --data-dir="$data" --auto-promote-learners \
    --listen-peer-urls="$scheme://$any:2380" --initial-advertise-peer-urls="$peer_url" \
    --listen-client-urls="$CLIENT_SCHEME://$any:2379" --advertise-client-urls="$CLIENT_SCHEME://$POD_NAME.$PEER_DOMAIN:2379" \
    --listen-metrics-urls="http://${metrics_host:-$any}:2381"
}

pause() {
  sleep 2 &
  wait $!
}

# Records this pod's peer URL in place of the former one.
move() {
  local output
  if output=$(ctl "$voters" member update "$(id_at "$former_url")" --peer-urls="$peer_url" 2>&1); then
    log "changed this member's peer URL to $peer_url"
  else
    log "waiting to change this member's peer URL: ${output##*$'\n'}"
    return 1
  fi
}

# Moves a member without which there is no quorum: its server runs at the former URL until the change is recorded.
# The probes cannot reach that server, so the rollout waits.
move_with_own_vote() {
  peer_url=$former_url metrics_host=127.0.0.1 \
    serve "$@" --initial-cluster="$POD_NAME=$former_url" --initial-cluster-state=existing &
  local server=$!
  while kill -0 $server 2> /dev/null; do
    if ! read_members "$ETCDCTL_ENDPOINTS" && ! read_members; then
      explain_wait
    elif ! is_listed "$former_url"; then
      kill $server
      break
    elif move; then
      continue
    fi
    pause
  done
  wait $server
}

add_learner() {
  local output
  if ! read_replicas; then
    log "this pod is not a member, and cannot tell whether it should be: the Kubernetes API responded with status $status"
  elif ((ordinal >= replicas)); then
    log "this pod is not a member, and the StatefulSet was scaled down to $replicas"
  elif output=$(ctl "$voters" member add "$POD_NAME" --learner --peer-urls="$peer_url" 2>&1); then
    log "added this pod as a learner"
    return
  else
    log "waiting to be added as a learner: ${output##*$'\n'}"
  fi
  return 1
}

explain_wait() {
  case $error in
    *'authentication failed'* | *'user name is empty'* | *'permission denied'*)
      log "waiting for a login: $error. The cluster is running, so keep its volumes." \
        "This pod's Secret must have the password of the running pods. If auth.rootPasswordSecret has just changed," \
        "put the new password into the previous Secret too"
      ;;
    *'another cluster') log "waiting for a pod of this cluster: $error" ;;
    *)
      log "waiting for a quorum of the cluster: $error." \
        "If its other pods cannot come back, or this is a new installation, see 'Recovery' in docs/operating/helm.md"
      ;;
  esac
}

start() {
  # The shell is process 1, which has no default action for signals.
  trap 'exit 0' TERM INT
  local alone=--initial-cluster=$POD_NAME=$peer_url old_url is_removed=
  if [ -e "$permit" ] && [ ! -e "$data/member/metadata.json" ]; then
    serve "$@" "$alone" --initial-cluster-state=new --initial-cluster-token="$(< "$permit")"
  fi

  rm -f "$permit"
  while has_foreign_data; do
    log "waiting for a recovery: this volume has a member of a cluster in another namespace or release." \
      "See 'A copy in another namespace' in docs/operating/helm.md"
    pause
  done

  if [ -e "$volume/force-new-cluster" ]; then
    rm "$volume/force-new-cluster"
    sync "$volume"
    if has_data; then serve "$@" "$alone" --force-new-cluster; fi
    log "ignored force-new-cluster: this pod has no data, and would create an empty cluster. Force a pod that has data"
  fi

  while :; do
    if ! read_members; then
      if has_data && [ -z "$is_removed" ]; then
        has_stored_former_url || serve "$@" "$alone" --initial-cluster-state=existing
        move_with_own_vote "$@"
        continue
      fi
      explain_wait
    elif is_listed "$former_url"; then
      if move; then continue; fi
    elif is_listed "$peer_url"; then
      # The server decides whether to restart, recover its log, or quarantine the data of a removed member and join.
      serve "$@" --initial-cluster-state=existing --initial-cluster="$(awk -v url="$peer_url" -v name="$POD_NAME" '
        { for (i = split($3, urls, ","); i > 0; i--) { printf "%s%s=%s", comma, (urls[i] == url ? name : $1), urls[i]; comma = "," } }
        ' <<< "$members")"
    else
      old_url=$(awk -v name="$POD_NAME" '$2 == name { print $3 }' <<< "$members")
      [ -z "$old_url" ] || fail "this member's peer URL is $old_url, not $peer_url: undo the change of clusterDomain"
      is_removed=true
      if add_learner; then continue; fi
    fi
    pause
  done
}

# Whether the pods that stay would have a quorum on their own.
remaining_pods_are_ready() {
  local i ready=0
  for ((i = 0; i < replicas; i++)); do
    if probe "$STATEFULSET-$i.$PEER_DOMAIN" readyz --connect-timeout 2 --fail --output /dev/null; then ready=$((ready + 1)); fi
  done
  ((2 * ready > replicas))
}

# Removes the members of all pods that the StatefulSet no longer has, including pods that are down and run no hook. This pod's
# member is the last, because the container ends with it.
remove_surplus() {
  local id url pod own= others=
  read_members || return 1
  while read -r id _ url; do
    pod=${url#*"://$STATEFULSET-"}
    pod=${pod%".$PEER_DOMAIN:2380"}
    if [ "$pod" = "$ordinal" ]; then
      own=$id
    elif [[ $pod =~ ^[0-9]+$ ]] && ((pod >= replicas)); then
      ctl "$voters" member remove "$id" || others=left
    fi
  done <<< "$members"
  [ -z "$others" ] && { [ -z "$own" ] || ctl "$voters" member remove "$own"; }
}

stop() {
  local self=127.0.0.1
  [[ $POD_IP != *:* ]] || self=[::1]
  while ((SECONDS < STOP_TIMEOUT_SECONDS)); do
    if read_replicas; then
      if ((replicas > 0 && ordinal >= replicas)); then
        if remaining_pods_are_ready && remove_surplus; then return; fi
        sleep 1
        continue
      fi
      # Waiting is pointless if all pods stop, or if the others cannot continue. Pods of an older chart run this script
      # too, without the variable.
      ((replicas >= ${TOLERANT_REPLICAS:-3})) || return 0
    elif [[ $status = 40[134] ]]; then
      # The release is being uninstalled.
      return
    fi

    # The others lose nothing with a member that is not ready.
    if ! probe "$self" readyz --fail --output /dev/null || probe "$self" safe-to-stop --fail --output /dev/null; then return; fi
    sleep 1
  done

  # Kubernetes reports this in a FailedPreStopHook event, and stops the pod anyway.
  fail "stopping after $STOP_TIMEOUT_SECONDS s, although it is not safe or the member was not removed: check 'etcdctl member list'"
}

recover() { create_data etcd recover "$@"; }
restore() { create_data etcdutl "$@"; }

create_data() {
  [ "$ordinal" = 0 ] || fail "restore in the pod $STATEFULSET-0; the others get their data from it"
  ! has_data && [ ! -e "$permit" ] || fail "this pod has data. Delete the volumes of all pods first"
  read_replicas || fail "the Kubernetes API responded with status $status"
  ! another_server_runs || fail "another pod has data. Delete the volumes of all pods first"
  record_bootstrap
  [[ $status = 20[01] ]] || fail "cannot create the ConfigMap $record: the Kubernetes API responded with status $status"

  # The waiting container starts the server as soon as it sees data, so the data must appear at once.
  local staging
  staging=$(mktemp -d "$volume/restore.XXXXXX")
  if ! "$@" --data-dir="$staging" --name="$POD_NAME" --initial-cluster="$POD_NAME=$peer_url" \
    --initial-advertise-peer-urls="$peer_url" --initial-cluster-token="$(< /proc/sys/kernel/random/uuid)"; then
    rm -r "$staging"
    exit 1
  fi
  ! has_data || fail "this pod has joined a cluster meanwhile. The restored data is in $staging"
  rm -rf "$data"
  mv -T "$staging" "$data"
  sync "$volume"
}

case ${1:-} in
  init | start | stop | recover | restore) "$@" ;;
  *) fail "usage: member.sh init | start FLAG... | stop | recover FLAG... | restore ETCDUTL_ARGUMENT..." ;;
esac
