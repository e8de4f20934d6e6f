import { namespaceId } from '../../../vault/core-operations/index.ts';
import { decodeRecord, type NamespaceRef } from '../../../vault/index.ts';
import { namespacesWithin } from '../../../vault/namespaces/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import {
  type ClientRecord,
  clientArea,
  entityOfClient,
  monthOf,
  monthStartMs,
} from '../../../vault/tokens/index.ts';
import { type KnownMount, mountsById } from './known-mounts.ts';
import { sumOf, Tally } from './tally.ts';

/** The first and the last month. */
export interface Period {
  readonly first: number;
  readonly last: number;
}

interface CountedNamespace {
  readonly namespace: NamespaceRef;
  readonly mounts: ReadonlyMap<string, KnownMount>;
}
type ByNamespace = Map<CountedNamespace, Tally>;

/** Counts the clients of these months in a namespace and all inside it. Reads each client once and stores none. */
export async function activityIn(
  storage: StorageView,
  outer: NamespaceRef,
  { first, last }: Period,
) {
  const whole: ByNamespace = new Map();
  const months = Array.from({ length: last - first + 1 }, (_, at) => ({
    startAtMs: monthStartMs(first + at),
    all: new Map() as ByNamespace,
    fresh: new Map() as ByNamespace,
  }));
  for await (const namespace of namespacesWithin(storage, outer)) {
    const counted = { namespace, mounts: await mountsById(storage, namespace.uuid) };
    whole.set(counted, new Tally());
    for await (const { path, value } of storage.walk(clientArea(namespace.uuid), [])) {
      const [id = ''] = path;
      const isEntity = entityOfClient(id) !== undefined;
      const visits = visitsOf(decodeRecord<ClientRecord>(value));
      const within = visits.filter(({ month }) => month >= first && month <= last);
      if (within.length === 0) continue;
      count(whole, counted, isEntity, within);
      const firstEver = Math.min(...visits.map(({ month }) => month));
      for (const month of new Set(within.map((visit) => visit.month))) {
        const of = months[month - first];
        const then = within.filter((visit) => visit.month === month);
        if (of === undefined) continue;
        count(of.all, counted, isEntity, then);
        if (month === firstEver) count(of.fresh, counted, isEntity, then);
      }
    }
  }
  return {
    startAtMs: monthStartMs(first),
    endAtMs: monthStartMs(last + 1) - 1,
    ...sumOf(whole.values()),
    namespaces: describeTallies(whole),
    months: months.map(({ startAtMs, all, fresh }) => {
      const { entities: newEntities, tokens: newTokens } = sumOf(fresh.values());
      return {
        startAtMs,
        ...sumOf(all.values()),
        namespaces: describeTallies(all),
        newEntities,
        newTokens,
        newNamespaces: describeTallies(fresh),
      };
    }),
  };
}

interface Visit {
  readonly mount: string;
  readonly month: number;
  readonly atMs: number;
}

export function visitsOf({ seen }: ClientRecord): readonly Visit[] {
  return Object.entries(seen).flatMap(([mount, times]) =>
    times.map((seconds) => ({ mount, month: monthOf(seconds * 1000), atMs: seconds * 1000 })),
  );
}

function count(
  tallies: ByNamespace,
  counted: CountedNamespace,
  isEntity: boolean,
  visits: readonly Visit[],
): void {
  let tally = tallies.get(counted);
  if (tally === undefined) {
    tally = new Tally();
    tallies.set(counted, tally);
  }
  tally.add(isEntity, [...new Set(visits.map(({ mount }) => mount))]);
}

function describeTallies(tallies: ByNamespace) {
  return [...tallies].map(([{ namespace, mounts }, { entities, tokens, mounts: counted }]) => ({
    id: namespaceId(namespace),
    path: namespace.path,
    entities,
    tokens,
    mounts: [...counted].map(([id, counts]) => ({
      ...(mounts.get(id) ?? { path: '', accessor: id }),
      ...counts,
    })),
  }));
}
