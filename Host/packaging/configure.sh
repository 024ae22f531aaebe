#!/bin/sh
# Runs after the deb or rpm is installed. It starts and restarts nothing: the operator chooses the order of the members.
set -eu
getent group etcd > /dev/null || groupadd --system etcd
getent passwd etcd > /dev/null || useradd --system --gid etcd --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd
[ -e /var/lib/etcd ] || install -d -m 700 -o etcd -g etcd /var/lib/etcd

# The package does not own the settings, so no upgrade or removal touches them.
settings=/etc/etcd/etcd.conf
if [ ! -e $settings ] && [ ! -L $settings ]; then
  # The removal of etcd's rpm renames its settings if they were edited, and otherwise deletes them.
  if [ -f $settings.rpmsave ]; then
    cp -p $settings.rpmsave $settings
  else
    install -D -m 640 -g etcd /usr/share/actor-etcd/etcd.conf $settings
    if [ -d /var/lib/etcd/default.etcd/member ] && [ ! -e /var/lib/etcd/member ]; then
      sed -i 's#^ETCD_DATA_DIR=.*#ETCD_DATA_DIR="/var/lib/etcd/default.etcd"#' $settings
    fi
  fi
fi

for custom in /etc/systemd/system/etcd.service /etc/systemd/system/etcd.service.d/*.conf; do
  if [ -f "$custom" ] && [ ! -L "$custom" ]; then
    echo "actor-etcd: before you start the service, move the settings of $custom to $settings, and delete that file"
  fi
done

# Older debs of etcd mask their unit on removal, and its name is this unit's alias.
if [ "${1:-}" = configure ] && command -v deb-systemd-helper > /dev/null; then deb-systemd-helper unmask etcd.service || true; fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi
