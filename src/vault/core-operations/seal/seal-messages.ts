import { revision, warnings } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const slot = message('SealSlotStatus', {
  name: { type: 'string', about: 'Name of the slot' },
  kind: {
    type: 'string',
    about: '"pkcs11", "awskms", "gcpckms", "azurekeyvault", "shamir" or "dev"',
  },
  health: { type: 'string', about: 'ok, stale, unreachable, tampered, pin-rejected or unknown' },
  kekFingerprint: { type: 'string', about: 'Fingerprint of its wrapping key' },
  kekGeneration: { type: 'uint32', about: 'Number of rotations of its wrapping key' },
  reason: { type: 'string', about: "Why it isn't ok, and what would help" },
  isOfOtherRegion: {
    type: 'bool',
    about: "Whether the node's whole region does without it, and it works in another",
  },
});

const tokenSerial = {
  type: 'string',
  max: 16,
  about: 'Serial of the HSM that was inspected in a ceremony; no other one is accepted',
} as const;

const holder = message('SealHolder', {
  name: { type: 'string', max: 256, about: 'Name of the custodian' },
  key: { type: 'string', max: 64, about: 'Their signing key: 64 hex digits' },
  box: { type: 'string', max: 64, about: 'The key that their share is sealed to: 64 hex digits' },
});

const holders = {
  type: { list: { message: holder } },
  about: 'One card for each new share, which is then only returned in a box for its holder',
} as const;

const box = message('SealBox', {
  name: { type: 'string', about: 'Name of the custodian' },
  what: { type: 'string', about: 'Its content, in words' },
  slot: { type: 'string', about: 'The slot that the share opens' },
  set: { type: 'string', about: 'The set of shares' },
  index: { type: 'uint32', about: 'Number of the share' },
  sealed: {
    type: 'string',
    sensitive: true,
    about: "The share, sealed to the holder's card, in hex",
  },
});

const boxes = { type: { list: { message: box } }, about: 'With holders: their shares' } as const;

const login = message('SealLogin', {
  slot: { type: 'string', about: 'Name of the slot' },
  serial: { type: 'string', about: 'Serial of the token that accepted the PIN' },
  ageMs: { type: 'uint64', about: 'Time since the login began' },
});

const node = message('SealNodeStatus', {
  node: { type: 'uint64', about: 'Node id' },
  state: { type: 'string', about: 'uninitialized, sealed, waiting, unsealed or unreachable' },
  restartReady: { type: 'bool', about: 'Whether it could unseal itself after a restart' },
  reason: { type: 'string', about: 'Why not' },
  slots: { type: { list: { message: slot } }, about: 'Slots as this node sees them' },
  lastProofAtMs: { type: 'uint64', about: 'When it last proved this' },
  name: { type: 'string', about: 'Its name' },
  region: { type: 'string', about: 'Its region' },
  logins: {
    type: { list: { message: login } },
    about: 'Its last successful login to each HSM',
  },
});

export const sealStatusRequest = {} as const satisfies MessageSpec;

export const sealStatusResponse = message('SealStatusResponse', {
  revision,
  initialized: { type: 'bool', about: 'Whether there is a root key' },
  sealed: { type: 'bool', about: 'Whether this node is sealed' },
  state: { type: 'string', about: 'uninitialized, sealed, waiting or unsealed' },
  reason: { type: 'string', about: 'What it is waiting for' },
  slots: { type: { list: { message: slot } }, about: 'The seal slots' },
  sharesNeeded: { type: 'uint32', about: 'Number of shares that are needed to unseal' },
  sharesGiven: { type: 'uint32', about: 'Number of shares given so far' },
  clusterId: { type: 'string', about: 'The cluster' },
  rootId: { type: 'string', about: 'Id of the root key' },
  keyringEpoch: { type: 'uint32', about: 'The epoch that encrypts new values' },
  version: { type: 'string', about: 'Version of the server' },
  manuallySealed: { type: 'bool', about: 'Whether it was sealed by hand; restarts keep it sealed' },
  nodes: { type: { list: { message: node } }, about: 'The known nodes' },
  node: { type: 'uint64', about: 'The responding node' },
  dataFormat: { type: 'uint32', about: 'The newest data format that the cluster may store' },
  pendingDataFormat: {
    type: 'uint32',
    about:
      'The format of this node\'s release, if it waits for "operator finish-upgrade"; otherwise 0',
  },
  caKey: {
    type: 'string',
    about:
      'State of the CA\'s key: ok, or lost (no certificate can be signed until "operator rotate ca"); empty while sealed',
  },
  keyringEpochs: { type: { list: 'uint32' }, about: 'Epochs in the keyring, the current one last' },
  sharesMade: { type: 'uint32', about: 'Number of shares that were created' },
  sealType: {
    type: 'string',
    about: 'How nodes unseal: automatically ("pkcs11" or "dev"), or only with shares ("shamir")',
  },
  hasShares: { type: 'bool', about: 'Whether people hold shares, or will, once initialised' },
  shareSet: { type: 'string', about: 'The valid set of shares' },
  sharesMadeAtMs: { type: 'uint64', about: 'When this set was created; 0: at the initialisation' },
  refusal: {
    type: 'string',
    about: 'Why this node does not serve although it is unsealed; empty while it does',
  },
  warnings,
  hadCompromise: {
    type: 'bool',
    about: 'Whether a compromise was ended; only for trusted callers',
  },
  stateAgeMs: {
    type: 'uint64',
    optional: true,
    about: "Age of this node's state; absent: unknown",
  },
  outage: { type: 'bool', about: 'Whether this node cannot prove that its state is current' },
});

export const sealInitRequest = {
  shares: { type: 'uint32', about: 'Number of shares to create for a shamir slot' },
  threshold: { type: 'uint32', about: 'Number of shares that are needed to unseal' },
  pgpKeys: {
    type: { list: 'bytes' },
    about: 'OpenPGP public keys, one for each share, which is encrypted with it',
  },
  rootTokenPgpKey: { type: 'bytes', about: 'The same for the root token' },
  holders,
  dualControl: { type: 'bool', about: 'Turn dual control on; needs holders' },
  sealAgain: {
    type: 'bool',
    about:
      'Seal the cluster after the initialisation, so that the custodians test their shares at once',
  },
  tokenSerials: {
    type: 'map',
    max: 64,
    about:
      'For each slot, the serial of the HSM that was inspected; with any other one, nothing is created',
  },
} as const satisfies MessageSpec;

export const sealInitResponse = {
  rootToken: { type: 'string', sensitive: true, about: 'The new root token' },
  shares: { type: { list: 'string' }, sensitive: true, about: 'The shares, one per custodian' },
  boxes,
  clusterId: { type: 'string', about: 'The cluster' },
} as const satisfies MessageSpec;

export const sealUnsealRequest = {
  share: { type: 'string', sensitive: true, about: 'A key share' },
  reset: { type: 'bool', about: 'Discard the shares given so far' },
  auto: {
    type: 'bool',
    about: "Lift a manual seal; needs the token that sealed, or the node's control key",
  },
} as const satisfies MessageSpec;

export const sealSealRequest = {} as const satisfies MessageSpec;

export const sealAddSlotRequest = {
  name: { type: 'string', max: 128, about: 'The slot to add' },
  kind: {
    type: 'string',
    max: 32,
    about: '"pkcs11", "awskms", "gcpckms", "azurekeyvault" or "shamir"',
  },
  shares: { type: 'uint32', about: 'Number of shares to create for a shamir slot' },
  threshold: { type: 'uint32', about: 'Number of shares that are needed to unseal' },
  tokenSerial,
  holders,
} as const satisfies MessageSpec;

export const sealAddSlotResponse = {
  revision,
  shares: { type: { list: 'string' }, sensitive: true, about: 'The shares, one per custodian' },
  boxes,
  slot: { type: { message: slot }, about: 'The current state of the slot' },
} as const satisfies MessageSpec;

export const sealRemoveSlotRequest = {
  name: { type: 'string', max: 128, about: 'The slot to remove' },
} as const satisfies MessageSpec;

export const sealForgetRejectedPinsRequest = {
  slot: { type: 'string', max: 128, about: 'The slot whose refused PINs are forgotten' },
} as const satisfies MessageSpec;

export const sealChangeResponse = message('SealChangeResponse', { revision });

export const sealRecordCeremonyRequest = {
  ceremony: { type: 'string', max: 32, about: 'Id of the ceremony: 32 hex digits' },
  kind: { type: 'string', max: 32, about: 'Kind of the ceremony, such as "found-cluster"' },
  head: { type: 'string', max: 64, about: 'Digest of its signed transcript: 64 hex digits' },
} as const satisfies MessageSpec;

export const sealRotateRequest = message('SealRotateRequest', {});

export const sealRotateRootRequest = {
  holders,
  compromise: {
    type: 'bool',
    about:
      "Others may know the current root key: drop slots that can't be sealed again at once, and keep no way from the old root key to the new one",
  },
} as const satisfies MessageSpec;

export const sealRotateKekRequest = {
  slot: { type: 'string', max: 128, about: 'The slot whose wrapping key is replaced' },
  shares: { type: 'uint32', about: 'Number of shares to create for a shamir slot' },
  threshold: { type: 'uint32', about: 'Number of shares that are needed to unseal' },
  kekCanary: {
    type: 'string',
    about:
      'With kekFingerprint, for an HSM that chooses its own IVs: the canary of that key, in hex',
  },
  kekFingerprint: {
    type: 'string',
    max: 64,
    about:
      'Fingerprint of a key that a ceremony has imported into the HSM, to use instead of a new one: 64 hex digits',
  },
  tokenSerial,
  holders,
  ceremony: {
    type: 'string',
    max: 1024 * 1024,
    about: 'For new shares: the transcript of the ceremony in which they were signed for',
  },
} as const satisfies MessageSpec;

export const sealRotateResponse = message('SealRotateResponse', {
  revision,
  epoch: { type: 'uint32', about: 'The epoch that encrypts new values' },
  rootId: { type: 'string', about: 'Id of the root key' },
  kekFingerprint: { type: 'string', about: 'Fingerprint of the new wrapping key' },
  shares: {
    type: { list: 'string' },
    sensitive: true,
    about: 'The new shares of a shamir slot, shown only once; the old ones are invalid',
  },
  boxes,
  dropped: { type: { list: 'string' }, about: 'Slots dropped with the compromised root key' },
  warnings,
});

export const sealRotateCaRequest = {
  keepFormerMs: {
    type: 'uint64',
    about: 'How long to wait for nodes that are offline, and for clients; 0: seven days',
  },
  finish: {
    type: 'bool',
    about: 'Clients have the new CA: drop the old one as soon as all nodes use the new one',
  },
} as const satisfies MessageSpec;

export const sealRotationsRequest = {} as const satisfies MessageSpec;

const epoch = message('SealEpoch', {
  epoch: { type: 'uint32', about: 'The epoch' },
  records: { type: 'uint64', about: 'Number of records under it' },
  bytes: { type: 'uint64', about: 'Bytes of these records' },
});

const caNode = message('SealCaNode', {
  node: { type: 'uint64', about: 'Node id' },
  name: { type: 'string', about: 'Its name' },
  progress: { type: 'string', about: 'behind, trusts, moved or unreachable' },
});

const caRotation = message('SealCaRotation', {
  stage: {
    type: 'string',
    about: 'none; trust: all nodes trust both CAs; use: nodes change to the new one; done',
  },
  rotation: { type: 'uint32', about: 'Number of replacements' },
  startedAtMs: { type: 'uint64', about: 'When it began' },
  untilMs: { type: 'uint64', about: 'Until when the change waits for nodes that are offline' },
  finishing: { type: 'bool', about: 'Whether the change only waits for nodes' },
  nodes: { type: { list: { message: caNode } }, about: 'The progress of each node' },
  certificates: { type: 'string', about: 'The CAs for clients, in PEM' },
});

export const sealRotationsResponse = message('SealRotationsResponse', {
  revision,
  epochs: {
    type: { list: { message: epoch } },
    about:
      'Number of records under each epoch, as last counted by the leader; empty: not counted yet',
  },
  ca: { type: { message: caRotation }, about: "Progress of the replacement of the cluster's CA" },
});

export const sealKeyStatusResponse = {
  epoch: { type: 'uint32', httpName: 'term', about: 'The current epoch of the keyring' },
  installedAtMs: { type: 'uint64', httpName: 'install_time', about: 'Since when; 0: unknown' },
  records: { type: 'uint64', httpName: 'encryptions', about: 'Its last counted records' },
} as const satisfies MessageSpec;

export const sealSetDualControlRequest = {
  enabled: { type: 'bool', about: 'Whether dual control is on' },
  slot: { type: 'string', max: 128, about: "The custodians' shamir slot, if there are several" },
} as const satisfies MessageSpec;

export const sealDualControlResponse = message('SealDualControlResponse', {
  revision,
  enabled: { type: 'bool', about: 'Whether dual control is on' },
  slot: { type: 'string', about: "The custodians' slot; empty while the leader is sealed" },
  shareSet: { type: 'string', about: 'Their set of shares' },
  threshold: { type: 'uint32', about: 'How many of them must consent' },
  singleShareSlots: {
    type: { list: 'string' },
    about: 'While it is off: slots that one share opens',
  },
  activationId: {
    type: 'string',
    about: 'Changes each time it is turned on; empty while the leader is sealed',
  },
});

export const sealEndCompromiseRequest = {
  previous: {
    type: 'uint32',
    about:
      'The epoch of the last compromise; 0: none. With another number nothing starts, so a retry is safe',
  },
  holders,
  slot: { type: 'string', max: 128, about: 'With holders: their slot, if several have shares' },
  threshold: { type: 'uint32', about: 'With holders: the shares needed to unseal; 0: as before' },
  keepFormerMs: {
    type: 'uint64',
    about: 'Time for clients to get the new CA; 0: nodes switch to it at once',
  },
} as const satisfies MessageSpec;

const ownKey = message('SealOwnKey', {
  name: { type: 'string', about: 'The kind of key' },
  state: { type: 'string', about: 'replaced, pending, by-operator or stays' },
  note: { type: 'string', about: 'Unless it is replaced: why, or what to do' },
});

const awaitedNode = message('SealAwaitedNode', {
  node: { type: 'uint64', about: 'Node id' },
  name: { type: 'string', about: 'Its name' },
  region: { type: 'string', about: 'Its region' },
  state: { type: 'string', about: 'unreachable, old-keys or old-certificate' },
});

export const sealCompromiseResponse = message('SealCompromiseResponse', {
  revision,
  epoch: { type: 'uint32', about: 'The first epoch after the last compromise; 0: there was none' },
  startedAtMs: { type: 'uint64', about: 'When the root key was replaced' },
  leakedRootId: { type: 'string', about: 'Id of the root key that was replaced' },
  finished: {
    type: 'bool',
    about: 'Whether no key is pending, and every node has proved that it has the new ones',
  },
  keys: { type: { list: { message: ownKey } }, about: "The cluster's own keys" },
  awaited: { type: { list: { message: awaitedNode } }, about: 'Nodes that have not confirmed' },
  waitsForClients: { type: 'bool', about: 'Whether clients still have time to get the new CA' },
  caCertificates: { type: 'string', about: 'The CAs that clients must trust now, in PEM' },
  dropped: { type: { list: 'string' }, about: 'Slots from before that are missing now' },
  boxes,
  warnings,
});
