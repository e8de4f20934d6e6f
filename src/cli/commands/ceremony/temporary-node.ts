import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TcpPort } from '../../../lib/index.ts';
import type { NodeConfigInput } from '../../../server/config/index.ts';
import type { ApiClient, CliIo } from '../../io.ts';
import {
  type LocalNode,
  nodeConfig,
  nodeFiles,
  nodeProgram,
  startNodeProcess,
  stopNodeProcess,
  writeNodeConfig,
} from '../../local-cluster/index.ts';

/** A temporary cluster is initialised with a single key share. Participants of a rehearsal get their own later. */
const ONE_SHARE = { shares: 1, threshold: 1 };
const HOST = '127.0.0.1';
const CALL_MS = 60_000;
/** The exit status after SIGHUP: 128 plus the number of the signal, as in shells. */
const HANG_UP_STATUS = 129;

export type Slots = NodeConfigInput['seal']['slots'];
export type EngineHsms = NonNullable<NodeConfigInput['hsms']>;

/** A cluster of one node on this machine, in a temporary folder. */
export class TemporaryNode implements AsyncDisposable {
  readonly folder: string;
  readonly #io: CliIo;
  readonly #node: LocalNode;
  #config: NodeConfigInput | undefined;
  /** Ends the node, because it is a separate process that would outlive a closed terminal. */
  readonly #onHangUp = () => {
    void this[Symbol.asyncDispose]().finally(() => process.exit(HANG_UP_STATUS));
  };

  constructor(io: CliIo) {
    this.#io = io;
    process.once('SIGHUP', this.#onHangUp);
    this.folder = mkdtempSync(join(tmpdir(), 'strongroom-rehearsal-'));
    this.#node = {
      name: 'rehearsal',
      region: 'rehearsal',
      kind: 'voter',
      ...nodeFiles(this.folder),
      apiAddress: '',
    };
  }

  get configFile(): string {
    return this.#node.configFile;
  }

  /** Starts the node with these seal slots. If it runs with other slots, it is restarted. */
  async start(slots: Slots, hsms?: EngineHsms): Promise<void> {
    await stopNodeProcess(this.#node);
    const config = this.#config ?? (await this.#newConfig());
    this.#config = { ...config, seal: { slots }, hsms: hsms ?? config.hsms };
    writeNodeConfig(this.#node, this.#config);
    await startNodeProcess(this.#node, nodeProgram(process.argv[1] ?? ''), this.#io.signal);
  }

  connect(token: string | undefined, newCaPem = ''): Promise<ApiClient> {
    return this.#io.connect({
      addresses: [this.#config?.api.listen ?? ''],
      ca: readFileSync(join(this.#node.dataDir, 'tls', 'ca.pem'), 'utf8') + newCaPem,
      token,
      insecurePlaintext: false,
      namespace: '',
      region: undefined,
      deadlineMs: CALL_MS,
    });
  }

  /** Initialises the vault like an operator does without a ceremony. @returns the root token. */
  async initialise(): Promise<string> {
    await using client = await this.connect(undefined);
    const hasShares = this.#config?.seal.slots.some(({ kind }) => kind === 'shamir') === true;
    return (await client.call('seal.init', hasShares ? ONE_SHARE : {})).rootToken;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    process.off('SIGHUP', this.#onHangUp);
    await stopNodeProcess(this.#node);
    rmSync(this.folder, { recursive: true, force: true });
  }

  async #newConfig(): Promise<NodeConfigInput> {
    const [api = '', peer = ''] = await freeAddresses(2);
    return nodeConfig(this.#node, {
      ...this.#node,
      addresses: { api: { listen: api }, peer: { listen: peer } },
      slots: [],
      auditFile: join(this.folder, 'audit.log'),
      join: undefined,
    });
  }
}

/** Finds free ports. All are opened at the same time, so that no two are the same. */
async function freeAddresses(count: number): Promise<readonly string[]> {
  const ports = await Promise.all(
    Array.from({ length: count }, () => TcpPort.open(`${HOST}:0`, 'a rehearsal', () => {})),
  );
  for (const port of ports) port[Symbol.dispose]();
  return ports.map((port) => port.address);
}
