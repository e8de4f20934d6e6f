# For a machine with an HSM and no cluster. The HSM is called "hsm/" and its name in "hsms" of the configuration.
ceremony: sign-crl
title: Signing the root's CRL
about: |
  The offline root signs its next CRL. Earlier revocations stay, and a new one cannot be undone.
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

  - id: software
    do: check-software
    by: witness
    say: Compare the version and the digests with those that your reviewers wrote down.
    expect: They are the same.

  - id: token
    do: inspect-token
    by: witness
    slot: hsm/hsm
    say: Compare the serial with the one on the device, and with your inventory.
    expect: It is that device, and it holds no unknown key.

  - id: crl
    do: draft-crl
    by: witness
    slot: hsm/hsm
    key: root-ca
    days: 365 # Clients reject the CRL after this, so sign the next one earlier.
    # revoke:
    #   - { serial: "01:ab:cd", reason: superseded }
    say: Read the number and every serial aloud. Compare them with the published CRL.
    expect: The number is the next one, and no revocation is missing.

  - id: sign-crl
    do: sign-draft
    by: administrator
    say: The HSM signs exactly this CRL, once everybody has approved.
    expect: The file is written, and the witness has noted its fingerprint.

  - id: store
    do: read-aloud
    by: witness
    say: Copy the root's folder to two media. Lock the HSM away.
    expect: The copies and the HSM are stored.
