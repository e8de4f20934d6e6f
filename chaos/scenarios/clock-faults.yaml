name: clock-faults
title: Clocks that jump, drift and flicker, and certificates that end
purpose: >
  Nodes disagree on the time by an hour, count it faster and slower than the others, see it go to
  and fro, and at last live in a year in which every certificate has ended.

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
settle: 3s
timeline:
  - { at: 500ms, for: 2s, fault: clock-jump, on: leader, with: { by: 1h } }
  - { at: 3500ms, for: 2s, fault: clock-jump, on: leader, with: { by: 1h, to: back } }
  - { at: 6500ms, for: 3s, fault: clock-skew, on: leader, with: { drift: -0.5 } }
  - { at: 10500ms, for: 3s, fault: clock-skew, on: follower, with: { drift: 1 } }
  - { at: 14500ms, for: 2s, fault: clock-strobe, on: voters, with: { by: 5s, every: 50ms } }
  # Uses another node, because one whose certificate has expired refuses to start.
  - { at: 17500ms, for: 4s, fault: certificate-expiry, on: voter-3 }
  - { at: 18500ms, for: 1500ms, fault: kill, on: voter-2 }

objectives:
  - write-rate > 2/s

checks:
  - linearizable
