import fc from 'fast-check';
import { assert, describe, expect, test, vi } from 'vitest';
import { allPlugins } from '../../../src/server/plugins.ts';
import { identityKind } from '../../../src/vault/identity/identity-records.ts';
import { GoingBack, systemKind } from '../../../src/vault/index.ts';
import { ConfiguredHsm } from '../../harness/managed-keys.ts';
import { softHsmInstalled } from '../../harness/softhsm.ts';
import { keySamples } from './key-samples.ts';
import { storedKeys } from './stored-keys.ts';
import { type Rewindable, rewindableVault, rewindableWith } from './two-states.ts';

const names = Object.keys(keySamples);
const itemsOf = async (v: Rewindable) => (await v.fixture.call('deleted.list')).items;

/** The material that requests can reach, each with its path. */
async function usable(v: Rewindable): Promise<readonly string[]> {
  const keys = (await storedKeys(v.fixture)).filter(({ isDeleted }) => !isDeleted);
  return keys
    .flatMap(({ path, fingerprints }) => fingerprints.map((one) => `${one} ${path}`))
    .sort();
}

async function create(v: Rewindable, name: string) {
  const sample = keySamples[name];
  assert(sample !== undefined);
  if (sample.type !== 'system') await v.write(`sys/mounts/${name}`, { type: sample.type });
  return await sample.create(v, name);
}

test('every declared kind of key has a sample', () => {
  const plugins = allPlugins();
  const goingBack = new GoingBack(plugins);
  const own = Object.entries({ ...identityKind, ...systemKind }).map(
    ([name, number]) => [name, { number }] as const,
  );
  const declared = [...plugins, { type: 'system', records: Object.fromEntries(own) }].flatMap(
    ({ type, records = {} }) =>
      [...goingBack.keyRulesOf(type).keys()].map(
        (kind) => `${type} ${Object.keys(records).find((name) => records[name]?.number === kind)}`,
      ),
  );
  const sampled = Object.values(keySamples).flatMap(({ type, kinds }) =>
    kinds.map((kind) => `${type} ${kind}`),
  );
  expect(new Set(sampled)).toEqual(new Set(declared));
});

const [order = []] = fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), 1);

// Each key meets each combination of replacement and purge in one of the rounds.
test.runIf(softHsmInstalled).each([0, 1, 2, 3])(
  'removed keys are named, and return only as deleted items (round %i)',
  async (round) => {
    await using hsm = await ConfiguredHsm.start();
    await using v = await rewindableWith(hsm.keys, []);
    const keys = [];
    for (const [at, name] of order.entries()) {
      const key = await create(v, name);
      const [replaces, isPurged, isChanged] = [1, 2, 4].map((bit) => ((at + round) & bit) > 0);
      keys.push({ ...key, isChanged, isPurged, replace: replaces ? key.replace : undefined });
    }
    const saved = await usable(v);
    await v.save();
    for (const key of keys) {
      const before = (await itemsOf(v)).map(({ id }) => id);
      if (key.isChanged) await key.change?.();
      await key.remove();
      await key.replace?.();
      const items = (await itemsOf(v)).map(({ id }) => id).filter((id) => !before.includes(id));
      if (key.isPurged && items.length > 0) await v.fixture.call('deleted.purge', { items });
    }
    const present = await usable(v);

    await v.restore();
    const reported: string[] = [];
    await v.compare({}, ({ meaning, path }) => meaning === 'revocation' && reported.push(path));
    expect(reported).toEqual(expect.arrayContaining(keys.map(({ path }) => path)));
    expect(await usable(v)).toEqual(saved);
    await v.takeBack();
    await v.carry();
    expect(await itemsOf(v)).toHaveLength(keys.length);
    expect(await usable(v)).toEqual(present);

    await v.restore();
    expect((await v.carry()).filter((line) => line.includes('-restored'))).toEqual([]);
    expect(await v.differences()).toEqual([]);
    expect(await usable(v)).toEqual(present);
    for (const { path, works } of keys) expect([path, await works()]).toEqual([path, false]);

    const items = await itemsOf(v);
    expect(items).toHaveLength(keys.length);
    for (const { id: item } of items)
      if ((await v.fixture.codeOf('deleted.undelete', { item })) !== 'ok')
        await v.fixture.call('deleted.undelete', { item, as: 'previous' });
    const material = (lines: readonly string[]) =>
      lines.filter((line) => !line.includes(' identity/')).map((line) => line.split(' ')[0]);
    expect(material(await usable(v))).toEqual(
      expect.arrayContaining(material([...saved, ...present])),
    );
    for (const key of keys.filter(({ replace, isReplaced }) => !replace && !isReplaced)) {
      await key.enable?.();
      expect([key.path, await key.works()]).toEqual([key.path, true]);
    }
  },
);

test.each(['transit', 'trimmed', 'root', 'engine', 'kmip'])(
  'an exception for its path gives a usable key back: %s',
  async (name) => {
    await using v = await rewindableVault();
    const key = await create(v, name);
    await v.save();
    await key.remove();
    await v.restore();
    await v.compare({}, ({ path, carry }) => path !== key.path && carry?.(v));
    expect(await key.works()).toBe(true);
  },
);

test.each(['transit', 'trimmed', 'root', 'engine', 'kmip'])(
  'a take-back names a revived key that was purged, and lets it wait: %s',
  async (name) => {
    await using v = await rewindableVault();
    const key = await create(v, name);
    await v.save();
    await key.remove();
    await v.fixture.call('deleted.purge', { items: (await itemsOf(v)).map(({ id }) => id) });
    await v.restore();
    await v.takeBack();
    expect(await v.carry()).toContainEqual(expect.stringMatching(/^key: .*waits/));
    expect([await key.works(), await v.differences({ meanings: ['key'] })]).toEqual([false, []]);
    for (const { id: item } of await itemsOf(v)) await v.fixture.call('deleted.undelete', { item });
    await key.enable?.();
    expect(await key.works()).toBe(true);
  },
);

test('the present default CAs stay the defaults', async () => {
  await using v = await rewindableVault();
  const root = await create(v, 'root');
  await root.change?.();
  await create(v, 'ssh');
  await v.write('ssh/issuers/import/second', { generate_signing_key: true, key_type: 'ed25519' });
  const replaced = await create(v, 'issuer');
  await v.save();
  for (const mount of ['root', 'ssh'])
    await v.write(`${mount}/config/issuers`, { default: 'second' });
  await replaced.remove();
  await replaced.change?.();
  const defaults = () =>
    Promise.all(['root', 'ssh', 'issuer'].map((mount) => v.ask(`GET ${mount}/config/issuers`)));
  const present = await defaults();
  await v.restore();
  expect(await v.carry()).toContainEqual(expect.stringContaining('PKI issuer k, deleted'));
  expect(await defaults()).toEqual(present);
  expect(await replaced.works()).toBe(false);
});

test('a key waits even if deletions are final, and no interruption loses or doubles it', async () => {
  await using v = await rewindableVault();
  await v.fixture.call('deleted.putConfig', { waitingTimeMs: 0 });
  const key = await create(v, 'transit');
  for (let count = 0; count < 30; count++) await key.change?.();
  await v.save();
  for (const commits of [1, 2, 3]) {
    await key.remove();
    await v.restore();
    let left = commits;
    const transact: typeof v.transact = (run) =>
      left-- > 0 ? v.transact(run) : Promise.reject(new Error('Lost the lead'));
    await expect(v.compare({}, ({ carry }) => carry?.({ transact }))).rejects.toThrow(
      'Lost the lead',
    );
    await v.carry();
    expect([await key.works(), (await itemsOf(v)).length]).toEqual([false, 1]);
    await v.fixture.call('deleted.undelete', { item: key.path });
    expect(await key.works()).toBe(true);
  }
});

test('moved mounts and engines without keys come back, and are named', async () => {
  await using v = await rewindableVault('kv-v2');
  await create(v, 'totp');
  const saved = await usable(v);
  await v.save();
  await v.ask('DELETE sys/mounts/kv-v2');
  await v.write('sys/remount', { from: 'totp', to: 'codes' });
  await v.restore();
  expect(await v.carry()).toEqual([
    'revocation: engine kv-v2, disabled',
    'revocation: engine totp, moved to another path',
  ]);
  expect(await usable(v)).toEqual(saved);
});

describe('a deleted namespace', () => {
  const logsIn = async (v: Rewindable, mount: string) =>
    (await v.send(`POST team/auth/${mount}/login/ana`, { password: 'secret' })).status === 200;

  async function deleted({ isPurged = false } = {}) {
    const v = await rewindableVault();
    for (const path of ['sys/namespaces/team', 'team/sys/namespaces/inner']) await v.write(path);
    for (const namespace of ['team', 'team/inner']) {
      await v.write(`${namespace}/sys/mounts/transit`, { type: 'transit' });
      await v.write(`${namespace}/transit/keys/cards`);
    }
    for (const mount of ['people', 'disabled']) {
      await v.write(`team/sys/auth/${mount}`, { type: 'userpass' });
      await v.write(`team/auth/${mount}/users/ana`, { password: 'secret' });
    }
    const saved = await usable(v);
    const { id } = await v.fixture.call('namespace.get', { path: 'team' });
    await v.save();
    for (const path of [
      'team/sys/auth/disabled',
      'team/sys/namespaces/inner',
      'sys/namespaces/team',
    ])
      await v.ask(`DELETE ${path}`);
    // A real restore brings the snapshot's keyring back, which this one cannot do.
    vi.spyOn(v.fixture.backend.namespaceKeys, 'destroy').mockResolvedValue();
    if (isPurged) await v.fixture.call('deleted.purge', { items: ['team'] });
    return { ...v, saved, id };
  }

  test.each([false, true])('returns only as a deleted item (purged: %s)', async (isPurged) => {
    await using v = await deleted({ isPurged });
    await v.write('sys/namespaces/team');
    await v.write('team/sys/mounts/transit', { type: 'transit' });
    await v.write('team/transit/keys/newer');
    const present = await usable(v);
    await v.restore();
    expect(await v.carry()).toContainEqual(expect.stringMatching(/namespace team, deleted.*waits/));
    expect(await v.differences()).toEqual([]);
    expect([await usable(v), await logsIn(v, 'people')]).toEqual([present, false]);

    await v.ask('DELETE sys/namespaces/team');
    await v.fixture.call('deleted.undelete', { item: v.id });
    await v.fixture.call('deleted.undelete', { item: 'inner' }, { namespace: 'team' });
    expect([await usable(v), await logsIn(v, 'people')]).toEqual([v.saved, true]);
    // A purge also erases which of its auth methods were disabled.
    expect(await logsIn(v, 'disabled')).toBe(isPurged);
  });

  test('serves again if an exception names it', async () => {
    await using v = await deleted();
    await v.restore();
    expect((await v.carryExcept('team')).warnings).toEqual([]);
    expect([await usable(v), await logsIn(v, 'people')]).toEqual([v.saved, true]);
  });

  test('is only named if the restore deletes no namespaces', async () => {
    await using v = await deleted();
    await v.restore();
    expect(await v.carry({ deletesNamespaces: false })).toContain(
      'revocation: namespace team, deleted with its logins',
    );
    expect(await usable(v)).toEqual(v.saved);
  });

  test.each([false, true])('goes again with a take-back (purged: %s)', async (isPurged) => {
    await using v = await deleted({ isPurged });
    await v.restore();
    await v.takeBack();
    await v.carry();
    expect([await usable(v), await logsIn(v, 'people')]).toEqual([[], false]);
  });
});
