import { createHmac } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  addEpoch,
  addNamespaceKey,
  type Barrier,
  createBarrier,
  dropEpoch,
  type Keyring,
  loadSodium,
  newKeyring,
  removeNamespaceKey,
} from '../../src/barrier/index.ts';
import {
  type Networks,
  SeededRandom,
  type StateAge,
  StrongroomError,
  systemClock,
  utf8Bytes,
  utf8Text,
} from '../../src/lib/index.ts';
import { LogLevels, quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import type { RequestOf, ResponseOf } from '../../src/lib/wire/index.ts';
import { signedTokenVerifier } from '../../src/plugins/auth/index.ts';
import { handedOut, type KvOptions, kvEngine } from '../../src/plugins/engines/index.ts';
import type { ExternalPlugins } from '../../src/plugins/external/index.ts';
import { Deliveries, type Inventory } from '../../src/plugins/features/index.ts';
import type { LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import type { Tracing } from '../../src/server/monitoring/tracing.ts';
import { type Features, features } from '../../src/server/plugins.ts';
import {
  encodeTransaction,
  type OpenStoreOptions,
  openStore,
  type Store,
  type Transaction,
  type TransactionResult,
} from '../../src/store/index.ts';
import {
  type AuditControls,
  type AuditRecord,
  type AuditSink,
  type ClusterControls,
  type Custodians,
  createVault,
  type FullVault,
  type Plugin,
  type RegionLink,
  ROOT_NAMESPACE,
  type RunningVault,
  rewrapSweeper,
  type SealControls,
  storedFolders,
  type VaultBackend,
  type VaultOptions,
  type VaultRequest,
  type VaultResponse,
} from '../../src/vault/index.ts';
import { KeptBackups } from './kept-backups.ts';
import { SteppedClock } from './stepped-clock.ts';
import { isThroughWorker } from './workers.ts';

export { SteppedClock };

export type Answer = Record<string, unknown>;

/** The parsed fields of an audit record. */
type ShownFields = Readonly<Record<string, unknown>>;
/** A parsed audit record. */
export interface TellingRecord {
  readonly type: AuditRecord['type'];
  readonly fields: ShownFields;
}

/** The arguments of a call. Operations of a test's own plug-in take and return any fields. */
type Call<Name extends string> = [
  operation: Name,
  payload?: RequestOf<Name>,
  options?: Partial<VaultRequest>,
];

export interface VaultFixture extends AsyncDisposable {
  readonly vault: RunningVault;
  readonly core: Features['core'];
  /** A second vault on the same store, with its own latches and caches, as after a failover. */
  readonly other: FullVault<Features>;
  readonly callOther: VaultFixture['call'];
  readonly store: Store;
  /** This node's backend, for tests without its vault. */
  readonly backend: VaultBackend;
  /** Which consumer has received which version of a secret. No background job writes it to the store. */
  readonly deliveries: Deliveries;
  readonly backups: KeptBackups;
  readonly inventory: Inventory;
  readonly due: Features['due'];
  readonly clock: SteppedClock;
  /** The levels of the node's log. Nothing writes to it automatically. */
  readonly logLevels: LogLevels;
  readonly rootToken: string;
  /** Every audit record, in order. */
  readonly audit: TellingRecord[];
  /** Transactions proposed so far. */
  readonly proposals: Transaction[];
  readonly forwarded: VaultRequest[];
  readonly set: {
    sealed: boolean;
    /** While a snapshot is restored, nobody may read stored data. */
    restoring: boolean;
    leader: boolean;
    auditFails: boolean;
    /** Whether more data can be stored. */
    hasRoom: boolean;
    isDiskCritical: boolean;
    /** The node can't prove that its state is fresh enough. */
    cutOff: boolean;
    stateAge: StateAge;
    /** Whether a lost leader is back before an outage begins. */
    reconnects: boolean;
    /** The leader's links to regions. */
    linkTo: (region: string) => RegionLink | undefined;
    /** Runs when the state is refreshed, to simulate changes by another node. */
    onFreshen: (() => void) | undefined;
    /** Runs once before the next commit, to simulate a concurrent change. */
    beforeCommit: (() => Promise<void>) | undefined;
    /** Handles forwarded requests; without it, they aren't forwarded. */
    forward: ((request: VaultRequest) => Promise<VaultResponse>) | undefined;
    /** The next commit succeeds, but its result is lost. */
    loseNextResult: boolean;
    /** The next destruction of a namespace key fails. */
    failNextDestroy: boolean;
    /** Seal-wrapped mounts can't be opened. */
    hsmAway: boolean;
    /** How often the key for such mounts was requested before it existed. */
    sealWrapsPrepared: number;
  };
  /**
   * Runs an operation as root. The response is the handler's own, so a field with its default value may be missing.
   * `call<string>` accepts any payload, for tests of invalid requests.
   * @throws StrongroomError
   */
  call: <Name extends string>(...call: Call<Name>) => Promise<ResponseOf<Name>>;
  /** The code of the failure, or "ok". */
  codeOf<Name extends string>(...call: Call<Name>): Promise<string>;
  /** A token with only this policy. */
  tokenWith(policy: string, request?: RequestOf<'token.create'>): Promise<string>;
  readonly barrier: () => Barrier | undefined;
  /** Creates a new epoch, encrypts all stored data again, and deletes the older keys. */
  rotateKeyring(): Promise<void>;
}

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
let policies = 0;

/** An initialised vault on a real store and a real barrier: a single node with its own clock. */
export async function startVault(
  options: {
    readonly sinks?: number;
    readonly namespacesBelowMax?: number;
    /** Engines of the other vault, such as those of the next version; by default, the same ones. */
    readonly otherEngines?: readonly Plugin[];
    readonly kv?: KvOptions;
    /** Networks of this machine that hooks, syncs and tenants may contact. */
    readonly allowAddresses?: Networks;
    readonly custodians?: Custodians;
    readonly exportControls?: Parameters<typeof features>[1];
    /** Additional plugins besides KV. */
    readonly plugins?: readonly Plugin[];
    readonly external?: ExternalPlugins;
    readonly approvalOutlet?: VaultOptions['approvalOutlet'];
    /** Searches audit records; by default, it finds none. */
    readonly searchAudit?: AuditControls['search'];
    /** The form of tokens from this vault. The other one uses the default. */
    readonly tokenForm?: NonNullable<VaultOptions['tokenForm']>;
    /** Traces the requests of this vault, but not those of the other one. */
    readonly tracing?: Pick<Tracing, 'backend' | 'audit' | 'vault'>;
    readonly store?: (clock: SteppedClock) => Partial<OpenStoreOptions>;
  } = {},
): Promise<VaultFixture> {
  await loadSodium();
  const directory = await mkdtemp(join(tmpdir(), 'strongroom-vault-'));
  const clock = new SteppedClock();
  const random = new SeededRandom(7);
  const store = await openStore({
    directory,
    clock,
    log: quietLogger,
    metrics: quietMetrics,
    folders: storedFolders,
    ...options.store?.(clock),
  });
  let keyring = newKeyring(random);
  const sealWrapped = new Uint8Array(32).fill(7);
  const barrierOf = (keys: Keyring) =>
    createBarrier({
      keyring: keys,
      random,
      sealWrapKey() {
        if (!set.hsmAway) return sealWrapped;
        throw new StrongroomError('seal.wrap-unavailable', 'No HSM gives the key');
      },
    });
  let barrier = barrierOf(keyring);
  const audit: TellingRecord[] = [];
  const proposals: Transaction[] = [];
  const forwarded: VaultRequest[] = [];
  const set: VaultFixture['set'] = {
    sealed: false,
    restoring: false,
    leader: true,
    auditFails: false,
    hasRoom: true,
    isDiskCritical: false,
    cutOff: false,
    stateAge: { ageMs: 0, inOutage: false },
    reconnects: false,
    linkTo: () => undefined,
    onFreshen: undefined,
    beforeCommit: undefined,
    forward: undefined,
    loseNextResult: false,
    failNextDestroy: false,
    hsmAway: false,
    sealWrapsPrepared: 0,
  };
  const apply = (transaction: Transaction): TransactionResult => {
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    const entry = { index, term: 1 as Term, kind: 'command' as const, data };
    const [result] = store.apply([entry], membership);
    return result as TransactionResult;
  };
  const standing: VaultBackend = {
    store,
    barrier() {
      if (set.restoring) throw new StrongroomError('cluster.restoring', 'A restore is running');
      return set.sealed ? undefined : barrier;
    },
    isLeader: () => set.leader,
    isDiskCritical: () => set.isDiskCritical,
    requireDiskSpace() {
      if (!set.hasRoom) throw new StrongroomError('store.disk-full', 'The disk is nearly full');
    },
    async commit(transaction) {
      const { beforeCommit } = set;
      set.beforeCommit = undefined;
      await beforeCommit?.();
      proposals.push(transaction);
      const result = apply(transaction);
      if (!set.loseNextResult) return result;
      set.loseNextResult = false;
      throw new StrongroomError('raft.outcome-unknown', 'Leadership changed');
    },
    stateAge: () => set.stateAge,
    regions: {
      isWatching: false,
      unconfirmed: async () => [],
      linkTo: (region) => set.linkTo(region),
    },
    async freshen(consistency) {
      if (set.cutOff) throw new StrongroomError('replication.stale', 'Cut off from its sources');
      set.onFreshen?.();
      if (consistency.kind !== 'at-least' || consistency.revision <= store.revision) return;
      throw new StrongroomError('replication.unknown-revision', 'No such revision was made');
    },
    async prepareSealWrap() {
      set.sealWrapsPrepared++;
    },
    reconnects: async () => set.reconnects,
    forward(request) {
      forwarded.push(request);
      if (set.forward !== undefined) return set.forward(request);
      return Promise.resolve({ payload: { forwarded: true } });
    },
    namespaceKeys: {
      create(namespace) {
        keyring = addNamespaceKey(keyring, namespace, random);
        barrier = barrierOf(keyring);
        return Promise.resolve();
      },
      destroy(namespace) {
        if (set.failNextDestroy) {
          set.failNextDestroy = false;
          return Promise.reject(new StrongroomError('raft.not-leader', 'Not the leader'));
        }
        keyring = removeNamespaceKey(keyring, namespace);
        barrier = barrierOf(keyring);
        return Promise.resolve();
      },
    },
  };
  const deliveries = new Deliveries(handedOut, standing, clock);
  const backend: VaultBackend = { ...standing, deliveries };
  const backups = new KeptBackups(store, clock, () => barrier);
  const parts: VaultOptions<Features> = {
    backend,
    seal: {
      ...sealPort,
      unseal: () => {
        set.sealed = false;
        return done();
      },
    },
    cluster: clusterPort,
    ...(options.custodians === undefined ? {} : { custodians: options.custodians }),
    audit: {
      ...auditPort(),
      ...(options.searchAudit === undefined ? {} : { search: options.searchAudit }),
    },
    recovery: {
      rootAttempt: { status: done, start: done, cancel: done, submitShare: done },
      begin: () => Promise.resolve({}),
      generateRoot: () => Promise.resolve({}),
      giveShare: () => Promise.resolve({}),
      survey: () => Promise.resolve({}),
      declareGone: () => Promise.resolve({}),
      writeOff: () => Promise.resolve({}),
    },
    sinks: Array.from({ length: options.sinks ?? 1 }, (_, at) => sink(at, audit, set)),
    engines: [kvEngine(options.kv), ...(options.plugins ?? [])],
    features(core) {
      options.external?.attach(core);
      return features(core, options.exportControls, backups);
    },
    signedTokens: signedTokenVerifier(),
    allowAddresses: options.allowAddresses,
    ...(options.namespacesBelowMax === undefined
      ? {}
      : { namespacesBelowMax: options.namespacesBelowMax }),
    clock,
    random,
    ...(options.approvalOutlet === undefined ? {} : { approvalOutlet: options.approvalOutlet }),
    log: quietLogger,
    metrics: quietMetrics,
  };
  const { tracing } = options;
  const own = createVault({
    ...parts,
    backend: tracing?.backend(backend) ?? backend,
    ...(tracing === undefined ? {} : { traceAudit: tracing.audit }),
    tokenForm: options.tokenForm ?? 'srt',
  });
  const vault = tracing?.vault(own) ?? own;
  // Created on first use, because few tests need it, and it takes longer than most requests.
  let madeOther: VaultFixture['other'] | undefined;
  const other = () => {
    madeOther ??= createVault({ ...parts, engines: options.otherEngines ?? parts.engines });
    return madeOther;
  };
  await backend.namespaceKeys.create(ROOT_NAMESPACE);
  const { rootToken } = await vault.bootstrap();
  const caller =
    (at: () => RunningVault): VaultFixture['call'] =>
    async <Name extends string>(...[operation, payload, overrides]: Call<Name>) => {
      const answer = await at().handle({
        operation,
        namespace: '',
        token: rootToken,
        payload: payload ?? {},
        requestId: undefined,
        consistency: undefined,
        correlationId: 'test',
        remoteAddress: '192.0.2.1',
        signal: new AbortController().signal,
        ...overrides,
      });
      return answer.payload as ResponseOf<Name>;
    };
  const call = caller(() => vault);
  const ofWorker = { ...parts, tokenForm: options.tokenForm ?? 'srt' };
  const served = isThroughWorker()
    ? await (await import('./through-worker.ts')).behindWorker(vault, ofWorker, {
        dataDir: directory,
        deliveries,
      })
    : vault;
  return {
    vault: served,
    get other() {
      return other();
    },
    callOther: caller(other),
    store,
    backend,
    backups,
    deliveries,
    core: own.features.core,
    inventory: own.features.inventory,
    due: own.features.due,
    clock,
    logLevels: clusterPort.nodeItself.logLevels,
    rootToken,
    audit,
    proposals,
    forwarded,
    set,
    barrier: () => backend.barrier(),
    call,
    async codeOf(operation, payload, overrides) {
      try {
        await call(operation, payload, overrides);
        return 'ok';
      } catch (error) {
        if (error instanceof StrongroomError) return error.code;
        throw error;
      }
    },
    async tokenWith(policy, request = {}) {
      const name = `p${++policies}`;
      await call('policy.put', { name, policy });
      const answer = await call('token.create', { policies: [name], ...request });
      return answer.token;
    },
    async rotateKeyring() {
      const old = keyring.epoch;
      keyring = addEpoch(keyring, random);
      barrier = barrierOf(keyring);
      const sweeper = rewrapSweeper({
        view: () => store.view(),
        barrier,
        commit: (transaction) => Promise.resolve(apply(transaction)),
        clock: systemClock,
        log: quietLogger,
        metrics: quietMetrics,
        recordsPerSecondMax: 1_000_000,
      });
      await sweeper.sweep(new AbortController().signal);
      keyring = dropEpoch(keyring, old);
      barrier = barrierOf(keyring);
    },
    async [Symbol.asyncDispose]() {
      // Work in progress may wait for the clock.
      const passing = setInterval(() => clock.advance(100), 5);
      await Promise.all([served.stop(), madeOther?.stop()]);
      backups.clear();
      await store[Symbol.asyncDispose]();
      clearInterval(passing);
      await rm(directory, { recursive: true, force: true });
    },
  };
}

export const json = (value: unknown): Uint8Array => utf8Bytes(JSON.stringify(value));
export const parsed = (bytes: unknown): unknown => JSON.parse(utf8Text(bytes as Uint8Array));

function sink(at: number, records: TellingRecord[], set: VaultFixture['set']): AuditSink {
  return {
    name: `sink-${at}`,
    kind: 'memory',
    target: 'memory',
    append(record) {
      // If there are several, only the first fails, because one that stores the record is enough.
      if (set.auditFails && at === 0) {
        return Promise.reject(new StrongroomError('audit.sink-failed', 'The disk is full'));
      }
      records.push({
        type: record.type,
        fields: JSON.parse(`{${record.members.join('')}}`) as ShownFields,
      });
      return Promise.resolve();
    },
    head: () => ({ sequence: records.length, hash: new Uint8Array(32) }),
    close: () => Promise.resolve(),
  };
}

const done = () => Promise.resolve({});

/** This vault has no custodians, so nothing asks for their consent. */
const unguarded = (): never => {
  throw new Error('Dual control is off');
};

const sealPort: SealControls = {
  keys: async () => [],
  rekey: {
    status: done,
    start: done,
    cancel: done,
    submitShare: done,
    proof: done,
    prove: done,
    restartProof: done,
    backup: () => Promise.resolve({}),
    deleteBackup: done,
  },
  status: () =>
    Promise.resolve({
      initialized: true,
      state: 'unsealed',
      reason: 'no module at /marked/path',
      slots: [{ name: 'hsm', reason: 'no module at /marked/path' }],
      nodes: [{ node: 1, reason: 'no module at /marked/path' }],
    }),
  actions: {
    addSlot: unguarded,
    removeSlot: unguarded,
    rotateKek: unguarded,
    rotateRoot: unguarded,
    endCompromise: unguarded,
    setDualControl: () => Promise.resolve(undefined),
  },
  getDualControl: done,
  setDualControl: done,
  init: done,
  unseal: done,
  seal: done,
  addSlot: done,
  removeSlot: done,
  forgetRejectedPins: done,
  keyStatus: done,
  rotateKeyring: done,
  rotateRoot: done,
  rotateKek: done,
  rotateCa: done,
  rotations: done,
  endCompromise: done,
  getCompromise: done,
  recordCeremony: done,
};

const clusterPort = {
  otherNodes: { query: () => Promise.resolve(new Map()) },
  nodeItself: {
    logLevels: new LogLevels('info'),
    metrics: () => Promise.resolve({ contentType: 'text/plain', text: '# TYPE up gauge\nup 1\n' }),
    statusMetrics: () => Promise.resolve({ contentType: 'text/plain', text: '' }),
    host: () => Promise.resolve({ hostname: 'host', load: '1 2 3' }),
    configuration: () =>
      Promise.resolve({
        apiListen: '0.0.0.0:8200',
        apiAddress: 'n1:8200',
        slots: [{ name: 'hsm', kind: 'pkcs11' }],
        settings: { 'raft.tickMs': '50' },
      }),
    versions: () => Promise.resolve({ versions: [{ version: '1', installedAtMs: 1 }] }),
  },
  status: () => Promise.resolve({ clusterId: 'c' }),
  createJoinToken: () => Promise.resolve({ joinToken: 'join-secret' }),
  actions: { promote: unguarded, allowHosts: unguarded },
  listJoinTokens: done,
  withdrawJoinToken: done,
  allowHosts: done,
  join: done,
  address: () => Promise.resolve('https://n1:8200'),
  discover: async () => ({ revision: 1, nodes: [] }),
  locate: () => ({ clusterId: 'c' }),
  promote: done,
  demote: done,
  remove: done,
  stepDown: done,
  finishUpgrade: done,
  scrub: done,
  verify: done,
  preferRegion: done,
} satisfies ClusterControls;

function auditPort(): AuditControls {
  const hash = (value: string | Uint8Array) =>
    `hmac-sha256:${createHmac('sha256', 'audit').update(value).digest('hex')}`;
  return {
    list: () => Promise.resolve({ sinks: [] }),
    hash: (_context, { value }) => Promise.resolve({ hash: hash(value) }),
    heads: () => Promise.resolve({ heads: [] }),
    search: () => Promise.resolve({ records: [] }),
    hashOf: hash,
  };
}
