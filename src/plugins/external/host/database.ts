import { isPayload, type Payload } from '../../../lib/index.ts';
import type { hosted } from '../../../lib/wire/generated/hosted.js';
import type { DatabaseTarget, ExternalDatabase } from '../external-database.ts';
import type { PluginProcess } from './plugin-process.ts';
import type { Job, Supervised } from './supervised.ts';
import { instantOf, wire } from './wire.ts';

const SERVICE = '/dbplugin.v5.Database';

/** Serves one connection of the database engine. A database plug-in never calls back. */
export function databaseJob(target: DatabaseTarget): Job<PluginProcess> {
  const { name, version, connection, isOfTenant } = target;
  return {
    isOfTenant,
    usedBy: () => `database connection ${connection}`,
    plugin: () => ({ kind: 'database', name, version }),
    settings: () => '',
    async setUp(process) {
      await initialise(process, target, { verifies: false });
      return process;
    },
    closeMethod: (process) => process.call(`${SERVICE}/Close`, [wire.Nothing, wire.Nothing], {}),
  };
}

export function externalDatabase(
  supervised: Supervised<PluginProcess>,
  target: DatabaseTarget,
  close: () => Promise<void>,
): ExternalDatabase {
  const change = (request: hosted.v1.ChangeUser.$Properties) =>
    supervised.use(async (process) => {
      await process.call(`${SERVICE}/UpdateUser`, [wire.ChangeUser, wire.Nothing], request);
    });
  return {
    verify: () => supervised.use((process) => initialise(process, target, { verifies: true })),
    create: ({ displayName, roleName, password, expiresAtMs, creation, rollback }, keep) =>
      supervised.use(async (process) => {
        const { value } = await process.call(`${SERVICE}/NewUser`, [wire.CreateUser, wire.Text], {
          nameParts: { displayName, roleName },
          password,
          expiry: instantOf(expiresAtMs),
          creation: listOf(creation),
          rollback: listOf(rollback),
        });
        return await keep(value, (statements) => drop(process, value, statements));
      }),
    setPassword: (username, password, statements) =>
      change({ username, password: { password, statements: listOf(statements) } }),
    setExpiry: (username, atMs, statements) =>
      change({ username, expiry: { expiry: instantOf(atMs), statements: listOf(statements) } }),
    drop: (username, statements) =>
      supervised.use((process) => drop(process, username, statements)),
    [Symbol.asyncDispose]: close,
  };
}

async function initialise(
  process: PluginProcess,
  { settings }: DatabaseTarget,
  { verifies }: { readonly verifies: boolean },
): Promise<void> {
  const request = { settings: jsonObject(settings), verifies };
  await process.call(`${SERVICE}/Initialize`, [wire.Connect, wire.Nothing], request);
}

async function drop(process: PluginProcess, username: string, statements: readonly string[]) {
  const request = { username, statements: listOf(statements) };
  await process.call(`${SERVICE}/DeleteUser`, [wire.DropUser, wire.Nothing], request);
}

function listOf(statements: readonly string[]) {
  return { items: [...statements] };
}

function jsonObject(object: Payload): hosted.v1.JsonObject.$Properties {
  const members = Object.entries(object).map(([name, value]) => [name, jsonValue(value)] as const);
  return { members: Object.fromEntries(members) };
}

function jsonValue(value: unknown): hosted.v1.JsonValue.$Properties {
  if (typeof value === 'string') return { text: value };
  if (typeof value === 'number') return { number: value };
  if (typeof value === 'boolean') return { flag: value };
  if (Array.isArray(value)) return { list: { items: value.map(jsonValue) } };
  return isPayload(value) ? { object: jsonObject(value) } : { none: 0 };
}
