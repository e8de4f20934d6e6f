import { createHash } from 'node:crypto';
import type { Uuid } from '../../../barrier/index.ts';
import { ROOT_NAMESPACE } from '../../../vault/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import type { EndingSoon } from './ending-soon.ts';
import { INVENTORY } from './stored-endings.ts';

/** Records of the inventory, by the first part of their path. They are stored on disk, so never change these names. */
const LEGACY_SENT = 'told';
const SENT = 'told-of';
const sentRecords = new NamespaceRecords<readonly string[]>(INVENTORY);
const MARK_CHARS = 16;

/** Returns the warnings that a receiver hasn't got yet. */
export async function unsentWarnings(
  view: StorageView,
  receiver: string,
  all: readonly EndingSoon[],
): Promise<readonly EndingSoon[]> {
  const previous = sentInLegacyFormat(view, receiver);
  const unsent: EndingSoon[] = [];
  const pauses = new SearchPauses();
  for (const { namespaceId, endings } of byNamespace(all)) {
    const sent = sentTo(view, namespaceId, receiver);
    for (const ending of endings)
      if (!sent.has(markOf(ending)) && !previous.has(idOf(ending))) unsent.push(ending);
    if (pauses.isOver) await pauses.next();
  }
  return unsent;
}

/**
 * Stores which expiry warnings a receiver has got, in one record for each namespace. The record stays small, because
 * only a limited number of upcoming expiries is tracked.
 */
export function noteSentWarnings(
  tx: StorageTransaction,
  receiver: string,
  taken: readonly EndingSoon[],
  all: readonly EndingSoon[],
): void {
  const namespaces = new Set(taken.map(({ namespace }) => namespace));
  const isTaken = new Set(taken.map(idOf));
  for (const { namespaceId, endings } of byNamespace(
    all.filter(({ namespace }) => namespaces.has(namespace)),
  )) {
    const before = sentTo(tx, namespaceId, receiver);
    const included = endings.filter(
      (ending) => isTaken.has(idOf(ending)) || before.has(markOf(ending)),
    );
    sentRecords.write(tx, namespaceId, [SENT, receiver], included.map(markOf));
  }
  const previous = sentInLegacyFormat(tx, receiver);
  if (previous.size > 0 && !all.some((endingSoon) => previous.has(idOf(endingSoon))))
    sentRecords.delete(tx, ROOT_NAMESPACE, [LEGACY_SENT, receiver]);
}

/** Returns the marks of the warnings that a receiver has got. */
function sentTo(storage: StorageView, namespace: Uuid, receiver: string): ReadonlySet<string> {
  return new Set(sentRecords.read(storage, namespace, [SENT, receiver]));
}

/** Reads a record of an earlier release with whole ids for all namespaces. All of them end within two weeks. */
function sentInLegacyFormat(storage: StorageView, receiver: string): ReadonlySet<string> {
  return new Set(sentRecords.read(storage, ROOT_NAMESPACE, [LEGACY_SENT, receiver]));
}

/** Identifies a warning, so that it is sent once, and again if the expiry changes. */
function idOf({ namespace, kind, path, name, endsAtMs, within }: EndingSoon): string {
  return [within, endsAtMs, kind, namespace, path, name].join('\n');
}

/** Returns a short hash of a warning's id, because thousands of them are stored. */
function markOf(endingSoon: EndingSoon): string {
  return createHash('sha256').update(idOf(endingSoon)).digest('base64url').slice(0, MARK_CHARS);
}

function byNamespace(endings: readonly EndingSoon[]) {
  const found = new Map<string, { readonly namespaceId: Uuid; readonly endings: EndingSoon[] }>();
  for (const ending of endings) {
    const known = found.get(ending.namespace);
    if (known === undefined)
      found.set(ending.namespace, { namespaceId: ending.namespaceId, endings: [ending] });
    else known.endings.push(ending);
  }
  return [...found.values()];
}
