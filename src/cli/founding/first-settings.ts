import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { Founding } from '../../seal/ceremony/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import type { CliIo } from '../io.ts';
import { readCredential, variableOf } from '../settings-file/credentials.ts';
import { kindNamed, pathOf } from '../settings-file/kinds.ts';
import { makePlan, requireFeasible } from '../settings-file/plan.ts';
import { PlanWriter } from '../settings-file/plan-writer.ts';
import { checkWrite, type FileEntry, readEntries } from '../settings-file/read-entries.ts';
import { YamlSource } from '../settings-file/yaml-source.ts';

export interface FirstSettings {
  /** The cluster file. */
  readonly path: string;
  /** It is read once, because the file may change after its digest was checked. */
  readonly text: string;
  readonly settings: readonly FileEntry[];
}

/** The mounts of a new cluster that have settings. */
const FIRST_MOUNTS = new Map([['secret', 'kv']]);
const USER = kindNamed('userpass.putUser');

/** @throws StrongroomError `cli.invalid-file` */
export function readSettings(path: string, text: string): readonly FileEntry[] {
  const source = new YamlSource(path, text);
  const entries = [...readEntries(source, FIRST_MOUNTS).values()];
  for (const entry of entries) checkWrite(source, entry);
  return entries;
}

/**
 * Checks that every credential can be read. A person at the terminal types those whose variable is not set.
 * @returns the variables, with those that were typed.
 */
export async function askForCredentials(io: CliIo, file: FirstSettings): Promise<CliIo['env']> {
  const env = { ...io.env };
  const call = () => Promise.reject(usageError('a new cluster has no secrets to refer to'));
  for (const { key, line, credentials, addresses } of file.settings)
    for (const reference of Object.values({ ...credentials, ...addresses })) {
      const variable = variableOf(reference);
      if (variable !== undefined) env[variable] ||= await typedTwice(io, `${variable} for ${key}`);
      await readCredential({ io: { ...io, env }, call }, reference, file.path).catch(
        (cause: unknown) => {
          if (!(cause instanceof StrongroomError)) throw cause;
          throw usageError(`Cannot use ${file.path}, line ${line}: ${cause.message}`, { cause });
        },
      );
    }
  return env;
}

async function typedTwice(io: CliIo, what: string): Promise<string | undefined> {
  for (;;) {
    const typed = await io.askHidden(`${what}: `);
    if (!typed || typed === (await io.askHidden('Once more: '))) return typed;
    io.err('The two do not match.\n');
  }
}

/** @param open returns a command line with this token. */
export async function applySettings(
  open: (token: string) => Promise<Cli>,
  token: string,
  file: FirstSettings,
): ReturnType<Founding['applySettings']> {
  if (file.settings.length === 0) return { failures: [], administrator: '' };
  await using root = await open(token);
  const failures = await write(root, file);
  for (const user of file.settings.filter(({ kind }) => kind === USER))
    if (await isAdministrator(open, user, file.path))
      return { failures, administrator: pathOf(user) };
  return { failures, administrator: '' };
}

/** @returns the settings that were not applied, each with the reason. */
async function write(cli: Cli, { path, text }: FirstSettings): Promise<readonly string[]> {
  try {
    const plan = await makePlan(cli, path, { others: 'ignore', text });
    requireFeasible(plan);
    const writer = new PlanWriter(cli, plan);
    await writer.prepare();
    await writer.write();
    const open = [...writer.outcomes].filter(([, { result }]) => result !== 'done');
    return [
      ...plan.unchecked.map(({ path, reason }) => `${path}: ${reason}`),
      ...open.map(([{ key }, { result, reason }]) => `${key}: ${reason ?? result}`),
    ];
  } catch (error) {
    if (!hasCode(error, 'cli.invalid-file')) throw error;
    return [error.message];
  }
}

/** A user counts as an administrator if they can log in and edit one of their own policies, because that grants every right. */
async function isAdministrator(
  open: (token: string) => Promise<Cli>,
  { naming, credentials }: FileEntry,
  path: string,
): Promise<boolean> {
  const reference = credentials['password'];
  if (reference === undefined) return false;
  try {
    await using anybody = await open('');
    const { token, policies, identityPolicies } = await anybody.call('userpass.login', {
      mount: String(naming['mount']),
      user: String(naming['user']),
      password: await readCredential(anybody, reference, path),
    });
    await using user = await open(token);
    let mayWrite = false;
    for (const name of [...policies, ...identityPolicies])
      mayWrite ||= await mayWritePolicy(user, name);
    // A batch token cannot be revoked. Nobody has it, and it expires.
    await user.call('token.revokeSelf', {}).catch(unlessRefused);
    return mayWrite;
  } catch (error) {
    return unlessRefused(error);
  }
}

/** Sends a text that is no policy, because `token.capabilities` also lists rights that need an approval. */
function mayWritePolicy(user: Cli, name: string): Promise<boolean> {
  return user.call('policy.put', { name, policy: '{' }).then(
    () => true,
    (error: unknown) => hasCode(error, 'policy.invalid') || unlessRefused(error),
  );
}

function unlessRefused(error: unknown): false {
  if (error instanceof StrongroomError && error.traits.retry === 'never') return false;
  throw error;
}
