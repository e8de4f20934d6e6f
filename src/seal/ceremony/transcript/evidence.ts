/**
 * The evidence that steps record in the transcript. These are types and not interfaces, so that the compiler accepts
 * them as JSON. All of it is public: names, digests, and responses of a token.
 */

/** A line of evidence for people to read. */
export type Fact = readonly [label: string, text: string];

export type TokenEvidence = {
  readonly slot: string;
  readonly label: string;
  readonly serial: string;
  readonly manufacturer: string;
  readonly model: string;
  readonly firmware: string;
  /** All objects in the token, as `secret key "name"`. */
  readonly objects: readonly string[];
  /** Objects that do not belong to this cluster. */
  readonly foreign: readonly string[];
};

export type KeyEvidence = {
  readonly slot: string;
  /** The serial number of the token that the key was read from. */
  readonly serial: string;
  readonly label: string;
  readonly mechanism: string;
  /** The fingerprint of the key in the token, and the one that the cluster expects. */
  readonly fingerprint: string;
  readonly clusterFingerprint: string;
  /** The key's attributes as the token reports them. Unknown ones are left out. */
  readonly attributes: { readonly [name: string]: boolean };
  /** The results of trying forbidden uses. */
  readonly probe: readonly {
    readonly check: string;
    readonly answer: string;
    readonly refused: boolean;
    /** The token lacks what the attempt needs, so it neither refused nor allowed it. */
    readonly untried?: true;
  }[];
};

/** A new key pair for an authority, as its HSM reports it. */
export type NewAuthorityKey = {
  /** An HSM for engines: `hsm/` and its name in the configuration. */
  readonly slot: string;
  readonly serial: string;
  /** The name of the key in the vault. */
  readonly key: string;
  readonly label: string;
  /** CKA_ID, in hex; empty for none. */
  readonly id: string;
  readonly type: string;
  /** SHA-256 of the public key in the format of certificates (SubjectPublicKeyInfo). */
  readonly fingerprint: string;
};

export type AuthorityKeyEvidence = NewAuthorityKey & {
  /** SubjectPublicKeyInfo as base64. */
  readonly publicKey: string;
  /** The fingerprint of the key that the vault has under this name. Null for an offline CA. */
  readonly registered: string | null;
  readonly attributes: KeyEvidence['attributes'];
  readonly probe: KeyEvidence['probe'];
  /** Signature with the private key over the name of this ceremony. Hex. */
  readonly signature: string;
};

export type ShareEvidence = {
  readonly name: string;
  readonly index: number;
  /** Digest of the sealed box that holds the share. */
  readonly box: string;
};

export type ShareProof = ShareEvidence & {
  /** The custodian's signature over the digest of the box. */
  readonly signature: string;
  /** The share was opened on the custodian's own machine, and never on that of the ceremony. */
  readonly elsewhere?: true;
};

export type SharesEvidence = {
  readonly slot: string;
  readonly set: string;
  readonly threshold: number;
  readonly boxes: readonly ShareEvidence[];
};

export type NodeEvidence = {
  readonly node: number;
  readonly state: string;
  readonly restartReady: boolean;
  /** Slots whose HSM the node cannot open at present, except one that the ceremony retires. */
  readonly closed: readonly string[];
  readonly reason: string;
  /** The ceremony has changed a PIN, and the node has reported no login with the new one. */
  readonly isPinUnchecked?: boolean;
};

/** A key with its HSM vendor's attestation. Null if the HSM has none. */
export type AttestedKey = {
  readonly slot: string;
  readonly label: string;
  readonly mechanism: string;
  readonly fingerprint: string;
  readonly attestation: { readonly sha256: string; readonly base64: string } | null;
};

/** Fingerprints of keys, or ids of root keys. */
export type Rotation = { readonly before: string; readonly after: string };

/** A certificate or CRL that an offline root is about to sign. */
export type Draft = {
  readonly what: 'root' | 'intermediate' | 'crl';
  /** The root's key: its name, and its SubjectPublicKeyInfo as base64. */
  readonly key: string;
  readonly publicKey: string;
  /** DER with an empty signature, as base64. */
  readonly unsigned: string;
  /** Warnings that people have to accept. */
  readonly remarks: readonly string[];
};

/** A way to the root key. */
export type SlotState = {
  readonly name: string;
  readonly kind: string;
  /** The fingerprint of the slot's key, which for shares is the key that they combine to. */
  readonly fingerprint: string;
};

/** The cluster's seal at one moment. These states link ceremonies into a chain. */
export type SealState = {
  readonly clusterId: string;
  /** How often a slot was added, removed or given a new key since the founding. */
  readonly slotChanges: number;
  readonly rootId: string;
  readonly dualControl: boolean;
  /** Changes each time dual control is turned on. Empty while it is off. */
  readonly activationId: string;
  readonly slots: readonly SlotState[];
};

/** A consent under dual control, with the numbers of the shares that gave it. */
export type ConsentEvidence = { readonly id: string; readonly given: readonly number[] };

/** How far a member of the cluster file has come. `invited` has a join token, and `absent` has not asked to join. */
export type Admission = {
  readonly name: string;
  readonly kind: string;
  readonly region: string;
  readonly state: 'joined' | 'invited' | 'waiting' | 'absent';
  /** The id of the request to which the custodians have to consent, or have. */
  readonly consent?: string;
};

/** The slots that are being retired, and whose HSM could not be used for this step. */
export type Gone = { readonly gone?: readonly string[] };

export type Evidence = {
  readonly 'draft-root': Draft;
  readonly 'draft-intermediate': Draft;
  readonly 'draft-crl': Draft;
  /** `signed` is DER as base64. */
  readonly 'sign-draft': { readonly file: string; readonly signed: string };
  readonly 'read-aloud': Record<string, never>;
  readonly 'check-clock': { readonly shown: string };
  readonly 'check-software': {
    readonly program: string;
    readonly runtime: string;
    readonly modules: readonly { readonly slot: string; readonly sha256: string }[];
  };
  readonly 'inspect-token': Gone & { readonly tokens: readonly TokenEvidence[] };
  readonly 'inspect-key': Gone & { readonly rootId: string; readonly keys: readonly KeyEvidence[] };
  readonly 'attest-key': AttestedKey;
  readonly 'make-authority-key': NewAuthorityKey;
  readonly 'inspect-authority-key': AuthorityKeyEvidence;
  readonly 'check-nodes': { readonly rootId: string; readonly nodes: readonly NodeEvidence[] };
  readonly 'prove-shares': { readonly set: string; readonly proofs: readonly ShareProof[] };
  readonly drill: { readonly sealed: boolean; readonly unsealed: boolean };
  readonly found: {
    readonly clusterId: string;
    readonly rootId: string;
    readonly shares: readonly SharesEvidence[];
    /** The person to whom the first token is sealed. */
    readonly firstToken: string;
  };
  readonly 'apply-cluster-file': {
    readonly sha256: string;
    readonly hasSettings: boolean;
    /** The settings that were not applied, each with the reason. */
    readonly failures: readonly string[];
    /** The path of a user of the file who has logged in, and may write policies. Empty if there is none. */
    readonly administrator: string;
    readonly members: readonly Admission[];
  };
  readonly 'add-slot': {
    readonly slot: string;
    readonly kind: string;
    /** Serial number of the HSM that the node sealed for. Older transcripts do not have it. */
    readonly serial?: string;
  };
  readonly 'remove-slot': { readonly slot: string };
  readonly 'rotate-kek': Rotation & { readonly slot: string; readonly serial?: string };
  readonly 'rotate-root': Rotation;
  readonly 'end-compromise': Rotation & {
    readonly shares: readonly SharesEvidence[];
    readonly dropped: readonly string[];
    /** The keys and nodes that the leader still waited for at the end of the step. */
    readonly pending: readonly string[];
  };
  readonly 'new-shares': { readonly shares: readonly SharesEvidence[] };
  readonly 'export-kek': Rotation & {
    readonly slot: string;
    readonly to: string;
    readonly serial: string;
    readonly toSerial: string;
  };
  readonly 'change-pin': {
    readonly slot: string;
    readonly serial: string;
    /** The person to whom the PIN is sealed. */
    readonly keeper: string;
  };
  readonly 'restore-backup': {
    readonly sha256: string;
    readonly bytes: number;
    readonly restored: boolean;
  };
  readonly 'destroy-keys': Gone & {
    readonly slot: string;
    readonly serial: string;
    readonly destroyed: readonly string[];
    /** Keys of this slot that still exist, including the one in use. */
    readonly left: readonly string[];
    readonly inUse: string;
  };
};
