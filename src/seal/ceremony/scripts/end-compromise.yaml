# Slots are called here as in the configuration of your nodes: put your names in.
# In a cluster without shares, remove the custodians, the step "shares", and the slot of the step "replace".
ceremony: end-compromise
title: Ending a compromise
about: |
  Somebody may have a backup and its root key. The root key, the shares, the keys of data and batch tokens,
  and the cluster's CA are replaced. Each custodian gets a new share. Other slots with shares are dropped,
  and so are HSMs that the leader cannot reach. Clients that trust the cluster's CA need the new one.
roles:
  administrator:
    people: 1
  witness:
    people: 1
  custodian:
    people: 3
    quorum: 2 # How many of their shares open the vault when no HSM does.
steps:
  - id: clock
    do: check-clock
    by: witness
    say: Read the time aloud, and compare it with your watch.
    expect: The time is right to the minute.

  - id: former-key
    do: inspect-key
    by: witness
    say: Confirm that you know every slot, and that no outsider can still use its HSM.
    expect: Every slot is ours alone.

  - id: replace
    do: end-compromise
    by: administrator
    slot: shares
    say: The keys are replaced now. All batch tokens and the former shares are void in the same moment.
    expect: The root key is a new one, and nothing is pending.

  - id: shares
    do: prove-shares
    by: witness
    slot: shares
    say: Each custodian opens their own share. Nobody else looks at the keyboard.
    expect: Every custodian has opened one.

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

  - id: rest
    do: read-aloud
    by: administrator
    say: Old tokens, stored passwords and the keys of engines still work. "strongroom operator compromise status" lists them.
    expect: Somebody has taken on that list.
