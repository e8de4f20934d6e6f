import { ownerOfKey, SEALED_SPACE, systemKey } from '../../barrier/index.ts';
import { hex, unreachable } from '../../lib/index.ts';
import type { KeyRange, StateLoss } from '../../store/index.ts';
import { locateInCopy } from '../backups/replaced/state-copy.ts';

/** The name of one of the cluster's own records; undefined for any other key. */
export function systemNameOf(key: Uint8Array): string | undefined {
  return key[0] === systemKey('')[0]
    ? Buffer.from(key.subarray(1))
        .toString('latin1')
        .replace(/[^ -~]/g, '')
    : undefined;
}

/** Sentences for the operator. */
export function describeLoss(loss: StateLoss): readonly string[] {
  switch (loss.kind) {
    case 'sums':
      return [
        'The record sums are lost, or an earlier release wrote none, so an old, missing or revived record would not show',
      ];
    case 'history':
      return [
        'The list of recent transactions is incomplete, so one of the last writes may have another outcome, or a folder that was just deleted may be back',
      ];
    case 'outcomes':
      return [
        `Writes from revision ${loss.first} on depend on a damaged record, so a refused one may be applied, or a confirmed one lost`,
      ];
    case 'entries':
      return [`The writes of revisions ${loss.first} to ${loss.last} are lost`];
    case 'records': {
      const places =
        loss.places.length === 0
          ? ['at an unknown place']
          : new Set(loss.places.map(describePlace));
      const sentences = Array.from(places, (place) => `Records may be missing ${place}`);
      if (loss.unproved > 0)
        sentences.push(
          `${loss.unproved} records are retained without proof that they are the newest`,
        );
      return sentences;
    }
    default:
      return unreachable(loss);
  }
}

function describePlace({ start, end }: KeyRange): string {
  const first = ownerText(start) ?? 'the first record';
  const last = ownerText(end) ?? 'the last record';
  return first === last ? `in ${first}` : `from ${first} to ${last}`;
}

/** Paths are encrypted, so only ids can be named without the keys. */
function ownerText(key: Uint8Array): string | undefined {
  const name = systemNameOf(key);
  if (name !== undefined) return `the cluster's record "${name}"`;
  if (locateInCopy(key) !== undefined) return 'a replaced state';
  if (key[0] !== SEALED_SPACE) return undefined;
  const { namespace, mount } = ownerOfKey(key);
  const owner = mount.every((byte) => byte === 0)
    ? 'the tokens, policies and settings'
    : `mount ${hex(mount)}`;
  return `${owner} of ${namespace.every((byte) => byte === 0) ? 'the root namespace' : `namespace ${hex(namespace)}`}`;
}
