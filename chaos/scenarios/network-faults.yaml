name: network-faults
title: Links that lose, corrupt, crawl and come apart in every shape
purpose: >
  Between five voters, packets are lost and bits flip, links crawl, and partitions of every shape
  come and go. What clients saw must still fit one order in time.

cluster:
  voters: 5

grounds: [processes, containers]

steady:
  for: 2s
  expect:
    - leaders == 1
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 6, keys: 3, pause: 25ms }

duration: 76s
settle: 4s
# The effect of a fault is measured until the next one, so each gets time to end.
timeline:
  - { at: 1s, for: 3s, fault: loss, with: { of: 5% } }
  - { at: 8s, for: 3s, fault: corrupt, on: leader, with: { of: 2% } }
  - { at: 15s, for: 3s, fault: bandwidth, with: { to: 512kbit } }
  - { at: 22s, for: 3s, fault: partition, on: leader, with: { direction: inbound } }
  - { at: 29s, for: 3s, fault: partition, on: leader, with: { direction: outbound } }
  - { at: 36s, for: 3s, fault: partition, with: { shape: ring } }
  - { at: 43s, for: 3s, fault: partition, with: { shape: bridge, refuse: true } }
  - { at: 50s, for: 3s, fault: partition, with: { shape: halves, flapping: 400ms } }
  - { at: 57s, for: 3s, fault: partition, with: { shape: minority } }
  - { at: 64s, for: 3s, fault: pause, on: majority }
  - { at: 71s, for: 2s, fault: kill, on: minority }

objectives:
  - write-rate > 2/s
  - write-recovery after heal of partition max < 5s

checks:
  - linearizable
