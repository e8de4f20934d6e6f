import type { Body, Deliberate } from '../../search/index.ts';
import type { Case } from './cases.ts';

/** Precedes the error of a batch that has no results. */
export const WHOLE_BATCH = 'The whole batch: ';

const typeOf = ({ key }: Case) => ('body' in key ? key.body['type'] : key.type);

export const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'Encrypting with `associated_data` and a convergent key',
    vault: 'uses one nonce for all associated data',
    ours: 'another ciphertext; 400 for a key version from Vault',
    why: 'a reused nonce lets anybody forge ciphertexts, and a search would miss the rows that Vault encrypted',
    matches: ({ at, about, message, input: { key } }) =>
      Boolean(about.sent?.associated_data) &&
      (/comes from Vault/.test(message) ||
        (at === 'text' && key.from === 'ours' && key.convergent_encryption)),
  },
  {
    request: '`datakey` or `rewrap` with `associated_data`',
    vault: 'ignores it',
    ours: 'binds the ciphertext to it',
    why: 'the caller relies on that',
    matches: ({ label, at, direction, about, ours, message, vaultMessage }) =>
      /datakey|rewrap/.test(label) &&
      about.items.some((item: Body) => item['associated_data']) &&
      (direction === 'we allow'
        ? /authentication/.test(vaultMessage)
        : (at.startsWith('readBy') && ours === true) || /associated.data/.test(message)),
  },
  {
    request: 'Signing or verifying with `algorithm`, the older name of `hash_algorithm`',
    vault: 'ignores it, and uses `sha2-256`',
    ours: 'uses that hash',
    why: 'a signature with another hash than the caller has named is not valid',
    matches: ({ label, about }) =>
      /(?:sign|verify)$/.test(label) &&
      !['bit', 'cut', 'version 9', 'no prefix'].includes(about.item.made?.damage) &&
      !about.step.body.hash_algorithm &&
      !['', 'sha2-256'].includes(about.step.body.algorithm ?? ''),
  },
  {
    request: 'Ed25519 with `prehashed` or a hash algorithm',
    vault: '400',
    ours: 'signs the input as it is, which is not Ed25519ph',
    why: "OpenBao does the same, and the signature covers all of the caller's input",
    matches: ({ direction, vaultMessage, input }) =>
      direction === 'we allow' && typeOf(input) === 'ed25519' && /Pure Ed25519/.test(vaultMessage),
  },
  {
    request: 'Signing or verifying without `input`',
    vault: 'uses an empty message',
    ours: '400',
    why: 'a misspelt field would get a signature that covers nothing',
    matches: ({ direction, about, message }) =>
      direction === 'we refuse' && /"input" is required/.test(message) && !('input' in about.sent),
  },
  {
    request: '`pkcs1v15` for encryption, with a key that is not an RSA key from Vault',
    vault: 'allowed',
    ours: '400',
    why: 'a caller who may only decrypt could sign with the key',
    matches: ({ direction, message, input }) =>
      direction === 'we refuse' &&
      /"pkcs1v15" is unsafe/.test(message) &&
      !(input.key.from === 'vault' && typeOf(input) === 'rsa-2048'),
  },
  {
    request: 'A batch with an invalid item, or in which only some items have a `context`',
    vault: 'often fails as a whole',
    ours: 'each item has its own result',
    why: 'the invalid items fail, as they would alone',
    matches: ({ direction, about: { items, reply, step }, vaultMessage }) =>
      direction === 'we allow' &&
      step?.isBatch &&
      vaultMessage.startsWith(WHOLE_BATCH) &&
      (reply.data.batch_results.some(
        (result: Body) => result['error'] || result['valid'] === false,
      ) ||
        new Set(items.map((item: Body) => !item['context'])).size === 2),
  },
  {
    request:
      'In transit: base64 for URLs, a number as a text in a batch, an empty type, size or algorithm, version 0 for 1, `oaep` for a symmetric key, or an import with `convergent_encryption=false`',
    vault: '400',
    ours: 'accepted',
    why: 'each has only one meaning',
    matches: ({ direction, about, vaultMessage }) => {
      const sent = about.sent ?? about;
      const has = (names: RegExp, ...values: unknown[]) =>
        Object.entries(sent).some(([name, value]) => names.test(name) && values.includes(value));
      return (
        direction === 'we allow' &&
        ((/base64/.test(vaultMessage) && has(/./, 'YQ', '_-8=')) ||
          (/key_version/.test(vaultMessage) &&
            about.items?.some((item: Body) => item['key_version'] === '2')) ||
          (/type|algorithm/.test(vaultMessage) && has(/^type$|algorithm$/, '')) ||
          (/convergent/.test(vaultMessage) && has(/^convergent/, false)) ||
          (/key size/.test(vaultMessage) && sent.type === 'hmac' && !sent.key_size) ||
          (/too old/.test(vaultMessage) && about.item.made?.damage === 'version 0') ||
          (/padding/.test(vaultMessage) && has(/padding/, 'oaep')))
      );
    },
  },
  {
    request: 'A key of the type `xchacha20-poly1305`',
    vault: '400',
    ours: 'created, as in OpenBao',
    why: 'it is a standard cipher',
    matches: ({ direction, label, input }) =>
      direction === 'we allow' &&
      label.startsWith('key by') &&
      typeOf(input) === 'xchacha20-poly1305',
  },
  {
    request:
      "An empty `auto_rotate_period`, or `min_encryption_version=0` after a trim, in a key's config",
    vault: 'ends the rotation, or 400',
    ours: 'keeps the rotation, or allows the versions that can decrypt',
    why: 'no deleted or disabled version is used',
    matches: ({ at, direction, about, vault, vaultMessage, input: { steps } }) =>
      at === 'auto_rotate_period'
        ? vault === 0 && steps.some(({ body }) => body['auto_rotate_period'] === '')
        : direction === 'we allow' &&
          about.min_encryption_version === 0 &&
          /min available/.test(vaultMessage),
  },
  {
    request: 'Importing a key with `derived`, although its type cannot be derived',
    vault: 'stored',
    ours: '400',
    why: 'all contexts would share one key',
    matches: ({ direction, label, message }) =>
      direction === 'we refuse' && label === 'key by import' && /cannot be derived/.test(message),
  },
  {
    request: '`auto_rotate_period` for a key that was imported without `allow_rotation`',
    vault: 'stored',
    ours: '400',
    why: 'the key would never be rotated',
    matches: ({ direction, message, input }) =>
      direction === 'we refuse' &&
      input.key.from === 'import' &&
      /cannot rotate automatically/.test(message),
  },
];
