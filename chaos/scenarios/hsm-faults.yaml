name: hsm-faults
title: An HSM that is silent, slow, without its token, and gone when all nodes start
purpose: >
  Nodes that are unsealed need no HSM; nodes that start do. Every way in which a token can be
  missing comes once, and at last all nodes restart while it is away and unseal by themselves when
  it is back.

cluster:
  voters: 3
  seal: pkcs11

grounds: [processes, containers]

steady:
  for: 2s
  expect:
    - leaders == 1
    - sealed-nodes == 0
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 6, keys: 3 }

duration: 54s
settle: 6s
timeline:
  - { at: 500ms, for: 4s, fault: hsm-unreachable }
  - { at: 1500ms, for: 1s, fault: kill, on: follower }
  - { at: 10s, for: 4s, fault: hsm-slow, with: { by: 50ms } }
  - { at: 11s, for: 1s, fault: kill, on: leader }
  - { at: 16s, fault: hsm-session-lost }
  - { at: 18s, for: 4s, fault: hsm-token-removed }
  - { at: 19s, for: 1s, fault: kill, on: follower }
  - { at: 30s, for: 5s, fault: hsm-wrong-pin, on: voter-2 }
  - { at: 31s, for: 1s, fault: kill, on: voter-2 }
  - { at: 43s, for: 5s, fault: unseal-storm }

objectives:
  - sealed-nodes last == 0
  - write-recovery after heal of unseal-storm max < 10s

checks:
  - linearizable
