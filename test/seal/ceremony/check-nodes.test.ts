import { expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { checkNodes } from '../../../src/seal/ceremony/actions/check-nodes.ts';
import type { Work } from '../../../src/seal/ceremony/work.ts';

it('a new PIN holds up neither a node with another token nor one of an earlier release, which is named', async () => {
  const ready = { restartReady: true, slots: [{ name: 'hsm', kind: 'pkcs11', health: 'ok' }] };
  const nodes = [
    { ...ready, node: 1, logins: [{ slot: 'hsm', serial: 'another', ageMs: 5_000 }] },
    { ...ready, node: 2, logins: [] },
  ];
  const evidence = { slot: 'hsm', serial: 'changed' };
  const report = vi.fn<Work['table']['report']>();
  const result = await checkNodes({
    records: [{ kind: 'done', action: 'change-pin', evidence }],
    environment: { call: async () => ({ nodes }), sealFacts: async () => undefined },
    firstToken: async () => undefined,
    clock: { monotonicMs: () => 10_000 },
    run: { startedAtMs: 0, pinChangedAtMs: new Map([['hsm', 9_000]]) },
    table: { report },
  } as unknown as Work);
  expect(result.nodes.map(({ isPinUnchecked }) => isPinUnchecked)).toEqual([undefined, true]);
  expect(report).toHaveBeenCalledWith([
    ['Node 1', expect.stringContaining('would unseal')],
    ['Node 2', expect.stringContaining('NOT CHECKED')],
  ]);
});

it.each([
  ['the change, in the same run', { startedAtMs: 0, pinChangedAtMs: new Map([['hsm', 9_000]]) }],
  ['the resume', { startedAtMs: 9_000, pinChangedAtMs: new Map() }],
])('only a login since %s counts, whatever the wall clock says', async (_, run) => {
  const nodes = [500, 1_500].map((ageMs, node) => {
    return { node, restartReady: true, slots: [], logins: [{ slot: 'hsm', serial: 'a', ageMs }] };
  });
  const result = await checkNodes({
    records: [{ kind: 'done', action: 'change-pin', evidence: { slot: 'hsm', serial: 'a' } }],
    environment: { call: async () => ({ nodes }), sealFacts: async () => undefined },
    firstToken: async () => undefined,
    clock: {
      ...systemClock,
      monotonicMs: () => 10_000,
      after: (_ms: number, callback: () => void) => systemClock.after(0, callback),
    },
    run,
    table: { report() {} },
  } as unknown as Work);
  expect(result.nodes.map(({ isPinUnchecked }) => isPinUnchecked)).toEqual([undefined, true]);
});
