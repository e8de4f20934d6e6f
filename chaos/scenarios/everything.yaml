name: everything
title: Every kind of trouble, every client and every check
purpose: >
  Nearly three minutes in which processes, links, disks, the HSM, the audit log, the members and the
  load go wrong one after the other, with every kind of client at work. Whatever Strongroom promises
  is checked of what each client saw, of every audit log and of every node's final state. What is
  left out makes checks meaningless: clocks that jump end tokens before their time, and a disk that is
  replaced or rolled back takes its audit log along; clock-faults, disk-loss and disk-damage do those.

cluster:
  voters: 3
  replicas: { local: 1, west: 1 }
  seal: pkcs11

grounds: [processes]

steady:
  # A busy machine may be slow to answer, so only signs of life are required.
  for: 8s
  expect:
    - leaders max == 1
    - write-rate > 0.1/s

workloads:
  - use: register
    with: { clients: 3, pause: 50ms }
  - use: set
  - use: list
  - use: session
  - use: watch
  - use: tokens
  - use: once
  - use: logins
  - use: wrapped

duration: 158s
settle: 8s
timeline:
  - { at: 1s, for: 3s, fault: kill, on: leader }
  - { at: 7s, after: healed, for: 3s, fault: partition, on: leader, with: { direction: inbound } }
  - { at: 13s, after: healed, for: 3s, fault: partition, on: leader, with: { direction: outbound } }
  - { at: 19s, after: healed, for: 2s, fault: pause, on: random voter }
  - { at: 22s, after: healed, for: 8s, fault: hsm-unreachable }
  - { at: 23s, for: 1s, fault: kill, on: follower }
  - { at: 33s, after: healed, for: 3s, fault: audit-sink, on: leader, with: { is: full } }
  - { at: 38s, after: healed, for: 3s, fault: audit-sink, on: follower, with: { is: hanging } }
  - { at: 43s, after: healed, for: 7s, fault: partition, on: region west }
  - { at: 45s, for: 2s, fault: partition, on: leader, with: { flapping: 300ms, refuse: true } }
  - { at: 52s, after: healed, for: 3s, fault: fsync-fails, on: leader }
  - { at: 57s, after: healed, for: 3s, fault: loss, with: { of: 2% } }
  - { at: 57s, for: 3s, fault: delay, on: replicas, with: { by: 200ms, jitter: 100ms } }
  - { at: 61s, after: healed, for: 2s, fault: corrupt, on: leader, with: { of: 1% } }
  - {
      at: 65s,
      after: healed,
      for: 4s,
      fault: flip-bits,
      on: follower,
      with: { part: log, bits: 3 },
    }
  - { at: 72s, after: healed, fault: rolling-restart, on: voters }
  - { at: 86s, after: healed, for: 4s, fault: hsm-wrong-pin, on: voter-2 }
  - { at: 87s, for: 1s, fault: kill, on: voter-2 }
  - { at: 94s, after: healed, for: 7s, fault: membership-churn, with: { stays: 1s } }
  - { at: 103s, after: healed, for: 7s, fault: fill-log }
  - { at: 104s, for: 4s, fault: kill, on: replica of west }
  - { at: 104s, for: 4s, fault: kill, on: follower }
  - { at: 113s, after: healed, for: 3s, fault: disk-full, on: leader }
  - { at: 119s, after: healed, for: 6s, fault: lease-storm, with: { tokens: 500, expire: 4s } }
  - { at: 127s, after: healed, for: 4s, fault: client-storm, with: { clients: 30 } }
  - { at: 133s, after: healed, fault: hsm-session-lost }
  - { at: 134s, after: healed, fault: transfer-leadership }
  - { at: 137s, after: healed, for: 3s, fault: kill, on: majority }
  - { at: 144s, after: healed, for: 5s, fault: unseal-storm }
  - { at: 153s, after: healed, for: 3s, fault: partition, with: { shape: ring } }

objectives:
  - sealed-nodes last == 0

checks:
  - linearizable
  - set-elements
  - list-append
  - session-guarantees
  - watch-complete
  - token-lifetimes
  - exactly-once
  - logins-counted
  - opened-once
  - audit-complete
  - same-state
