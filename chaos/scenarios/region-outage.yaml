name: region-outage
title: A region that rides out an outage
purpose: >
  The operator allows local reads and outages. A region is cut off while secrets change and tokens are
  revoked. One mount's limit passes. The replica restarts, and programs there log in, read and decrypt.
  No response is older than allowed, or than it reports.

cluster:
  voters: { east: 3 }
  replicas: { west: 1 }
  seal: pkcs11
  between-regions: { delay: 20ms, jitter: 2ms }

grounds: [processes]

steady:
  for: 3s
  expect:
    - leaders == 1
    - down-nodes == 0

workloads:
  - use: local-reads
    with: { staleness: 1s, short: 15s, long: 1h }

duration: 78s
settle: 5s
timeline:
  - { at: 2s, for: 75s, fault: partition, on: region west }
  - { at: 22s, for: 2s, fault: kill, on: replica of west }

checks:
  - within-limits
  - same-state
