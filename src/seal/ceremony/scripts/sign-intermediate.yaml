# For a machine with an HSM and no cluster. The HSM is called "hsm/" and its name in "hsms" of the configuration.
ceremony: sign-intermediate
title: Signing an intermediate CA
about: |
  The offline root signs the certificate of an intermediate CA. The limits of the request and of this script both apply.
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

  - id: request
    do: draft-intermediate
    by: witness
    slot: hsm/hsm
    key: root-ca
    file: intermediate.csr
    days: 1825
    pathLength: 0 # The levels of CAs below the intermediate.
    # permittedDomains: [example.org]
    # crlUrls: [http://pki.example.org/root.crl] # Where clients find the root's CRL.
    # issuerUrls: [http://pki.example.org/root.crt]
    say: Read the name and the limits aloud. Compare the public key's SHA-256 with the requester's own note.
    expect: It is their key, and the limits are what we agreed on.

  - id: sign-intermediate
    do: sign-draft
    by: administrator
    say: The HSM signs exactly this certificate, once everybody has approved.
    expect: The file is written, and the witness has noted its fingerprint.

  - id: store
    do: read-aloud
    by: witness
    say: Copy the root's folder to two media. Lock the HSM away.
    expect: The copies and the HSM are stored.
