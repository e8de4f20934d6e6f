import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { renderTable, safeForTerminal } from '../output/table.ts';

type Compared = ResponseOf<'kv.diff'>;

/** Compares environments inside the vault. Their values never reach this machine. */
export const kvDiffCommand: CommandTable = {
  'kv diff': {
    about:
      'compare the fields of environments without showing values; exit status 3 if they differ',
    args: {
      '<paths...>':
        'secrets, or folders with a final "/"; a single folder, such as secret/shop/, stands for those in it',
    },
    flags: {
      '--all': 'also show the fields that are the same',
      '--names-only': 'only check that no field is missing',
    },
    run: diff,
  },
};

async function diff(cli: Cli, ...paths: string[]): Promise<number> {
  const { io, options } = cli;
  const namesOnly = options.flag('names-only');
  const compared = await cli.call('kv.diff', { paths, namesOnly }, { complete: true });
  cli.print({
    document: compared,
    table: () => tableOf(compared, options.flag('all')) + summaryOf(compared),
  });
  for (const [at, path] of compared.paths.entries()) {
    const broken = compared.secrets.filter(({ fields }) =>
      fields.some(({ cells }) => cells[at] === 'broken'),
    );
    const warnings = broken.map(
      ({ name }) =>
        `${path}${name} cannot be read, because a link is broken: see "strongroom kv links"`,
    );
    cli.warn({ warnings });
  }
  if (compared.complete) return compared.differs ? exitStatus.failedCheck : exitStatus.ok;
  for (const folder of compared.unlisted)
    io.err(`Not compared: you may not list ${safeForTerminal(folder)}\n`);
  io.err(
    'Error: The comparison is incomplete, because this token may not see everything. Add --show-policy to print the rules that it needs.\n',
  );
  return exitStatus.server;
}

function tableOf({ paths, secrets }: Compared, showsAll: boolean): string {
  const rows = secrets
    .flatMap(({ name, result, states, fields }) =>
      fields.length === 0
        ? [{ result, cells: [name, '', ...states] }]
        : fields.map((field) => ({
            result: field.result,
            cells: [
              name,
              field.name,
              ...field.cells.map((cell, at) => (states[at] === 'deleted' ? 'deleted' : cell)),
            ],
          })),
    )
    .filter(({ result }) => showsAll || (result !== 'same' && result !== 'present'));
  if (rows.length === 0) return '';
  // Single secrets have no name inside a folder.
  const first = paths[0]?.endsWith('/') === true ? 0 : 1;
  const table = renderTable(
    ['Secret', 'Field', ...columnTitles(paths), 'Result'].slice(first),
    rows.map(({ result, cells }) => [...cells, result].slice(first)),
  );
  return `${table}\n`;
}

/** Shortens paths to the parts in which they differ: "dev" for secret/shop/dev/app. */
function columnTitles(paths: readonly string[]): readonly string[] {
  let parts = paths.map((path) => path.replace(/\/$/, '').split('/'));
  const share = (at: number) =>
    parts.every((one) => one.length > 1 && one.at(at) === parts[0]?.at(at));
  while (parts.length > 0 && share(0)) parts = parts.map((one) => one.slice(1));
  while (parts.length > 0 && share(-1)) parts = parts.map((one) => one.slice(0, -1));
  return parts.map((one) => one.join('/'));
}

function summaryOf({ secrets }: Compared): string {
  const results = secrets.flatMap((secret) =>
    (secret.fields.length === 0 ? [secret] : secret.fields).map(({ result }) => result),
  );
  const counts = ['missing', 'different', 'unknown', 'own', 'same', 'present']
    .map((word) => [results.filter((result) => result === word).length, word] as const)
    .filter(([count]) => count > 0);
  return counts.length === 0 ? '' : `${counts.map((count) => count.join(' ')).join(', ')}\n`;
}
