import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';

/** Has the leader decrypt everything, and yields the records for which that fails. */
export async function* damagedRecords(cli: Cli): AsyncGenerator<messages.DamagedRecord> {
  let from = '';
  do {
    const { records, next } = await cli.call('damage.find', { from }, { records: [], next: '' });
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
