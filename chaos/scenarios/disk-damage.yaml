name: disk-damage
title: Disks that are torn, flipped, rolled back and replaced
purpose: >
  One node after another finds on its disk what it did not write: flipped bits, a torn tail, what it
  held a while ago, or nothing. It may refuse to start; it must not make the cluster forget.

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

duration: 36s
settle: 4s
timeline:
  - { at: 500ms, for: 5s, fault: flip-bits, on: follower, with: { part: log, bits: 3 } }
  - {
      at: 7s,
      after: healed,
      for: 5s,
      fault: flip-bits,
      on: follower,
      with: { part: state, bits: 20 },
    }
  - { at: 14s, after: healed, for: 4s, fault: truncate-tail, on: follower, with: { bytes: 20000 } }
  - { at: 21s, after: healed, for: 7s, fault: roll-back-disk, on: follower, with: { by: 2s } }
  - { at: 30s, after: healed, fault: replace-disk, on: follower }

objectives:
  - write-rate > 2/s

checks:
  - linearizable
