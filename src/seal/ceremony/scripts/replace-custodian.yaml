# Slots are called here as in the configuration of your nodes: put your names in.
ceremony: replace-custodian
title: Replacing a custodian
about: |
  Somebody who kept a share has left. Everybody who keeps one from now on sits here and gets a new one,
  sealed to them alone; nobody shows or gives away the share that they have. The former shares, also that
  of whoever left, open the vault no more. They still open backups that were made before, and so today's root
  key: if enough of them may be in the wrong hands, hold end-compromise instead.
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

  - id: new-shares
    do: new-shares
    by: administrator
    slot: shares
    say: The new shares are made now. The former ones are void in the same moment.
    expect: The slot has new shares.

  - id: shares
    do: prove-shares
    by: witness
    slot: shares
    say: Each custodian opens their own share. Nobody else looks at the keyboard.
    expect: Every custodian has opened one.
