import { hex, sha256 } from '../../../lib/index.ts';
import { MountRecords } from '../../../vault/index.ts';
import { refused } from './errors.ts';
import { type ReadIn, type WriteIn } from './mount-records.ts';
import { kinds } from './records.ts';

/** The record of a lost device. It never expires, because a manufacturer's certificate may be valid forever. */
interface LostDevice {
  readonly lostAtMs: number;
}

const lostDevices = new MountRecords<LostDevice>(kinds.lostDevice);

/** The path of a lost device's record: a hash, because its name can be too long and contain any character. */
const pathOf = (name: string) => [hex(sha256(name))];

/** Host names ignore letter case. Earlier releases stored a name only as it was typed. */
const spellingsOf = (name: string) => [...new Set([name, name.toLowerCase()])];

export function markLost(at: WriteIn, name: string, nowMs: number): void {
  lostDevices.write(at, pathOf(name.toLowerCase()), { lostAtMs: nowMs });
}

/**
 * Rejects the name of a lost device, unless the credential was issued after the loss, because the device still has what
 * it enrolled with.
 * @param issuedAtMs when the vault issued the credential to this device; 0 for all other credentials.
 * @throws StrongroomError `request.invalid`
 */
export function requireNotLost(at: ReadIn, names: readonly string[], issuedAtMs: number): void {
  for (const name of names.flatMap(spellingsOf)) {
    const lost = lostDevices.read(at, ...pathOf(name));
    if (lost !== undefined && issuedAtMs <= lost.lostAtMs)
      throw refused(
        `The device ${JSON.stringify(name)} was revoked as lost. If it was found, create a new code for it`,
      );
  }
}
