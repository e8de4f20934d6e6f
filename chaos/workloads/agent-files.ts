import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { FilesInput, FilesOutput } from '../checkers/agent-files.ts';
import type { Cluster, VaultClient } from '../environments/environment.ts';
import type { AgentControl } from '../environments/fault-controls.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { duration } from '../scenario/units.ts';
import {
  type Actor,
  type ActorOptions,
  decodeJson,
  encodeJson,
  runActors,
  withActors,
} from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  /** Number of programs. Each has a separate secret and file. */
  clients: z.int().min(1).max(50).default(3),
  pause: duration().default(50),
  timeout: duration().default(10_000),
});
type Parameters = z.output<typeof parameters>;

const methods = 'chaos-agent';
const database = 'chaos-agent-database';
/** Length of each file. With this many lines, it is unlikely to be written in one piece. */
const BODY_LINES = 10_000;
/** Lifetime of the agent's token. After the agent was killed, its previous login expires by itself. */
const LOGIN_TTL_MS = 8_000;
const LOGIN_MAX_MS = 40_000;
const SETTLE_MS = 60_000;
const LOOK_MS = 250;
const LOGIN_FILE = 'login';
/** How long the copies on the agent's disk may be used. */
const COPY_MS = 3_600_000;

/** Programs that read their secrets from files, which an agent writes. The check is `files-delivered`. */
export const agentFiles = defineWorkload<Parameters>({
  name: 'agent-files',
  summary: 'programs that read files which an agent keeps as the vault has their secrets',
  parameters: parameters as z.ZodType<Parameters>,
  needs: ['agent.files', 'database.server'],
  async prepare(work) {
    const { cluster, label } = work;
    const client = await cluster.client();
    await connectDatabase(cluster, client);
    for (const id of idsOf(work)) {
      await client.call('kv.put', secretOf(label, id, 0));
      const secret = { mount: 'secret', path: `${label}/${id}` };
      await client.call('kv.patchMetadata', { ...secret, offlineTtlMs: COPY_MS });
    }
    const login = await loginOf(client, label);
    await agentOf(cluster).supply(login, [
      ...idsOf(work).map((id) => ({ name: fileOf(id), contents: templateOf(`${label}/${id}`) })),
      {
        name: LOGIN_FILE,
        contents: `{{ with secret "${database}/creds/agent" }}{{ .Data.username }} {{ .Data.password }}{{ end }}`,
      },
    ]);
    await client.close();
  },
  run: (work) =>
    runActors(work, async (actor) => {
      if (actor.random.below(5) === 0) await write(work, actor);
      else await read(work, actor);
    }),
  async conclude(work) {
    const ids = [...idsOf(work), work.parameters.clients];
    await withActors(
      work,
      ids,
      () => ({}),
      (actor) =>
        actor.id === work.parameters.clients
          ? untilSettled(work, () => compareLogins(work, actor))
          : untilSettled(work, () => compare(work, actor)),
    );
  },
});

function idsOf({ parameters: { clients } }: Pick<Work<Parameters>, 'parameters'>) {
  return Array.from({ length: clients }, (_, id) => id);
}

function agentOf({ controls }: Pick<Cluster, 'controls'>): AgentControl {
  if (controls.agent === undefined) throw new Error('The ground has no agent');
  return controls.agent;
}

const fileOf = (id: number) => `program-${id}`;

function secretOf(label: string, id: number, number: number) {
  const body = `${number}\n`.repeat(BODY_LINES);
  return { mount: 'secret', path: `${label}/${id}`, data: encodeJson({ number, body }) };
}

function templateOf(path: string): string {
  return `{{ with secret "secret/${path}" }}begin {{ .Data.data.number }}\n{{ .Data.data.body }}end {{ .Data.data.number }}\n{{ end }}`;
}

async function loginOf(client: VaultClient, label: string) {
  const { mounts } = await client.call('namespace.listAuth', {});
  if (!mounts.some(({ path }) => path.replace(/\/$/, '') === methods))
    await client.call('namespace.enableAuth', { path: methods, type: 'approle' });
  const policy = `path "secret/data/${label}/*" { capabilities = ["read"] }
    path "${database}/creds/agent" { capabilities = ["read"] }`;
  await client.call('policy.put', { name: label, policy });
  const role = { mount: methods, role: label };
  await client.call('approle.putRole', { ...role, tokenPolicies: { items: [label] } });
  const { roleId } = await client.call('approle.getRoleId', role);
  const { secretId } = await client.call('approle.createSecretId', role);
  return { mount: methods, roleId, secretId };
}

async function connectDatabase({ controls }: Cluster, client: VaultClient): Promise<void> {
  const server = controls.database;
  if (server === undefined) throw new Error('The ground has no database');
  if (!(await mountOnce(client, database, 'database'))) return;
  await client.call('database.putConnection', {
    mount: database,
    name: 'shop',
    pluginName: 'postgresql-database-plugin',
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/shop?sslmode=disable`,
    ...server.admin,
    allowedRoles: { items: ['*'] },
  });
  await client.call('database.putRole', {
    mount: database,
    name: 'agent',
    dbName: 'shop',
    creationStatements: { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] },
    defaultTtlMs: LOGIN_TTL_MS,
    maxTtlMs: LOGIN_MAX_MS,
  });
}

function write({ label }: Work<Parameters>, actor: Actor) {
  const number = actor.count + 1;
  return actor.act<FilesOutput>({
    effect: 'write',
    input: { kind: 'write', number } satisfies FilesInput,
    async call(options) {
      await actor.client.call('kv.put', secretOf(label, actor.id, number), options);
      return { kind: 'written' };
    },
  });
}

/** Reads a program's file. This is local, so it does not count in any rate. */
function read({ cluster }: Work<Parameters>, actor: Actor) {
  return actor.act<FilesOutput>({
    effect: 'told',
    input: { kind: 'read' } satisfies FilesInput,
    call: async () => ({ kind: 'found', ...(await foundIn(cluster, actor.id)) }),
  });
}

type Found =
  | { readonly state: 'none' | 'half' }
  | { readonly state: 'whole'; readonly number: number };

async function foundIn(cluster: Cluster, id: number): Promise<Found> {
  const text = await textOf(cluster, fileOf(id));
  if (text === undefined) return { state: 'none' };
  const number = /^begin (\d+)\n/.exec(text)?.[1];
  const whole = `begin ${number}\n${`${number}\n`.repeat(BODY_LINES)}end ${number}\n`;
  return text === whole ? { state: 'whole', number: Number(number) } : { state: 'half' };
}

async function textOf(cluster: Cluster, name: string): Promise<string | undefined> {
  try {
    return await readFile(agentOf(cluster).pathOf(name), 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** @returns whether the vault and the file have the same value. */
async function compare({ cluster, label }: Work<Parameters>, actor: Actor): Promise<boolean> {
  const output = await actor.act<FilesOutput>({
    effect: 'read',
    input: { kind: 'compare' } satisfies FilesInput,
    async call(options: ActorOptions) {
      const secret = { mount: 'secret', path: `${label}/${actor.id}` };
      const { data } = await actor.client.call('kv.get', secret, options);
      const { number } = decodeJson(data) as { readonly number: number };
      const found = await foundIn(cluster, actor.id);
      return {
        kind: 'compared',
        inVault: number,
        inFile: found.state === 'whole' ? found.number : undefined,
      };
    },
  });
  return output?.kind === 'compared' && output.inFile === output.inVault;
}

/** @returns whether the agent's login works and all earlier ones have ended. */
async function compareLogins({ cluster }: Work<Parameters>, actor: Actor): Promise<boolean> {
  const output = await actor.act<FilesOutput>({
    effect: 'read',
    input: { kind: 'compare-logins' } satisfies FilesInput,
    async call(options: ActorOptions) {
      const prefix = `${database}/creds/agent`;
      const { keys } = await actor.client.call('lease.list', { prefix }, options);
      const server = cluster.controls.database;
      const rows = await server?.query("SELECT 1 FROM pg_roles WHERE rolname LIKE 'v-%-agent-%'");
      const [username = '', password = ''] = (await textOf(cluster, LOGIN_FILE))?.split(' ') ?? [];
      const answer = await server?.query('SELECT 1', [], { username, password }).then(
        () => 'accepted' as const,
        (error: { readonly code?: string }) => (error.code === '28P01' ? 'refused' : 'away'),
      );
      return {
        kind: 'logins',
        answer: answer ?? 'away',
        atServer: rows?.length ?? 0,
        leases: keys.length,
      };
    },
  });
  if (output?.kind !== 'logins' || output.answer !== 'accepted') return false;
  // When a login ends, its lease is removed last.
  return output.atServer === 1 && output.leases === 1;
}

/** Waits until files and vault agree, because changes that could not be delivered at once arrive a little later. */
async function untilSettled(
  { cluster: { clock }, signal }: Work<Parameters>,
  isSettled: () => Promise<boolean>,
): Promise<void> {
  const untilMs = clock.monotonicMs() + SETTLE_MS;
  while (!(await isSettled()) && clock.monotonicMs() < untilMs) await sleep(clock, LOOK_MS, signal);
}
