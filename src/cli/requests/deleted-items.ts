import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';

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

/** Shows a person at a terminal the command that looks for a way back from their deletion. */
export function adviseUndo(cli: Cli, path: string, at: Cli = cli): void {
  if (!cli.io.isTerminal || cli.options.flag('show-policy')) return;
  const flags = at === cli || cli.options.has('namespace') ? [] : ['--namespace', at.namespace];
  cli.io.err(`If this was a mistake, run: ${at.commandLine(...flags, 'undo', path)}\n`);
}
