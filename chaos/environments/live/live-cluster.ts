import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { StrongroomClient } from '../../../src/client/index.ts';
import { errorMessage, StrongroomError, sleep } from '../../../src/lib/index.ts';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { Capability } from '../capabilities.ts';
import type {
  Cluster,
  StartOptions,
  UndoCommands,
  VaultClient,
  VaultClientOptions,
} from '../environment.ts';
import type { FaultControls } from '../fault-controls.ts';
import type { Instruments } from '../instruments.ts';
import { machineClock } from '../machine-clock.ts';
import { type Observation, observationOf } from '../observation.ts';
import { observeNode } from '../observe-node.ts';
import { type Connection, connectTo } from './connection.ts';
import { clientOf, withinNamespace } from './live-client.ts';
import { LiveControls } from './live-controls.ts';
import { commandInPod } from './platforms/kubernetes.ts';
import { PlatformControls } from './platforms/platform-controls.ts';
import { checkNodes } from './preflight.ts';
import { localAuditFile } from './read-target.ts';
import { RunNamespace } from './run-namespace.ts';
import type { Target } from './target.ts';

const UP_MS = 60_000;
const POLL_MS = 200;

/**
 * A cluster that exists before and after the run. Everything that the run writes (secrets, tokens, policies) is in a
 * separate namespace, which is deleted or emptied at the end.
 */
export class LiveCluster implements Cluster {
  readonly clock = machineClock;
  readonly nodes: Target['nodes'];
  readonly controls: FaultControls;
  readonly aftermath: UndoCommands;
  readonly #namespace: RunNamespace;
  readonly #target: Target;
  readonly #healPlan: HealPlan;
  readonly #say: StartOptions['say'];
  readonly #connection: Connection;
  readonly #platform: PlatformControls | undefined;
  readonly #controls: LiveControls;
  readonly #clients: StrongroomClient[] = [];
  readonly #admin: StrongroomClient;
  readonly #addresses: ReadonlyMap<string, string>;

  /**
   * Verifies the cluster's identity and nodes, and creates the namespace.
   * @throws StrongroomError `cli.usage` if they differ from the target file; other errors come from the cluster.
   */
  static async open(target: Target, options: StartOptions): Promise<LiveCluster> {
    const connection = await connectTo(target);
    const namespace = await RunNamespace.choose(connection.admin).catch(async (error: unknown) => {
      await connection[Symbol.asyncDispose]();
      throw error;
    });
    const cluster = new LiveCluster(connection, options, namespace);
    try {
      await cluster.#prepare(options.needs);
      await cluster.#namespace.open();
      return cluster;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(connection: Connection, { healPlan, say }: StartOptions, namespace: string) {
    const { target, platform } = connection;
    this.#connection = connection;
    this.#target = target;
    this.#healPlan = healPlan;
    this.#say = say;
    this.#admin = connection.admin;
    this.#addresses = connection.addresses;
    this.#platform = platform && new PlatformControls(platform, connection, healPlan);
    this.#namespace = new RunNamespace(namespace, connection.admin, {
      plan: (id, what, command) => this.#plan(id, what, command),
      done: (id) => healPlan.remove(id),
    });
    this.nodes = target.nodes;
    const untilUp = (node: string) => this.#untilUp(node);
    this.#controls = new LiveControls({ target, healPlan, untilUp, platform: this.#platform });
    this.controls = this.#controls.controls;
    this.aftermath = {
      plan: (id, what, command) => this.#plan(`fault ${id}`, what, command),
      done: (id) => healPlan.remove(`fault ${id}`),
    };
  }

  async client({ prefer, region, token }: VaultClientOptions = {}): Promise<VaultClient> {
    const first = prefer === undefined ? undefined : this.#addresses.get(prefer);
    const client = await clientOf(this.#target, {
      namespace: this.#namespace.path,
      ...(first === undefined ? {} : { first }),
      ...(region === undefined ? {} : { region }),
      ...(token === undefined ? {} : { token }),
    });
    this.#clients.push(client);
    return withinNamespace(client, this.#connection.routes);
  }

  get instruments(): Instruments {
    return { callAt: this.#connection.callAt };
  }

  async observe(
    only: readonly string[] = this.nodes.map(({ name }) => name),
  ): Promise<Observation> {
    return observationOf(
      await Promise.all(
        only.map((name) => observeNode(this.#admin, name, this.#addresses.get(name))),
      ),
    );
  }

  auditFiles(node: string): Promise<readonly string[] | undefined> {
    const { local } = this.#target;
    return Promise.resolve(local === undefined ? undefined : [localAuditFile(local, node)]);
  }

  async heal(): Promise<void> {
    // Failed steps stay in the plan, which the runner checks at the end.
    await this.#controls.heal().catch(() => undefined);
  }

  async collect(folder: string): Promise<void> {
    const { local } = this.#target;
    if (local === undefined) return;
    await mkdir(folder, { recursive: true });
    await Promise.all(
      local.nodes.map(({ name, logFile }) => copyFile(logFile, join(folder, `${name}.log`))),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.heal();
    await Promise.all(this.#clients.map((client) => client.close()));
    // If the namespace cannot be cleaned up now, the step stays in the plan.
    await this.#namespace
      .close()
      .catch((error: unknown) => this.#say?.(`Cannot clean up: ${errorMessage(error)}`));
    await this.#platform?.close().catch(() => undefined);
    await this.#connection[Symbol.asyncDispose]();
  }

  async #prepare(needs: ReadonlySet<Capability>): Promise<void> {
    const checks = await checkNodes(this.#connection, needs);
    const problems = checks.flatMap(({ on, what, problem }) =>
      problem === undefined ? [] : [`${on}: cannot ${what}: ${problem}`],
    );
    if (problems.length > 0)
      throw new StrongroomError('cli.usage', `Nothing was done: ${problems.join('\n')}`);
    await this.#platform?.prepare(needs).catch((cause: unknown) => {
      throw new StrongroomError('cli.usage', `No fault was injected: ${errorMessage(cause)}`, {
        cause,
      });
    });
  }

  #plan(id: string, what: string, command: Parameters<UndoCommands['plan']>[2]): void {
    const { addresses, caFile, tokenFile, insecurePlaintext, kubernetes } = this.#target;
    const { args, ...rest } = command;
    if (kubernetes !== undefined) {
      const inPod = {
        kind: 'hook',
        command: commandInPod(this.#target, kubernetes, args),
      } as const;
      this.#healPlan.add({ id, what, ...inPod, timeoutMs: UP_MS, startsNode: true, ...rest });
      return;
    }
    const connection = [
      '--address',
      addresses.join(','),
      ...(caFile === undefined ? [] : ['--ca-cert', caFile]),
      ...(insecurePlaintext ? ['--insecure-plaintext'] : []),
    ];
    const step = { id, what, kind: 'strongroom', args: [...args, ...connection] } as const;
    this.#healPlan.add({ ...step, tokenFile, ...rest });
  }

  async #untilUp(node: string): Promise<void> {
    const deadline = this.clock.monotonicMs() + UP_MS;
    for (;;) {
      const { up } = await observeNode(this.#admin, node, this.#addresses.get(node));
      if (up) return;
      if (this.clock.monotonicMs() > deadline)
        throw new Error(`${node} does not answer ${UP_MS / 1_000} s after its heal`);
      await sleep(this.clock, POLL_MS);
    }
  }
}
