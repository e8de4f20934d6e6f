name: outage
title: A replica that is cut off, and restarts
purpose: >
  The replica serves within the operator's limits, and its downtime counts towards its age.

cluster:
  voters: 1
  replicas: { west: 1 }

grounds: [processes]

steady:
  for: 2s

workloads:
  - use: local-reads
    with: { short: 10s }

duration: 42s
settle: 2s
timeline:
  - { at: 1s, for: 40s, fault: partition, on: region west }
  - { at: 14s, for: 2s, fault: kill, on: replicas }

checks: [within-limits]
