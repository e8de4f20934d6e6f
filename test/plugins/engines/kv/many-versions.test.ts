import { expect, it } from 'vitest';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { pathRequest } from '../../../../src/plugins/engines/kv/messages.ts';
import {
  kinds,
  MAX_VERSIONS_MAX,
  newRecord,
  Secret,
  writeRecord,
} from '../../../../src/plugins/engines/kv/secret.ts';
import { defineOperation } from '../../../../src/vault/index.ts';
import { json, startVault } from '../../../harness/vault.ts';

/** Writes the same records as many puts, but a hundred at a time, because the puts would take half a minute. */
const fill = defineOperation({
  name: 'kv.fill',
  summary: 'Makes a secret with as many versions as there may be',
  pathTemplate: '{mount}/fill/{path}',
  capability: 'update',
  engine: 'kv',
  request: pathRequest,
  response: {},
  run: {
    kind: 'procedure',
    async handle(context, { path }) {
      const { mount, nowMs } = context;
      const versions = Array.from({ length: MAX_VERSIONS_MAX }, (_, at) => ({
        version: at + 1,
        place: at + 1,
        createdAtMs: nowMs,
        deletedAtMs: 0,
        destroyed: false,
      }));
      for (let at = 0; at < versions.length; at += 100) {
        await context.transact((storage) => {
          const secret = new Secret(storage, mount, path);
          for (const version of versions.slice(at, at + 100))
            storage.put(mount.area(kinds.data), secret.dataPath(version), json({ at }));
          const record = { ...newRecord(nowMs), versions, currentVersion: versions.length };
          writeRecord(storage, mount, secret, { ...record, maxVersions: versions.length });
        });
      }
      return {};
    },
  },
});

it('a thousand versions under the longest path can be destroyed, dropped and removed', async () => {
  const engine = kvEngine();
  const filling = { ...engine, operations: [...engine.operations, fill] };
  await using v = await startVault({ otherEngines: [filling] });
  const secret = {
    mount: 'secret',
    path: Array.from({ length: 8 }, (_, at) => `${at}`.padEnd(500, 'x')).join('/'),
  };
  // While deletions wait, each leaves a note of its author.
  await v.call('deleted.putConfig', { waitingTimeMs: 0 });
  const records = async () => (await v.store.verify(new AbortController().signal)).records;
  const before = await records();

  await v.callOther('kv.fill', secret);
  expect(await records()).toBe(before + 1001);
  const versions = Array.from({ length: 999 }, (_, at) => at + 1);
  await v.call('kv.destroy', { ...secret, versions });
  expect(await records()).toBe(before + 2);

  await v.callOther('kv.fill', secret);
  await v.call('kv.deleteMetadata', secret);
  expect(await records()).toBe(before);

  // With a lower limit, each put deletes some old versions, and none is refused because there are too many.
  await v.callOther('kv.fill', secret);
  await v.call('kv.putMetadata', { ...secret, maxVersions: 10 });
  await v.call('kv.put', { ...secret, data: json({}) });
  expect(await records()).toBeLessThan(before + 1001);
});
