import { afterEach, beforeEach, expect, it } from 'vitest';
import { fromHex, Networks } from '../../../../src/lib/index.ts';
import { catalogue, type Registered } from '../../../../src/plugins/external/catalogue.ts';
import { ExternalPlugins, hostingPlugins } from '../../../../src/plugins/external/index.ts';
import { NO_PLUGINS } from '../../../../src/plugins/external/plugin-settings.ts';
import { inventoryJob } from '../../../../src/plugins/features/inventory/look-ahead.ts';
import { encodeRecord, systemKind } from '../../../../src/vault/index.ts';
import { DEFAULT_POLICY } from '../../../../src/vault/policy/default-policies.ts';
import { SingleRecord, systemArea } from '../../../../src/vault/records/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { startGitlabVariables } from '../../../harness/gitlab-variables.ts';
import { addTenant } from '../../../harness/tenants.ts';
import { json, type VaultFixture } from '../../../harness/vault.ts';

const { signal } = new AbortController();
const inside = { namespace: 'shop' };
const EARLIER = DEFAULT_POLICY.slice(0, DEFAULT_POLICY.indexOf('path "sys/wrapping/wrap"'));

const start = () =>
  startHttpVault(
    hostingPlugins(new ExternalPlugins({ ...NO_PLUGINS, inNamespaces: true })),
    undefined,
    {
      allowAddresses: new Networks(['127.0.0.1']),
      exportControls: {
        isRootProof: () => true,
        dataFormat: () => 4,
      },
    },
  );

let sender: HttpVault;
let receiver: HttpVault;
let here: VaultFixture;
let there: VaultFixture;
let shop: string;
beforeEach(async () => {
  [sender, receiver] = await Promise.all([start(), start()]);
  [here, there] = [sender.vault, receiver.vault];
  shop = await addTenant(here, 'shop');
  // Both vaults draw the same random numbers, so this one skips those of the id above.
  await there.call('token.create', {});
  await addTenant(there, 'local');
});
afterEach(() => Promise.all([sender, receiver].map((v) => v[Symbol.asyncDispose]())));

/** Begins a transfer: a move, or a copy to the path `as`. */
async function begin(path: string, as?: string) {
  const at = as ?? path;
  const { recipient } = await there.call('export.getArrival', { at });
  const newAddress = as === undefined ? 'https://b.example' : '';
  const { id: consent } = await here.call('export.askConsent', {
    path,
    to: 'cluster',
    recipient,
    newAddress,
  });
  await here.call('export.agree', { id: consent });
  const { transfer } = await here.call('export.send', { path, consent });
  return {
    async carry(beforeLast?: () => Promise<unknown>) {
      for (let number = 0; ; number++) {
        const { page, isLast, remarks } = await here.call('export.page', {
          consent,
          transfer,
          number,
        });
        if (isLast) await beforeLast?.();
        await there.call('export.receive', { at, page });
        if (isLast) return remarks;
      }
    },
    async finish() {
      const { receipt } = await there.call('export.getArrival', { at });
      await here.call('export.finishMove', { path, receipt });
    },
    cancel: () => here.call('export.cancelMove', { path }),
  };
}

const secretsIn = async (v: VaultFixture) =>
  new Map((await v.inventory.lookAhead(signal))?.ages).get('30d') ?? 0;
const put = (path: string, value = '') =>
  here.call('kv.put', { mount: 'kv', path, data: json({ value }) }, inside);
/** Polls while the vault's jobs run. */
const soon = <T>(v: VaultFixture, read: () => T | Promise<T>, stepMs = 1_000) =>
  expect.poll(
    () => {
      v.clock.advance(stepMs);
      return read();
    },
    { interval: 5, timeout: 20_000 },
  );

it("a tenant that moves leaves the sender's totals and enters the receiver's, although rounds ran while it was staged", async () => {
  expect([await secretsIn(here), await secretsIn(there)]).toEqual([1, 1]);
  const move = await begin('shop');
  await move.carry(async () => expect(await secretsIn(there)).toBe(1));
  await move.finish();
  expect([await secretsIn(here), await secretsIn(there)]).toEqual([0, 2]);
});

it("a mount that arrives in a tenant enters the receiver's totals", async () => {
  const copy = await begin('shop/kv', 'local/copied');
  await copy.carry(async () => expect(await secretsIn(there)).toBe(1));
  expect(await secretsIn(there)).toBe(2);
});

it('a leaving tenant keeps its counts and its mark, and stops no round', async () => {
  expect(await secretsIn(here)).toBe(1);
  await put('second');
  await addTenant(here, 'other');
  const move = await begin('shop');
  expect(await secretsIn(here)).toBe(2);
  await move.cancel();
  expect(await secretsIn(here)).toBe(3);
});

it('a tenant that begins to leave during its visit stops no round', async () => {
  await secretsIn(here);
  await put('second');
  const totals = await here.due.visit(inventoryJob, signal, async (_, { path }) => {
    if (path === '') return {};
    await begin('shop');
    await put('refused');
    return {};
  });
  expect(Object.values(totals)).toContain(1);
});

it('the default policy is renewed in a tenant that arrives or stays, and a leaving one stops no renewal', async () => {
  await addTenant(here, 'other');
  for (const namespace of ['shop', 'other'])
    await here.call('policy.put', { name: 'default', policy: EARLIER }, { namespace });
  const policyIn = (v: VaultFixture, namespace: string) => async () =>
    (await v.call('policy.get', { name: 'default' }, { namespace })).policy;
  const isRenewed = (v: VaultFixture) => async () => {
    let length: number | undefined;
    await changeStored(v, (tx) => {
      length = new SingleRecord<{ length: number }>('default-policy-renewed').read(tx)?.length;
    });
    return length === DEFAULT_POLICY.length;
  };
  const move = await begin('shop');
  for (const v of [here, there]) {
    v.vault.start();
    await soon(v, isRenewed(v)).toBe(true);
  }
  expect([await policyIn(here, 'other')(), await policyIn(here, 'shop')()]).toEqual([
    DEFAULT_POLICY,
    EARLIER,
  ]);
  await move.carry();
  await soon(there, policyIn(there, 'shop')).toBe(DEFAULT_POLICY);
  await move.cancel();
  await soon(here, policyIn(here, 'shop')).toBe(DEFAULT_POLICY);
});

it('a tenant with an external plug-in moves only to a cluster that has it, and its copy names the mount', async () => {
  const plugin = { name: 'words', version: 'v1.2.0' };
  const mount = {
    uuid: '12'.repeat(16),
    type: 'pluginauth',
    description: '',
    options: {},
    createdAtMs: 1,
    plugin,
  };
  await changeStored(here, (tx) =>
    tx.put(systemArea(fromHex(shop), systemKind.mount), ['auth', 'staff'], encodeRecord(mount)),
  );
  expect(await (await begin('shop', 'twin')).carry()).toContainEqual(
    expect.objectContaining({
      path: 'shop/auth/staff',
      why: expect.stringContaining('external plug-in'),
    }),
  );
  const register = (version: string) => {
    const entry: Registered = {
      ...plugin,
      version,
      kind: 'auth',
      sha256: '',
      command: 'words',
      args: [],
      env: [],
    };
    return changeStored(there, (tx) => catalogue.put(tx, { plugins: [entry] }));
  };
  const move = async () => await (await begin('shop')).carry();
  await expect(move()).rejects.toThrow('external auth plug-in "words v1.2.0"');
  await register('v1.3.0');
  await expect(move()).rejects.toThrow('has no version v1.2.0');
  expect(await there.codeOf('namespace.get', { path: 'shop' })).toBe('namespace.not-found');
  await register('v1.2.0');
  await move();
  expect(await there.codeOf('namespace.get', { path: 'shop' })).toBe('ok');
});

it('only the receiver syncs the secrets of a tenant that moves', async () => {
  await using gitlab = await startGitlabVariables(['projects/1']);
  const at = '/v1/shop/sys/sync/destinations/gitlab/ci';
  const naming = { secret_name_template: 'KEY', granularity: 'secret-path' };
  const settings = { ...naming, endpoint: gitlab.url, access_token: gitlab.token, project_id: '1' };
  expect((await sender.ask(`POST ${at}`, settings)).status).toBe(200);
  await sender.ask(`POST ${at}/associations/set`, { mount: 'kv', secret_name: 'db' });
  for (const v of [here, there]) v.vault.start();
  await soon(here, () => gitlab.variables.size).toBe(1);
  // The removal of a copy stores nothing beforehand, so no refused write would stop it.
  gitlab.fault = () => ({ status: 503 });
  await here.call('kv.deleteMetadata', { mount: 'kv', path: 'db' }, inside);
  const status = async () => (await sender.ask(`GET ${at}/associations`)).text;
  await soon(here, status).toContain('503');
  await begin('shop');
  gitlab.fault = undefined;
  const untilMs = here.clock.wallMs() + 15 * 60_000;
  await soon(here, () => here.clock.wallMs(), 10_000).toBeGreaterThan(untilMs);
  expect(gitlab.variables.size).toBe(1);
  await (await begin('shop')).carry();
  await soon(there, () => gitlab.variables.size).toBe(0);
});

it('an import is cut over while another tenant is leaving', async () => {
  await begin('shop');
  const { run } = await here.call('import.begin', { source: 'old', index: 1 });
  await here.call('import.finish', { run });
  await here.call('import.cutOver', {});
  expect((await here.call('import.status', {})).phase).toBe('cut-over');
});
