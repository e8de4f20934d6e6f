import { afterEach, beforeEach, expect, it } from 'vitest';
import { fromHex, hex } from '../../../../src/lib/index.ts';
import {
  sealPage,
  type TransferPage,
} from '../../../../src/plugins/features/export/transfer-page.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemKind,
} from '../../../../src/vault/index.ts';
import { systemArea } from '../../../../src/vault/records/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const at = 'new';
let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({
    exportControls: {
      isRootProof: () => false,
      dataFormat: () => 4,
    },
  });
});
afterEach(() => v[Symbol.asyncDispose]());

async function announce(uuid: unknown): Promise<string> {
  const { recipient } = await v.call('export.getArrival', { at });
  const plan = {
    dataFormat: 1,
    types: [],
    namespaces: [{ below: '', record: { uuid, createdAtMs: 1 } }],
  };
  const content = { kind: 'plan', plan, format: 1, secret: 's', number: 0 };
  const page = await sealPage(content as unknown as TransferPage, recipient);
  return await v.codeOf('export.receive', { at, page });
}

it('refuses an id that is not text', async () => {
  expect(await announce([hex(ROOT_NAMESPACE)])).toBe('export.refused');
  expect(await announce('12'.repeat(16))).toBe('ok');
});

it('gives no rights to a token with the root policy in another namespace', async () => {
  const { id } = await v.call('namespace.create', { path: at });
  const { token } = await v.call('token.create', { policies: ['default'] }, { namespace: at });
  const area = systemArea(fromHex(id), systemKind.token);
  await changeStored(v, async (storage) => {
    for await (const { path, value } of storage.walk(area, []))
      storage.put(
        area,
        path,
        encodeRecord({ ...decodeRecord<object>(value), policies: ['root', 'default'] }),
      );
  });
  const caller = { token, namespace: at };
  expect(JSON.stringify(await v.call('token.lookupSelf', {}, caller))).toContain('"root"');
  expect(await v.codeOf('policy.list', {}, caller)).toBe('auth.permission-denied');
});
