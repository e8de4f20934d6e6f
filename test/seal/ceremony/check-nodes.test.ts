import { expect, it, vi } from 'vitest';
import { checkNodes } from '../../../src/seal/ceremony/actions/check-nodes.ts';
import type { Work } from '../../../src/seal/ceremony/work.ts';

it('a new PIN holds up neither a node with another token nor one of an earlier release, which is named', async () => {
  const ready = { restartReady: true, slots: [{ name: 'hsm', kind: 'pkcs11', health: 'ok' }] };
  const nodes = [
    { ...ready, node: 1, logins: [{ slot: 'hsm', serial: 'another', ageMs: 5_000 }] },
    { ...ready, node: 2, logins: [] },
  ];
  const evidence = { slot: 'hsm', serial: 'changed', changedAtMs: 9_000 };
  const report = vi.fn<Work['table']['report']>();
  const result = await checkNodes({
    records: [{ kind: 'done', action: 'change-pin', evidence }],
    environment: { call: async () => ({ nodes }), sealFacts: async () => undefined },
    firstToken: async () => undefined,
    clock: { wallMs: () => 10_000 },
    table: { report },
  } as unknown as Work);
  expect(result.nodes.map(({ isPinUnchecked }) => isPinUnchecked)).toEqual([undefined, true]);
  expect(report).toHaveBeenCalledWith([
    ['Node 1', expect.stringContaining('would unseal')],
    ['Node 2', expect.stringContaining('NOT CHECKED')],
  ]);
});
