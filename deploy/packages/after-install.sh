#!/bin/sh
set -e
getent passwd strongroom > /dev/null ||
  useradd --system --user-group --home-dir /var/lib/strongroom --no-create-home --shell /usr/sbin/nologin strongroom
# systemd does not start a service whose credential is missing, even if its seal needs no PIN.
[ -e /etc/strongroom/hsm-pin ] || install -m 0400 /dev/null /etc/strongroom/hsm-pin
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# The nodes of a cluster must restart one by one, so a package never restarts one.
if systemctl is-active --quiet strongroom; then
  echo "The node runs its previous release until you restart it: systemctl restart strongroom"
elif [ ! -e /etc/strongroom/node.yaml ]; then
  echo "To make this machine a node, see: strongroom setup --help"
elif ! systemctl is-enabled --quiet strongroom; then
  echo "The node is configured, but disabled. To start it: systemctl enable --now strongroom"
fi
