/**
 * A failed `command > file` leaves an empty file. Most consumers take that for "not set": TLS then trusts the system's
 * CAs, and key shares are returned unencrypted. So a file that turns a protection on must have content.
 */
import { readFileSync } from 'node:fs';
import { invalidRequest } from '../errors/strongroom-error.ts';
import { savedLines } from '../text/saved-text.ts';

/** Says why a file's text has no content; undefined if it has some. Not for passwords, which may begin with "#". */
export function blankFault(text: string): string | undefined {
  if (text.trim() === '') return 'it is empty';
  if (text.includes('\0'))
    return 'it has zero bytes, as DER and UTF-16 without a byte order mark do';
  const isComment = (line: string) => /^\s*(?:#|$)/.test(line);
  return text.split(/[\r\n]/).every(isComment) ? 'it has only comments' : undefined;
}

/** Reads a file with trusted certificates. @throws Error if it is unreadable or has no content. */
export function readCaFile(path: string): string {
  const text = savedLines(readFileSync(path));
  const fault = blankFault(text);
  if (fault !== undefined) throw new Error(`${path} has no certificate, because ${fault}`);
  return text;
}

/** Refuses the option `ca` of a client if it was read from an empty file. @throws StrongroomError `request.invalid` */
export function refuseEmptyCa(ca: string | undefined): void {
  if (ca === '')
    throw invalidRequest(
      'The option "ca" is empty: set the CA of the vault, or omit it to trust the CAs of the system',
    );
}
