import fc from 'fast-check';
import { expect, test } from 'vitest';
import { errorMessage } from '../../../../src/lib/index.ts';
import { kmipEngine } from '../../../../src/plugins/engines/index.ts';
import { tags } from '../../../../src/plugins/engines/kmip/protocol/constants.ts';
import {
  decode,
  encode,
  type Item,
  type ItemType,
  item,
  structure,
} from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { learnErrors } from '../../../../src/vault/plugin/plugin-errors.ts';
import { servedVault } from './served-vault.ts';
import {
  attribute,
  choice,
  creation,
  everyItem,
  grouped,
  named,
  reason,
  requestOf,
  type Step,
  secretRegistration,
  uid,
} from './wire-client.ts';

learnErrors([kmipEngine()]);

/** With STRONGROOM_TEST_FUZZ_MS, each of the last two properties runs for that long. */
const FUZZ_MS = Number(process.env['STRONGROOM_TEST_FUZZ_MS'] ?? 0);
const runs = FUZZ_MS > 0 ? { numRuns: 1e9, interruptAfterTimeLimit: FUZZ_MS } : { numRuns: 300 };

const ofType = (type: ItemType, value: fc.Arbitrary<unknown>) =>
  fc
    .tuple(fc.constantFrom(...Object.values(tags)), value)
    .map(([tag, one]) => ({ tag, type, value: one }) as Item);
const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const bytes = fc.uint8Array().map((array) => Buffer.from(array));
const { anyItem } = fc.letrec<{ anyItem: Item }>((tie) => ({
  anyItem: fc.oneof(
    { maxDepth: 5 },
    ofType('integer', fc.integer()),
    ofType('long', long),
    ofType('date', long),
    ofType(
      'big',
      bytes.map((some) => Buffer.concat([some], 16)),
    ),
    ofType('enumeration', fc.nat(12)),
    ofType('interval', fc.nat(0xffffffff)),
    ofType('boolean', fc.boolean()),
    ofType('text', fc.string({ unit: 'binary' })),
    ofType('bytes', bytes),
    { weight: 3, arbitrary: ofType('structure', fc.array(tie('anyItem'), { maxLength: 5 })) },
  ),
}));

test('values are big-endian, and padded to eight bytes that only a structure counts', () => {
  const encoded = encode(
    structure('Attribute', [
      item('AttributeName', 'text', 'x-ä'),
      item('AttributeValue', 'integer', -2),
    ]),
  );
  expect(encoded.toString('hex').match(/.{16}/g)).toEqual([
    '4200080100000020',
    '42000a0700000004',
    '782dc3a400000000',
    '42000b0200000004',
    'fffffffe00000000',
  ]);
});

test('every item decodes to itself, and no shorter part of it decodes', () => {
  fc.assert(
    fc.property(anyItem, fc.nat(), (original, cut) => {
      const encoded = encode(original);
      expect(decode(encoded)).toEqual(original);
      expect(() => decode(encoded.subarray(0, cut % encoded.length))).toThrow('Cannot read');
    }),
  );
});

test('damaged bytes are refused, or are an item of the same size', {
  timeout: FUZZ_MS + 60_000,
}, () => {
  fc.assert(
    fc.property(
      fc.array(anyItem),
      fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }),
      (fields, changes) => {
        const damaged = encode(structure('RequestMessage', fields));
        for (const [at, byte] of changes) damaged[at % damaged.length] = byte;
        let outcome: string;
        try {
          outcome = String(encode(decode(damaged)).length === damaged.length);
        } catch (error) {
          outcome = errorMessage(error);
        }
        expect(outcome).toMatch(/^true$|^Cannot read the message/);
      },
    ),
    runs,
  );
});

test('a changed request gets a specific response, and stores nothing if it fails', {
  timeout: FUZZ_MS + 60_000,
}, async () => {
  const { v, client } = await servedVault();
  const active = attribute('Activation Date', 'date', 1n);
  let id = uid((await client.call(...creation(active))).id);
  const block = Buffer.alloc(16);
  const cipher = [
    structure('CryptographicParameters', [
      choice('BlockCipherMode', 1),
      choice('PaddingMethod', 3),
    ]),
    item('Data', 'bytes', block),
    item('IvCounterNonce', 'bytes', block),
  ];
  const steps = (): Step[] => [
    creation(named('a'), grouped('g'), active, attribute('x-a', 'text', 'b')),
    secretRegistration(block),
    ['createKeyPair', structure('CommonTemplateAttribute', [named('a')])],
    ['locate', item('MaximumItems', 'integer', 3), named('b'), active],
    ['get', id, choice('KeyFormatType', 7)],
    ['getAttributes', id, item('AttributeName', 'text', 'Name')],
    ['addAttribute', id, named('b')],
    ['modifyAttribute', id, grouped('h')],
    ['deleteAttribute', id, item('AttributeName', 'text', 'Name')],
    ['rekey', id, item('Offset', 'interval', 0)],
    ['revoke', id, reason(1)],
    ['destroy', id],
    ['encrypt', id, ...cipher],
    ['decrypt', id, ...cipher],
    ['query', choice('QueryFunction', 1)],
  ];
  const number = fc.noBias(fc.nat());
  await fc.assert(
    fc.asyncProperty(number, number, fc.nat(4), anyItem, async (step, at, how, other) => {
      const request = requestOf([steps()[step % steps().length] ?? ['query']]);
      const all = everyItem(request).slice(1);
      const alike = all.filter(({ type }) => type === other.type);
      const target = (how < 2 && alike[at % alike.length]) || all[at % all.length];
      const changed = (part: Item): Item[] => {
        if (part === target)
          return [[], [part, part], [part, other]][how - 2] ?? [{ ...other, tag: part.tag }];
        return [part.type === 'structure' ? { ...part, value: part.value.flatMap(changed) } : part];
      };
      const before = v.store.revision;
      const { outcome, ids } = await client.send(Buffer.concat(changed(request).map(encode)));
      expect(outcome).toMatch(/^(?!GeneralFailure)\w+$/);
      expect(outcome === 'ok' || v.store.revision === before).toBe(true);
      if (ids[0] !== undefined) id = uid(ids[0]);
    }),
    runs,
  );
});
