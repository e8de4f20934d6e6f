import { randomInt } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { buildShim, NodeProcess, NodeShim } from '../../../chaos/index.ts';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { initSoftHsmToken, type TokenAddress } from '../../../src/hsm/index.ts';
import { type NodeConfigInput, ownMember, parseMembers } from '../../../src/server/config/index.ts';
import { stepsOf } from '../manual/samples.ts';
import { runningNodes } from '../running-nodes.ts';
import { Company } from './company.ts';
import { clusterFileOfPage, samplesIn } from './manual.ts';
import { PASSPHRASE, PASSWORDS, People, SO_PIN } from './people.ts';
import { type Outcome, outputOf, Terminal } from './terminal.ts';

export const PAGE = 'operations/production.md';
export const PIN = 'a-long-pin-271828';
const LOOK_MS = 2_000;
const LOOKS_MAX = 50;
const NAMES = ['vault-1', 'vault-2', 'vault-3', 'vault-4'];

/** A check of `doctor`, as `--format json` prints it. */
export interface DoctorResult {
  readonly id: string;
  readonly result: 'ok' | 'advice' | 'trouble' | 'unknown' | 'skipped';
  readonly troubles: readonly { readonly found: string; readonly mend: string }[];
}

/**
 * The cluster of the manual's page on production, built from that page's own cluster file and commands. Each machine is
 * a folder and an address of loopback. Nodes and terminals share one clock, which `pass` advances.
 */
export class ProductionCluster implements AsyncDisposable {
  readonly folder: string;
  readonly nodes = new Map<string, NodeProcess>();
  readonly tokens = new Map<string, TokenAddress>();
  /** The variables that give a process the cluster's clock. */
  readonly clockEnvironment: Readonly<Record<string, string>>;
  /** Ana's terminal. */
  readonly terminal: Terminal;
  people!: People;
  company!: Company;
  passedMs = 0;
  readonly #clock: NodeShim;
  readonly #counted = runningNodes.add(NAMES.length);
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}` as const;

  private constructor(folder: string, clock: NodeShim) {
    this.folder = folder;
    this.#clock = clock;
    this.clockEnvironment = clock.environment;
    this.terminal = new Terminal(folder, 'ana', { ...clock.environment, ...PASSWORDS });
  }

  /** Follows the page, up to its checks. This takes about a minute. */
  static async start(folder: string): Promise<ProductionCluster> {
    const clock = await NodeShim.create(buildShim(folder), join(folder, 'clock'), '/nowhere');
    const cluster = new ProductionCluster(folder, clock);
    try {
      await cluster.#build();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  async #build(): Promise<void> {
    this.company = await Company.start(this.folder, this.terminal);
    this.people = await People.gather(this.folder, this.clientEnvironment);
    mkdirSync(join(this.folder, 'backups'));
    for (const label of ['east', 'west']) await this.addToken(label);
    for (const name of NAMES) await this.install(name);
    writeFileSync(join(this.folder, 'cluster.yaml'), this.#clusterFile('vault-1'));
    await this.node('vault-1').start();
    await this.follow(`${PAGE}#Found the cluster`);
    for (const name of NAMES.slice(1)) await this.join(name, `${name}.token`);
    await this.follow(`${PAGE}#Let administrators log in`);
  }

  /** What a client without a token needs. */
  get clientEnvironment(): Readonly<Record<string, string>> {
    return {
      ...this.clockEnvironment,
      STRONGROOM_ADDR: NAMES.map((name) => `${this.hostOf(name)}:8200`).join(),
      STRONGROOM_CACERT: join(this.folder, 'company-ca.pem'),
    };
  }

  hostOf(name: string): `127.${string}` {
    return `${this.#network}.${name.slice('vault-'.length)}`;
  }

  node(name: string): NodeProcess {
    const node = this.nodes.get(name);
    if (node === undefined) throw new Error(`There is no machine ${name}`);
    return node;
  }

  /** A machine's `/etc/strongroom`. */
  etcOf(name: string): string {
    return join(this.folder, name);
  }

  /** Creates a SoftHSM token in the folder `hsm-LABEL`. */
  async addToken(label: string): Promise<void> {
    const directory = join(this.folder, `hsm-${label}`);
    this.tokens.set(label, await initSoftHsmToken({ directory, label, pin: PIN, soPin: SO_PIN }));
  }

  /** The settings with which a machine reaches a token. Also writes the PIN's file there. */
  reach(name: string, label: string) {
    const { module = '', environment } = this.tokens.get(label) ?? {};
    writeFileSync(join(this.etcOf(name), `${label}.pin`), PIN, { mode: 0o600 });
    return { module, token: label, pinFile: `${label}.pin`, environment: { ...environment } };
  }

  /** Prepares a machine as the page says, without starting it. */
  async install(name: string): Promise<NodeProcess> {
    mkdirSync(join(this.etcOf(name), 'log'), { recursive: true });
    await this.company.certify(name, this.hostOf(name));
    // `setup` writes the same, but needs systemd. `test/release/production` runs it.
    const { written } = ownMember(parseMembers(this.#clusterFile(name), PAGE), PAGE, name);
    const config = written as NodeConfigInput;
    const slots = config.seal.slots.map((slot) =>
      slot.kind === 'pkcs11' ? { ...slot, ...this.reach(name, slot.token) } : slot,
    );
    const node = new NodeProcess(
      this.etcOf(name),
      { ...config, seal: { slots } },
      this.clockEnvironment,
    );
    this.nodes.set(name, node);
    return node;
  }

  /** The page's file with one machine's paths. A machine that it lacks is added as a voter. */
  #clusterFile(machine: string): string {
    const member = (name: string) => {
      const host = this.hostOf(name);
      const at = (port: number) => ({ listen: `${host}:${port}` });
      const dataDir = '/var/lib/strongroom';
      return JSON.stringify({
        name,
        host,
        dataDir,
        api: at(8200),
        peer: at(8201),
        metrics: at(8202),
      });
    };
    const added = NAMES.includes(machine) ? '' : `, ${machine}.example.org`;
    const text = clusterFileOfPage()
      .replace('vault-3.example.org', `$&${added}`)
      .replaceAll(/(vault-\d)\.example\.org/g, (_, name: string) => member(name));
    return this.translate(text, machine);
  }

  /** Copies a join token to a machine, and starts its node. */
  async join(name: string, tokenFile: string): Promise<void> {
    copyFileSync(join(this.folder, tokenFile), this.node(name).tokenFile);
    await this.node(name).start();
  }

  /** Replaces the manual's hosts and paths with those of this cluster, as seen from one machine. */
  translate(text: string, machine = 'vault-1'): string {
    const etc = this.etcOf(machine);
    return text
      .replaceAll(/(vault-\d)\.example\.org/g, (_, name: string) => this.hostOf(name))
      .replaceAll('siem.example.org/strongroom', `${this.company.logServer}/${machine}`)
      .replaceAll('-c cluster.yaml', '-c /etc/strongroom/node.yaml')
      .replaceAll('/etc/strongroom/node.yaml', join(etc, 'node.json'))
      .replaceAll('/etc/strongroom', etc)
      .replaceAll('/var/lib/strongroom', join(etc, 'data'))
      .replaceAll('/var/log/strongroom', join(etc, 'log'))
      .replaceAll('/mnt/backups/strongroom', join(this.folder, 'backups'));
  }

  /** Saves the files that a section of the manual shows, and types its commands. */
  async follow(address: string): Promise<void> {
    for (const { file, text } of samplesIn(address))
      if (file !== undefined) writeFileSync(join(this.folder, file), text);
    for (const sample of samplesIn(address, 'sh'))
      for (const { command } of stepsOf(sample)) await this.type(command);
  }

  /** Like `run`. @returns the standard output. @throws Error with all output if the command fails. */
  async type(command: string, options: RunOptions = {}): Promise<string> {
    return outputOf(command, await this.run(command, options));
  }

  /**
   * Ana types a command as the manual has it. The custodians consent to what it asks for, and she repeats it if it was
   * refused for that reason.
   */
  async run(command: string, { on, typed = PASSPHRASE, seats }: RunOptions = {}): Promise<Outcome> {
    const [, script] = /ceremony (?:run|rehearse) (\S+)/.exec(command) ?? [];
    if (script !== undefined)
      this.people.seat(readFileSync(join(this.folder, script), 'utf8'), seats);
    const asked = new Set<string>();
    let consents = Promise.resolve();
    const onOutput = (all: string) => {
      const lists = [...all.matchAll(/strongroom operator consent ((?:[\w-]+ )+?)--/g)];
      const ids = lists.flatMap(([, list = '']) => list.trim().split(' '));
      const fresh = [...new Set(ids)].filter((id) => !asked.has(id));
      for (const id of fresh) asked.add(id);
      if (fresh.length > 0) consents = consents.then(() => this.people.consent(fresh));
      // The error is thrown below, once the command has ended.
      consents.catch(() => {});
    };
    const translated = this.translate(command, on);
    const first = await this.terminal.run(translated, { typed, onOutput });
    await consents;
    const isRefused = first.status !== 0 && asked.size > 0 && script === undefined;
    return isRefused ? await this.terminal.run(translated, { typed }) : first;
  }

  /**
   * Ana logs in, as soon as the cluster gives her this type of token. A node that has lacked a leader for three seconds
   * gives her the batch token of an outage, which lasts 15 minutes and cannot create tokens.
   */
  logIn(type: 'service' | 'batch' = 'service'): Promise<void> {
    return eventually(async () => {
      await this.type('strongroom login --method userpass username=ana');
      return (await this.type('strongroom token lookup --field type')) === type;
    }, `Ana gets a ${type} token`);
  }

  /** Lets time pass at once, for the nodes, the terminals and the programs that have `clockEnvironment`. */
  async pass(ms: number): Promise<void> {
    this.passedMs += ms;
    await this.#clock.setPassed(this.passedMs);
  }

  /** Runs `doctor`. @returns its results other than `ok` and `skipped`. */
  async findings(flags = ''): Promise<readonly DoctorResult[]> {
    const { out, err } = await this.run(`strongroom doctor --format json ${flags}`);
    if (out === '') throw new Error(`doctor printed no results: ${err}`);
    const checks: readonly DoctorResult[] = JSON.parse(out).checks;
    return checks.filter(({ result }) => result !== 'ok' && result !== 'skipped');
  }

  /**
   * Waits until `doctor` finds nothing, not even advice. Five minutes pass in two steps, so that periodic work comes
   * sooner. They are far apart, because a step makes a running backup start over.
   */
  async untilClean(): Promise<void> {
    for (let look = 0; ; look++) {
      const found = await this.findings().catch((error: unknown) => [
        { id: String(error), troubles: [] },
      ]);
      if (found.length === 0) return;
      if (look === LOOKS_MAX)
        throw new Error(
          JSON.stringify(
            found.map(({ id, troubles }) => ({ id, troubles })),
            null,
            1,
          ),
        );
      if (look === 1 || look === 8) await this.pass(150_000);
      await pause(LOOK_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop('SIGKILL')));
    this.#counted[Symbol.dispose]();
    await this.company?.[Symbol.asyncDispose]();
  }
}

export interface RunOptions {
  /** The machine whose paths the command names. */
  readonly on?: string;
  /** Its standard input. */
  readonly typed?: string;
  /** For a ceremony: other custodians than the present ones, and a reason for deviations. */
  readonly seats?: Parameters<People['seat']>[1];
}
