name: backup-store
title: Trouble where backups are kept
purpose: >
  The place where backups are kept is away for a while, and later damages what it is given. The status
  tells it, a restore takes the last backup that was proved, and backups go on by themselves.

cluster:
  voters: 3

grounds: [processes]

steady:
  for: 2s
  expect:
    - leaders == 1
    - write-rate > 5/s

workloads:
  - use: register
    with: { clients: 2, keys: 3 }

duration: 30s
settle: 3s
timeline:
  - { at: 8s, for: 5s, fault: backup-store-away }
  - { at: 20s, after: healed, for: 5s, fault: backups-damaged }

objectives:
  - write-rate > 1/s

checks:
  - linearizable
  - backups-go-on
