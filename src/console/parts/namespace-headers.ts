import { namespaceNow } from './address.ts';

/** The header with the namespace of a request. */
export function namespaceHeaders(namespace = namespaceNow()): Readonly<Record<string, string>> {
  return namespace === '' ? {} : { 'x-strongroom-namespace': namespace };
}
