# Replaces the root key. It names no slot, so every HSM that the cluster has is looked at.
ceremony: rotate-root
title: A new root key
about: |
  The root key that opens everything is replaced, once a year. After a leak, hold end-compromise instead.
  Shares stay good; the first use of them seals the new root for them, too.
roles:
  administrator:
    people: 1
  witness:
    people: 1
steps:
  - id: clock
    do: check-clock
    by: witness
    say: Read the time aloud, and compare it with your watch.
    expect: The time is right to the minute.

  - id: former-key
    do: inspect-key
    by: witness
    say: Compare the name of the root key with that of the last ceremony.
    expect: It is the same.

  - id: rotate
    do: rotate-root
    by: administrator
    say: The new root key is made now, from the chance of the node and of every HSM.
    expect: The root key is a new one.

  - id: new-key
    do: inspect-key
    by: witness
    say: Write down the name of the new root key.
    expect: It is another one than before.

  - id: nodes
    do: check-nodes
    by: administrator
    say: Each node proves that it would come back by itself after a restart.
    expect: Every node would.
