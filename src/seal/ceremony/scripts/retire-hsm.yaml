# Slots are called here as in the configuration of your nodes: put your names in.
ceremony: retire-hsm
title: Retiring an HSM
about: |
  An HSM leaves. The vault forgets it first, and then its keys are destroyed, so that whoever finds the
  device opens nothing with it. Another HSM, or shares, has to open the vault already.
  If the device is gone, everybody signs a reason for each step that needs it.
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

  - id: key
    do: inspect-key
    by: witness
    slot: hsm-b
    say: Compare these words with those of the ceremony that made this key.
    expect: They are the same.

  - id: nodes
    do: check-nodes
    by: administrator
    say: Each node proves that it would come back by itself after a restart.
    expect: Every node would.

  - id: remove
    do: remove-slot
    by: administrator
    slot: hsm-b
    say: The HSM is taken out of the seal of the vault now.
    expect: The slot no longer unseals the cluster.

  - id: destroy
    do: destroy-keys
    by: witness
    slot: hsm-b
    say: Its keys are destroyed now. Backups that it alone could open are closed for ever.
    expect: Nothing is left there.

  - id: empty
    do: inspect-token
    by: witness
    slot: hsm-b
    say: The HSM shows once more what lies in it. It is the one that you looked at before; another would be refused.
    expect: Nothing of this vault lies in it.

  - id: nodes-after
    do: check-nodes
    by: administrator
    say: Each node proves that it would come back by itself after a restart.
    expect: Every node would.
