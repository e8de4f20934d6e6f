#!/bin/sh
set -e
[ "$1" = purge ] || exit 0
rm -f /etc/strongroom/hsm-pin
# The data may be the last copy, so only people delete it.
for folder in /etc/strongroom /var/lib/strongroom /var/log/strongroom; do
  [ -z "$(ls -A "$folder" 2> /dev/null)" ] || echo "$folder is kept, with any keys and PINs in it."
done
