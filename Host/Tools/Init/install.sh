#!/bin/sh
# Does what 'actor-etcd init install' does, on a host with release 0.5.0 or older. HostFolder.cs gives the reasons.
set -eu
fail() { printf '%s\n' "$@" >&2; exit 1; }
cd /etc/etcd
new=$(mktemp -d .new.XXXXXX)
trap 'rm -r "$new"' EXIT

if ! tar -C "$new" -xmf - || [ ! -f "$new/ledger.txt" ]; then
  fail "NOT COPIED: the input is incomplete, or cannot be unpacked. Correct any error above, and repeat the command"
fi
member=$(cat "$new/.member")
own=$(grep -s '^[[:space:]]*ETCD_NAME=' etcd.conf | tail -n 1 | cut -d = -f 2- | tr -d "\"' \r")
if [ -n "$own" ] && [ -n "$member" ] && [ "$own" != "$member" ]; then
  fail "NOT COPIED: this host is $own, but the files are for $member." \
    "Check the host's address, and ETCD_NAME there and in the folder"
fi
if [ -f "$new/.validity" ]; then
  read -r start end < "$new/.validity"
  if [ "$(date +%s)" -lt "$start" ] || [ "$(date +%s)" -ge "$end" ]; then
    fail "NOT COPIED: the certificates are not valid at $(date), the time of this host." \
      "Stop here, and give them to nobody. Correct the wrong clock, and run init renew"
  fi
fi
if grep -qsvxFf "$new/ledger.txt" ledger.txt; then
  grep -qxFf "$new/ledger.txt" ledger.txt ||
    fail "NOT COPIED: this host and your folder have no certificate in common," \
      "so it may belong to another cluster. Check --out and the host's address"
  fail "NOT COPIED: your folder is outdated. Stop here, and give its files to no client or proxy." \
    "Use its current copy. If that is lost, append /etc/etcd/ledger.txt of each host to ca/ledger.txt," \
    "run init again, and then rotate the CAs"
fi

chmod 640 "$new"/*
mv "$new"/* .
while read -r setting file; do
  grep -q "^ *ETCD_$setting=" etcd.conf || printf '\n%s\n' "ETCD_$setting=/etc/etcd/$file" >> etcd.conf
  grep "^ *ETCD_$setting=" etcd.conf | tail -n 1 | grep -q "/etc/etcd/${file}[^[:alnum:]]*$" ||
    fail "NOT REVOKED here. Copy ETCD_$setting and its file to the folder of this member, and run init again"
done < "$new/.lists"
