import { expect, it } from 'vitest';
import { importCycles } from '../../scripts/import-cycles.ts';

const cyclesOf = (imports: Readonly<Record<string, readonly string[]>>) =>
  importCycles(
    Object.entries(imports).map(([source, targets]) => ({
      source,
      dependencies: targets.map((resolved) => ({ resolved })),
    })),
  ).map((cycle) => cycle.join(' '));

it('two paths of imports to the same module are no cycle', () => {
  expect(cyclesOf({ a: ['b', 'c'], b: ['d'], c: ['d'], d: ['node:fs'] })).toEqual([]);
});

it('each cycle of imports is reported without the path that leads to it', () => {
  expect(cyclesOf({ a: ['b'], b: ['c'], c: ['d'], d: ['b'], e: ['a', 'e'] })).toEqual([
    'b c d b',
    'e e',
  ]);
});
