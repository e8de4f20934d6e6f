/** Helpers for the operations on sync destinations and associations. */
import {
  pluginError,
  type ReadContext,
  type SecretGuard,
  type Synced,
} from '../../../vault/index.ts';
import { type Destination, destinationAt } from './sync-records.ts';

export const PATH = 'sys/sync/destinations/{type}/{name}';

export type DestinationName = Pick<ReadContext, 'storage' | 'namespace'>;
export interface Named {
  readonly type: string;
  readonly name: string;
}

export function at({ type, name }: Named): string {
  return `${type}/${name}`;
}

export function requireDestination(
  { storage, namespace }: DestinationName,
  request: Named,
): Destination {
  const found = destinationAt(storage, namespace.uuid, at(request));
  if (found === undefined) throw notFound();
  return found;
}

/** @throws StrongroomError `auth.permission-denied` */
export function readForSync(
  guard: SecretGuard,
  engine: Synced,
  ...[reader, path]: Parameters<Synced['current']>
) {
  const { mount } = reader;
  guard.read({ mount, path }, 'read');
  const current = engine.current(reader, path);
  for (const source of (current !== 'changing' && current?.sources) || [])
    guard.recordUnchecked('link', { mount, path: source }, 'read');
  return current;
}

export function notFound() {
  return pluginError(
    'sync.not-found',
    'Cannot find the destination: no destination with this name exists',
  );
}

export function inUse(why: string) {
  return pluginError('sync.in-use', `Cannot change the destination: ${why}`);
}
