import { expect, it } from 'vitest';
import { MemoryBudget } from '../../../src/lib/collections/memory-budget.ts';
import { RecentCache } from '../../../src/lib/collections/recent-cache.ts';

const MIB = 1024 * 1024;

function budgetOf(limitMib: number): MemoryBudget {
  return new MemoryBudget(limitMib * MIB);
}

function cacheIn(budget: MemoryBudget, mib: number): RecentCache<number, true> {
  const cache = new RecentCache<number, true>({
    sizeMax: 1000,
    budget: { part: 'other', entryBytes: MIB },
  });
  for (let key = 0; key < mib; key++) cache.set(key, true);
  budget.add('other', cache);
  return cache;
}

it('caches and buffers follow the limit of the process', () => {
  const budgets = [256, 1024, 65_536].map(budgetOf);
  expect(budgets.map(({ cacheBytesMax }) => cacheBytesMax / MIB)).toEqual([16, 144, 1280]);
  expect(budgets.map((budget) => budget.scaled(64))).toEqual([8, 32, 64]);
});

it('above the budget, the largest cache loses entries and a small one keeps them', () => {
  const budget = budgetOf(256);
  const [small, large] = [cacheIn(budget, 3), cacheIn(budget, 40)];
  budget.enforce();
  expect(small.bytes).toBe(3 * MIB);
  expect(small.bytes + large.bytes).toBeLessThanOrEqual(budget.cacheBytesMax);
});

it('a cache that cannot shrink counts against the others', () => {
  const budget = budgetOf(256);
  const [heads, other] = [{ bytes: 20 * MIB }, cacheIn(budget, 3)];
  budget.add('heads', heads);
  budget.enforce();
  expect(other.bytes).toBe(0);
  expect(budget.bytesByPart().heads).toBe(heads.bytes);
});

it('an idle process empties its caches', () => {
  const budget = budgetOf(256);
  const cache = cacheIn(budget, 3);
  budget.release();
  expect(cache.get(1)).toBeUndefined();
});
