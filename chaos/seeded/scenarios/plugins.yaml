name: plugins
title: An external plug-in, and nothing else
purpose: >
  Clients keep notes in a plug-in, which crashes once, and get accounts from it.

cluster:
  voters: 1

grounds: [processes]

steady:
  for: 1s

workloads:
  - use: plugins

duration: 6s
settle: 1s
timeline:
  - { at: 2s, for: 1s, fault: plugin-fault, with: { is: crash } }

checks: [plugins-sound]
