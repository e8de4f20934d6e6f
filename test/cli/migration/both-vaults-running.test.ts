import { afterAll, beforeAll, expect, it } from 'vitest';
import { startTwoVaults, type TwoVaults } from './two-vaults.ts';

let two: TwoVaults;
beforeAll(async () => {
  two = await startTwoVaults();
});
afterAll(() => two[Symbol.asyncDispose]());

it('the schedule of a root password is listed and not imported, so that only one vault rotates it', async () => {
  await two.there.ask('POST sys/mounts/db', { type: 'database' });
  await two.there.ask('POST db/config/main', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@${two.there.address}/postgres`,
    username: 'vault',
    password: 'p',
    verify_connection: false,
    rotation_period: 86_400,
  });
  const { remarks } = await two.run('copy');
  expect(remarks.map(({ next }) => next).join()).toContain('rotation_period=86400');
  expect((await two.here.ask('GET db/config/main')).json.data.rotation_period).toBe(0);
  expect((await two.run('verify')).faults).toBe(0);
});

it('an alias stays with the entity that has it in the target', async () => {
  for (const name of ['there', 'here'] as const) {
    const side = two[name];
    await side.ask('POST sys/auth/userpass', { type: 'userpass' });
    await side.ask('POST identity/entity-alias', {
      name: 'alice',
      canonical_id: (await side.ask('POST identity/entity', { name })).json.data.id,
      mount_accessor: (await side.ask('GET sys/auth/userpass')).json.data.accessor,
    });
  }
  expect((await two.run('copy')).faults).toBe(1);
  expect((await two.here.ask('GET identity/entity/name/here')).json.data.aliases).toHaveLength(1);
});
