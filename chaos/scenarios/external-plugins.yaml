name: external-plugins
title: An external plug-in that crashes, hangs, floods and goes missing, while leaders change
purpose: >
  Clients keep notes in a plug-in that caches them, and get accounts from it and from a database plug-in.
  The plug-in fails in every way, and the leader is killed, paused and cut off. Other secrets are served all
  the while that only the plug-in fails. No note is outdated, and every account that a client got is revoked.

cluster:
  voters: 3

grounds: [processes]

steady:
  for: 2s
  expect:
    - leaders == 1
    - write-rate > 1/s

workloads:
  - use: plugins
  - use: register
    with: { clients: 2 }

duration: 48s
settle: 4s
timeline:
  - { at: 1s, for: 1s, fault: plugin-fault, with: { is: crash } }
  - { at: 4s, for: 4s, fault: plugin-fault, with: { is: hang } }
  - { at: 10s, for: 4s, fault: plugin-fault, with: { is: flood } }
  - { at: 16s, for: 3s, fault: plugin-missing, on: leader }
  - { at: 22s, for: 2s, fault: kill, on: leader }
  - { at: 28s, for: 3s, fault: partition, on: leader }
  - { at: 34s, for: 3s, fault: pause, on: leader }
  - { at: 40s, for: 1s, fault: plugin-fault, with: { is: crash } }
  - { at: 41s, for: 2s, fault: kill, on: leader }

checks:
  - plugins-sound
  - linearizable
  - audit-complete
