import { invalidRequest } from '../../../lib/index.ts';
import { IGNORED_PARAMETERS } from '../../../vault/index.ts';
import type { Login } from '../../account-rotation/index.ts';

/** Replaces the password in an address that is stored or shown. */
export const MASK = '*****';

/**
 * Whether an address has the user name or password itself, and not a placeholder. The mask is one too, because tools
 * write back what they have read.
 */
export function isLiteral(part: string, name: 'username' | 'password'): boolean {
  return part !== '' && part !== MASK && part.replace(/\s/g, '') !== `{{${name}}}`;
}

/** Decodes a part of a connection URL. @throws StrongroomError `request.invalid` */
export function decodeUrlPart(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidRequest('connection_url contains an unescaped "%": write it as %25');
  }
}

/** Reads "USER:PASSWORD" of an address, without the parts that are placeholders. */
export function loginOf(text: string): Partial<Login> {
  const [, username = '', password = ''] = /^([^:]*)(?::(.*))?$/s.exec(text) ?? [];
  return {
    ...(isLiteral(username, 'username') ? { username: decodeUrlPart(username) } : {}),
    ...(isLiteral(password, 'password') ? { password: decodeUrlPart(password) } : {}),
  };
}

/**
 * Uses the first server that works.
 * @param isForAll whether the other servers would fail in the same way, such as for a rejected login.
 */
export async function firstWorking<Host, T>(
  hosts: readonly Host[],
  isForAll: (error: unknown) => boolean,
  attempt: (host: Host) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  for (const host of hosts) {
    try {
      return await attempt(host);
    } catch (error) {
      if (isForAll(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}

/** Warns about the driver options in an address that the vault ignores. @param address without its password. */
export function ignoredParameters(
  address: string,
  ignored: ReadonlySet<string>,
): readonly string[] {
  const names = new Set(address.match(/(?<=^|[?&\s])\w+(?=\s*=)/g));
  const found = [...names].filter((name) => ignored.has(name) || ignored.has(name.toLowerCase()));
  return found.length === 0 ? [] : [`${IGNORED_PARAMETERS}: ${found.join(', ')}`];
}
