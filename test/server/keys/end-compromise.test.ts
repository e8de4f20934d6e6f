import { expect, it } from 'vitest';
import { encodeJson } from '../../../src/server/cluster/records/system-records.ts';
import { CompromiseEnd } from '../../../src/server/keys/end-compromise.ts';
import { COMPROMISE_RECORD } from '../../../src/vault/index.ts';

type Parts = ConstructorParameters<typeof CompromiseEnd>[0];

it.each([
  ['unreachable', ['unreachable']],
  ['trusts', ['old-keys']],
  ['moved', []],
])(
  'a node that was away when the leaked CA was dropped is awaited until it shows a new certificate: %s',
  async (progress, states) => {
    const value = encodeJson({ epoch: 2, slots: [] });
    const ca = {
      authority: { compromise: 2, stage: 'done', leftBehind: [3] },
      nodes: [{ member: { node: 3, name: 'c', region: 'west' }, progress }],
    };
    const end = new CompromiseEnd({
      records: { get: (name: string) => (name === COMPROMISE_RECORD ? { value } : undefined) },
      keyring: { epochs: [2] },
      seal: { status: () => ({ slots: [] }) },
      caRotation: { status: () => Promise.resolve(ca) },
    } as unknown as Parts);
    const { awaited } = await end.status(new AbortController().signal);
    expect(awaited?.map(({ state }) => state)).toEqual(states);
  },
);
