#!/bin/bash
# Runs a command below a new cgroup, which it sees as the root of all cgroups, and removes that cgroup afterwards.
# The command has its own mounts, host name and /run.
#
#   enclose.sh NAME 'MORE FLAGS OF UNSHARE' COMMAND...
set -eu
name=$1 flags=$2
shift 2
controllers='cpu cpuacct cpuset memory devices freezer blkio pids systemd'

# Below the caller's own cgroups, so that their limits still apply.
groups=() hierarchies=()
while IFS=: read -r _ hierarchy path; do
  first=${hierarchy%%,*}
  if [[ " $controllers " != *" ${first#name=} "* ]]; then continue; fi
  hierarchies+=("$hierarchy")
  groups+=("/sys/fs/cgroup/${hierarchy#name=}$path/$name")
done </proc/self/cgroup

trap 'find "${groups[@]}" -depth -type d -delete' EXIT
# The command ends when its input closes, and only then can its cgroups be removed.
trap : HUP INT TERM
mkdir "${groups[@]}"
(
  for group in "${groups[@]}"; do
    if [ -e "$group/cpuset.cpus" ]; then cp "$group"/../cpuset.{cpus,mems} "$group"; fi
    echo "$BASHPID" >"$group/cgroup.procs"
  done
  exec unshare --cgroup --mount --uts $flags bash -euc '
    hostname "$0"
    mount -t tmpfs tmpfs /run
    mount -t tmpfs tmpfs /sys/fs/cgroup
    for hierarchy in $1; do
      folder=/sys/fs/cgroup/${hierarchy#name=}
      mkdir "$folder"
      mount -t cgroup -o "${hierarchy/#name=/none,name=}" cgroup "$folder"
    done
    exec "${@:2}"
  ' "$name" "${hierarchies[*]}" "$@"
)
