name: disk-faults
title: Disks that are full, slow and untrustworthy
purpose: >
  The leader's disk has no space left, every fsync of a node is slow, then fails, and the audit
  log cannot be written. A node that cannot keep its promise must not make one.

cluster:
  voters: 3

grounds: [processes, containers]

steady:
  for: 2s
  expect:
    - leaders == 1
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 6, keys: 3 }

duration: 24s
settle: 4s
timeline:
  - { at: 500ms, for: 3s, fault: fsync-slow, on: leader, with: { by: 30ms } }
  - { at: 4500ms, after: healed, for: 3s, fault: fsync-fails, on: leader }
  - { at: 9s, after: healed, for: 3s, fault: disk-full, on: leader }
  - { at: 14s, after: healed, for: 3s, fault: audit-sink, on: leader, with: { is: full } }
  - { at: 18500ms, after: healed, for: 3s, fault: audit-sink, on: follower, with: { is: hanging } }

objectives:
  - write-rate > 1/s

checks:
  - linearizable
