#!/bin/sh
# A network hook, like one that an operator would name in a target file. Drops the packets to a
# node from a host, by the firewall in that node's network, and notes how much it dropped.
#
#   network-hand.sh inject|heal FOLDER NODE FROM-HOST
set -eu
what=$1 folder=$2 node=$3 from=$4
firewall() { nsenter --net="/proc/$(cat "$folder/$node.network")/ns/net" iptables -w "$@"; }
count() { firewall -nvxL INPUT | awk -v from="$from" '$8 == from { print $1 }'; }

case $what in
inject)
  firewall -C INPUT -s "$from" -j DROP 2>/dev/null || firewall -A INPUT -s "$from" -j DROP
  ;;
heal)
  dropped=$(count)
  while firewall -D INPUT -s "$from" -j DROP 2>/dev/null; do :; done
  [ -z "$dropped" ] || echo "$node dropped $dropped from $from" >>"$folder/hand.log"
  ;;
*)
  exit 1
  ;;
esac
