import { readFileSync } from 'node:fs';
import { getHeapSpaceStatistics } from 'node:v8';
import { type ChildProgram, forkedPids, memoryBudget } from '../../../lib/index.ts';
import type { PromMetrics } from '../../../lib/telemetry/index.ts';

/** Measures the memory by part before each scrape. @returns a function that ends this. */
export function reportMemory(metrics: PromMetrics): () => void {
  const gauge = (name: string, help: string, ...labels: string[]) =>
    metrics.gauge({ name, help, labels });
  const parts = gauge('strongroom_memory_bytes', 'Private memory of the node, by part', 'part');
  const caches = gauge('strongroom_cache_bytes', 'Estimated memory of each cache', 'cache');
  const limit = gauge('strongroom_memory_limit_bytes', 'Memory that the node may use');
  const budget = gauge('strongroom_cache_budget_bytes', 'Limit of all caches together');
  limit.set(memoryBudget.limitBytes);
  budget.set(memoryBudget.cacheBytesMax);
  return metrics.beforeCollect(() => {
    for (const [part, bytes] of Object.entries(measureParts())) parts.set(bytes, { part });
    for (const [cache, bytes] of Object.entries(memoryBudget.bytesByPart()))
      caches.set(bytes, { cache });
    return Promise.resolve();
  });
}

/** The private memory of this process. */
export function ownBytes(): number {
  return privateBytesOf(process.pid) ?? process.memoryUsage.rss();
}

/** The memory of a process without mapped files, which the system can reclaim. Only Linux reports it. */
function privateBytesOf(pid: number): number | undefined {
  try {
    const [, kib] = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
    return kib === undefined ? undefined : Number(kib) * 1024;
  } catch {
    return undefined;
  }
}

/** How much of its limit the node has not used, with its workers. */
export function unusedBytes(): number {
  return memoryBudget.limitBytes - ownBytes() - bytesOfChildren('server/workers/worker-main');
}

function bytesOfChildren(program: ChildProgram): number {
  return forkedPids(program).reduce((sum, pid) => sum + (privateBytesOf(pid) ?? 0), 0);
}

function measureParts(): Readonly<Record<string, number>> {
  const heap = { young: 0, old: 0, code: 0 };
  for (const { space_name: name, physical_space_size: bytes } of getHeapSpaceStatistics()) {
    if (name.startsWith('new_')) heap.young += bytes;
    else heap[/^(?:code|trusted)_/.test(name) ? 'code' : 'old'] += bytes;
  }
  const { arrayBuffers: buffers } = process.memoryUsage();
  const rest = ownBytes() - heap.young - heap.old - heap.code - buffers;
  return {
    ...heap,
    buffers,
    native: Math.max(0, rest),
    workers: bytesOfChildren('server/workers/worker-main'),
    hsm: bytesOfChildren('hsm/agent-main'),
  };
}
