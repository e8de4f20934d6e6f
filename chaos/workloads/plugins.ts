import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { PluginInput, PluginOutput } from '../checkers/plugins.ts';
import type { Cluster } from '../environments/environment.ts';
import { TROUBLED_MOUNT as mount, type PluginControl } from '../environments/fault-controls.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { duration } from '../scenario/units.ts';
import { type Actor, concludeAs, runActors } from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(3),
  pause: duration().default(50),
  timeout: duration().default(10_000),
});
type Parameters = z.output<typeof parameters>;

const databases = 'chaos-plugin-database';
const TTL_MS = 3_000;
/** Time for the leases to end, which wait for their plug-in while it doesn't run. */
const SETTLE_MS = 120_000;
const LOOK_MS = 500;

/** Clients of an external secrets engine and an external database plug-in. The check is `plugins-sound`. */
export const plugins = defineWorkload<Parameters>({
  name: 'plugins',
  summary: 'notes that an external plug-in caches, and accounts with leases from two plug-ins',
  parameters: parameters as z.ZodType<Parameters>,
  needs: ['plugin.program'],
  async prepare({ cluster }) {
    const { command, sha256, settings } = pluginsOf(cluster);
    const client = await cluster.client();
    for (const kind of ['secret', 'database'])
      await client.call('catalog.register', { kind, name: command, sha256, args: [kind] });
    await mountOnce(client, mount, command);
    await client.call('plugin.write', { mount, path: 'config', data: JSON.stringify(settings) });
    await mountOnce(client, databases, 'database');
    const { url, ...login } = settings;
    await client.call('database.putConnection', {
      ...login,
      mount: databases,
      name: 'accounts',
      pluginName: command,
      pluginSettings: JSON.stringify({ url }),
      allowedRoles: { items: ['*'] },
    });
    const role = { mount: databases, name: 'app', dbName: 'accounts', defaultTtlMs: TTL_MS };
    await client.call('database.putRole', role);
    await client.close();
  },
  run: (work) =>
    runActors(work, (actor) => {
      const note = `notes/${work.label}-${actor.id}`;
      const choice = actor.random.below(8);
      if (choice < 2) return write(actor, note);
      return choice < 6 ? read(actor, note) : issue(actor, choice === 6 ? 'engine' : 'database');
    }),
  conclude: (work) => concludeAs(work, (actor) => compare(work, actor)),
});

function pluginsOf({ controls }: Cluster): PluginControl {
  if (controls.plugins === undefined) throw new Error('The ground has no plug-ins');
  return controls.plugins;
}

function write(actor: Actor, note: string) {
  const number = actor.count + 1;
  return actor.act<PluginOutput>({
    effect: 'write',
    input: { kind: 'write', note, number } satisfies PluginInput,
    async call(options) {
      const data = JSON.stringify({ number });
      await actor.client.call('plugin.write', { mount, path: note, data }, options);
      return { kind: 'written' };
    },
  });
}

function read(actor: Actor, note: string) {
  return actor.act<PluginOutput>({
    effect: 'read',
    input: { kind: 'read', note } satisfies PluginInput,
    async call(options) {
      const { data } = await actor.client.call('plugin.read', { mount, path: note }, options);
      const { number = 0 } = JSON.parse(data || '{}') as { readonly number?: number };
      return { kind: 'read', number };
    },
  });
}

function issue(actor: Actor, by: 'engine' | 'database') {
  const { client } = actor;
  return actor.act<PluginOutput>({
    effect: 'write',
    input: { kind: 'issue' } satisfies PluginInput,
    async call(options) {
      const path = `creds/${TTL_MS}ms`;
      const { username } =
        by === 'database'
          ? await client.call('database.login', { mount: databases, name: 'app' }, options)
          : (JSON.parse((await client.call('plugin.read', { mount, path }, options)).data) as {
              readonly username: string;
            });
      return { kind: 'issued', username };
    },
  });
}

/** Lists the accounts once no lease is left, or when that takes too long. */
async function compare({ cluster }: Work<Parameters>, actor: Actor): Promise<void> {
  const { accounts, settings } = pluginsOf(cluster);
  const until = cluster.clock.monotonicMs() + SETTLE_MS;
  for (const prefix of [`${mount}/creds/${TTL_MS}ms`, `${databases}/creds/app`]) {
    const count = () =>
      actor.client.call('lease.list', { prefix }).then(
        ({ keys }) => keys.length,
        () => 1,
      );
    while ((await count()) > 0 && cluster.clock.monotonicMs() < until)
      await sleep(cluster.clock, LOOK_MS);
  }
  await actor.act<PluginOutput>({
    effect: 'read',
    input: { kind: 'compare' } satisfies PluginInput,
    async call(options) {
      // The plug-in has to run again by now.
      await actor.client.call('plugin.read', { mount, path: 'self' }, options);
      return { kind: 'compared', atServer: accounts().filter((one) => one !== settings.username) };
    },
  });
}
