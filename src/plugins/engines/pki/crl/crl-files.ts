import { toPem } from '../../../../formats/x509/index.ts';
import { RecentCache } from '../../../../lib/index.ts';
import type { ReadIn } from '../mount-records.ts';
import { crlConfig } from './crl-config.ts';
import { readCrlState, readPart, type SignedList } from './crl-state.ts';

const FILES_MAX = 16;

/**
 * Assembles revocation lists as files. The latest ones are cached, because they may be long and many clients download
 * them.
 */
export class CrlFiles {
  /** The cached files, by the last bytes of each list, which contain its signature. */
  readonly #files = new RecentCache<string, Buffer>({ sizeMax: FILES_MAX });
  readonly #texts = new RecentCache<string, Buffer>({ sizeMax: FILES_MAX });

  /** Returns a revocation list in DER; undefined before the first one is built. */
  async read(at: ReadIn, crlId: string, kind: 'complete' | 'delta'): Promise<Buffer | undefined> {
    const list = listOf(at, crlId, kind);
    if (list === undefined) return undefined;
    const known = this.#files.get(list.tail);
    if (known !== undefined) return known;
    const file = Buffer.concat([
      Buffer.from(list.head, 'base64'),
      ...(await entriesOf(at, crlId, list)),
      Buffer.from(list.tail, 'base64'),
    ]);
    this.#files.set(list.tail, file);
    return file;
  }

  /** Returns a revocation list in PEM. It is cached, because encoding 100,000 revocations takes some milliseconds. */
  async readPem(
    at: ReadIn,
    crlId: string,
    kind: 'complete' | 'delta',
  ): Promise<Buffer | undefined> {
    const file = await this.read(at, crlId, kind);
    const list = listOf(at, crlId, kind);
    if (file === undefined || list === undefined) return undefined;
    const known = this.#texts.get(list.tail);
    if (known !== undefined) return known;
    const text = Buffer.from(toPem(file, 'X509 CRL'), 'latin1');
    this.#texts.set(list.tail, text);
    return text;
  }
}

/** Finds a stored list. Without a delta list, the complete one serves as both, because clients request both. */
function listOf(at: ReadIn, crlId: string, kind: 'complete' | 'delta'): SignedList | undefined {
  const { complete, delta } = readCrlState(at, crlId);
  return kind === 'complete' || !crlConfig.current(at).enableDelta ? complete : (delta ?? complete);
}

/** How many parts of a revocation list are read before other work gets a turn on the event loop. */
const PARTS_AT_ONCE = 8;

/** Reads a range of a revocation list's entries from their parts, and yields to other work in between. */
export async function entriesOf(
  at: ReadIn,
  crlId: string,
  { series, from, to }: Pick<SignedList, 'series' | 'from' | 'to'>,
): Promise<readonly Uint8Array[]> {
  const found: Uint8Array[] = [];
  for (let [part, begin] = [0, 0]; begin < to; part++) {
    const bytes = readPart(at, crlId, series, part);
    if (bytes.length === 0) break;
    const end = begin + bytes.length;
    if (end > from)
      found.push(bytes.subarray(Math.max(0, from - begin), Math.min(to, end) - begin));
    begin = end;
    if (part % PARTS_AT_ONCE === PARTS_AT_ONCE - 1)
      await new Promise<void>((resolve) => setImmediate(resolve));
  }
  return found;
}
