import { expect, it } from 'vitest';
import { systemClock, unreachable } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { KnownValues } from '../../../../src/plugins/features/leaks/known-values.ts';
import { mountsInOrder } from '../../../../src/plugins/features/search/searched-mounts.ts';
import { SearchedNames } from '../../../../src/plugins/features/search/searched-names.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { rootNamespace } from '../../../../src/vault/namespaces/namespace-registry.ts';
import { storageAccess } from '../../../../src/vault/storage/storage-access.ts';
import { randomText } from '../../../formats/leak-scanner/samples.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const put = (v: VaultFixture, path: string) =>
  v.call('kv.put', { mount: 'secret', path, data: json({ password: randomText() }) });
const remove = (v: VaultFixture, path: string) =>
  v.call('kv.deleteMetadata', { mount: 'secret', path });

async function mountsOf(v: VaultFixture) {
  using storage = partsOf(v).storage.view();
  const all = await mountsInOrder({ storage, namespace: rootNamespace });
  return all.filter(({ path }) => path === 'secret');
}

function partsOf(v: VaultFixture) {
  const barrier = () => v.barrier() ?? unreachable('It is open' as never);
  return {
    backend: v.backend,
    storage: storageAccess(v.store, { barrier }),
    engines: [kvEngine()],
  };
}

it('fingerprints that did not fit into memory are indexed once there is space', async () => {
  await using v = await startVault();
  await v.call('leak.configure', { enabled: true });
  using values = new KnownValues({
    ...partsOf(v),
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
    valuesMax: 10,
  });
  const settled = async () => {
    do await values.catchUp(1_000);
    while (values.state === 'building');
    return values.state;
  };
  for (let at = 0; at < 20; at++) await put(v, `team/db-${at}`);
  expect(await settled()).toBe('full');
  for (let at = 0; at < 3; at++) await put(v, `team/late-${at}`);
  expect(await settled()).toBe('full');
  expect(values.count).toBe(20);
  for (let at = 4; at < 20; at++) await remove(v, `team/db-${at}`);
  expect(await settled()).toBe('whole');
  expect(values.count).toBe(4 + 3);
});

it('names that did not fit into memory are found once there is space', async () => {
  await using v = await startVault();
  const names = new SearchedNames(partsOf(v), () => {}, 400);
  const [mount] = await mountsOf(v);
  const { searching } = kvEngine();
  if (mount === undefined || searching === undefined) throw new Error('The mount is there');
  const namesOf = () =>
    [...(names.of(mount, searching)?.find([], { after: '', folder: '' }) ?? [])].flatMap(
      (one) => one?.path ?? [],
    );
  const settled = async () => {
    do await names.step();
    while (names.waiting > 0);
    return names.stateOf(ROOT_NAMESPACE);
  };
  // Changes are applied in batches of a hundred.
  for (let at = 0; at < 130; at++) await put(v, `team/database-${at}`);
  expect(await settled()).toBe('full');
  await put(v, 'team/late');
  expect(await settled()).toBe('full');
  expect(namesOf()).not.toContain('team/late');
  for (let at = 0; at < 130; at++) await remove(v, `team/database-${at}`);
  expect(await settled()).toBe('whole');
  expect(namesOf()).toEqual(['team/late']);
  expect(names.facts.count).toBe(1);
  await v.call('namespace.unmount', { path: 'secret' });
  expect(await settled()).toBe('whole');
  expect(names.facts.count).toBe(0);
  names[Symbol.dispose]();
});

it('a node whose index is full stops reading names', async () => {
  await using v = await startVault();
  await Promise.all(Array.from({ length: 1600 }, (_, at) => put(v, `team/database-${at}`)));
  using names = new SearchedNames(partsOf(v), () => {}, 400);
  while (names.stateOf(ROOT_NAMESPACE) !== 'full') await names.step();
  expect(names.waiting).toBe(0);
});
