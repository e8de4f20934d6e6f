import { isLoopback } from '../../src/lib/index.ts';
import { wrongFlag } from '../run-script.ts';
import type { Side } from './play.ts';

/**
 * The comparison writes and deletes data on the server, so a server on another machine needs an explicit
 * flag.
 * @throws StrongroomError `cli.usage`
 */
export function sideAt(url: string, token: string, isElsewhereToo: boolean): Side {
  if (!URL.canParse(url) || !/^https?:$/.test(new URL(url).protocol))
    throw wrongFlag(`${JSON.stringify(url)} is no address, such as http://127.0.0.1:8200`);
  const { origin, hostname } = new URL(url);
  if (!isLoopback(hostname) && !isElsewhereToo)
    throw wrongFlag(
      `${hostname} is another machine: the comparison writes and deletes there; add --elsewhere if you want that`,
    );
  return { address: origin, token };
}
