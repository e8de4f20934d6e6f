import type { messages, ResponseOf } from '../../../lib/wire/index.ts';

/** Has the leader decrypt everything, and yields the records for which that fails. */
export async function* damagedRecords(
  find: (request: { from: string }) => Promise<ResponseOf<'damage.find'>>,
): AsyncGenerator<messages.DamagedRecord> {
  let from = '';
  do {
    const { records, next } = await find({ from });
    yield* records;
    from = next;
  } while (from !== '');
}

/** Names a record for people, such as `user "ana" in auth/userpass/`. */
export function titleOf({ state, namespace, mount, kind, name }: messages.DamagedRecord): string {
  return [
    state === 'damaged' ? kind || 'a record' : 'all seal-wrapped records',
    name && `"${name}"`,
    mount && `in ${mount}/`,
    namespace && `of namespace ${namespace}`,
  ]
    .filter((part) => part !== '')
    .join(' ');
}
