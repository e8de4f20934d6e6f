import { ANY_CODE, hex, rethrowUnless } from '../../../lib/index.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';

/**
 * Formats the member `namespaceIds`: the ids of a request's namespace and of those above it, without the root. A tenant
 * finds its records by its id, also those of namespaces inside it that have been deleted since.
 */
export class NamespaceIds {
  readonly #namespaces: Pick<NamespaceRegistry, 'find'>;
  readonly #members = new WeakMap<NamespaceRef, string>();

  constructor(namespaces: Pick<NamespaceRegistry, 'find'>) {
    this.#namespaces = namespaces;
  }

  of(namespace: NamespaceRef): string {
    if (namespace.path === '') return '';
    let member = this.#members.get(namespace);
    if (member === undefined) {
      const ids = this.#idsAlong(namespace.path);
      // The namespace may have been replaced during the request.
      const isSame = namespace.isAbsent === true || ids.at(-1) === hex(namespace.uuid);
      member = isSame ? memberOf(ids) : '';
      if (member !== '') this.#members.set(namespace, member);
    }
    return member;
  }

  /** For a namespace as an unauthenticated client has named it. */
  ofPath(path: string): string {
    return memberOf(this.#idsAlong(path));
  }

  /** The ids of the namespaces on a path, as far as they exist. */
  #idsAlong(path: string): readonly string[] {
    const ids: string[] = [];
    try {
      const segments = this.#namespaces.find(path).path.split('/');
      for (let depth = 1; depth <= segments.length; depth++) {
        const found = this.#namespaces.find(segments.slice(0, depth).join('/'));
        if (found.isAbsent === true || found.path === '') break;
        ids.push(hex(found.uuid));
      }
    } catch (error) {
      // A request is also recorded if its path is invalid, or the node is sealed.
      rethrowUnless(error, ANY_CODE);
    }
    return ids;
  }
}

function memberOf(ids: readonly string[]): string {
  return ids.length === 0 ? '' : `,"namespaceIds":${JSON.stringify(ids)}`;
}
