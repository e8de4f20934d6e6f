import type { OperationFace } from '../../vault/index.ts';
import type { Mounted } from './route.ts';

/**
 * Some standards put bytes into the path in base 64, such as OCSP (RFC 6960 A.1). They may contain "/", even
 * two in a row or one at the end, which other paths can't have. So they are rewritten with the alphabet
 * without "/" (RFC 4648 5).
 */
export class Base64Paths {
  /** The text before the bytes, such as "/ocsp/", and the type of the engine that reads them. */
  readonly #starts: readonly { readonly start: string; readonly type: string }[];

  constructor(operations: Iterable<OperationFace>) {
    this.#starts = [...operations].flatMap(({ name, pathTemplate, request }) => {
      const [, start = '', field = ''] = /^\{mount\}(.+)\{(\w+)\}$/.exec(pathTemplate) ?? [];
      const [type = ''] = name.split('.');
      return request[field]?.type === 'bytes' ? [{ start, type }] : [];
    });
  }

  /** Rewrites the base 64 part of a request's target. @param mountedAt returns the engine at a path. */
  plain(target: string, mountedAt: (path: string) => Mounted | undefined): string {
    for (const { start, type } of this.#starts) {
      const at = target.indexOf(start);
      if (at < 0 || !target.startsWith(PREFIX)) continue;
      const bytes = target.slice(at + start.length);
      if (!BASE64.test(bytes) || mountedAt(target.slice(PREFIX.length, at))?.type !== type)
        continue;
      const written = bytes
        .replace(/%2f|\//gi, '_')
        .replace(/%2b|\+/gi, '-')
        .replace(/%3d|=/gi, '');
      return target.slice(0, at + start.length) + written;
    }
    return target;
  }
}

const PREFIX = '/v1/';
const BASE64 = /^(?:[\w+/=-]|%2[bf]|%3d)+$/i;
