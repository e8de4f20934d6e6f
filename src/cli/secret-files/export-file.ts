import {
  collectFolder,
  envWarnings,
  type FileSecret,
  formatOfName,
  membersOf,
  namedSome,
  SecretFileError,
  secretFileText,
  type WriteFormat,
} from '../../formats/secret-files/index.ts';
import { hasCode, StrongroomError, shellWord, utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { destinationOf } from '../output/destination.ts';
import { safeForTerminal } from '../output/table.ts';
import { newDestination, writeNewSecret, writeTo } from '../output/write-file.ts';
import { StoredSecrets } from './stored-secrets.ts';

/** Writes a secret or a folder as a file. Nothing is written unless all of it can be. */
export async function exportFile(cli: Cli, typed: string): Promise<void> {
  const { io, options } = cli;
  const out = options.text('out') ?? '-';
  if (options.text('format') === 'table')
    throw usageError('An export has no format table: use env, shell, json or yaml');
  // Checked first, so that no secret is read in vain.
  const to = options.flag('force') ? destinationOf(out) : newDestination(out);
  const source = await StoredSecrets.open(cli, typed);
  const name = source.nameOf('');
  const format = formatOf(cli, formatOfName(out), source.isFolder);
  const secrets = await (source.isFolder ? readFolder(cli, source) : readOne(source)).catch(
    (error: unknown) => {
      throw explained(name, error);
    },
  );
  if (options.flag('show-policy')) return;
  const text = await fileText(cli, name, secrets, format);
  if (to.kind === 'standard-output') return io.out(text);
  // A replaced file does not pass on its permissions, because others may have been able to read it.
  if (to.kind === 'file' && options.flag('force'))
    await writeTo(io, { ...to, before: undefined }, [utf8Bytes(text)]);
  else await writeNewSecret(io, out, text);
  const what = source.isFolder ? `${secrets.length} of the secrets in ${name}` : name;
  io.out(`${safeForTerminal(`Exported ${what} to ${out}`)}\n`);
}

/** Prints the response of `kv get` as variables. */
export async function printVariables(
  cli: Cli,
  format: 'env' | 'shell',
  path: string,
  { data, version }: ResponseOf<'kv.get'>,
): Promise<void> {
  if (cli.options.has('field')) throw usageError(`Choose one of --field and --format ${format}`);
  const fields =
    data === undefined ? missing(path, version?.version ?? 0) : membersOf(utf8Text(data));
  cli.io.out(await fileText(cli, path, [{ path: '', fields }], format));
}

/** @throws StrongroomError `cli.cannot-export` */
async function fileText(
  cli: Cli,
  name: string,
  secrets: readonly FileSecret[],
  format: WriteFormat,
): Promise<string> {
  try {
    if (format !== 'env' && format !== 'shell') return secretFileText(secrets, format);
    const risky = await riskyNames(secrets);
    const safe = withoutFields(secrets, risky);
    const text = secretFileText(safe, format);
    if (format === 'env') cli.warn({ warnings: envWarnings(safe) });
    const names = [...risky].join(', ');
    if (risky.size > 0)
      cli.warn({
        warnings: [
          `these variables change how programs run, so only json and yaml have them. They were left out: ${names}`,
        ],
      });
    return text;
  } catch (error) {
    throw explained(name, error);
  }
}

function explained(name: string, cause: unknown): unknown {
  if (!(cause instanceof SecretFileError)) return cause;
  return new StrongroomError('cli.cannot-export', `Cannot export ${name}: ${cause.message}`, {
    cause,
  });
}

/** The flag decides, then the file's name, then STRONGROOM_FORMAT. */
function formatOf(
  { format, options }: Cli,
  named: WriteFormat | undefined,
  isFolder: boolean,
): WriteFormat {
  if (named !== undefined && !options.has('format')) return named;
  if (format !== 'table' && format !== 'csv') return format;
  return isFolder ? 'json' : 'env';
}

async function readOne(source: StoredSecrets): Promise<readonly FileSecret[]> {
  const { fields, version } = await source.read('');
  return [{ path: '', fields: fields ?? missing(source.nameOf(''), version) }];
}

/** @param version the deleted version; 0 if there is no secret. @throws StrongroomError always */
function missing(name: string, version: number): never {
  const details = { typedPath: name };
  if (version !== 0)
    throw new StrongroomError(
      'kv.version-deleted',
      `Cannot export ${name}: version ${version} is deleted`,
      { details },
    );
  const why = name.endsWith('/')
    ? 'it has no secrets'
    : `there is no secret at this path; a folder ends with "/", as in ${shellWord(`${name}/`)}`;
  throw new StrongroomError('kv.not-found', `Cannot export ${name}: ${why}`, { details });
}

async function readFolder(
  { io, options }: Cli,
  source: StoredSecrets,
): Promise<readonly FileSecret[]> {
  const { secrets, refused, deleted } = await collectFolder({
    list: (path, after) => source.list(path, after),
    read: async (path) => (await source.read(path)).fields,
    isRefusal: (error) => hasCode(error, 'auth.permission-denied', 'auth.approval-needed'),
  });
  if (refused.length > 0 && (!options.flag('skip-unreadable') || secrets.length === 0)) {
    const names = namedSome(refused.map((path) => source.nameOf(path)));
    throw new StrongroomError(
      'kv.export-incomplete',
      `Cannot export all of ${source.nameOf('')}: this token may not read ${names}`,
    );
  }
  for (const path of refused)
    io.err(
      `Warning: left out ${safeForTerminal(source.nameOf(path))}, which this token may not read\n`,
    );
  for (const path of deleted)
    io.err(`Note: left out ${safeForTerminal(source.nameOf(path))}, which is deleted\n`);
  return secrets.length > 0 ? secrets : missing(source.nameOf(''), 0);
}

/** Returns the fields with which a secret's writer could run code in the shell or program that loads the variables. */
async function riskyNames(secrets: readonly FileSecret[]): Promise<ReadonlySet<string>> {
  const { isRiskyName } = await import('../../delivery/run/index.ts');
  return new Set(
    secrets.flatMap(({ fields }) => fields.map(({ name }) => name)).filter(isRiskyName),
  );
}

function withoutFields(
  secrets: readonly FileSecret[],
  names: ReadonlySet<string>,
): readonly FileSecret[] {
  return secrets.map((secret) => ({
    ...secret,
    fields: secret.fields.filter(({ name }) => !names.has(name)),
  }));
}
