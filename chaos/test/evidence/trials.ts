import type { Cluster } from '../../environments/environment.ts';
import type { Injection } from '../../faults/fault.ts';

/** How one fault is tried. */
export interface Trial {
  readonly fault: string;
  readonly on?: string;
  readonly with?: object;
  /**
   * How to take away a heal that is more than the fault's undo steps.
   * - `start`: the injection starts the nodes again by itself.
   * - `retry`: the heal has work only if the first request is lost.
   * - `none`: nothing heals it but the cluster, so there is nothing to replace.
   */
  readonly heal?: 'start' | 'retry' | 'none';
}

/** Faults that share one cluster. */
export interface TrialGroup {
  readonly cluster: object;
  readonly workloads?: readonly string[];
  readonly workers?: number;
  /** Hides what a running cluster would not show: its logs and the statistics of its network. */
  readonly isBlind?: boolean;
  readonly trials: readonly Trial[];
}

const on = 'follower';
const withHsm = { voters: 1, seal: 'pkcs11' };

export const simulated: TrialGroup = {
  cluster: { voters: 3 },
  trials: [
    { fault: 'kill', on: 'leader' },
    { fault: 'power-cut', on },
    { fault: 'pause', on },
    { fault: 'partition', on: 'leader' },
    { fault: 'partition', with: { shape: 'bridge', flapping: '300ms' } },
    { fault: 'delay', on, with: { by: '2ms' } },
    { fault: 'loss', with: { of: '5%' } },
    { fault: 'duplicate', with: { of: '5%' } },
    { fault: 'reorder', on, with: { of: '5%' } },
    { fault: 'clock-jump', on, with: { by: '1h', to: 'back' } },
    { fault: 'clock-skew', on, with: { drift: 0.01 } },
    { fault: 'clock-strobe', on, with: { by: '1s', every: '50ms' } },
    { fault: 'certificate-expiry', on },
    { fault: 'fsync-fails', on },
    { fault: 'fsync-slow', on, with: { by: '10ms' } },
    { fault: 'transfer-leadership', heal: 'none' },
  ],
};

/** The faults of HSMs come first, in three groups, because they take longest: a node tests its HSM only every half minute. */
export const onProcesses: Readonly<Record<string, TrialGroup>> = {
  'HSM sessions': {
    cluster: withHsm,
    trials: [
      { fault: 'hsm-unreachable', with: { refuse: true } },
      // After the refusals, the node has no session when this trial begins.
      { fault: 'hsm-session-lost', heal: 'none' },
    ],
  },
  'HSM tokens': {
    cluster: withHsm,
    trials: [{ fault: 'hsm-slow', with: { by: '100ms' } }, { fault: 'hsm-token-removed' }],
  },
  seals: {
    cluster: withHsm,
    trials: [
      { fault: 'hsm-wrong-pin', on: 'leader' },
      { fault: 'unseal-storm' },
      { fault: 'break-glass', on: 'all' },
    ],
  },
  'disks and links': {
    cluster: { voters: 3 },
    trials: [
      { fault: 'corrupt', on, with: { of: '10%' } },
      { fault: 'bandwidth', on, with: { to: '1mbit' } },
      { fault: 'audit-sink', on, with: { is: 'hanging' } },
      { fault: 'disk-full', on },
      { fault: 'flip-bits', on, with: { bits: 3 }, heal: 'start' },
      { fault: 'truncate-tail', on, with: { bytes: 20_000 }, heal: 'start' },
      { fault: 'roll-back-disk', on, with: { by: '2s' }, heal: 'start' },
      { fault: 'replace-disk', on, heal: 'start' },
    ],
  },
  members: {
    cluster: { voters: 3 },
    trials: [
      { fault: 'rolling-restart', on, heal: 'start' },
      { fault: 'rolling-upgrade', on },
      { fault: 'demote', on },
      { fault: 'membership-churn', with: { kind: 'replica', stays: '5s' } },
      { fault: 'lose-for-good', on: 'majority' },
    ],
  },
  regions: {
    // Wherever the leader is, a switch back to its region leaves one voter out, and makes one replica a voter.
    cluster: { voters: { east: 1, north: 1 }, replicas: { east: 1, north: 1, west: 1 } },
    trials: [{ fault: 'switch-region', with: { region: 'west' } }],
  },
  'the API alone': {
    cluster: { voters: 3 },
    isBlind: true,
    trials: [
      { fault: 'partition', on: 'leader' },
      { fault: 'delay', on, with: { by: '300ms' } },
      { fault: 'loss', on, with: { of: '20%' } },
      { fault: 'bandwidth', on, with: { to: '512kbit' } },
    ],
  },
  requests: {
    cluster: withHsm,
    workers: 1,
    trials: [
      { fault: 'lease-storm', with: { tokens: 20 } },
      { fault: 'client-storm', with: { clients: 2 } },
      { fault: 'signature-flood', with: { clients: 2 } },
      { fault: 'fill-log', with: { value: 1_000, pause: '50ms' } },
      { fault: 'snapshot-pressure', with: { pause: '500ms' } },
      { fault: 'rotate', with: { what: 'root' }, heal: 'retry' },
      { fault: 'remove-mount' },
      { fault: 'seal' },
    ],
  },
  backups: {
    cluster: { voters: 1 },
    trials: [{ fault: 'backup-store-away' }, { fault: 'backups-damaged' }],
  },
  services: {
    cluster: { voters: 1 },
    workloads: ['database-logins', 'agent-files'],
    trials: [
      { fault: 'leaked-login' },
      { fault: 'leaver' },
      { fault: 'database-away' },
      { fault: 'database-cut-off' },
      { fault: 'agent-killed' },
      { fault: 'agent-cut-off' },
      { fault: 'agent-disk-full' },
    ],
  },
  'plug-ins': {
    cluster: { voters: 1 },
    workloads: ['plugins'],
    trials: [
      { fault: 'plugin-fault', with: { is: 'hang' }, heal: 'none' },
      { fault: 'plugin-fault', with: { is: 'crash' }, heal: 'none' },
      { fault: 'plugin-fault', with: { is: 'flood' } },
      { fault: 'plugin-missing', on: 'leader' },
    ],
  },
};

/** Returns the object with some members replaced. Its methods still reach its private fields. */
export function replacing<Target extends object>(target: Target, members: object): Target {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(name in members ? members : target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** Returns an injection in which the part of the heal that is no undo step does nothing. */
export function withoutOwnHeal(injection: Injection, { heal }: Trial): Injection {
  const { cluster } = injection;
  const nothing = () => Promise.resolve();
  const changed = (members: Partial<Record<keyof Cluster, unknown>>) => ({
    ...injection,
    cluster: replacing(cluster, members),
  });
  if (heal === 'retry') return changed({ client: async () => ({ call: nothing, close: nothing }) });
  if (heal !== 'start') return injection;
  const { process = {}, disk = {} } = cluster.controls;
  const controls = {
    process: replacing(process, { start: nothing }),
    disk: replacing(disk, { replace: nothing, flipBits: nothing, cutTail: nothing }),
  };
  // The injection gives up its wait for the node sooner.
  const clock = { ...cluster.clock, monotonicMs: () => 50 * cluster.clock.monotonicMs() };
  return { ...changed({ controls, clock }), isSeenWithin: () => Promise.resolve(true) };
}
