#!/bin/sh
# Runs before the deb ("remove") or rpm (0) is removed, and before upgrades. Data, settings and the user always stay.
set -e
case $1 in
  remove | 0) if [ -d /run/systemd/system ]; then systemctl disable --now actor-etcd.service || true; fi ;;
esac
