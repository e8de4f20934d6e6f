# For a machine with an HSM and no cluster. The HSM is called "hsm/" and its name in "hsms" of the configuration.
ceremony: create-root-ca
title: Creating an offline root CA
about: |
  We create the key of a root CA inside the HSM, and sign its certificate and its first, empty CRL.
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

  - id: make-key
    do: make-authority-key
    by: administrator
    slot: hsm/hsm
    key: root-ca
    type: ecdsa-p384
    say: The HSM creates the key now. With RSA this can take minutes.
    expect: The key is in the token.

  - id: key
    do: inspect-authority-key
    by: witness
    slot: hsm/hsm
    key: root-ca
    say: Read the words of the fingerprint aloud, and write them down.
    expect: Every forbidden use was refused.

  - id: root
    do: draft-root
    by: witness
    slot: hsm/hsm
    key: root-ca
    subject:
      commonName: Example Root CA
      organization: Example
    days: 7300
    pathLength: 1 # The levels of CAs below the root.
    say: Read the name, the validity and the limits aloud.
    expect: They are what we agreed on.

  - id: sign-root
    do: sign-draft
    by: administrator
    say: The HSM signs exactly this certificate, once everybody has approved.
    expect: The file is written, and the witness has noted its fingerprint.

  - id: crl
    do: draft-crl
    by: witness
    slot: hsm/hsm
    key: root-ca
    days: 365 # Clients reject the CRL after this, so sign the next one earlier.
    say: Read the number and the validity aloud, and note when the next CRL is due.
    expect: It has number 1, and revokes nothing.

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
