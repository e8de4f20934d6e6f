import * as z from 'zod';
import { invalidRequest } from '../../../lib/index.ts';
import { address } from '../../config/index.ts';
import { outcomeSchema } from '../records/backup-record.ts';

/** See `PinAttempt`. */
export const pinAttemptSchema = z.object({
  state: z.enum(['idle', 'claimed', 'open', 'refused']).catch('open'),
  refusedTag: z.string().max(2).optional(),
});

/** No field is required, because a node reports only what it knows, and the previous release may lack a field. */
const reportDetailsSchema = z.object({
  /** When the node's certificate expires; 0 if the node does not say. */
  certificateEndsMs: z.number().default(0),
  certificateBeginsMs: z.number().optional(),
  /** The end of the node's Raft log, if it has one. */
  logTerm: z.number().optional(),
  logIndex: z.number().optional(),
  /** When the node last had every committed entry, in wall time; 0 if it never did since it started. */
  completeAtMs: z.number().optional(),
  /** The same from before its start, if it has a record of that. */
  recordedCompleteAtMs: z.number().optional(),
  /** Whether the node was unsealed with shares although the cluster has HSMs: see `BreakGlass`. */
  isGlassBroken: z.boolean().optional(),
  /** Whether the node's seal-wrapped mounts are closed. */
  isSealWrapClosed: z.boolean().optional(),
  /** Set once an orchestrator has asked the node to stop: see `StopTurn`. */
  stopPhase: z.enum(['waiting', 'leaving']).optional(),
  /** Why the node accepts no more data: one of its volumes is nearly full. */
  lacksRoom: z.string().optional(),
  /** How many bytes can be added until the node refuses data; undefined if it does not report that. */
  roomBytes: z.number().optional(),
  /** The newest storage format that the node can read: see `DATA_FORMAT`. */
  dataFormat: z.number().optional(),
  /** Whether the node leads, and migrates a state that is closed until then. */
  isMigrating: z.boolean().optional(),
  /** When the sources of the node's build were last changed. Absent if it runs from its sources. */
  sourceDateMs: z.number().optional(),
  /** The node that feeds this replica now. */
  source: z.number().optional(),
  /** See `StateAge`. An unknown age is absent. */
  stateAgeMs: z.number().optional(),
  inOutage: z.boolean().optional(),
  /** What the node serves now, and how much longer it could without a leader: see `RunningVault`. */
  serves: z.string().optional(),
  outageLeftMs: z.number().optional(),
  /** When the last check of the node's state passed; 0 if none has since its start. */
  checkedAtMs: z.number().optional(),
  /** Why the node's LevelDB lacks our fixes; empty if it has them. */
  levelDbFault: z.string().optional(),
  /** The last login to each HSM token. */
  pinAttempts: z.record(z.string(), pinAttemptSchema).optional(),
  /** See `SlotLogin`. */
  logins: z.array(z.object({ slot: z.string(), serial: z.string(), ageMs: z.number() })).optional(),
  /** The clock of the node's machine: see `ClockReading`. */
  clock: z
    .object({
      wallMs: z.number(),
      standing: z.enum(['steady', 'started', 'doubted']).catch('doubted'),
    })
    .optional(),
});

/** A node's report about itself to other nodes. Contains no secrets. */
export const nodeReportSchema = z.object({
  node: z.number(),
  /** The leader that this node knows; 0 if it knows none. */
  leader: z.number(),
  role: z.string(),
  term: z.number(),
  commit: z.number(),
  applied: z.number(),
  lagMs: z.number(),
  healthy: z.boolean(),
  reason: z.string(),
  version: z.string(),
  seal: z.strictObject({
    state: z.string(),
    restartReady: z.boolean(),
    reason: z.string(),
    lastProofAtMs: z.number(),
    slots: z.array(
      z.strictObject({
        name: z.string(),
        kind: z.string(),
        health: z.string(),
        kekFingerprint: z.string(),
        kekGeneration: z.number(),
        reason: z.string(),
      }),
    ),
  }),
  details: reportDetailsSchema.prefault({}),
});

export type NodeReport = z.infer<typeof nodeReportSchema>;

export const headSchema = z.strictObject({
  node: z.number().int().positive(),
  sink: z.string().max(64),
  sequence: z.number().int().nonnegative(),
  head: z.string().max(64),
  committedAtMs: z.number().int().nonnegative(),
  signature: z.string().max(100),
  publicKey: z.string().max(100),
});

/** A signed head of a node's audit chain. Bytes are in base64. */
export type CommittedHead = z.infer<typeof headSchema>;

const sealValues = z.record(
  z.string().startsWith('seal/').max(200),
  z.string().max(400_000).nullable(),
);

/** Maximum number of used policy rules in one report to the leader. */
export const RULES_AT_ONCE = 1_000;
const usedRuleSchema = z.strictObject({
  namespace: z.string().regex(/^[0-9a-f]{32}$/),
  policy: z.string().max(128),
  path: z.string().max(131_072),
  capabilities: z
    .array(z.enum(['create', 'read', 'update', 'delete', 'list', 'patch', 'scan', 'use', 'sudo']))
    .max(8),
});

/** Maximum number of secret reads in one report to the leader. */
export const DELIVERIES_AT_ONCE = 500;
/** Each report of a login has at most 4 KiB. */
export const LOGINS_AT_ONCE = 50;
const uuidSchema = z.string().regex(/^[0-9a-f]{32}$/);
const deliverySchema = z.strictObject({
  namespace: uuidSchema,
  mountId: uuidSchema,
  mount: z.string().max(16_384),
  path: z.string().max(16_384),
  version: z.number().int().nonnegative(),
  consumer: z.string().max(128),
  isNamed: z.boolean(),
  holder: z.string().max(128),
  atMs: z.number(),
});

/** Maximum number of traces in one request. */
export const TRACES_AT_ONCE = 200;

/** Maximum number of keys and ranges in one cross-check. */
export const READS_AT_ONCE = 500;

/** The requests that nodes send to one another, except those that they forward for clients. */
const peerRequestSchema = z.discriminatedUnion('kind', [
  /** A liveness check, which gets an empty response at once. */
  z.strictObject({ kind: z.literal('alive') }),
  /** Release 0.4.0 leaves the details out unless they are requested. */
  z.strictObject({ kind: z.literal('report'), details: z.boolean().optional() }),
  /** Queries the revision below which the node serves no state, even after a crash. */
  z.strictObject({ kind: z.literal('confirm') }),
  z.strictObject({
    kind: z.literal('digests'),
    format: z.number(),
    revision: z.number().int().nonnegative(),
    scrub: z.number().int().nonnegative(),
  }),
  /** Starts the removal of destroyed records from the node's files, or queries its progress. */
  z.strictObject({
    kind: z.literal('scrub'),
    upTo: z.number().int().nonnegative(),
    start: z.boolean(),
  }),
  /** Starts a check of the node's state, or queries its progress. */
  z.strictObject({ kind: z.literal('verify'), start: z.boolean() }),
  /** A cross-check of revisions, under the name that 0.4.0 sends. A read is a key in base64, or two with a space for a range. */
  z.strictObject({
    kind: z.literal('witness'),
    revision: z.number().int().nonnegative(),
    reads: z.array(z.string()).max(READS_AT_ONCE),
  }),
  z.strictObject({ kind: z.literal('audit-head'), head: headSchema }),
  /** Rules of policies that have allowed a request at this node. */
  z.strictObject({
    kind: z.literal('rule-uses'),
    uses: z.array(usedRuleSchema).max(RULES_AT_ONCE),
  }),
  /** Which version of a secret this node has returned to which program. */
  z.strictObject({
    kind: z.literal('deliveries'),
    deliveries: z.array(deliverySchema).max(DELIVERIES_AT_ONCE),
  }),
  /** Callers that this node has logged in, for the leader to store and count. */
  z.strictObject({
    kind: z.literal('logins'),
    reports: z.array(z.string()).max(LOGINS_AT_ONCE),
    cut: z.strictObject({ fromMs: z.number(), untilMs: z.number() }).optional(),
  }),
  /** Traces that the sender stores. The other node has parts that belong to them. */
  z.strictObject({
    kind: z.literal('keep-traces'),
    traceIds: z.array(z.string().regex(/^[0-9a-f]{32}$/)).max(TRACES_AT_ONCE),
  }),
  /** Asks for proof that the node is unsealed: see `KeyProof`. */
  z.strictObject({ kind: z.literal('show-keys'), challenge: z.string().max(64) }),
  /** Asks a voter to open a slot's next envelope, in base64, before the leader switches to it. */
  z.strictObject({
    kind: z.literal('try-envelope'),
    slot: z.string().max(64),
    envelope: z.string().max(16_384),
  }),
  /** Asks which CAs the node trusts, and which one signed its certificate. */
  z.strictObject({ kind: z.literal('authority') }),
  z.strictObject({
    kind: z.literal('renew-certificate'),
    csr: z.string().max(16_384),
    /** Only sent while a leaked CA is replaced: see `KeyProof.vouchFor`. */
    proof: z.string().max(64).optional(),
  }),
  z.strictObject({
    kind: z.literal('allow-hosts'),
    hosts: z.array(z.string().max(253)).max(32),
    proof: z.string().max(64),
  }),
  z.strictObject({
    kind: z.literal('advertise'),
    apiAddress: z.string().max(300),
    peerAddress: z.string().max(300),
    metricsAddress: z.string().max(300),
    version: z.string().max(50),
  }),
  /** Sent by a node that has moved, or that looks for others that have. The response contains all known addresses. */
  z.strictObject({ kind: z.literal('here-i-am'), peerAddress: address }),
  /** Sent by a node that could make the next backup. The leader decides whose turn it is. */
  z.strictObject({ kind: z.literal('backup-begin'), everyMs: z.number().int().positive() }),
  z.strictObject({ kind: z.literal('backup-beat'), turn: z.number().int().positive() }),
  z.strictObject({
    kind: z.literal('backup-end'),
    turn: z.number().int().positive(),
    outcome: outcomeSchema,
  }),
  z.strictObject({
    kind: z.literal('seal-records'),
    /** Base64. In `changes`, null deletes a record; in `expected`, it means that the record must be absent. */
    changes: sealValues,
    expected: sealValues,
    /** Proof in base64 that the node may change these records: see `allowedOfMember`. */
    proof: z.string().max(1_000).optional(),
  }),
]);

/** The response to a cross-check. */
export const testimonySchema = z.object({
  revision: z.number(),
  fingerprints: z.array(z.number()),
});

/** The response to `scrub` and `verify`. */
export const nodeProgressSchema = z.object({
  state: z.enum(['done', 'running', 'failed']),
  reason: z.string().max(4_096),
});
export type NodeProgress = z.infer<typeof nodeProgressSchema>;

/** The response to `here-i-am`. */
export const contactsSchema = z.object({
  places: z.array(z.object({ node: z.number(), peerAddress: address })),
});

/** The response to `show-keys`, base64; empty while sealed. */
export const keyProofSchema = z.object({ proof: z.string() });

/** The response to `authority`, PEM. */
export const caTrustSchema = z.object({
  trusted: z.string(),
  shown: z.string(),
  /** The fingerprint of the node's certificate, and its proof: see `KeyProof.vouchFor`. */
  fingerprint: z.string().optional(),
  proof: z.string().optional(),
});

export type PeerRequest = z.infer<typeof peerRequestSchema>;

/** @throws StrongroomError `request.invalid` */
export function decodePeerRequest(bytes: Uint8Array): PeerRequest {
  return parseJson(bytes, peerRequestSchema, 'peer request');
}

/** @throws StrongroomError `request.invalid` */
export function decodeNodeReport(bytes: Uint8Array): NodeReport {
  return parseJson(bytes, nodeReportSchema, 'node report');
}

function parseJson<T>(bytes: Uint8Array, schema: z.ZodType<T>, what: string): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch (error) {
    throw invalidRequest(
      `Cannot read a ${what} of another node: it is malformed; are the versions too far apart?`,
      { cause: error },
    );
  }
}

export const confirmationSchema = z.object({ revision: z.number() });
