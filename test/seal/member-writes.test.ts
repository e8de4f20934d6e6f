import { expect, onTestFinished, test } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import { allowedOfMember, proofOfRoot } from '../../src/seal/index.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';

const MEMBER = 3;

/** A cluster with one slot for shares, and a function that tries changes to its seal as a member with `proof`. */
async function cluster() {
  const records = new MemorySealRecords();
  const seal = nodeSeal(records, [{ name: 'people', kind: 'shamir' }]);
  onTestFinished(() => seal[Symbol.asyncDispose]());
  let proof = new Uint8Array();
  seal.onUnsealed((root) => {
    proof = Uint8Array.from(proofOfRoot(root));
  });
  await seal.initialize({ shares: 3, threshold: 2 });
  const ask = (changes: Record<string, string | Uint8Array | undefined>, shown?: Uint8Array) => {
    const bytes = Object.entries(changes).map(
      ([name, value]) => [name, typeof value === 'string' ? utf8Bytes(value) : value] as const,
    );
    const requester = { member: MEMBER, proof: shown, isProof: () => false };
    return [...allowedOfMember(records, new Map(bytes), requester).keys()];
  };
  return { records, seal, proof, ask };
}

const refused = expect.objectContaining({ code: 'auth.permission-denied' });

test('a member changes nothing that other nodes unseal by', async () => {
  const { ask, proof } = await cluster();
  for (const name of ['seal/layout', 'seal/slots/people', 'seal/slots/other', 'keyring']) {
    expect(() => ask({ [name]: undefined }, proof)).toThrow(refused);
  }
  expect(() => ask({ 'seal/layout': '{}' }, proof)).toThrow(refused);
  expect(() => ask({ 'seal/manual': '{}' }, proof)).toThrow(refused);
});

test.each([
  ['a slot', 'seal/pin/people'],
  ['an HSM that engines use', 'seal/pin/hsm/keys'],
])(
  'a member claims and settles its own logins to %s, and cannot clear a refused PIN',
  async (_, PIN) => {
    const { ask, records } = await cluster();
    const login = (claim: string | undefined, ...rejected: string[]) =>
      JSON.stringify({ claim, rejected });
    records.contents.set(PIN, utf8Bytes(login('2/a/1', 'aa')));
    expect(ask({ [PIN]: login('3/b/1', 'aa') })).toEqual([PIN]);
    expect(() => ask({ [PIN]: login(undefined, 'aa') })).toThrow(refused);
    expect(() => ask({ [PIN]: login('4/b/1', 'aa') })).toThrow(refused);
    const lost = { claim: '2/a/1', lost: 1, rejected: ['aa'] };
    expect(() => ask({ [PIN]: JSON.stringify(lost) })).toThrow(refused);
    records.contents.set(PIN, utf8Bytes(login('3/b/1', 'aa')));
    expect(ask({ [PIN]: login(undefined, 'aa', 'bb') })).toEqual([PIN]);
    expect(() => ask({ [PIN]: login(undefined, 'bb') })).toThrow(refused);
    expect(() => ask({ [PIN]: login(undefined, 'aa', 'bb', 'cc') })).toThrow(refused);
  },
);

test('a manual seal is lifted only by a member that has opened the root', async () => {
  const { ask, proof, seal } = await cluster();
  await seal.sealByHand();
  // A second request comes when the root is gone, and leaves the order as it is.
  await seal.sealByHand();
  const lift = { 'seal/manual': undefined };
  expect(() => ask(lift)).toThrow(refused);
  expect(() =>
    ask(
      lift,
      proof.map((byte) => byte ^ 1),
    ),
  ).toThrow(refused);
  expect(ask(lift, proof)).toEqual(['seal/manual']);
});

test('a manual seal of an older version can be lifted as it was then', async () => {
  const { ask, records } = await cluster();
  records.contents.set('seal/manual', utf8Bytes('{"atMs":1,"node":1}'));
  expect(ask({ 'seal/manual': undefined })).toEqual(['seal/manual']);
});

test('the envelope for shares stays as it was unless the root was opened', async () => {
  const { ask, proof, records, seal } = await cluster();
  const name = 'seal/slots/people';
  const envelope = records.read(name);
  expect(ask({ [name]: envelope })).toEqual([]);
  await seal.sealByHand();
  expect(ask({ [name]: envelope, 'seal/manual': undefined }, proof)).toHaveLength(2);
});

test('no second root is created if there is a keyring, whatever else is gone', async () => {
  const records = new MemorySealRecords();
  records.contents.set('keyring', utf8Bytes('all that there is'));
  const seal = nodeSeal(records, [{ name: 'people', kind: 'shamir' }]);
  onTestFinished(() => seal[Symbol.asyncDispose]());
  const along = () => new Map([['keyring', utf8Bytes('another')]]);
  await expect(seal.initialize({ shares: 3, threshold: 2 }, along)).rejects.toMatchObject({
    code: 'seal.already-initialized',
  });
  expect(records.read('keyring')).toEqual(utf8Bytes('all that there is'));
});
