import { hasCode, shellWord, utf8Bytes } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import type { SecretPath } from '../input/secret-path.ts';
import { renderSection, renderTable, safeForTerminal } from '../output/table.ts';
import { mountFlag, secretArg, secretOf } from './kv-path.ts';

const NO_FIELDS = utf8Bytes('{}');
const permissionArgs = {
  '<source>': 'the secret that has the values, such as secret/shared/db',
  '<paths...>': 'the secrets that link to it, in the same mount',
};

/** Commands for fields that refer to other secrets. */
export const kvLinkCommands: CommandTable = {
  'kv link': {
    about: 'make fields refer to other secrets, as a new version',
    args: {
      ...secretArg,
      '<links...>':
        "field=shared/db#host, field='text ${shared/db#host}', or shared/db for all its fields; without the mount",
    },
    flags: mountFlag,
    run: link,
  },
  'kv unlink': {
    about: 'end links and remove their fields, as a new version',
    args: { ...secretArg, '<fields...>': 'linked fields; "*" for the link to a whole secret' },
    flags: { ...mountFlag, '--keep-values': 'store the present values as ordinary fields' },
    run: unlink,
  },
  'kv links': {
    about: 'show the links of a secret, and which secrets may link to it',
    args: secretArg,
    flags: mountFlag,
    operation: 'kv.getLinks',
    request: (cli, path) => secretOf(cli, path),
    print: (cli, response) => cli.print({ document: response, table: () => linksText(response) }),
  },
  'kv allow-link': {
    about: 'allow other secrets to link to this one, so that their readers get its values',
    args: permissionArgs,
    flags: {
      ...mountFlag,
      '--fields <names>': flag.list('only these fields, separated by commas; default: all', {
        needsItems: true,
      }),
    },
    run: allow,
  },
  'kv withdraw-link': {
    about: 'withdraw the permission to link to this secret, at once',
    args: permissionArgs,
    flags: mountFlag,
    run: withdraw,
  },
};

async function link(cli: Cli, path: string, ...args: string[]): Promise<void> {
  const secret = secretOf(cli, path);
  const links = Object.fromEntries(args.map(linkIn));
  if (Object.keys(links).length < args.length) throw usageError('A field is named twice');
  const request = { ...secret, data: NO_FIELDS, links };
  const response = await cli
    .call('kv.patch', request)
    .catch((error: unknown) => {
      if (!hasCode(error, 'kv.not-found')) throw error;
      return cli.call('kv.put', { ...request, cas: 0 });
    })
    .catch((error: unknown) => {
      throw withMountHint(error, secret, Object.values(links));
    });
  cli.printDone(`Linked, as version ${response.version?.version}`, response);
}

function linkIn(argument: string): readonly [field: string, declaration: string] {
  const at = argument.indexOf('=');
  if (at < 0 && argument !== '' && !argument.includes('#')) return ['*', argument];
  if (at > 0 && at < argument.length - 1) return [argument.slice(0, at), argument.slice(at + 1)];
  throw usageError(
    'A link is FIELD=PATH#FIELD, such as host=shared/db#host. Put single quotes around one with "${"',
  );
}

/** Explains the refusal of a source that was written with its mount, as paths are everywhere else. */
function withMountHint(error: unknown, { mount }: SecretPath, texts: readonly string[]): unknown {
  const hasMount = texts.some(
    (text) => text.startsWith(`${mount}/`) || text.includes(`\${${mount}/`),
  );
  if (!hasMount || !hasCode(error, 'kv.link-not-allowed')) return error;
  return usageError(`${error.message}. Links name their source without the mount "${mount}/"`, {
    cause: error,
  });
}

async function unlink(cli: Cli, path: string, ...fields: string[]): Promise<void> {
  const secret = secretOf(cli, path);
  const isKeeping = cli.options.has('keep-values');
  const assumed = { links: Object.fromEntries(fields.map((field) => [field, field])) };
  const present = await cli.call('kv.get', { ...secret, skipBrokenLinks: true }, assumed);
  for (const field of fields) {
    const isInherited = isKeeping && Object.hasOwn(present.links, '*');
    if (!Object.hasOwn(present.links, field) && !isInherited) {
      throw usageError(
        `The field ${JSON.stringify(field)} has no link of its own: see "strongroom kv links ${shellWord(path)}". For a field of a whole linked secret, add --keep-values`,
      );
    }
    if (isKeeping && Object.hasOwn(present.brokenLinks, field))
      throw usageError(`Cannot keep the value of ${JSON.stringify(field)}: its link is broken`);
  }
  const ended = Object.fromEntries(fields.map((field) => [field, '']));
  const cas = present.version?.version;
  const response = isKeeping
    ? await cli.call('kv.put', {
        ...secret,
        cas,
        data: present.data ?? NO_FIELDS,
        links: { ...present.links, ...ended },
      })
    : await cli.call('kv.patch', { ...secret, cas, data: NO_FIELDS, links: ended });
  cli.printDone(`Unlinked, as version ${response.version?.version}`, response);
}

async function allow(cli: Cli, source: string, ...paths: string[]): Promise<void> {
  const fields = cli.options.list('fields');
  const request = await permissionRequest(cli, source, paths);
  const response = await cli.call('kv.allowLink', { ...request, fields });
  const what = fields.length === 0 ? 'all fields' : fields.join(', ');
  const sentence = `Allowed: ${paths.join(', ')} may link to ${what} of ${source}`;
  cli.printDone(safeForTerminal(sentence), response);
}

async function withdraw(cli: Cli, source: string, ...paths: string[]): Promise<void> {
  const response = await cli.call('kv.withdrawLink', await permissionRequest(cli, source, paths));
  cli.warn(response);
  const { passedOver } = response;
  // After a mistyped path, the permission that was meant is still there.
  if (passedOver.length > 0) {
    const rest = passedOver.length < new Set(paths).size ? '; the others were withdrawn' : '';
    throw usageError(`There is no permission for ${passedOver.join(', ')}${rest}`);
  }
  cli.printDone('Withdrawn', response);
}

/** Finds the paths inside the source's mount. Only the vault knows where a mount's own path ends. */
async function permissionRequest(cli: Cli, source: string, paths: readonly string[]) {
  const whole = (typed: string) => {
    const { mount, path } = secretOf(cli, typed);
    return `${mount}/${path}`;
  };
  const secret = secretOf(cli, source);
  const found = await cli.call(
    'namespace.findMount',
    { path: whole(source) },
    { path: secret.mount },
  );
  const prefix = `${found.path.replace(/\/$/, '')}/`;
  const to = paths.map((typed) => {
    if (typed.endsWith('/')) throw usageError('Name each secret: a permission is not for a folder');
    if (whole(typed).startsWith(prefix)) return whole(typed).slice(prefix.length);
    throw usageError(`Links stay inside one mount: ${JSON.stringify(typed)} is not in "${prefix}"`);
  });
  return { ...secret, to };
}

function linksText({ links, permissions, permissionsHidden }: ResponseOf<'kv.getLinks'>): string {
  const section = (title: string, head: readonly string[], rows: readonly string[][]) =>
    rows.length === 0
      ? []
      : [
          renderSection(
            title,
            renderTable(
              head,
              rows.map((row) => row.map(safeForTerminal)),
            ),
          ),
        ];
  const parts = [
    ...section(
      'Links',
      ['Field', 'Refers to', 'State'],
      links.map(({ field, references, problem }) => [
        field,
        references.join(', '),
        problem === '' ? 'works' : `broken: ${problem}`,
      ]),
    ),
    ...section(
      'May link to it',
      ['Secret', 'Fields', 'In use', 'Allowed by'],
      permissions.map(({ to, fields, inUse, allowedBy }) => [
        to,
        fields.join(', ') || 'all',
        inUse ? 'yes' : 'no',
        allowedBy,
      ]),
    ),
    ...(permissionsHidden
      ? ['Other secrets may link to it. Listing them requires "read" on MOUNT/links/PATH.\n']
      : []),
  ];
  return parts.join('\n') || 'It has no links, and no secret may link to it.\n';
}
