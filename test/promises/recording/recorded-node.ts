import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeProcess } from '../../../chaos/index.ts';
import { eventually, freePorts } from '../../../src/cli/local-cluster/index.ts';
import type * as clientModule from '../../../src/client/index.ts';
import { findSoftHsm, initSoftHsmToken } from '../../../src/hsm/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import { programIn } from '../build-release.ts';
import type { RunOne } from '../in-process.ts';
import { importFrom } from '../releases.ts';
import {
  type Answer,
  command,
  hasSucceeded,
  nameOf,
  runStep,
  type Step,
  type Ways,
} from './steps.ts';

export interface RecordedNodeOptions {
  /** The built checkout whose node and client run. */
  readonly root: string;
  /** Runs its command lines. */
  readonly runOne: RunOne;
  /** An archive of the node's files. Without one, the node is new. */
  readonly files?: Uint8Array;
  readonly kept?: Readonly<Record<string, string>>;
  /** The node's time at its start. Otherwise, tokens and certificates in a recording would expire one day. */
  readonly atMs?: number;
  /** The purposes for which it uses an HSM. The first releases had no keys for engines. */
  readonly hsm: 'nothing' | 'seal' | 'seal and engines';
}

const PIN = '271828';

/** What the KMIP port serves. A node opens it once a step has kept `kmipCertificate`. */
export const KMIP_PORT = { mount: 'storage', listener: 'arrays' } as const;

/** The one node of a recording, in a temporary folder. Its configuration is valid for every release. */
export class RecordedNode implements AsyncDisposable {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-recorded-')));
  readonly kept: Map<string, string>;
  readonly process: NodeProcess;
  readonly clockShiftMs: number;
  readonly #options: RecordedNodeOptions;
  #ways: Ways | undefined;

  private constructor(options: RecordedNodeOptions, ports: readonly number[]) {
    const { root, files, kept, atMs = Date.now(), hsm } = options;
    const { folder } = this;
    this.#options = options;
    this.clockShiftMs = atMs - Date.now();
    this.kept = new Map(Object.entries({ ...kept, folder }));
    if (files !== undefined) execFileSync('tar', ['-xC', folder], { input: files });
    const tokens = join(folder, 'softhsm/tokens');
    mkdirSync(tokens, { recursive: true });
    writeFileSync(join(folder, 'softhsm/softhsm2.conf'), `directories.tokendir = ${tokens}\n`);
    const preloaded = ['./set-clock.ts', '../../harness/only-here.ts'];
    const environment = {
      NODE_OPTIONS: preloaded.map((file) => `--import=${import.meta.resolve(file)}`).join(' '),
      STRONGROOM_TEST_CLOCK_SHIFT_MS: String(this.clockShiftMs),
    };
    const config = configOf(folder, ports, hsm);
    this.process = new NodeProcess(folder, config, environment, { program: programIn(root) });
  }

  /** Lays out its files. */
  static async prepare(options: RecordedNodeOptions): Promise<RecordedNode> {
    return new RecordedNode(options, await freePorts(3));
  }

  get address(): string {
    return this.process.config.api.listen;
  }

  get metricsAddress(): string {
    return this.process.config.metrics?.listen ?? '';
  }

  async start(): Promise<void> {
    const plugins = { folder: join(this.folder, 'plugins') };
    if (existsSync(plugins.folder)) this.process.configure({ ...this.process.config, plugins });
    if (this.kept.has('kmipCertificate')) {
      const [port] = await freePorts(1);
      const kmip = { ...KMIP_PORT, listen: `127.0.0.1:${port}` };
      this.process.configure({ ...this.process.config, kmip });
    }
    await this.process.start();
    if (this.#ways !== undefined) return;
    const { root, runOne } = this.#options;
    const { connect } = await importFrom<typeof clientModule>(root, 'dist/client/index.js');
    this.#ways = {
      address: this.address,
      client: await connect({ addresses: [this.address], insecurePlaintext: true }),
      runOne: (args, ...rest) =>
        runOne(args[0] === 'vault' ? args : ['--insecure-plaintext', ...args], ...rest),
    };
  }

  run(step: Step): Promise<Answer> {
    if (this.#ways === undefined) throw new Error('The node was not started');
    return runStep(step, this.kept, this.#ways);
  }

  /** @returns the answer of a step that has to succeed. */
  async must(step: Step): Promise<unknown> {
    const answer = await this.run(step);
    if (hasSucceeded(answer)) return answer.out;
    throw new Error(`"${nameOf(step).slice(0, 80)}" failed: ${JSON.stringify(answer.out)}`);
  }

  /**
   * Starts a new node with a new HSM token, and initialises it.
   * @returns the key shares.
   */
  async found(): Promise<readonly string[]> {
    const directory = join(this.folder, 'softhsm');
    await initSoftHsmToken({ directory, label: 'strongroom', pin: PIN, soPin: '31415926' });
    writeFileSync(join(this.folder, 'pin'), `${PIN}\n`, { mode: 0o600 });
    await this.start();
    const init = command('operator init -n 3 -t 2', { keep: { root: 'rootToken' } });
    return ((await this.must(init)) as { readonly shares: readonly string[] }).shares;
  }

  untilUnsealed(): Promise<void> {
    const isUnsealed = async () => (await this.run(command('status'))).status === 0;
    return eventually(isUnsealed, 'the node is unsealed');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#ways?.client.close();
    await this.process.stop('SIGKILL');
    rmSync(this.folder, { recursive: true });
  }
}

function configOf(
  folder: string,
  [api, peer, metrics]: readonly number[],
  hsm: RecordedNodeOptions['hsm'],
): NodeConfigInput {
  const token = {
    name: 'hsm',
    module: findSoftHsm() ?? 'softhsm-is-not-installed',
    token: 'strongroom',
    pinFile: join(folder, 'pin'),
    environment: { SOFTHSM2_CONF: join(folder, 'softhsm/softhsm2.conf') },
  };
  const shares = { name: 'shares', kind: 'shamir' } as const;
  return {
    name: 'voter-1',
    dataDir: join(folder, 'data'),
    // Clients check certificates by the real time, and the node's one expires after 90 days.
    api: { listen: `127.0.0.1:${api}`, insecurePlaintext: true },
    peer: { listen: `127.0.0.1:${peer}` },
    metrics: { listen: `127.0.0.1:${metrics}` },
    bootstrap: true,
    seal: { slots: hsm === 'nothing' ? [shares] : [{ ...token, kind: 'pkcs11' }, shares] },
    ...(hsm === 'seal and engines' ? { hsms: [token] } : {}),
    audit: { files: [{ name: 'file', path: join(folder, 'audit.log') }] },
    // The minimum, so that a small recording has a state that the log cannot rebuild.
    raft: { logKeepBytes: 256 * 1024 },
  };
}
