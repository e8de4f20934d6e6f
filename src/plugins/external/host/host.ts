/**
 * Runs external plug-ins, one process for each mount or database connection, and only on the leader.
 *
 * A plug-in caches what it has stored, and believes that nobody else writes. So each process belongs to one `Term`: the
 * time in which this node leads with one barrier. It gets no request and can store nothing after that.
 * - A replaced leader: each request first confirms the leadership, so a deposed leader never answers from a cache. A node
 *   that leads again starts new processes.
 * - A lost disk or a restored snapshot: processes keep nothing on disk, and a restore replaces the barrier.
 * - A wrong clock: only timeouts are measured here, on the monotonic clock. The core decides when leases end.
 */
import {
  type Cancellation,
  equalBytes,
  hex,
  StrongroomError,
  type Timer,
} from '../../../lib/index.ts';
import { type MountRef, mountAt, type NamespaceRef, type VaultCore } from '../../../vault/index.ts';
import { catalogue, isSamePlugin, nameOf, type PluginId, type Registered } from '../catalogue.ts';
import type { DatabaseTarget, ExternalDatabase } from '../external-database.ts';
import { kinds } from '../mount-messages.ts';
import type { PluginSettings } from '../plugin-settings.ts';
import { type Backend, MountJob } from './backend.ts';
import { databaseJob, externalDatabase } from './database.ts';
import { Logins } from './logins.ts';
import { PluginProcess } from './plugin-process.ts';
import { PluginFault, sandboxWorks, verifiedProgram } from './program.ts';
import { Requests } from './requests.ts';
import { type Job, Supervised, type Supervisor, type Term } from './supervised.ts';

const WATCH_MS = 2_000;
/** How long a failure is reported, even if the plug-in runs again. */
const REPORTED_MS = 600_000;
const REPORTS_MAX = 256;

interface Trouble {
  readonly plugin: string;
  readonly usedBy: string;
  readonly why: string;
}

export class Host implements Supervisor {
  readonly core: VaultCore;
  readonly clock: VaultCore['clock'];
  readonly requests = new Requests(this);
  readonly logins = new Logins(this);
  readonly #settings: PluginSettings;
  readonly #isStopped: () => boolean;
  readonly #mounts = new Map<string, { job: MountJob; supervised: Supervised<Backend> }>();
  readonly #databases = new Set<Supervised<PluginProcess>>();
  readonly #processes = new Set<PluginProcess>();
  readonly #troubles = new Map<string, Trouble & { readonly atMs: number }>();
  #starting = 0;
  #term: Term | undefined;
  #hasSandbox = false;
  #watch: Timer | undefined;

  constructor(core: VaultCore, settings: PluginSettings, isStopped: () => boolean) {
    this.core = core;
    this.clock = core.clock;
    this.#settings = settings;
    this.#isStopped = isStopped;
  }

  /** Runs `work` with the plug-in of a mount, once it is certain that this node still leads. */
  async withMount<T>(
    mount: MountRef,
    signal: Cancellation,
    work: (backend: Backend) => Promise<T>,
  ): Promise<T> {
    mount.egress.requireAnyNetwork();
    await this.core.backend.freshen({ kind: 'linearizable' }, signal);
    const id = hex(mount.uuid);
    let known = this.#mounts.get(id);
    if (known === undefined) {
      const job = new MountJob(this.core, mount);
      known = { job, supervised: new Supervised(this, job) };
      this.#mounts.set(id, known);
    }
    known.job.mount = mount;
    return await known.supervised.use(work);
  }

  /** A remembered mount with the version and options that it has now, because it may have been tuned since. */
  currentMount(mount: MountRef): MountRef {
    using storage = this.core.storage.view();
    const known = {
      ...(this.#mounts.get(hex(mount.uuid))?.job.mount ?? mount),
      egress: mount.egress,
    };
    const stored = mountAt(storage, known.area(kinds.tick).namespace, known.path)?.mount;
    if (stored === undefined || !equalBytes(stored.uuid, mount.uuid)) return known;
    return { ...known, plugin: stored.plugin, options: stored.options };
  }

  database(target: DatabaseTarget): ExternalDatabase {
    const supervised = new Supervised(this, databaseJob(target));
    this.#databases.add(supervised);
    return externalDatabase(supervised, target, async () => {
      this.#databases.delete(supervised);
      await supervised.retire();
    });
  }

  /** Restarts the processes of a plug-in or of some mounts. A tenant reaches only the mounts of its own namespace. */
  async reload(namespace: NamespaceRef, name: string, paths: readonly string[]): Promise<void> {
    this.#updateMounts();
    const isEverywhere = namespace.path === '' && name !== '';
    const wanted = paths.map((path) => path.replace(/^\/|\/$/g, ''));
    const mounts = [...this.#mounts.values()].filter(
      ({ job }) =>
        (isEverywhere || equalBytes(job.namespace, namespace.uuid)) &&
        (job.plugin().name === name || wanted.includes(job.mount.path)),
    );
    for (const one of isEverywhere ? this.#databases : [])
      if (one.job.plugin().name === name) void one.retire();
    for (const { supervised } of mounts) void supervised.retire();
    const allowed = mounts.filter(({ job }) => this.#mayRun(job));
    await Promise.all(allowed.map(({ supervised }) => supervised.use(async () => {})));
  }

  /** Ends the process of a mount whose storage was changed by others. The next request starts a new one. */
  stopMount({ uuid }: MountRef): void {
    void this.#mounts.get(hex(uuid))?.supervised.retire();
    this.#mounts.delete(hex(uuid));
  }

  reset(): void {
    this.#term = undefined;
    for (const { supervised } of this.#mounts.values()) void supervised.retire();
    for (const supervised of this.#databases) void supervised.retire();
    this.#mounts.clear();
    this.#troubles.clear();
  }

  stop(): void {
    this.reset();
    this.#watch?.cancel();
    for (const process of this.#processes) process.kill('the node stops');
  }

  /** Why this node can't start a plug-in; undefined if its file is as registered. */
  faultOf(plugin: Registered): Promise<string | undefined> {
    return faultIn(async () => {
      await verifiedProgram(this.#settings, plugin);
      await this.#isSandboxed();
    });
  }

  async status() {
    const troubles: Trouble[] = [];
    for (const plugin of this.#catalogue()) {
      const why = await faultIn(() => verifiedProgram(this.#settings, plugin));
      if (why !== undefined) troubles.push({ plugin: nameOf(plugin), usedBy: '', why });
    }
    for (const { atMs, ...trouble } of this.#troubles.values())
      if (this.clock.monotonicMs() - atMs < REPORTED_MS) troubles.push(trouble);
    const isOn = await this.#isSandboxed().catch(() => false);
    const sandbox = this.#settings.sandbox === 'off' ? 'off' : isOn ? 'on' : 'missing';
    return { processes: this.#processes.size, sandbox, troubles };
  }

  term(): Term {
    if (this.#term?.isOver() === false) return this.#term;
    const { backend, records } = this.core;
    const barrier = records.barrier();
    if (this.#isStopped()) throw new StrongroomError('node.stopping', 'The node is stopping');
    if (!backend.isLeader())
      throw new StrongroomError('raft.not-leader', 'Cannot run a plug-in: this node does not lead');
    const term: Term = {
      isOver: () => this.#term !== term || backend.barrier() !== barrier || !backend.isLeader(),
    };
    this.#term = term;
    return term;
  }

  registered(id: PluginId): Registered | undefined {
    return this.#catalogue().find((one) => isSamePlugin(one, id));
  }

  async spawn(plugin: Registered, { isOfTenant }: Job<unknown>): Promise<PluginProcess> {
    const settings = this.#settings;
    // The mount or connection may come from a snapshot, or from a leader with another configuration.
    if (isOfTenant && !settings.inNamespaces)
      throw new PluginFault('a namespace uses it, but plugins.inNamespaces is not set');
    if (
      settings.folder !== undefined &&
      this.#processes.size + this.#starting >= settings.processesMax
    )
      throw new PluginFault(`plugins.processesMax allows only ${settings.processesMax} at once`);
    this.#starting++;
    try {
      const isSandboxed = await this.#isSandboxed();
      const process = await PluginProcess.start(plugin, { ...this.core, settings, isSandboxed });
      this.#processes.add(process);
      void process.ended.then(() => this.#processes.delete(process));
      if (this.#isStopped()) process.kill('the node stops');
      else this.#watch ??= this.clock.after(WATCH_MS, () => this.#look());
      return process;
    } finally {
      this.#starting--;
    }
  }

  report(job: Job<unknown>, why: string): void {
    const trouble = { plugin: nameOf(job.plugin()), usedBy: job.usedBy(), why };
    const key = `${trouble.plugin} ${trouble.usedBy}`;
    const [before, atMs] = [this.#troubles.get(key), this.clock.monotonicMs()];
    if (before?.why !== why || atMs - before.atMs > REPORTED_MS)
      this.core.log.warn(trouble, 'A plug-in failed');
    this.#troubles.delete(key);
    this.#troubles.set(key, { ...trouble, atMs });
    const [oldest = ''] = this.#troubles.keys();
    if (this.#troubles.size > REPORTS_MAX) this.#troubles.delete(oldest);
  }

  #catalogue(): readonly Registered[] {
    return this.core.records.read(catalogue.kind, '')?.plugins ?? [];
  }

  /** Once bubblewrap has worked, no plug-in runs without it. @throws PluginFault */
  async #isSandboxed(): Promise<boolean> {
    const { sandbox } = this.#settings;
    if (sandbox === 'off') return false;
    if (!this.#hasSandbox && (await sandboxWorks())) this.#hasSandbox = true;
    if (this.#hasSandbox || sandbox === 'auto') return this.#hasSandbox;
    throw new PluginFault(
      'its sandbox cannot start. Install bubblewrap and allow user namespaces, as "The sandbox" in the manual\'s page on plug-ins describes, or set plugins.sandbox to "off" if the plug-in may read all files of the node',
    );
  }

  /** A plug-in connects by itself, so under a profile with networks it runs only to revoke a lease. */
  #mayRun({ namespace }: MountJob): boolean {
    return this.core.egress.of(namespace).networks === undefined;
  }

  /** Takes in the mounts that were tuned or removed since their last request. */
  #updateMounts(): void {
    for (const [id, { job, supervised }] of this.#mounts) {
      if (job.isMounted()) job.mount = this.currentMount(job.mount);
      else if (this.#mounts.delete(id)) void supervised.retire();
    }
  }

  /** Finds processes that hang or are no longer needed, and restarts those of mounts, which may have work of their own. */
  #look(): void {
    for (const process of this.#processes) void process.ping();
    try {
      this.term();
      for (const supervised of this.#databases) supervised.retireIfOutdated();
      this.#updateMounts();
      for (const { job, supervised } of this.#mounts.values()) {
        // The entry stays, so that the process for a later revocation waits for the end of this one.
        if (this.#mayRun(job)) supervised.use(async () => {}).catch(() => {});
        else void supervised.retire();
      }
    } catch {
      // This node was sealed, or doesn't lead.
      this.reset();
    }
    const isIdle = this.#processes.size + this.#mounts.size === 0;
    this.#watch = isIdle ? undefined : this.clock.after(WATCH_MS, () => this.#look());
  }
}

/** Runs a check, and returns why it failed. */
async function faultIn(check: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await check();
    return undefined;
  } catch (error) {
    if (error instanceof PluginFault) return error.message;
    throw error;
  }
}
