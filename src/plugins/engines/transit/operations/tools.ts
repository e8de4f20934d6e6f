import { createHash } from 'node:crypto';
import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { invalid } from '../keys/faults.ts';
import { hashNamed } from '../keys/signature-form.ts';
import { ENGINE, input, keyFields } from '../messages.ts';

const RANDOM_BYTES_MAX = 128 * 1024;
const { mount } = keyFields;

/** The transit operations that need no key, such as hashing and random bytes. */
export const toolOperations: readonly Operation[] = [
  defineOperation({
    name: 'transit.hash',
    summary: 'Computes the hash of a message',
    pathTemplate: '{mount}/hash',
    http: { alsoAt: ['{mount}/hash/{algorithm}'] },
    pathDefaults: { algorithm: 'sha2-256' },
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: {
      mount,
      input,
      algorithm: { type: 'string', max: 16, about: 'The hash algorithm; default "sha2-256"' },
      format: { type: 'string', max: 8, about: '"hex" or "base64"; hex if empty' },
    },
    response: { revision, sum: { type: 'string', sensitive: true, about: 'The hash' } },
    run: {
      kind: 'read',
      handle(_, request) {
        if (request.input === undefined) throw invalid('"input" is required');
        const hash = createHash(hashNamed(request.algorithm)).update(request.input);
        return { sum: hash.digest(encoding(request.format || 'hex')) };
      },
    },
  }),
  defineOperation({
    name: 'transit.random',
    summary: 'Returns random bytes',
    pathTemplate: '{mount}/random',
    http: { alsoAt: ['{mount}/random/{bytes}', '{mount}/random/{source}/{bytes}'] },
    alsoAt: ['platform', 'seal', 'all'].map((source) => `{mount}/random/${source}/{bytes}`),
    pathDefaults: { bytes: '32' },
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: {
      mount,
      bytes: {
        type: 'uint32',
        optional: true,
        max: RANDOM_BYTES_MAX,
        about: 'Number of bytes; default 32',
      },
      source: { type: 'string', max: 16, about: 'The source; has no effect, because all are used' },
      format: { type: 'string', max: 8, about: '"hex" or "base64"; base64 if empty' },
    },
    response: {
      revision,
      randomBytes: { type: 'string', sensitive: true, about: 'In the requested format' },
    },
    run: {
      kind: 'read',
      handle({ random }, { bytes = 32, format }) {
        if (bytes === 0) throw invalid('"bytes" must be at least 1');
        const generated = Buffer.from(random.bytes(bytes));
        return { randomBytes: generated.toString(encoding(format || 'base64')) };
      },
    },
  }),
];

function encoding(format: string): 'hex' | 'base64' {
  if (format === 'hex' || format === 'base64') return format;
  throw invalid('"format" must be "hex" or "base64"');
}
