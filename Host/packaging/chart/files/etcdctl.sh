#!/bin/bash
# Comes before etcdctl in a pod's PATH, and adapts the pod's ETCDCTL_* variables to the command.
set -eu

# The variable with root's password is as old as the container. Read the file as the server does.
if [[ ${ETCDCTL_USER:-} = root && -r ${ROOT_PASSWORD_FILE:-} ]]; then
  password=$(< "$ROOT_PASSWORD_FILE")
  password=${password#$'\xef\xbb\xbf'}
  while [[ $password = *[$'\r\n'] ]]; do password=${password%?}; done
  [ -z "$password" ] || export ETCDCTL_PASSWORD=$password
fi

# etcdctl refuses a flag beside its variable.
for argument; do
  name=${argument%%=*}
  case $name in
    --) break ;;
    --user) unset ETCDCTL_USER ETCDCTL_PASSWORD ;;
    --password | --endpoints | --cacert | --cert | --key) name=${name#--} && unset "ETCDCTL_${name^^}" ;;
  esac
done
exec /usr/local/bin/etcdctl "$@"
