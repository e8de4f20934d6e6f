import type { Plugin } from '../../../vault/index.ts';
import { checkCode, makeCode } from './codes.ts';
import { declaredKeys } from './declared-keys.ts';
import { keyInRestore } from './in-restore.ts';
import { putKey } from './put-key.ts';
import { KEY, keys } from './records.ts';

/** Makes and checks time-based one-time passwords (RFC 6238). */
export function totpEngine(): Plugin {
  return {
    kind: 'secrets',
    type: 'totp',
    about: 'Creates and checks time-based one-time passwords.',
    forms: {
      putKey: {
        title: 'Key',
        isKey: true,
        proposed: { exported: true },
        common: [
          { name: 'generate', label: 'Generate a new key' },
          { name: 'url', when: { generate: ['false'] } },
          { name: 'key', when: { generate: ['false'] } },
          'issuer',
          'accountName',
        ],
      },
      makeCode: { title: 'Show the code', of: 'putKey' },
      checkCode: { title: 'Check a code', of: 'putKey' },
    },
    keys: declaredKeys,
    records: { key: { number: KEY, inRestore: keyInRestore, exportedTo: 'all' } },
    errors: { 'totp.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    actions: ['putKey', 'deleteKey', 'checkCode'],
    operations: [
      putKey(),
      ...keys.others({
        describe: ({ accountName, issuer, form: own }) => ({ accountName, issuer, ...own }),
      }),
      makeCode(),
      checkCode(),
    ],
  };
}
