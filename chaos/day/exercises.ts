/** For each thing that an exercise may need, the reason why the cluster lacks it. Undefined if it has it. */
export type Lacks = Readonly<Record<'replica' | 'hsm' | 'autoUnseal', string | undefined>>;

/** One way to play an exercise. */
export interface Variant {
  readonly step: { readonly fault: string; readonly on: string; readonly with?: object };
  readonly needs?: keyof Lacks;
  /** How long the fault lasts, in the order of preference. Zero for a fault that ends by itself. */
  readonly holdsMs: readonly number[];
  /** What is done, for the report. */
  readonly action: string;
  /** The rule of `deploy/prometheus` that must notice the fault. */
  readonly alert?: string;
  /** How long a node may take to notice the fault. */
  readonly onsetMs?: number;
}

export interface Exercise {
  readonly title: string;
  /** The first one that the cluster supports and its operator allows is played. */
  readonly variants: readonly Variant[];
}

const holdsMs = [20_000, 10_000];
/** A node tries its HSM every 30 seconds, and then waits for a response. */
const hsm = {
  needs: 'hsm',
  holdsMs: [50_000],
  alert: 'StrongroomSlotBroken',
  onsetMs: 50_000,
} as const;

/** The standard day. No node is ended unless all can unseal themselves, because it might stay sealed. */
export const exercises: readonly Exercise[] = [
  {
    title: 'Fail-over',
    variants: [
      {
        step: { fault: 'kill', on: 'leader' },
        needs: 'autoUnseal',
        holdsMs,
        action: 'The leading server was crashed and left down',
        alert: 'StrongroomNodeDown',
      },
      {
        step: { fault: 'pause', on: 'leader' },
        holdsMs,
        action: 'The leading server was frozen',
        alert: 'StrongroomNodeDown',
      },
    ],
  },
  {
    title: 'Partition',
    variants: [
      {
        step: { fault: 'partition', on: 'leader' },
        holdsMs,
        action: 'The leading server was cut off from the others',
        alert: 'StrongroomVoterBehind',
      },
    ],
  },
  {
    title: 'Replication lag',
    variants: [
      {
        step: { fault: 'partition', on: 'random replica' },
        needs: 'replica',
        holdsMs,
        action: 'A read replica received no changes',
        alert: 'StrongroomReplicaStale',
      },
      {
        step: { fault: 'delay', on: 'random replica', with: { by: '800ms' } },
        needs: 'replica',
        holdsMs,
        action: 'A read replica received changes late',
      },
      {
        step: { fault: 'bandwidth', on: 'follower', with: { to: '16kbit' } },
        holdsMs,
        action: 'A standby server received changes too slowly',
      },
      {
        step: { fault: 'partition', on: 'follower' },
        holdsMs,
        action: 'A standby server received no changes',
      },
    ],
  },
  {
    title: 'HSM outage',
    variants: [
      {
        ...hsm,
        step: { fault: 'hsm-unreachable', on: 'all' },
        action: 'All servers lost the hardware security module (HSM)',
      },
      {
        ...hsm,
        step: { fault: 'hsm-unreachable', on: 'leader' },
        action: 'The leading server lost the hardware security module (HSM)',
      },
    ],
  },
  {
    title: 'Restart with auto-unseal',
    variants: [
      {
        step: { fault: 'rolling-restart', on: 'follower' },
        needs: 'autoUnseal',
        holdsMs: [0],
        action: 'A standby server was restarted, and had to unlock its data without help',
      },
      {
        step: { fault: 'kill', on: 'follower' },
        needs: 'autoUnseal',
        holdsMs: [5_000],
        action: 'A standby server had to unlock its data without help, after it was down',
      },
    ],
  },
];
