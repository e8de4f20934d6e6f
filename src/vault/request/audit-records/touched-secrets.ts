import type { GrantedCase, SecretAccess, SecretRef } from '../../plugin/operations/secret-guard.ts';
import type { AuditHasher } from './audit-hash.ts';

/** The most characters of `touched` in one record, which has to stay below the limit of a line. */
const CHARACTERS_MAX = 96 * 1024;

/** An item of `touched` in an audit record. */
export interface TouchedSecret {
  readonly access: SecretAccess;
  readonly engine: string;
  /** Only if it is not the namespace of the record. */
  readonly namespace?: string | undefined;
  readonly mount: string;
  /** The path with its mount. In a KV engine, the part below the mount is hashed. */
  readonly path: string;
  readonly granted?: GrantedCase | undefined;
}

/** The secrets that a request has touched. A handler that runs again adds none twice. */
export class TouchedSecrets {
  readonly #all = new Map<string, Omit<TouchedSecret, 'path'> & { readonly name: string }>();

  add({ namespace, mount, path }: SecretRef, access: SecretAccess, granted?: GrantedCase): void {
    this.#all.set([access, granted, namespace?.path, mount.path, path].join('\n'), {
      access,
      engine: mount.type,
      namespace: namespace?.path,
      mount: mount.path,
      name: path,
      granted,
    });
  }

  /** The JSON member `touched`, in as many parts as there must be records. */
  *members(hash: AuditHasher): Generator<string> {
    let items = '';
    for (const { name, ...touched } of this.#all.values()) {
      if (items.length > CHARACTERS_MAX) {
        yield `,"touched":[${items}]`;
        items = '';
      }
      const isHashed = name !== '' && (touched.engine === 'kv' || touched.engine === 'kv1');
      const path = `${touched.mount}/${isHashed ? hash(name) : name}`;
      items += (items === '' ? '' : ',') + JSON.stringify({ ...touched, path });
    }
    yield `,"touched":[${items}]`;
  }
}
