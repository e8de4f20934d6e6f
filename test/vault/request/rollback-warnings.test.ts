import { expect, test } from 'vitest';
import { systemKey } from '../../../src/barrier/index.ts';
import { type Payload, utf8Bytes } from '../../../src/lib/index.ts';
import { kmipEngine } from '../../../src/plugins/engines/index.ts';
import { ALLOWED_FORMAT_RECORD, KEYRING_RECORD } from '../../../src/vault/index.ts';
import { startVault } from '../../harness/vault.ts';
import { commit } from '../../store/harness.ts';

const releasesIn = (response: Payload) =>
  String(response['warnings']).match(/(?<=after a rollback, release )\S+/g) ?? [];

test.each([
  ['a vault without a cluster', {}, []],
  ['format 4', { [KEYRING_RECORD]: 'x' }, ['0.2.0', '0.2.1']],
  ['format 5', { [KEYRING_RECORD]: 'x', [ALLOWED_FORMAT_RECORD]: '5' }, ['0.2.1']],
  ['format 6', { [KEYRING_RECORD]: 'x', [ALLOWED_FORMAT_RECORD]: '6' }, []],
])(
  'in %s, newer settings warn only of releases that can still run',
  async (_, records, expected) => {
    await using v = await startVault({ plugins: [kmipEngine()] });
    for (const [name, text] of Object.entries(records))
      commit(v.store, {
        writes: [{ kind: 'put', key: systemKey(name), value: utf8Bytes(String(text)) }],
      });
    const responses = [
      await v.call('namespace.mount', { path: 'plain', type: 'kv' }),
      await v.call('namespace.mount', { path: 'kmip', type: 'kmip' }),
      await v.call('kmip.putScope', { mount: 'kmip', scope: 'a', uniqueNames: false }),
      await v.call('kmip.putScope', { mount: 'kmip', scope: 'a', uniqueNames: true }),
    ];
    expect(responses.flatMap((response) => releasesIn({ ...response }))).toEqual(expected);
  },
);
