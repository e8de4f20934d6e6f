name: removed-mount
title: A mount that was removed by mistake
purpose: >
  A drill with a clock. A transit mount is disabled while a ciphertext depends on its key. It is undeleted,
  and the ciphertext decrypts within ten seconds. Clients of other mounts lose nothing.

cluster:
  voters: 3

grounds: [processes, live]

steady:
  for: 2s
  expect:
    - leaders == 1

workloads:
  - use: register
    with: { clients: 2, keys: 3 }

duration: 5s
settle: 2s
timeline:
  - { at: 1s, for: 2s, fault: remove-mount, with: { within: 10s } }

checks:
  - linearizable
  - audit-complete
  - same-state
