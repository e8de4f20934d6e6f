import {
  changeKinds,
  type ImportPlan,
  inBatches,
  planImport,
  type StoredSecret,
  secretsIn,
} from '../../formats/secret-files/index.ts';
import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { isYes } from '../input/is-yes.ts';
import { fromFile, readImportedFile } from '../input/secret-file.ts';
import { safeForTerminal } from '../output/table.ts';
import { AwaitingApproval } from '../requests/approval-requests.ts';
import { StoredSecrets } from './stored-secrets.ts';

interface Planned extends ImportPlan {
  /** Relative to the folder. */
  readonly path: string;
  /** The whole path. */
  readonly name: string;
  readonly before: StoredSecret;
}

/** Imports a file into a secret or folder. All secrets are read and planned before the first one is written. */
export async function importFile(cli: Cli, typed: string, file: string): Promise<number> {
  const { io, options } = cli;
  if (options.flag('show-policy')) return rehearse(cli, typed);
  const content = await readImportedFile(cli, file);
  const target = await StoredSecrets.open(cli, typed);
  const cas = options.number('cas');
  if (cas !== undefined && (target.isFolder || !target.hasVersions))
    throw usageError('--cas is for one secret with versions');
  const how = { format: content.format, isReplacing: options.flag('replace') };
  const secrets = await fromFile(content.source, () => secretsIn(content, target.isFolder));
  const plans = await inBatches(secrets, async ({ path, fields }): Promise<Planned> => {
    const [name, before] = [target.nameOf(path), await target.read(path)];
    if (cas !== undefined && cas !== before.version) throw changedMeanwhile(name);
    const plan = await fromFile(`${content.source} for ${name}`, () =>
      planImport(before.fields, fields, how),
    );
    return { ...plan, path, name, before };
  });
  const pending = plans.filter(({ json }) => json !== undefined);
  const isForPeople = cli.format === 'table';
  if (isForPeople) io.out(plans.map(previewOf).join(''));
  const written = new Map<Planned, number>();
  const document = () => ({ secrets: plans.map((plan) => outcomeOf(plan, written.get(plan))) });
  const report = (sentence: string) => cli.printDone(sentence, document());
  if (pending.length === 0) report('Nothing changes, so no version was written.');
  else if (options.flag('dry-run')) report('Nothing was written, because of --dry-run.');
  else if (isForPeople && !(await isAgreed(cli, pending))) {
    report('Nothing was written.');
    return exitStatus.local;
  } else {
    try {
      await inBatches(pending, async (plan) => {
        const version = await write(target, plan);
        if (version !== undefined) written.set(plan, version);
      });
    } finally {
      const waiting = cli.approvals.submitted.length;
      if (waiting > 0 && !isForPeople) cli.approvals.document = document();
      else if (written.size > 0) report(writtenText(target, written, pending.length - waiting));
    }
  }
  return exitStatus.ok;
}

/** Makes the requests of an import for `--show-policy`, which reads no file. */
async function rehearse(cli: Cli, typed: string): Promise<number> {
  const target = await StoredSecrets.open(cli, typed);
  const path = target.isFolder ? '*' : '';
  return target.write(path, '{}', await target.read(path));
}

/** @returns the new version; undefined if the write waits for approval. */
async function write(
  target: StoredSecrets,
  { path, name, json = '{}', before }: Planned,
): Promise<number | undefined> {
  try {
    return await target.write(path, json, before);
  } catch (error) {
    if (error instanceof AwaitingApproval) return undefined;
    throw hasCode(error, 'kv.check-and-set-mismatch') ? changedMeanwhile(name) : error;
  }
}

function changedMeanwhile(name: string): StrongroomError {
  return new StrongroomError(
    'kv.changed-since-preview',
    `Cannot import into ${name}: it has changed since the preview`,
  );
}

/** Asks at a terminal before a value is replaced or removed. Scripts are not asked. */
async function isAgreed({ io, options }: Cli, pending: readonly Planned[]): Promise<boolean> {
  const losesValues = pending.some(
    ({ changes }) => changes.changed.length + changes.removed.length > 0,
  );
  if (!losesValues || options.flag('yes') || !io.isTerminal) return true;
  const answer = await io.ask('Import it? (yes/no) ');
  return answer === undefined || isYes(answer);
}

function previewOf({ name, before, changes }: Planned): string {
  const version = before.version === 0 ? '' : `version ${before.version}`;
  const state =
    before.fields !== undefined ? version : version === '' ? 'new' : `${version} is deleted`;
  const lines = changeKinds.flatMap((kind) =>
    changes[kind].map((field) => `  ${kind.padEnd(11)}${safeForTerminal(field)}\n`),
  );
  return `${safeForTerminal(name)}${state === '' ? '' : ` (${state})`}\n${lines.join('')}`;
}

function outcomeOf({ name, before, changes }: Planned, version: number | undefined) {
  return {
    path: name,
    ...changes,
    written: version !== undefined,
    version: version ?? before.version,
  };
}

function writtenText(
  target: StoredSecrets,
  written: ReadonlyMap<Planned, number>,
  pending: number,
): string {
  const [version = 0] = written.values();
  if (!target.isFolder) return version === 0 ? 'Written.' : `Written as version ${version}.`;
  if (written.size === pending)
    return `Written: ${pending} ${pending === 1 ? 'secret' : 'secrets'}.`;
  return `Written: only ${written.size} of ${pending} secrets. The same command imports the rest.`;
}
