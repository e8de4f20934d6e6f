import { hex } from '../../../lib/index.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';

/** Returns a namespace's id in the API. */
export function namespaceId({ path, uuid }: NamespaceRef): string {
  return path === '' ? 'root' : hex(uuid);
}
