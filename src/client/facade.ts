import type { Payload } from '../lib/index.ts';
import type { CallOperation } from '../lib/wire/index.ts';
import type { CallOptions } from './options.ts';

interface Client {
  readonly call: CallOperation<[options?: CallOptions]>;
}

export interface SecretRead {
  /** The secret's fields. Undefined if this version is deleted or destroyed. */
  readonly data: Payload | undefined;
  readonly version: number;
  readonly revision: number;
}

/**
 * Reads and writes secrets as objects. For everything else, use `call`. Paths are in the mount `secret`, unless `in` or
 * an option names another.
 */
export interface KvFacade {
  /** Returns the same functions for another mount: `kv.in('apps/kv').get('web/session')`. */
  in(mount: string): KvFacade;
  /** Writes a secret. @returns the new version, and warnings if there are any. */
  put(
    path: string,
    data: Payload,
    options?: CallOptions & { readonly mount?: string; readonly cas?: number },
  ): Promise<{
    readonly version: number;
    readonly revision: number;
    readonly warnings?: readonly string[];
  }>;
  get(
    path: string,
    options?: CallOptions & { readonly mount?: string; readonly version?: number },
  ): Promise<SecretRead>;
}

export function kvFacade(client: Client, home = 'secret'): KvFacade {
  return {
    in: (mount) => kvFacade(client, mount),
    async put(path, data, options = {}) {
      const { mount = home, cas, ...call } = options;
      const { version, revision, warnings } = await client.call(
        'kv.put',
        {
          mount,
          path,
          data: new TextEncoder().encode(JSON.stringify(data)),
          ...(cas === undefined ? {} : { cas }),
        },
        call,
      );
      return {
        version: version?.version ?? 0,
        revision,
        ...(warnings.length === 0 ? {} : { warnings }),
      };
    },
    async get(path, options = {}) {
      const { mount = home, version = 0, ...call } = options;
      const response = await client.call('kv.get', { mount, path, version }, call);
      return {
        data: response.data && (JSON.parse(new TextDecoder().decode(response.data)) as Payload),
        version: response.version?.version ?? 0,
        revision: response.revision,
      };
    },
  };
}
