name: rotation-gone-wrong
title: Rotations that go wrong in the middle
purpose: >
  The keyring, the root and the HSM's own key are rotated one after the other, each time with
  something going wrong: the HSM is slow and the leader is killed, the HSM goes away, the leader is
  killed while records are rewrapped. Each rotation is through in the end or was never begun, and
  every secret opens at each moment, also after all nodes were restarted.

cluster:
  voters: 3
  seal: pkcs11

grounds: [processes, live]

steady:
  for: 6s
  expect:
    - leaders == 1
    - sealed-nodes == 0
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 3, keys: 3 }
  - use: once
    with: { clients: 2 }

duration: 42s
settle: 3s
timeline:
  # The root, while the HSM is slow; the leader that began it is killed.
  - { at: 1s, for: 6s, fault: hsm-slow, with: { by: 200ms } }
  - { at: 2s, for: 4s, fault: rotate, with: { what: root } }
  - { at: 2200ms, for: 2s, fault: kill, on: leader }
  # The HSM's key, and the HSM goes away meanwhile; taken up when it is back.
  - { at: 11s, after: healed, for: 6s, fault: rotate, with: { what: kek, slot: hsm } }
  - { at: 11050ms, for: 5s, fault: hsm-unreachable, with: { refuse: true } }
  # The keyring, and the leader is killed while records are rewrapped.
  - { at: 20s, after: healed, for: 3s, fault: rotate, with: { what: keyring } }
  - { at: 20100ms, for: 2s, fault: kill, on: leader }
  # A node that comes back must get the new keys.
  - { at: 27s, after: healed, fault: rolling-restart, on: voters }

objectives:
  - write-rate > 5/s
  - sealed-nodes last == 0
  - write-recovery after kill max < 4s

checks:
  - linearizable
  - exactly-once
  - audit-complete
  - same-state
  - seal-sound
