name: bad-upgrade
title: An upgrade, and the way back
purpose: >
  The voters are moved to another build one by one, each when the one before is healthy, and taken
  back the same way, while clients go on.

cluster:
  voters: 3

grounds: [processes, containers]

steady:
  for: 3s
  expect:
    - leaders == 1
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 4, keys: 3 }
  - use: once

duration: 30s
settle: 6s
timeline:
  - { at: 1s, for: 14s, fault: rolling-upgrade, on: voters }

objectives:
  # The leader restarts last, so the time since the upgrade began says nothing about the interruption.
  - write-latency max < 4s
  - error-rate < 1%
  - write-rate > 5/s

checks:
  - linearizable
  - exactly-once
