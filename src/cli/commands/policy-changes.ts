import { lineDiff } from '../../formats/line-diff/index.ts';
import { hasCode, StrongroomError, shellWord } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { isYes } from '../input/is-yes.ts';
import { policyText } from '../input/policy-text.ts';
import { diffText, type PolicyPreview, previewText } from '../output/policy-preview.ts';
import { renderTable } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { adviseUndo } from '../requests/deleted-items.ts';

export async function writePolicy(cli: Cli, name: string, file: string): Promise<number> {
  const policy = await policyText(cli, file);
  return await change(cli, name, policy, cli.options.flag('confirm'), async (previewed) => {
    const cas = cli.options.number('cas') ?? previewed;
    const response = await cli.call('policy.put', {
      name,
      policy,
      ...(cas !== undefined && { cas }),
    });
    cli.printDone(`Policy "${name}" written`, response);
    cli.warn(response);
  });
}

export function deletePolicy(cli: Cli, name: string): Promise<number> {
  return change(cli, name, '', cli.options.flag('confirm'), async () => {
    const response = await cli.call('policy.delete', { name });
    cli.printDone(`Policy "${name}" removed, if it existed`, response);
    cli.warn(response);
    adviseUndo(cli, `sys/policies/acl/${name}`);
  });
}

/** Prints the version of a policy that `--version` names, or else the current one. */
export async function readPolicy(cli: Cli, name: string): Promise<void> {
  const wanted = cli.options.number('version');
  const found =
    wanted === undefined
      ? await cli.call('policy.get', { name })
      : withText((await cli.call('policy.history', { name })).versions, wanted);
  const text = found.policy;
  cli.print({ document: found, table: () => (text.endsWith('\n') ? text : `${text}\n`) });
}

/** Rolls back with an ordinary write, so that limits on parameters apply, and approvers see the text. */
export async function rollBack(cli: Cli, name: string): Promise<number> {
  const assumed = { versions: [1, 2].map((version) => ({ version, policy: '#' })) };
  const { versions } = await cli.call('policy.history', { name }, assumed);
  const previous = versions.slice(0, -1).findLast(({ deleted }) => !deleted);
  const wanted = cli.options.number('version') || previous?.version;
  if (wanted === undefined) throw noVersion('Cannot roll back: the policy has no previous version');
  const { policy } = withText(versions, wanted);
  const last = versions.at(-1);
  const cas = last?.deleted === false ? last.version : 0;
  return await change(cli, name, policy, !cli.options.flag('yes'), async () => {
    const response = await cli.call('policy.put', { name, policy, cas });
    const done = `Policy "${name}" rolled back to version ${wanted}, as version ${response.version}`;
    cli.printDone(done, response);
    cli.warn(response);
  });
}

/**
 * Shows the effects of a change to those who can see them, and saves it. Scripts make no request except the change.
 * @param policy "" for a deletion.
 * @param save gets the version on which the user's confirmation is based.
 */
async function change(
  cli: Cli,
  name: string,
  policy: string,
  isAsked: boolean,
  save: (previewed?: number) => Promise<void>,
): Promise<number> {
  const { io, options } = cli;
  if (options.flag('dry-run')) {
    const preview = await previewOf(cli, name, policy);
    cli.print({
      document: preview,
      table: () => `${previewText(preview, policy)}Nothing was changed\n`,
    });
    return exitStatus.ok;
  }
  if (!isAsked || options.flag('show-policy')) {
    if (io.isTerminal && cli.format === 'table' && !options.flag('show-policy'))
      await showIfAllowed(cli, name, policy);
    await save();
    return exitStatus.ok;
  }
  const preview = await previewOf(cli, name, policy);
  io.err(previewText(preview, policy));
  const answer = await io.ask(`${policy === '' ? 'Delete' : 'Save'}? (yes/no) `);
  if (!isYes(answer)) {
    const how = options.flag('confirm') ? 'leave out --confirm' : 'add --yes';
    io.err(`Nothing was changed${answer === undefined ? `: without a terminal, ${how}` : ''}\n`);
    return exitStatus.local;
  }
  await save(preview.version);
  return exitStatus.ok;
}

/** A preview that nobody has asked for must not prevent the change, which reports its own errors. */
async function showIfAllowed(cli: Cli, name: string, policy: string): Promise<void> {
  try {
    const preview = await previewOf(cli, name, policy, UNASKED_PAGES_MAX);
    // The text of a new policy would only repeat the file.
    cli.io.err(previewText(preview, preview.version === 0 ? '' : policy));
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    if (hasCode(error, 'auth.permission-denied'))
      cli.warn({
        warnings: [`No preview: it needs "read" on sys/policies/acl/${shellWord(name)}`],
      });
  }
}

/** Each page checks up to 1,000 people, groups, roles and tokens. */
const UNASKED_PAGES_MAX = 5;

async function previewOf(
  cli: Cli,
  name: string,
  policy: string,
  pagesMax = Number.POSITIVE_INFINITY,
): Promise<PolicyPreview> {
  const first = await cli.call('why.previewPolicy', { name, policy });
  const effects = [...first.effects];
  let { next } = first;
  for (let pages = 1; next !== '' && pages < pagesMax; pages++) {
    const page = await cli.call('why.previewPolicy', { name, policy, after: next });
    if (page.version !== first.version)
      throw new StrongroomError(
        'policy.check-and-set-mismatch',
        'Cannot preview the change: somebody has just changed the policy',
      );
    effects.push(...page.effects);
    ({ next } = page);
  }
  return { ...first, effects, next };
}

export function printHistory(cli: Cli, response: ResponseOf<'policy.history'>): void {
  const { versions } = response;
  const rowOf = ({ version, writtenAtMs, writtenBy, deleted }: messages.PolicyVersion) => [
    String(version),
    writtenAtMs === 0 ? 'unknown' : timeText(writtenAtMs),
    writtenBy || 'unknown',
    deleted ? 'deleted' : version === versions.at(-1)?.version ? 'current' : 'replaced',
  ];
  const changes = () =>
    versions.map((one, at) => {
      const before = versions[at - 1]?.policy ?? (one.version === 1 ? '' : undefined);
      return before === undefined
        ? ''
        : `\nVersion ${one.version}:\n${diffText(before, one.policy)}`;
    });
  cli.print({
    document: response,
    table: () =>
      renderTable(['Version', 'Written', 'By', 'State'], versions.map(rowOf)) +
      (cli.options.flag('diff') ? changes().join('') : ''),
  });
}

export async function diff(cli: Cli, name: string): Promise<void> {
  const { versions } = await cli.call('policy.history', { name });
  const to = cli.options.number('to') || (versions.at(-1)?.version ?? 0);
  const from = cli.options.number('from') ?? to - 1;
  const [before, after] = [
    from === 0 ? '' : numbered(versions, from).policy,
    numbered(versions, to).policy,
  ];
  cli.print({
    document: { from, to, lines: lineDiff(before, after) },
    table: () => `--- version ${from}\n+++ version ${to}\n${diffText(before, after)}`,
  });
}

function numbered(versions: readonly messages.PolicyVersion[], wanted: number) {
  const found = versions.find(({ version }) => version === wanted);
  if (found !== undefined) return found;
  const range = `${versions[0]?.version} to ${versions.at(-1)?.version}`;
  throw noVersion(`Cannot find version ${wanted} of the policy: the history has versions ${range}`);
}

function withText(versions: readonly messages.PolicyVersion[], wanted: number) {
  const found = numbered(versions, wanted);
  if (found.deleted)
    throw noVersion(`Version ${wanted} has no text: it is a deletion of the policy`);
  return found;
}

function noVersion(message: string): StrongroomError {
  return new StrongroomError('policy.version-not-found', message);
}
