import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { caText, SystemRandom, shellWord, systemClock } from '../../../lib/index.ts';
import {
  abandonCeremony,
  beginCeremony,
  type CeremonyDeps,
  type CeremonyEnvironment,
  CeremonyFolder,
  clusterEnvironment,
  endOf,
  type Founding,
  isOffline,
  offlineEnvironment,
  parseScript,
  resumeCeremony,
  type Script,
  type Table,
} from '../../../seal/ceremony/index.ts';
import { readHsmsConfig } from '../../../server/config/index.ts';
import type { Cli } from '../../cli.ts';
import { usageError } from '../../errors/usage.ts';
import { resolveTarget } from '../../requests/target.ts';
import { tableFromFile } from './answers-file.ts';
import { scriptFrom, transcriptIn } from './input-files.ts';
import { nodeActions } from './node-actions.ts';
import { engineTokens, tokensOfConfig } from './node-slots.ts';
import { folderForCeremony, folderForRehearsal, rehearsalOf } from './own-folder.ts';
import { rehearsalEnvironment } from './rehearsal-environment.ts';
import { terminalTable } from './terminal-table.ts';

/** Runs the same script on a temporary cluster and HSM. */
export async function rehearse(cli: Cli, which: string): Promise<void> {
  const { io } = cli;
  const { text, source } = scriptFrom(which);
  const script = parseScript(text, source);
  const applying = applyingStep(script);
  if (applying !== undefined) await clusterFileOf(applying);
  const named = cli.options.text('folder');
  const folder = named === undefined ? folderForRehearsal(script) : new CeremonyFolder(named);
  folder.clearRehearsal();
  await using environment = await rehearsalEnvironment(io, script);
  const deps = partsOf(cli, folder, environment, true);
  await withResumeHint(deps, () =>
    beginCeremony(deps, { script: text, source, rehearsal: true, rehearsed: undefined }),
  );
}

export async function run(cli: Cli, which: string): Promise<void> {
  const { text, source } = scriptFrom(which);
  const rehearsalFolder = cli.options.text('rehearsal');
  const rehearsed =
    rehearsalFolder === undefined ? rehearsalOf(text) : transcriptIn(rehearsalFolder);
  const named = cli.options.text('folder');
  const folder = named === undefined ? folderForCeremony() : new CeremonyFolder(named);
  await using environment = await realEnvironment(cli, parseScript(text, source));
  // A changed cluster file or a missing password must show before the keys are made.
  await environment.founding?.();
  const deps = partsOf(cli, folder, environment, false);
  await withResumeHint(deps, () =>
    beginCeremony(deps, { script: text, source, rehearsal: false, rehearsed }),
  );
}

export async function resume(cli: Cli, path: string): Promise<void> {
  const folder = new CeremonyFolder(path);
  if (folder.records().some((record) => record.rehearsal)) {
    throw usageError(
      'Cannot continue a rehearsal: its cluster was removed when it stopped; start a new one',
    );
  }
  const [first] = folder.records();
  const script =
    first?.kind === 'opened' ? parseScript(first.script, 'of this ceremony') : undefined;
  await using environment = await realEnvironment(cli, script);
  const deps = partsOf(cli, folder, environment, false);
  await withResumeHint(deps, () => resumeCeremony(deps));
}

/** It needs no HSM, because a missing one is a common reason. */
export async function abandon(cli: Cli, path: string, reason: string): Promise<void> {
  const { options } = cli;
  const folder = new CeremonyFolder(path);
  if (reason.trim() === '') throw usageError('Cannot abandon a ceremony without a reason');
  if (folder.records().some((record) => record.rehearsal))
    throw usageError('Cannot abandon a rehearsal: the next one replaces it');
  await using environment = environmentOfCluster(cli, { slots: [], hsms: [] }, '');
  const deps = partsOf(cli, folder, environment, false);
  await abandonCeremony(deps, { reason, isForced: options.flag('force') });
}

async function realEnvironment(
  cli: Cli,
  script: Script | undefined,
): Promise<CeremonyEnvironment & AsyncDisposable> {
  const { io, options } = cli;
  const config = options.text('config') ?? '';
  if (script !== undefined && isOffline(script)) {
    const hsms = await engineTokens(io, readHsmsConfig(config));
    return {
      ...offlineEnvironment(hsms, dirname(resolve(config))),
      async [Symbol.asyncDispose]() {},
    };
  }
  const environment = environmentOfCluster(cli, await tokensOfConfig(io, config), config);
  const step = script && applyingStep(script);
  if (step === undefined) return environment;
  let founding: Promise<Founding> | undefined;
  return { ...environment, founding: () => (founding ??= foundingOf(cli, step)) };
}

const applyingStep = ({ steps }: Script) =>
  steps.find(({ action }) => action === 'apply-cluster-file');

async function foundingOf({ io, options }: Cli, step: Script['steps'][number]): Promise<Founding> {
  const { prepareFounding } = await import('../../founding/founding.ts');
  const target = { ...resolveTarget(io, options), namespace: '' };
  return prepareFounding(io, await clusterFileOf(step), (token) =>
    io.connect({ ...target, token }),
  );
}

async function clusterFileOf({ file, sha256 }: Script['steps'][number]) {
  const { readClusterFile } = await import('../../founding/founding.ts');
  const found = readClusterFile(file);
  if (found.sha256 === sha256) return found;
  throw usageError(`Cannot use ${file}: it has changed since the script was made`, {
    next: 'put the agreed file back, or make the script again and rehearse it',
  });
}

function environmentOfCluster(
  { io, options }: Cli,
  tokens: Parameters<typeof clusterEnvironment>[0],
  config: string,
) {
  const target = resolveTarget(io, options);
  const open = (token: string | undefined, newCaPem = '') =>
    io.connect({
      ...target,
      ca: target.ca && `${caText(target.ca)}\n${newCaPem}`,
      token: token ?? target.token,
    });
  return clusterEnvironment(tokens, open, nodeActions(io, config, open));
}

function partsOf(
  cli: Cli,
  folder: CeremonyFolder,
  environment: CeremonyDeps['environment'],
  isRehearsal: boolean,
): CeremonyDeps {
  const table = tableOf(cli, folder, isRehearsal);
  return { folder, environment, table, clock: systemClock, random: new SystemRandom() };
}

function tableOf({ io, options }: Cli, folder: CeremonyFolder, isRehearsal: boolean): Table {
  const answers = options.text('answers');
  if (answers !== undefined) return tableFromFile(answers, (text) => io.err(text), io.signal);
  return terminalTable(io, folder.path, isRehearsal);
}

/** Runs a ceremony. If it fails after its first record, this prints how to continue. */
async function withResumeHint({ folder, table }: CeremonyDeps, hold: () => Promise<unknown>) {
  try {
    await hold();
  } catch (error) {
    if (hasRecords(folder)) printNextSteps(folder, table);
    throw error;
  }
}

/** Whether the transcript has any records, because a ceremony may end before it writes one. */
function hasRecords({ transcript }: CeremonyFolder): boolean {
  return (statSync(transcript, { throwIfNoEntry: false })?.size ?? 0) > 0;
}

function printNextSteps(folder: CeremonyFolder, table: Table): void {
  const records = folder.records();
  const path = shellWord(folder.path);
  const isRehearsal = records.some((record) => record.rehearsal);
  const way = isRehearsal
    ? 'start the rehearsal again'
    : endOf(records) === undefined
      ? `strongroom ceremony resume ${path} -c FILE`
      : 'hold another ceremony';
  table.report([
    ['Kept until here', folder.transcript],
    ['The witness writes down', folder.words()],
    ['To continue', way],
  ]);
  const last = records.at(-1);
  if (!isRehearsal && (last?.kind !== 'signed' || last.purpose !== 'closed'))
    table.report([['To give up', `strongroom ceremony abandon ${path} REASON`]]);
}
