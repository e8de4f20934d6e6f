import fc, { type Arbitrary } from 'fast-check';
import { type Body, marked, type Tools } from '../../search/index.ts';

/** A key that both servers get. It has `VERSIONS` versions, and comes from the backup of one of them. */
export interface SharedKey {
  readonly type: string;
  readonly derived: boolean;
  readonly convergent_encryption: boolean;
  readonly from: 'ours' | 'vault';
}
export const VERSIONS = 3;

/** One message, or an item of a batch. */
export interface Item {
  /** The fields with which the ciphertext, signature or HMAC to be read was made, and who made it. */
  readonly made?: { readonly by: 'ours' | 'vault'; readonly body: Body; readonly damage: Damage };
  readonly body: Body;
}

export const DAMAGES = [
  'none',
  'bit',
  'cut',
  'version 0',
  'version 9',
  'no prefix',
  'line break',
] as const;
export type Damage = (typeof DAMAGES)[number];

export interface Use {
  readonly act:
    | 'encrypt'
    | 'decrypt'
    | 'rewrap'
    | 'datakey/plaintext'
    | 'datakey/wrapped'
    | 'sign'
    | 'verify'
    | 'hmac'
    | 'verify hmac';
  /** The fields that count for all items. */
  readonly body: Body;
  readonly items: readonly Item[];
  readonly isBatch: boolean;
}

export type Step = Use | { readonly act: 'config' | 'rotate' | 'trim'; readonly body: Body };

export interface Case {
  /** Other keys than shared ones are created or imported by each server, or by the first encryption. */
  readonly key: SharedKey | { readonly from: 'create' | 'import' | 'encrypt'; readonly body: Body };
  readonly steps: readonly Step[];
}

const pick = <Value>(...values: readonly Value[]) => fc.constantFrom(...values);
const mostly = <A, B>(usual: Arbitrary<A>, rare: Arbitrary<B>, weight = 6) =>
  fc.oneof({ weight, arbitrary: usual }, { weight: 1, arbitrary: rare });
const merged = (...bodies: Arbitrary<Body>[]): Arbitrary<Body> =>
  fc.tuple(...bodies).map((all) => Object.assign({}, ...all));
const some = (fields: Record<string, Arbitrary<unknown>>) =>
  fc.record(fields, { requiredKeys: [] });
const base64 = (text: string) => Buffer.from(text).toString('base64');

const notBase64 = pick('not base 64', 'YQ', '_-8=');
/** The lengths are those of digests, and around the most that RSA encrypts. */
const message = mostly(
  pick(
    base64(marked('plaintext')),
    base64('é?>'),
    ...[32, 20, 64, 190, 191].map((bytes) => base64('a'.repeat(bytes))),
  ),
  fc.oneof(pick('', 'YWJj\nZGVm'), notBase64),
  10,
);
const context = mostly(
  pick(base64(marked('context')), base64('tenant 2')),
  fc.oneof(pick(''), notBase64),
  10,
);
const associated = mostly(pick(base64('row 1'), base64('row 2'), ''), notBase64, 10);
const version = mostly(pick<unknown>(1, 2, 3, 0, '2'), pick(4, 9, -1));
const hash = pick(
  'sha2-256',
  'sha1',
  'sha2-224',
  'sha2-384',
  'sha2-512',
  'sha3-224',
  'sha3-256',
  'sha3-384',
  'sha3-512',
  'none',
  'SHA2-256',
  '',
);
const CIPHERS = ['aes256-gcm96', 'aes128-gcm96', 'chacha20-poly1305'];
const SIGNERS = ['ed25519', 'ecdsa-p256', 'ecdsa-p384', 'ecdsa-p521'];

export async function casesOf(fields: Tools['fields']): Promise<Arbitrary<Case>> {
  const stepsOf = await steps(fields);
  const shared = (types: readonly string[], derived: boolean, isConvergent = false) =>
    fc.record({
      key: fc.record({
        type: pick(...types),
        derived: pick(derived),
        convergent_encryption: pick(isConvergent),
        // The products number HMAC keys differently, which only `export to-vault` translates.
        from: types.includes('hmac')
          ? pick('vault' as const)
          : pick<SharedKey['from']>('vault', 'ours'),
      }),
      steps: stepsOf(types, derived, true),
    });
  // A new RSA key takes as long as a hundred cases.
  const values = {
    type: mostly(
      pick(...CIPHERS, ...SIGNERS, 'hmac'),
      pick('AES256-GCM96', 'xchacha20-poly1305', ''),
    ),
  };
  const convergent = mostly(
    fc.record({ derived: pick(true), convergent_encryption: fc.boolean() }),
    some({ convergent_encryption: pick(true) }),
    2,
  );
  const create = await fields('transit', 'keys/{name}', {
    values: { ...values, key_size: pick(0, 16, 32, 512, 513) },
    without: ['managed_key_name', 'managed_key_id'],
  });
  const imported = await fields('transit', 'keys/{name}/import', {
    values,
    without: ['ciphertext', 'public_key'],
  });
  const own = (from: 'create' | 'import' | 'encrypt', body: Arbitrary<Body>) =>
    fc.record({
      key: fc.record({ from: pick(from), body }),
      steps: fc.oneof(
        stepsOf([...CIPHERS, ...SIGNERS], true, false),
        stepsOf([...CIPHERS, ...SIGNERS], false, false),
      ),
    });
  return fc.oneof(
    shared(CIPHERS, false),
    shared(CIPHERS, true),
    shared(CIPHERS, true, true),
    shared(SIGNERS, false),
    shared(['ed25519'], true),
    shared(['rsa-2048'], false),
    shared(['hmac'], false),
    own('create', merged(convergent, create)),
    own(
      'import',
      merged(
        fc.oneof(some({ ...values, derived: pick(true) }), convergent),
        mostly(pick({}), imported, 1),
      ),
    ),
    own('encrypt', some({ ...values, convergent_encryption: fc.boolean() })),
  );
}

/** Returns the steps that suit some types of keys, and now and then others. */
async function steps(fields: Tools['fields']) {
  const ofItems = ['batch_input', 'context'];
  const declared = (
    path: string,
    values: Record<string, Arbitrary<unknown>>,
    without: readonly string[],
  ) => fields('transit', path, { values, without, fieldsMax: 3 });
  const partly = { partial_failure_response_code: pick(200, 207, 400) };
  const sealing = [...ofItems, 'associated_data'];
  const encrypt = await declared('encrypt/{name}', partly, [
    ...sealing,
    'plaintext',
    'key_version',
    'type',
  ]);
  const decrypt = await declared('decrypt/{name}', partly, [...sealing, 'ciphertext']);
  const rewrap = await declared('rewrap/{name}', {}, [...sealing, 'ciphertext', 'key_version']);
  const dataKey = await declared(
    'datakey/{form}/{name}',
    { bits: pick(128, 256, 512, 100), key_version: version },
    sealing.slice(1),
  );
  const forms = {
    hash_algorithm: hash,
    algorithm: hash,
    salt_length: pick<unknown>('auto', 'hash', 'HASH', 20, '32', 0, -1, 222, 223),
  };
  const form = await declared('sign/{name}', forms, [...ofItems, 'input', 'key_version']);
  const hmac = await declared('hmac/{name}', { algorithm: hash, key_version: version }, [
    'batch_input',
    'input',
  ]);
  const config = await declared(
    'keys/{name}/config',
    { min_decryption_version: version, min_encryption_version: version },
    ['cas'],
  );
  const trim = await declared('keys/{name}/trim', { min_available_version: version }, []);
  const keyVersion = some({ key_version: version });
  const minimums = fc.record({ min_decryption_version: version, min_encryption_version: version });
  const trimming = fc.tuple(
    fc.record({ act: pick('config' as const), body: minimums }),
    fc.record({ act: pick('trim' as const), body: trim }),
  );
  const nothing = pick<Body>({});
  const damage = mostly(pick(DAMAGES[0]), pick(...DAMAGES), 3);
  const by = pick<SharedKey['from']>('vault', 'ours');

  return (types: readonly string[], isDerived: boolean, isShared: boolean) => {
    const fitting = isDerived
      ? [fc.record({ context }), nothing]
      : [nothing, fc.record({ context })];
    const inContext = mostly(fitting[0] ?? nothing, fitting[1] ?? nothing, 12);
    const withData = some({ associated_data: associated });
    const bound = merged(
      inContext,
      types.includes('rsa-2048') ? mostly(nothing, withData) : withData,
    );
    const sent = (name: string) => mostly(fc.record({ [name]: message }), nothing, 20);
    const use = (
      act: Use['act'],
      body: Arbitrary<Body>,
      item: Arbitrary<Item>,
      mayBatch = true,
    ): Arbitrary<Step> =>
      fc
        .record({
          body,
          items: fc.array(item, { minLength: 1, maxLength: 3 }),
          isBatch: mayBatch ? fc.boolean() : pick(false),
        })
        .map((one) => ({ act, ...one, items: one.isBatch ? one.items : one.items.slice(0, 1) }));
    const making = (...bodies: Arbitrary<Body>[]) => fc.record({ body: merged(...bodies) });
    /** An item is read with the fields that made it, unless it changes them. */
    const reading = (body: Arbitrary<Body>, changes: Arbitrary<Body>, more = nothing) =>
      fc.record({
        made: fc.record({ by, body: merged(body, some({ key_version: pick(1, 2) })), damage }),
        body: merged(mostly(nothing, changes, 3), more),
      });
    const sealed = merged(sent('plaintext'), bound);
    const signed = merged(sent('input'), inContext);
    const ifShared = (...all: Arbitrary<Step>[]) => (isShared ? all : []);
    // Most of these fields are for RSA.
    const usual = (body: Arbitrary<Body>) =>
      types.includes('rsa-2048') ? body : mostly(nothing, body, 2);
    const ofCiphers = [
      use('encrypt', usual(encrypt), making(sealed, keyVersion)),
      use('encrypt', usual(encrypt), making(sealed)),
      use('datakey/plaintext', usual(dataKey), making(bound), false),
      use('datakey/wrapped', usual(dataKey), making(bound), false),
      ...ifShared(
        use('decrypt', usual(decrypt), reading(sealed, bound)),
        use('decrypt', usual(decrypt), reading(sealed, bound)),
        use(
          'rewrap',
          usual(rewrap),
          reading(mostly(merged(sent('plaintext'), inContext), sealed), bound, keyVersion),
        ),
      ),
    ];
    const ofSigners = [
      use('sign', merged(form, keyVersion), making(signed)),
      ...ifShared(use('verify', form, reading(signed, merged(signed, form)))),
    ];
    const ofAll = [
      use('hmac', hmac, making(sent('input'))),
      ...ifShared(
        use('verify hmac', some({ algorithm: hash }), reading(sent('input'), sent('input'))),
      ),
      fc.record({ act: pick('config' as const), body: config }),
      ...(types.includes('rsa-2048')
        ? []
        : [fc.record({ act: pick('rotate' as const), body: nothing })]),
    ];
    const isAny = (names: readonly string[]) =>
      types.some((type) => [...names, 'rsa-2048'].includes(type));
    const fit = [...(isAny(CIPHERS) ? ofCiphers : []), ...(isAny(SIGNERS) ? ofSigners : [])];
    const all = fc.oneof(...ofCiphers, ...ofSigners);
    const one = mostly(fc.oneof(...fit, ...fit, ...ofAll), all, 15).map((step) => [step]);
    return fc
      .array(mostly(one, trimming, 20), { minLength: 1, maxLength: 20, size: 'max' })
      .map((steps) => steps.flat());
  };
}
