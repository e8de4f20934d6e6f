import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import { commandIn } from '../../harness/production/manual.ts';
import {
  PAGE,
  type ProductionCluster,
  type RunOptions,
} from '../../harness/production/production-cluster.ts';
import { PYTHON } from '../../harness/python-modules.ts';
import type { Programs } from './programs.ts';

export const DAY_MS = 86_400_000;
export const VOTERS = ['vault-1', 'vault-2', 'vault-3'];
export const ALL = [...VOTERS, 'vault-4'];
/** The certificates for clients are replaced at this age, well before their 397 days are over. */
const CERTIFICATE_AGE_MS = 200 * DAY_MS;

/** Something that happens to the cluster, and what its people then do. */
export type Events = Readonly<Record<string, (life: Life) => Promise<void>>>;

interface CeremonyOptions extends RunOptions {
  /** Words of the ready script, and the names of this cluster that replace them. */
  readonly names?: Readonly<Record<string, string>>;
  readonly config?: string;
}

/** The production cluster with its programs, and the steps that several runbooks share. */
export class Life {
  readonly cluster: ProductionCluster;
  readonly programs: Programs;
  /** The token of the second region. Its slot is called `hsm-` and this label. */
  west = 'west';
  #certifiedMs = 0;
  #count = 0;
  /** The last password that is older than a day. */
  #oldPassword = '';

  constructor(cluster: ProductionCluster, programs: Programs) {
    this.cluster = cluster;
    this.programs = programs;
  }

  /** A name that was not used before. */
  fresh(stem: string): string {
    return `${stem}-${++this.#count}`;
  }

  /** Types the command of the manual that has these words, with this cluster's names for its placeholders. */
  manual(
    address: string,
    words: string,
    names: Readonly<Record<string, string>> = {},
    options?: RunOptions,
  ) {
    return this.cluster.type(withNames(commandIn(address, words), names), options);
  }

  /** Rehearses and holds a ready ceremony. @returns its folder. */
  async hold(kind: string, options: CeremonyOptions = {}): Promise<string> {
    const { names = {}, config = '/etc/strongroom/node.yaml' } = options;
    const script = await this.manual('operations/ceremonies.md', 'script KIND', { KIND: kind });
    writeFileSync(join(this.cluster.folder, `${kind}.yaml`), `${withNames(script, names)}\n`);
    const folder = this.fresh(options.config === undefined ? 'ceremony' : 'offline');
    await this.cluster.type(`strongroom ceremony rehearse ${kind}.yaml`, options);
    await this.cluster.type(
      `strongroom ceremony run ${kind}.yaml -c ${config} --folder ${folder}`,
      options,
    );
    return folder;
  }

  configure(name: string, change: (config: NodeConfigInput) => Partial<NodeConfigInput>): void {
    const node = this.cluster.node(name);
    node.configure({ ...node.config, ...change(node.config) });
  }

  /** Adds a token to the seal of these machines, and sends each a SIGHUP. */
  async configureSlot(names: readonly string[], slot: string, label: string): Promise<void> {
    for (const name of names) {
      const added = { name: slot, kind: 'pkcs11' as const, ...this.cluster.reach(name, label) };
      this.configure(name, ({ seal }) => ({ seal: { slots: [...seal.slots, added] } }));
      await this.cluster.node(name).signal('SIGHUP');
    }
  }

  dropSlot(slot: string): void {
    for (const name of ALL)
      this.configure(name, ({ seal }) => ({
        seal: { slots: seal.slots.filter((one) => one.name !== slot) },
      }));
  }

  async members(): Promise<
    readonly { name: string; role: string; kind: string; healthy: boolean }[]
  > {
    return JSON.parse(await this.cluster.type('strongroom operator members list --format json'))
      .members;
  }

  untilHealthy(): Promise<void> {
    return eventually(async () => {
      const members = await this.members();
      assert.deepEqual(
        members.filter(({ healthy }) => !healthy),
        [],
      );
      return members.filter(({ kind }) => kind === 'voter').length === VOTERS.length;
    }, 'three voters vote, and every member is healthy');
  }

  async restart(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await this.cluster.node(name).stop();
      await this.cluster.node(name).start();
      await this.untilHealthy();
    }
  }

  /** Kills a node, and takes its disk away. */
  async lose(name: string): Promise<void> {
    const node = this.cluster.node(name);
    await node.stop('SIGKILL');
    for (const part of ['data', 'log'])
      rmSync(join(this.cluster.etcOf(name), part), { recursive: true, maxRetries: 5 });
  }

  /** Lets a machine with an empty disk join as a voter. */
  async admit(name: string): Promise<void> {
    const file = this.fresh('join-token');
    await this.manual('operations/members.md#Add a node', 'join-token', { FILE: file });
    await this.cluster.join(name, file);
  }

  /** Lets days pass while the cluster runs, with the routines that the page lists for certificates and deleted keys. */
  async wait(days: number): Promise<void> {
    this.#oldPassword = this.programs.passwords.at(-1) ?? '';
    await this.cluster.pass(days * DAY_MS);
    if (this.cluster.passedMs - this.#certifiedMs > CERTIFICATE_AGE_MS) await this.certify();
    await this.cluster.logIn();
    await this.untilHealthy();
    await this.programs.work();
    const { items } = JSON.parse(await this.cluster.type('strongroom deleted list --format json'));
    for (const { id, purgeAtMs, needsConsent } of items)
      if (needsConsent && purgeAtMs < Date.now() + this.cluster.passedMs) await this.purge(id);
  }

  async purge(item: string): Promise<void> {
    await this.manual('../reference/restores.md', 'deleted purge', { 'ITEM...': item });
  }

  async certify(): Promise<void> {
    this.#certifiedMs = this.cluster.passedMs;
    for (const name of ALL) {
      await this.cluster.company.certify(name, this.cluster.hostOf(name));
      await this.cluster.node(name).signal('SIGHUP');
    }
  }

  /** The newest backup that the cluster has verified. */
  latestBackup(): string {
    const verified = readdirSync(join(this.cluster.folder, 'backups')).filter((name) =>
      name.endsWith('.proved'),
    );
    return `backups/${verified
      .sort()
      .at(-1)
      ?.replace(/proved$/, 'snapshot')}`;
  }

  /** Checks the invariants of the cluster. It runs after every event. */
  async check(): Promise<void> {
    const { cluster, programs } = this;
    await this.untilHealthy();
    await programs.work();
    await cluster.untilClean();
    await this.manual(`${PAGE}#Check it`, 'ceremony verify');
    // `doctor` has had an HSM open the backup. Today's shares must, too, in a program that shares no code with ours.
    const shares = await cluster.people.openShares();
    let opened = '';
    // `doctor` accepts a backup of yesterday, so today's may still be running, or wait for a node that was restarted.
    await eventually(async () => {
      const backup = this.latestBackup();
      if (backup === opened) return false;
      opened = backup;
      const recovered = await cluster.terminal.type(
        `${PYTHON} ${resolve('examples/recovery/recover.py')} ${backup} ${shares.join(' ')}`,
      );
      return recovered.includes(`"${this.#oldPassword}`);
    }, "the latest backup has yesterday's password");
  }

  read(file: string): string {
    return readFileSync(join(this.cluster.folder, file), 'utf8');
  }
}

function withNames(text: string, names: Readonly<Record<string, string>>): string {
  return Object.entries(names).reduce((named, [word, name]) => {
    const literal = word.replaceAll(/[.*]/g, String.raw`\$&`);
    const replaced = named.replaceAll(new RegExp(`(?<![\\w-])${literal}(?![\\w-])`, 'g'), name);
    assert(replaced !== named || word === name, `"${word}" is not in: ${text}`);
    return replaced;
  }, text);
}
