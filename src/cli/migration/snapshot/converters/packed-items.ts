import { type ProtoFields } from '../../../../lib/index.ts';
import { type Item, whyUnreadable } from '../converter.ts';
import { entryFields } from '../reader/entry-fields.ts';
import type { OldStorage } from '../reader/old-storage.ts';
import { unpacked } from './snappy.ts';

export const ENTITIES = 'packer/buckets/';
export const GROUPS = 'packer/group/buckets/';

/**
 * Converts each entity or group. They are stored in 256 compressed buckets. One that is unreadable keeps all logins
 * out, because its people might be disabled or need a second factor.
 */
export function* eachPacked(
  storage: OldStorage,
  folder: string,
  what: string,
  convert: (message: ProtoFields) => Iterable<Item>,
): Generator<Item> {
  for (const entry of storage.entries(folder)) {
    try {
      const bucket = entryFields(unpacked(entry.bytes()));
      // An item has its id and an `Any`, whose second field is the message.
      for (const item of bucket.messages(2)) yield* convert(item.message(2).message(2));
    } catch (error) {
      const why = whyUnreadable(error);
      yield { kind: 'left', what, path: folder + entry.name, why, guardsLogins: true };
    }
  }
}

export const textsOf = (message: ProtoFields, number: number): readonly string[] =>
  message.list(number).map(String);
