import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { DatabaseInput, DatabaseOutput } from '../checkers/database-logins.ts';
import type { Cluster, VaultClient } from '../environments/environment.ts';
import type { DatabaseControl, DatabaseLogin } from '../environments/fault-controls.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { duration } from '../scenario/units.ts';
import { type Actor, concludeAs, runActors } from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(3),
  /** Time between two changes of the applications' password. */
  rotate: duration().default(2_000),
  /** Whether a password in another mount is changed after each change. */
  chain: z.boolean().default(false),
  pause: duration().default(100),
  timeout: duration().default(10_000),
});
type Parameters = z.output<typeof parameters>;

const mount = 'chaos-database';
const LOGINS_HELD_MAX = 5;
/** Time for logins to end, because the database may have been unreachable. */
const SETTLE_MS = 60_000;
const LOOK_MS = 500;
const ACCOUNTS = ['shop_a', 'shop_b'] as const;
/** The role whose password changes after the first one. */
const follower = { mount: 'chaos-followers', name: 'late' } as const;
const LATE_ACCOUNTS = ['late_a', 'late_b'] as const;
const first = { mount, name: 'app' } as const;

/**
 * Applications whose password changes, and people who get logins. The checks are `never-refused` and `logins-in-book`.
 */
export const databaseLogins = defineWorkload<Parameters>({
  name: 'database-logins',
  summary:
    'logins of a PostgreSQL made, renewed and revoked, and a password that changes all the while',
  parameters: parameters as z.ZodType<Parameters>,
  needs: ['database.server'],
  async prepare({ cluster, parameters }) {
    const database = databaseOf(cluster);
    const client = await cluster.client();
    if (await mountOnce(client, mount, 'database')) {
      for (const name of ACCOUNTS)
        await database.query(`CREATE ROLE ${name} LOGIN PASSWORD 'first'`);
      await connect(client, database, mount);
      const creation = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' IN ROLE pg_read_all_data`;
      await client.call('database.putRole', {
        mount,
        name: 'reader',
        dbName: 'shop',
        creationStatements: { items: [creation] },
      });
      await client.call('database.putStaticRole', {
        mount,
        name: 'app',
        dbName: 'shop',
        username: ACCOUNTS[0],
        otherUsername: ACCOUNTS[1],
        rotationPeriodMs: 86_400_000,
      });
    }
    if (parameters.chain && (await mountOnce(client, follower.mount, 'database'))) {
      for (const name of LATE_ACCOUNTS)
        await database.query(`CREATE ROLE ${name} LOGIN PASSWORD 'first'`);
      await connect(client, database, follower.mount);
      await client.call('database.putStaticRole', {
        ...follower,
        dbName: 'shop',
        username: LATE_ACCOUNTS[0],
        otherUsername: LATE_ACCOUNTS[1],
        after: { items: [`${mount}/static-roles/${first.name}`] },
      });
    }
    await client.close();
  },
  run(work) {
    const leases = new Map<number, string[]>();
    const { chain } = work.parameters;
    let rotatedAtMs = 0;
    let isFollowed = true;
    return runActors(work, async (actor) => {
      const { clock } = work.cluster;
      // One client changes the password, and all others use it.
      if (actor.id === 0 && clock.monotonicMs() - rotatedAtMs >= work.parameters.rotate) {
        if (chain && !isFollowed) {
          isFollowed = await follow(actor);
          return;
        }
        await rotate(actor);
        isFollowed = false;
        rotatedAtMs = clock.monotonicMs();
        return;
      }
      const own = leases.get(actor.id) ?? [];
      leases.set(actor.id, own);
      if (actor.random.below(3) > 0)
        return await use(actor, databaseOf(work.cluster), chain && actor.random.below(2) === 0);
      const [oldest] = own;
      if (oldest !== undefined && actor.random.below(4) === 0) return await renew(actor, oldest);
      if (own.length > LOGINS_HELD_MAX || (own.length > 0 && actor.random.below(2) === 0))
        return await revoke(actor, own.shift() ?? '');
      const lease = await make(actor);
      if (lease !== undefined) own.push(lease);
    });
  },
  conclude: (work) =>
    concludeAs(work, async (actor) => {
      if (work.parameters.chain) await untilFollowed(work, actor);
      await compare(work, actor);
    }),
});

function databaseOf({ controls }: Pick<Cluster, 'controls'>): DatabaseControl {
  if (controls.database === undefined) throw new Error('The ground has no database');
  return controls.database;
}

async function connect(client: VaultClient, database: DatabaseControl, at: string): Promise<void> {
  await client.call('database.putConnection', {
    mount: at,
    name: 'shop',
    pluginName: 'postgresql-database-plugin',
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/shop?sslmode=disable`,
    ...database.admin,
    allowedRoles: { items: ['*'] },
  });
}

/** @returns whether the second password has changed after the first one, and both changes are complete. */
async function follow(actor: Actor): Promise<boolean> {
  const output = await actor.act<DatabaseOutput>({
    effect: 'read',
    input: { kind: 'follow' } satisfies DatabaseInput,
    async call(options) {
      const before = await actor.client.call('database.getStaticRole', first, options);
      const behind = await actor.client.call('database.getStaticRole', follower, options);
      const isAtRest = before.phase === 'resting' && behind.phase === 'resting';
      const isBehind = behind.lastRotationAtMs >= before.lastRotationAtMs;
      return { kind: 'followed', isDone: isAtRest && isBehind };
    },
  });
  return output?.kind === 'followed' && output.isDone;
}

async function untilFollowed({ cluster, signal }: Work<Parameters>, actor: Actor): Promise<void> {
  const until = cluster.clock.monotonicMs() + SETTLE_MS;
  while (!(await follow(actor)) && cluster.clock.monotonicMs() < until)
    await sleep(cluster.clock, LOOK_MS, signal);
}

async function rotate(actor: Actor): Promise<void> {
  await actor.act<DatabaseOutput>({
    effect: 'write',
    input: { kind: 'rotate' } satisfies DatabaseInput,
    async call(options) {
      await actor.client.call('database.rotateRole', first, options);
      return { kind: 'rotated' };
    },
  });
}

async function use(actor: Actor, database: DatabaseControl, isFollower: boolean): Promise<void> {
  await actor.act<DatabaseOutput>({
    effect: 'read',
    input: { kind: 'use', ...(isFollower ? { isFollower } : {}) } satisfies DatabaseInput,
    async call(options) {
      const login = await actor.client.call(
        'database.staticLogin',
        isFollower ? follower : first,
        options,
      );
      return { kind: 'used', answer: await tried(database, login) };
    },
  });
}

async function tried(database: DatabaseControl, login: DatabaseLogin) {
  try {
    await database.query('SELECT 1', [], login);
    return 'accepted' as const;
  } catch (error) {
    return (error as { readonly code?: string }).code === '28P01' ? 'refused' : 'away';
  }
}

async function make(actor: Actor): Promise<string | undefined> {
  const output = await actor.act<DatabaseOutput>({
    effect: 'write',
    input: { kind: 'make' } satisfies DatabaseInput,
    async call(options) {
      const made = await actor.client.call('database.login', { mount, name: 'reader' }, options);
      return { kind: 'made', lease: made.leaseId, username: made.username };
    },
  });
  return output?.kind === 'made' ? output.lease : undefined;
}

async function renew(actor: Actor, lease: string): Promise<void> {
  await actor.act<DatabaseOutput>({
    effect: 'write',
    input: { kind: 'renew', lease } satisfies DatabaseInput,
    async call(options) {
      await actor.client.call('lease.renew', { leaseId: lease }, options);
      return { kind: 'renewed' };
    },
  });
}

async function revoke(actor: Actor, lease: string): Promise<void> {
  await actor.act<DatabaseOutput>({
    effect: 'write',
    input: { kind: 'revoke', lease } satisfies DatabaseInput,
    async call(options) {
      await actor.client.call('lease.revoke', { leaseId: lease }, options);
      return { kind: 'revoked' };
    },
  });
}

/** Repeats the comparison until both agree, because logins that could not end at once end later. */
async function compare({ cluster, signal }: Work<Parameters>, actor: Actor): Promise<void> {
  const database = databaseOf(cluster);
  const until = cluster.clock.monotonicMs() + SETTLE_MS;
  for (;;) {
    const output = await actor.act<DatabaseOutput>({
      effect: 'read',
      input: { kind: 'compare' } satisfies DatabaseInput,
      async call(options) {
        const prefix = `${mount}/creds/reader`;
        const { keys } = await actor.client.call('lease.list', { prefix }, options);
        const rows = await database.query("SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'");
        return {
          kind: 'compared',
          atServer: rows.map(({ rolname }) => String(rolname)),
          leases: keys,
        };
      },
    });
    const isSettled =
      output?.kind === 'compared' && output.atServer.length === output.leases.length;
    if (isSettled || cluster.clock.monotonicMs() > until) return;
    await sleep(cluster.clock, LOOK_MS, signal);
  }
}
