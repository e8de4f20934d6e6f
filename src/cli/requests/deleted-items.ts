import { ANY_CODE, rethrowUnless } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { timeText } from '../output/times.ts';

/** An older item is left from an earlier deletion at the same path. */
const RECENT_MS = 60_000;

/** The deleted items of the namespace, the latest first. @param path "": all. */
export async function deletedItems(
  cli: Cli,
  path = '',
  settings = false,
): Promise<readonly messages.DeletedItem[]> {
  const items: messages.DeletedItem[] = [];
  let from = '';
  do {
    const page = await cli.call(
      'deleted.list',
      { path, from, ...(settings && { settings }) },
      { items: [], next: '' },
    );
    items.push(...page.items);
    from = page.next;
  } while (from !== '');
  return items.sort((a, b) => b.deletedAtMs - a.deletedAtMs);
}

/** Tells a person at a terminal how to undo the deletion that they have just made, if it waits. */
export async function adviseUndelete(cli: Cli, path: string, at: Cli = cli): Promise<void> {
  if (!cli.io.isTerminal || cli.options.flag('show-policy')) return;
  try {
    const [item, other] = await deletedItems(at, path);
    if (item === undefined || cli.io.nowMs() - item.deletedAtMs > RECENT_MS) return;
    const flags = at === cli || cli.options.has('namespace') ? [] : ['--namespace', at.namespace];
    const command = at.commandLine(...flags, 'deleted', 'undelete', other ? item.id : item.path);
    cli.io.err(`To undo this before ${timeText(item.purgeAtMs)}, run: ${command}\n`);
  } catch (error) {
    // The deletion has succeeded, whether or not the token may list deleted items.
    rethrowUnless(error, ANY_CODE);
  }
}
