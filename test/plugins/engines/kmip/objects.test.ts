import { createDecipheriv, createPrivateKey, createPublicKey } from 'node:crypto';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../src/lib/index.ts';
import {
  dateOf,
  type Item,
  item,
  structure,
} from '../../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import { versionItem } from '../../../../src/plugins/engines/kmip/protocol/versions.ts';
import { servedVault } from './served-vault.ts';
import {
  attribute,
  choice,
  creation,
  grouped,
  named,
  reason,
  type Step,
  secretRegistration,
  uid,
} from './wire-client.ts';

const CONTINUE = choice('BatchErrorContinuationOption', 1);

test('a registered secret can be read before it is activated, and is gone once destroyed', async () => {
  const { client } = await servedVault();
  const secret = Buffer.alloc(96, 7);
  const { outcome, bytes } = await client.batch([
    secretRegistration(secret),
    ['get'],
    ['destroy'],
    ['get'],
  ]);
  expect(outcome).toBe('ok ok ok ItemNotFound');
  expect(bytes('KeyMaterial')).toEqual(secret);
});

test('each message gets a response in its own version, without newer attributes and fields', async () => {
  const { client } = await servedVault();
  const { id } = await client.call(...creation(attribute('Comment', 'text', 'new in 1.4')));
  for (const minor of [0, 4, 1, 3, 2]) {
    const { all } = await client.batch([['getAttributes', uid(id)], ['locate']], { minor });
    expect(all('ProtocolVersionMinor')).toEqual([minor]);
    expect(all('AttributeName').includes('Comment')).toBe(minor === 4);
    expect(all('KeyFormatType')).toEqual(minor >= 1 ? [1] : []);
    expect(all('LocatedItems')).toEqual(minor >= 3 ? [1] : []);
  }
  const shared = await client.call('discoverVersions', versionItem(9), versionItem(1));
  expect(shared.all('ProtocolVersionMinor')).toEqual([4, 1]);
  expect((await client.call('query', choice('QueryFunction', 1))).all('Operation')).toHaveLength(
    1 + 21,
  );
});

test('an item without an id never reaches an object from before a failure or an ambiguous search', async () => {
  const { v, client } = await servedVault();
  await v.call('kmip.putScope', { mount: 'kmip', scope: 'db', uniqueNames: false });
  const steps: Step[] = [creation(named('a')), ['get', uid('absent')], ['destroy']];
  expect((await client.batch(steps)).outcome).toBe('ok ItemNotFound');
  expect((await client.batch([['locate', named('a')], ['get']])).outcome).toBe('ok ok');
  expect((await client.batch(steps, { header: [CONTINUE] })).outcome).toBe(
    'ok ItemNotFound MissingData',
  );
  expect((await client.batch([creation(), ['locate', named('a')], ['destroy']])).outcome).toBe(
    'ok ok MissingData',
  );
});

test('a new scope refuses a second key with a name, and earlier duplicates can be repaired', async () => {
  const { v, client, enrol } = await servedVault();
  const at = { mount: 'kmip', scope: 'db' };
  const outcomeOf = async (...steps: Step[]) => (await client.batch(steps)).outcome;
  const { id } = await client.call(...creation(named('old')));
  expect(await outcomeOf(creation(named('old')))).toBe('InvalidField');
  await v.call('kmip.putScope', { ...at, uniqueNames: false });
  expect(await outcomeOf(creation(named('old')))).toBe('ok');
  await v.call('kmip.putScope', { ...at, uniqueNames: true });
  const second = (await enrol('db')).client;
  expect(await v.call('kmip.getScope', at)).toMatchObject({ uniqueNames: true });

  const race = await Promise.all([client, second].map((one) => one.batch([creation(named('a'))])));
  expect(race.map(({ outcome }) => outcome).sort()).toEqual(['InvalidField', 'ok']);
  expect(await outcomeOf(['activate', uid(id)], ['modifyAttribute', named('a')])).toBe(
    'ok InvalidField',
  );
  expect(await outcomeOf(['modifyAttribute', uid(id), named('b')], ['rekey'])).toBe('ok ok');
  expect(await outcomeOf(creation(named('c')), ['destroy'], creation(named('c')))).toBe('ok ok ok');
  for (const unnamed of [creation(named('Symmetric Key')), creation(named(''))])
    expect(await outcomeOf(unnamed, unnamed)).toBe('ok ok');
});

test('what is not supported or beyond a limit is refused, and changes nothing', async () => {
  const { v, client } = await servedVault();
  const { id } = await client.call(...creation(attribute('Extractable', 'boolean', false)));
  const before = v.store.revision;
  const critical = structure('MessageExtension', [item('CriticalityIndicator', 'boolean', true)]);
  const many = Array.from({ length: 129 }, (_, at) => attribute(`x-${at}`, 'integer', at));
  const cases: [string, ...Parameters<typeof client.batch>][] = [
    ['OperationNotSupported', [[0x21]]],
    ['InvalidField', [['revoke', uid(id), reason(999)]]],
    ['InvalidField', [['locate', ...many.slice(0, 33)]]],
    ['MissingData', [creation(attribute('Name', 'structure', [item('NameValue', 'text', 'a')]))]],
    ['InvalidMessage', [creation()], { minor: 5 }],
    ['InvalidMessage', Array.from({ length: 65 }, () => creation())],
    [
      'FeatureNotSupported',
      [creation(), creation()],
      { header: [choice('BatchErrorContinuationOption', 3)] },
    ],
    ['FeatureNotSupported', [creation()], { inItem: [critical] }],
    ['ResponseTooLarge', [creation()], { header: [item('MaximumResponseSize', 'integer', 150)] }],
    ['FeatureNotSupported', [['get', uid(id), structure('KeyWrappingSpecification', [])]]],
    [
      'FeatureNotSupported',
      [secretRegistration(Buffer.alloc(8), structure('KeyWrappingData', []))],
    ],
    ['FeatureNotSupported', [['locate', choice('ObjectGroupMember', 1)]]],
    ['InvalidField', [['locate', attribute('Lease Time', 'interval', 1)]]],
    ['InvalidField', [['destroy', uid(id), uid(id)]]],
    ['InvalidField', [creation(attribute('State', 'enumeration', 2))]],
    ['InvalidField', [creation(...many)]],
    ['InvalidField', [creation(named('n'.repeat(4096)))]],
    ['InvalidField', [secretRegistration(Buffer.alloc(65_536))]],
    ['ItemNotFound', [['get', uid('../db')]]],
    ['PermissionDenied', [['get', uid(id)]]],
    ['PermissionDenied', [['modifyAttribute', uid(id), attribute('Extractable', 'boolean', true)]]],
    ['PermissionDenied', [['addAttribute', uid(id), attribute('Sensitive', 'boolean', false)]]],
    [
      'PermissionDenied',
      [['deleteAttribute', uid(id), item('AttributeName', 'text', 'Extractable')]],
    ],
  ];
  const outcomes = [];
  for (const [, ...request] of cases) outcomes.push((await client.batch(...request)).outcome);
  expect(outcomes).toEqual(cases.map(([expected]) => expected));
  expect(v.store.revision).toBe(before);
});

test('Locate applies every filter, also in a template, and pages without gaps', async () => {
  const { v, client } = await servedVault();
  const { ids } = await client.batch(
    Array.from({ length: 40 }, (_, at) =>
      creation(
        grouped('g'),
        attribute('x-NETAPP-Node', 'text', `n${at}`),
        attribute('Cryptographic Usage Mask', 'integer', at),
      ),
    ),
  );
  const found = async (...filters: Item[]) => (await client.call('locate', ...filters)).ids;
  const pages = [];
  for (const offset of [0, 16, 32, 48])
    pages.push(
      ...(await found(
        item('MaximumItems', 'integer', 16),
        item('OffsetItems', 'integer', offset),
        grouped('g'),
      )),
    );
  expect(pages).toEqual(ids.toReversed());
  expect(
    await found(structure('TemplateAttribute', [attribute('x-NETAPP-Node', 'text', 'n3')])),
  ).toEqual([ids[3]]);
  expect(await found(grouped('g'), attribute('Object Type', 'enumeration', 7))).toEqual([]);
  expect(await found(grouped('g'), attribute('Cryptographic Usage Mask', 'integer', 38))).toEqual([
    ids[39],
    ids[38],
  ]);
  const date = (seconds: bigint) =>
    attribute('Initial Date', 'date', dateOf(v.clock.nowMs) + seconds);
  expect(await found(date(-5n), date(5n))).toHaveLength(40);
  expect(await found(date(1n), date(5n))).toEqual([]);
  expect(await found(attribute('Sensitive', 'boolean', false))).toHaveLength(40);
  // The Destroy is for the new key, and the cached pages follow both changes.
  const { id } = await client.batch([
    creation(grouped('g')),
    creation(grouped('g')),
    ['get', uid(ids[39] ?? '')],
    ['destroy'],
  ]);
  expect(await found(item('MaximumItems', 'integer', 2), grouped('g'))).toEqual([id, ids[39]]);
});

test('changed attributes are echoed, and instances keep their indexes', async () => {
  const { client } = await servedVault();
  const { id } = await client.call(
    ...creation(
      named('old'),
      named('second'),
      attribute('Operation Policy Name', 'text', 'default'),
    ),
  );
  expect((await client.call('modifyAttribute', uid(id), named('new'))).all('NameValue')).toEqual([
    'new',
  ]);
  await client.call('deleteAttribute', uid(id), item('AttributeName', 'text', 'Name'));
  const { all } = await client.call('getAttributes', uid(id));
  expect([all('NameValue'), all('AttributeIndex')]).toEqual([['second'], [1]]);
});

test('a key becomes active and deactivated at its dates', async () => {
  const { v, client } = await servedVault();
  const now = dateOf(v.clock.nowMs);
  const { id } = await client.call(
    ...creation(
      attribute('Activation Date', 'date', now + 2n),
      attribute('Deactivation Date', 'date', now + 4n),
    ),
  );
  for (const state of ['PreActive', 'Active', 'Deactivated']) {
    expect(await client.stateOf(id)).toBe(state);
    v.clock.advance(2_000);
  }
});

test('only an active key encrypts, a revoked one still decrypts, and GCM notices changes', async () => {
  const { client } = await servedVault();
  const key = await client.batch([creation(), ['get']]);
  const id = uid(key.id);
  const data = item('Data', 'bytes', Buffer.from('a data key'));
  const cbc = structure('CryptographicParameters', [
    choice('BlockCipherMode', 1),
    choice('PaddingMethod', 3),
    item('RandomIv', 'boolean', true),
  ]);
  const gcm = structure('CryptographicParameters', [choice('BlockCipherMode', 9)]);
  expect((await client.call('encrypt', id, cbc, data)).outcome).toBe('PermissionDenied');
  const { bytes } = await client.batch(
    [
      ['activate', id],
      ['encrypt', cbc, data],
    ],
    { minor: 2 },
  );
  const cipher = createDecipheriv('aes-256-cbc', key.bytes('KeyMaterial'), bytes('IvCounterNonce'));
  expect(Buffer.concat([cipher.update(bytes('Data')), cipher.final()])).toEqual(data.value);
  const sealed = await client.batch([
    ['encrypt', id, gcm, data],
    ['revoke', reason(2)],
    ['encrypt', gcm, data],
  ]);
  expect(sealed.outcome).toBe('ok ok PermissionDenied');
  const parts = (['Data', 'IvCounterNonce', 'AuthenticatedEncryptionTag'] as const).map((name) =>
    item(name, 'bytes', sealed.bytes(name)),
  );
  expect((await client.call('decrypt', id, gcm, ...parts)).bytes('Data')).toEqual(data.value);
  expect((await client.call('decrypt', id, gcm, ...parts.with(0, data))).outcome).toBe(
    'CryptographicFailure',
  );
});

test('the halves of an RSA pair match in every format, and have no attributes inside', async () => {
  const { client } = await servedVault();
  const common = [
    attribute('Cryptographic Algorithm', 'enumeration', 4),
    attribute('Cryptographic Length', 'integer', 2048),
  ];
  const pair = await client.batch([
    ['createKeyPair', structure('CommonTemplateAttribute', common)],
    ['get', choice('KeyFormatType', 4)],
  ]);
  const key = createPublicKey(
    createPrivateKey({ key: pair.bytes('KeyMaterial'), format: 'der', type: 'pkcs8' }),
  );
  const id = uid(pair.all('PublicKeyUniqueIdentifier')[0] as string);
  const transparent = await client.call('get', id, choice('KeyFormatType', 11));
  const copy = item('PublicKey', 'structure', transparent.all('PublicKey')[0] as Item[]);
  const again = await client.batch([
    ['register', choice('ObjectType', 3), copy],
    ['get', choice('KeyFormatType', 5)],
  ]);
  expect(again.bytes('KeyMaterial')).toEqual(key.export({ format: 'der', type: 'spki' }));
  expect(pair.all('Attribute')).toEqual([]);
  expect((await client.call('get', id, choice('KeyFormatType', 4))).outcome).toBe(
    'KeyFormatTypeNotSupported',
  );
});

/** Requests that change a state, each with the states that it leads to. */
const TRANSITIONS: readonly (readonly [Step, Readonly<Record<string, string>>])[] = [
  [['activate'], { PreActive: 'Active' }],
  [['revoke', reason(6)], { PreActive: 'Deactivated', Active: 'Deactivated' }],
  [
    ['revoke', reason(2)],
    {
      PreActive: 'Compromised',
      Active: 'Compromised',
      Deactivated: 'Compromised',
      Destroyed: 'DestroyedCompromised',
    },
  ],
  [
    ['destroy'],
    { PreActive: 'Destroyed', Deactivated: 'Destroyed', Compromised: 'DestroyedCompromised' },
  ],
];

test.each([1, 2])(
  'states and the index of names follow a model through random requests (seed %i)',
  async (seed) => {
    const { v, client } = await servedVault();
    await v.call('kmip.putScope', { mount: 'kmip', scope: 'db', uniqueNames: false });
    const random = new SeededRandom(seed);
    const pick = <T>(list: readonly T[]) => list[(random.bytes(1)[0] ?? 0) % list.length] as T;
    const names = ['a', 'b', ''];
    const model: { id: string; state: string; name: string | undefined; wasActive: boolean }[] = [];
    const isLive = ({ state }: { state: string }) => !state.startsWith('Destroyed');
    for (let step = 0; step < 100; step++) {
      const name = pick(names);
      if (step % 6 === 0)
        model.unshift({
          id: (await client.call(...creation(named(name)))).id,
          state: 'PreActive',
          name,
          wasActive: false,
        });
      const key = pick(model.slice(0, 4));
      const [[operation, ...payload], next] = pick<(typeof TRANSITIONS)[number]>([
        ...TRANSITIONS,
        [['rekey'], {}],
        [['modifyAttribute', named(name)], {}],
      ]);
      const { outcome, id } = await client.call(operation, uid(key.id), ...payload);
      const rekeys = operation === 'rekey' && isLive(key);
      const renames = operation === 'modifyAttribute' && isLive(key) && key.name !== undefined;
      expect(outcome === 'ok').toBe(rekeys || renames || key.state in next);
      if (rekeys) model.unshift({ ...key, id, state: key.wasActive ? 'Active' : 'PreActive' });
      if (rekeys || renames) key.name = rekeys ? undefined : name;
      key.state = next[key.state] ?? key.state;
      key.wasActive ||= key.state === 'Active';
      expect(await client.stateOf(key.id)).toBe(key.state);
      const expected = model.filter((one) => isLive(one) && one.name === name).map((one) => one.id);
      expect((await client.call('locate', named(name))).ids).toEqual(expected);
    }
  },
);
