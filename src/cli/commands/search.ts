import type { RequestOf, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { renderTable } from '../output/table.ts';

const FOUND_DEFAULT = 100;

export const searchCommand: CommandTable = {
  search: {
    about: 'find secrets by any part of their path or custom metadata',
    args: { '<word...>': 'all words must match, ignoring case' },
    flags: {
      '--fields': 'find by the name of a field instead, such as DB_PASSWORD',
      '--below <path>': 'only below this path, such as secret/team',
      '--after <path>': 'start after this one',
      '--limit <count>': flag.count(`maximum number of results (${FOUND_DEFAULT})`),
    },
    async run(cli, ...words: string[]) {
      const { options } = cli;
      const request = {
        text: words.join(' '),
        below: options.text('below') ?? '',
        after: options.text('after') ?? '',
        limit: options.number('limit') ?? 0,
      };
      if (options.flag('fields')) printFields(cli, await findFields(cli, request));
      else printFound(cli, await cli.call('search.find', request));
    },
  },
};

type FoundFields = ResponseOf<'search.findFields'>;

/** One request reads a limited number of secrets, so this continues until it has enough results or all were read. */
async function findFields(cli: Cli, request: RequestOf<'search.findFields'>): Promise<FoundFields> {
  const limit = request.limit || FOUND_DEFAULT;
  let all = await cli.call('search.findFields', { ...request, limit });
  while (all.next !== '' && all.found.length < limit) {
    const rest = { after: all.next, limit: limit - all.found.length };
    const page = await cli.call('search.findFields', { ...request, ...rest });
    const warnings = [...new Set([...all.warnings, ...page.warnings])];
    all = { ...page, found: [...all.found, ...page.found], warnings };
  }
  return all;
}

function printFields(cli: Cli, response: FoundFields): void {
  const { found, next } = response;
  cli.print({
    document: response,
    table: () =>
      found.length === 0
        ? 'No such field among the secrets that this token may list and read\n'
        : renderTable(
            ['Path', 'Fields'],
            found.map(({ path, fields }) => [path, fields.join(', ')]),
          ),
  });
  cli.warn(response);
  if (next !== '' && cli.format === 'table')
    cli.io.err('There may be more results: use --limit, or --after with the last path\n');
}

function printFound(cli: Cli, response: ResponseOf<'search.find'>): void {
  const { found } = response;
  cli.print({
    document: response,
    table: () =>
      found.length === 0
        ? 'Nothing found among the secrets that this token may list\n'
        : renderTable(
            ['Path', 'Found in'],
            found.map((hit) => [hit.path, hit.inMetadata ? 'metadata' : 'name']),
          ),
  });
  cli.warn(response);
  if (response.more && cli.format === 'table') {
    cli.io.err(
      'There are more results: add another word, or use --limit, or --after with the last path\n',
    );
  }
}
