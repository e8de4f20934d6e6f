name: replication-faults
title: Regions that are cut off, late, and brought back by a snapshot
purpose: >
  A region of replicas is cut off and kept behind, who feeds it is killed, and a replica misses so
  much that only a snapshot can bring it back.

cluster:
  voters: 3
  replicas: { west: 2 }

grounds: [processes, containers]

steady:
  for: 2s
  expect:
    - leaders == 1
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 4, keys: 3, pause: 25ms }

duration: 30s
settle: 4s
timeline:
  - { at: 500ms, for: 4s, fault: partition, on: region west }
  - { at: 5500ms, for: 3s, fault: delay, on: replicas, with: { by: 400ms, jitter: 100ms } }
  - { at: 9500ms, for: 2s, fault: kill, on: followers }
  - { at: 14s, after: healed, for: 8s, fault: fill-log }
  - { at: 15s, for: 5s, fault: kill, on: replica of west }
  - { at: 15s, for: 5s, fault: kill, on: follower }

objectives:
  - replica-lag last < 2s
  - write-rate > 1/s

checks:
  - linearizable
