import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import { type LocalInput, type LocalOutput, RULES, type Rule } from '../checkers/within-limits.ts';
import type { VaultClient } from '../environments/environment.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import { duration } from '../scenario/units.ts';
import { type Act, type Actor, encodeJson, withActors } from './actor.ts';
import { HttpProgram } from './http-program.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z
  .strictObject({
    staleness: duration().default(1_000),
    /** The outage limit that the cut must exceed. */
    short: duration().default(10_000),
    /** The outage limit that must outlast the cut. */
    long: duration().default(3_600_000),
    pause: duration().default(200),
    timeout: duration().default(8_000),
  })
  .refine(
    ({ staleness, short, long }) => staleness >= 1_000 && staleness < short && short < long,
    'staleness must be at least 1s, short must be greater, and long greater still',
  );

type Parameters = z.output<typeof parameters>;

/** Tokens are issued this many revocations ahead, so a region knows those that are revoked early in a cut. */
const TOKENS_AHEAD = 16;
/** The pause between two revocations, and between two starts of a program. */
const SLOW_PAUSE_MS = 1_000;
const CATCH_UP_MS = 60_000;
const MESSAGE = Buffer.from('encrypted before the outage');
const NAME = 'app';

const prepared = new WeakMap<object, LocalReads>();

/** Sets limits on its own mounts, and uses them at every replica. The check is `within-limits`. */
export const localReads = defineWorkload<Parameters>({
  name: 'local-reads',
  summary: 'programs that log in, read and decrypt at replicas, within staleness and outage limits',
  parameters: parameters as z.ZodType<Parameters>,
  needs: ['cluster.consistency'],
  async prepare(work) {
    const client = await work.cluster.client();
    prepared.set(work.history, new LocalReads(work, await setUp(work, client)));
    await client.close();
  },
  run: async ({ history }) => await prepared.get(history)?.run(),
  conclude: async ({ history }) => await prepared.get(history)?.conclude(),
});

async function setUp(
  { cluster, label, parameters: limits }: Work<Parameters>,
  client: VaultClient,
) {
  const policy = `path "${label}-*" { capabilities = ["read", "update"] }`;
  await client.call('policy.put', { name: label, policy });
  for (const rule of RULES) {
    const mount = `${label}-${rule}`;
    await client.call('namespace.mount', { path: mount, type: 'kv', options: { version: '2' } });
    await client.call('kv.put', { mount, path: NAME, data: encodeJson({}) });
  }
  const key = { mount: `${label}-transit`, name: NAME };
  await client.call('namespace.mount', { path: key.mount, type: 'transit' });
  await client.call('transit.createKey', key);
  const { ciphertext } = await client.call('transit.encrypt', { ...key, plaintext: MESSAGE });
  const role = { mount: label, role: NAME };
  await client.call('namespace.enableAuth', { path: label, type: 'approle' });
  await client.call('approle.putRole', { ...role, tokenPolicies: { items: [label] } });
  const { roleId } = await client.call('approle.getRoleId', role);
  const { secretId } = await client.call('approle.createSecretId', role);
  const long = { stalenessMs: limits.staleness, outageMs: limits.long };
  for (const rule of [
    { ...long, mount: `${label}-long` },
    { ...long, mount: `${label}-short`, outageMs: limits.short },
    { ...long, mount: key.mount },
    { ...long, mount: `auth/${label}`, outageRoles: { items: [NAME] } },
  ])
    await client.call('consistency.set', rule);
  const tokens: string[] = [];
  while (tokens.length < TOKENS_AHEAD)
    tokens.push((await client.call('token.create', { policies: [label] })).token);
  return {
    ciphertext,
    tokens,
    credentials: { role_id: roleId, secret_id: secretId },
    addresses: await nodeAddresses(client),
    ca: await cluster.trusted?.(),
  };
}

type SetUp = Awaited<ReturnType<typeof setUp>>;

interface Reader {
  readonly node: string;
  readonly rule: Rule;
  /** The number of its token. */
  held: number;
  /** The token that was last accepted in an outage. The reader holds it until it is denied. */
  accepted?: number;
}

class LocalReads {
  readonly #work: Work<Parameters>;
  readonly #setUp: SetUp;
  readonly #replicas: readonly string[];
  readonly #readers: readonly Reader[];
  #revoked = 0;

  constructor(work: Work<Parameters>, parts: SetUp) {
    this.#work = work;
    this.#setUp = parts;
    this.#replicas = work.cluster.nodes.flatMap(({ kind, name }) =>
      kind === 'replica' ? name : [],
    );
    this.#readers = this.#replicas.flatMap((node) =>
      RULES.map((rule) => ({ node, rule, held: 0 })),
    );
  }

  run(): Promise<void> {
    const { pause } = this.#work.parameters;
    return this.#asActors([
      ...this.#readers.map((reader) => async (actor: Actor) => {
        using program = this.#connect(reader.node);
        await this.#repeat(pause, () => this.#readAs(actor, program, reader));
      }),
      ...this.#replicas.map(
        (node) => (actor: Actor) =>
          this.#repeat(SLOW_PAUSE_MS, () => this.#startProgram(actor, node)),
      ),
      (actor) => this.#repeat(pause, () => this.#write(actor)),
      (actor) => this.#repeat(SLOW_PAUSE_MS, () => this.#replaceToken(actor)),
    ]);
  }

  /** Reads on until every reader has replaced its revoked token, and is served outside an outage. */
  conclude(): Promise<void> {
    const { clock } = this.#work.cluster;
    const deadlineMs = clock.monotonicMs() + CATCH_UP_MS;
    return this.#asActors(
      this.#readers.map((reader) => async (actor: Actor) => {
        using program = this.#connect(reader.node);
        while (clock.monotonicMs() < deadlineMs) {
          const output = await this.#readAs(actor, program, reader);
          if (output?.kind === 'served' && !output.outage && reader.held >= this.#revoked) return;
          await sleep(clock, this.#work.parameters.pause);
        }
      }),
    );
  }

  async #write(actor: Actor): Promise<void> {
    for (const rule of RULES) {
      const secret = { mount: `${this.#work.label}-${rule}`, path: NAME, data: encodeJson({}) };
      await record(actor, { kind: 'write', rule }, async (options) => {
        const { version } = await actor.client.call('kv.put', secret, options);
        return { kind: 'served', version: version?.version ?? 0 };
      });
    }
  }

  async #replaceToken(actor: Actor): Promise<void> {
    const { client } = actor;
    const { tokens } = this.#setUp;
    const policies = [this.#work.label];
    const issued = await record(actor, { kind: 'issue' }, async (options) => {
      tokens.push((await client.call('token.create', { policies }, options)).token);
      return { kind: 'served' };
    });
    if (issued === undefined) return;
    await record(actor, { kind: 'revoke', token: `token-${this.#revoked}` }, async (options) => {
      await client.call('token.revoke', { token: tokens[this.#revoked] ?? '' }, options);
      this.#revoked++;
      return { kind: 'served' };
    });
  }

  async #readAs(actor: Actor, program: HttpProgram, reader: Reader) {
    const { node, rule, held } = reader;
    program.token = this.#setUp.tokens[held] ?? '';
    const output = await this.#read(actor, program, { node, rule, token: `token-${held}` });
    if (output?.kind === 'served' && output.outage) reader.accepted = held;
    // A cut-off node may respond with 503 to a token that was revoked long before the cut.
    const isLost = output?.kind === 'refused' && reader.accepted !== held;
    if (isLost || output?.kind === 'denied') reader.held = this.#revoked + 1;
    return output;
  }

  /** Begins without a connection or a token, as a program does after a restart. */
  async #startProgram(actor: Actor, node: string): Promise<void> {
    const { label } = this.#work;
    const { credentials, ciphertext } = this.#setUp;
    const about = { node, rule: 'long', token: `login-${actor.id}-${actor.count}` } as const;
    using program = this.#connect(node);
    await record(actor, { kind: 'login', ...about }, async ({ timeoutMs }) => {
      const { output, body } = await program.send(`auth/${label}/login`, credentials, timeoutMs);
      program.token = body.auth?.client_token ?? '';
      return output;
    });
    if (program.token === '') return;
    await this.#read(actor, program, about);
    await record(actor, { kind: 'decrypt', ...about }, async ({ timeoutMs }) => {
      const path = `${label}-transit/decrypt/${NAME}`;
      const { output, body } = await program.send(path, { ciphertext }, timeoutMs);
      const isIntact = body.data?.plaintext === MESSAGE.toString('base64');
      return output.kind === 'served' && !isIntact ? { kind: 'garbled' } : output;
    });
  }

  #read(actor: Actor, program: HttpProgram, about: Required<Omit<LocalInput, 'kind'>>) {
    const path = `${this.#work.label}-${about.rule}/data/${NAME}`;
    return record(actor, { kind: 'read', ...about }, async ({ timeoutMs }) => {
      const { output, body } = await program.send(path, undefined, timeoutMs);
      return { ...output, version: body.data?.metadata?.version ?? 0 };
    });
  }

  #connect(node: string): HttpProgram {
    const address = this.#setUp.addresses.get(node);
    if (address === undefined) throw new Error(`${node} is not a member`);
    return new HttpProgram(address, this.#setUp.ca);
  }

  #asActors(roles: readonly ((actor: Actor) => Promise<void>)[]): Promise<void> {
    const play = async (actor: Actor) => await roles[actor.id]?.(actor);
    return withActors(this.#work, [...roles.keys()], () => ({}), play);
  }

  async #repeat(pauseMs: number, step: () => Promise<unknown>): Promise<void> {
    const { cluster, signal } = this.#work;
    for (; !signal.aborted; await sleep(cluster.clock, pauseMs, signal)) await step();
  }
}

/** Requests at a replica count as reads, because they don't show whether the leader accepts writes. */
function record(actor: Actor, input: LocalInput, call: Act<LocalOutput>['call']) {
  return actor.act({ effect: input.node === undefined ? 'write' : 'read', input, call });
}
