import { Readable } from 'node:stream';
import { carryCommand, listInSteps } from '../../../api/doctor/queries/index.ts';
import { hasCode, StrongroomError } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import { carryInSteps } from '../../backups/carry-in-steps.ts';
import {
  isOnlyData,
  renderAftermath,
  renderDryRun,
  renderGroups,
} from '../../backups/restore-report.ts';
import { restoreSnapshot } from '../../backups/restore-snapshot.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { readShares } from '../../input/secret-text.ts';
import { Progress } from '../../output/progress.ts';
import { safeForTerminal } from '../../output/table.ts';
import { timeText } from '../../output/times.ts';

const NO_LEADER =
  'A restore needs a majority of the voters. If most are lost for good, run "strongroom operator recover" on a remaining node, which has newer data than a backup.';
const INTERRUPTED =
  'if the restore had begun, the cluster refuses all requests until it has finished. If "strongroom status" says so, repeat this command with the same token';
const idArg = { '<id>': 'the replaced state, from "operator snapshot replaced"' };
const exceptFlag = {
  '--except <path>': flag.list(
    'do not carry this forward, with its namespace in front; can be repeated',
  ),
};

export const restoreFlags = {
  '--dry-run': 'only list what would be lost, or become valid again',
  '--carry-forward': 'keep newer keys, passwords, leases and revocations (the default)',
  '--no-carry-forward': 'take the snapshot as it is: lose newer keys, and undo revocations',
  ...exceptFlag,
  '--yes': 'confirm that everything else written since then is lost',
  '--revive-tokens': 'also restore tokens that have expired or been revoked since then',
};

export const afterRestoreCommands: CommandTable = {
  'operator snapshot replaced': {
    about: 'list the states that restores have replaced, and what exists only there',
    run: listReplaced,
  },
  'operator snapshot carry-forward': {
    about: 'bring back the keys, passwords, leases and revocations of a replaced state',
    args: idArg,
    flags: exceptFlag,
    run: carryForward,
  },
  'operator snapshot take-back': {
    about: 'undo a restore: replace all data with the state that it replaced',
    args: idArg,
    flags: restoreFlags,
    run: (cli: Cli, id: string) => restore(cli, `state ${id}`, () => Readable.from([]), id),
  },
  'operator snapshot check-passwords': {
    about: 'try each password that an engine stores once at its server',
    run: checkPasswords,
  },
};

/** Restores a file, or the replaced state with the given id. @param open reads the file from its beginning. */
export async function restore(
  cli: Cli,
  name: string,
  open: () => AsyncIterable<Uint8Array>,
  replacedState = '',
): Promise<void> {
  const { io, options } = cli;
  const dryRun = options.flag('dry-run');
  if (!options.flag('yes') && !dryRun)
    throw usageError(
      'Cannot restore without --yes: secrets and other data written since the snapshot are lost. --dry-run lists what goes back, and what stays',
    );
  const client = await cli.client();
  const result: { warnings?: string[]; report?: messages.ClusterRestoreReport } = {};
  const how = {
    onWarning(warning: string) {
      result.warnings ??= [];
      if (result.warnings.includes(warning)) return;
      result.warnings.push(warning);
      cli.warn({ warnings: [warning] });
    },
    onReport(report: messages.ClusterRestoreReport) {
      result.report = report;
    },
    foreign: options.flag('foreign'),
    shares: await readShares(io, options.list('shares-from')),
    reviveTokens: options.flag('revive-tokens'),
    carryForward: options.has('carry-forward') ? options.flag('carry-forward') : undefined,
    except: options.list('except'),
    rehearsal: options.flag('rehearsal'),
    dryRun,
    replacedState,
  };
  const onWait = ({ message }: Error) =>
    io.err(`Waiting for a leader: ${safeForTerminal(message)}\n${NO_LEADER}\n`);
  using progress = new Progress(cli);
  const read = () => withProgress(open(), progress, dryRun ? 'comparing' : 'restoring');
  const revision = await (name === '-'
    ? client.restoreSnapshot(read(), io.signal, how)
    : restoreSnapshot(client, read, io.signal, { ...how, onWait })
  ).catch(dryRun ? explainOlderLeader : explainInterruption);
  const { report } = result;
  const document = { revision, ...result };
  if (report?.isDryRun === true) return cli.print({ document, table: () => renderDryRun(report) });
  // Scripts may take any text on stderr for a problem, so a restore that has found nothing stays silent for them.
  if (report && (io.isTerminal || !isOnlyData(report) || report.statesToCarry.length > 0))
    io.err(renderAftermath(report));
  cli.printDone(`Restored from ${name}`, document);
}

/** The leader responds only once, so the time is all that is known after the upload. */
function withProgress(chunks: AsyncIterable<Uint8Array>, progress: Progress, activity: string) {
  const sinceMs = performance.now();
  const waiting = () =>
    `The leader is ${activity}: ${Math.round((performance.now() - sinceMs) / 1000)} s so far`;
  progress.show(waiting);
  async function* counted() {
    let bytes = 0;
    progress.show(() => `Sending the snapshot: ${Math.round(bytes / 2 ** 20)} MiB so far`);
    for await (const chunk of chunks) {
      bytes += chunk.length;
      yield chunk;
    }
    progress.show(waiting);
  }
  return counted();
}

function explainInterruption(cause: unknown): never {
  const isLost = hasCode(cause, 'client.unreachable', 'raft.outcome-unknown', 'node.stopping');
  if (!isLost || cause.details['isSent'] === false) return explainOlderLeader(cause);
  const details = { ...cause.details, next: INTERRUPTED };
  throw new StrongroomError(cause.code, cause.message, { details, cause });
}

/** A leader of 0.4.0 rejects `--no-carry-forward`, and has no code of its own for a field that it does not know. */
function explainOlderLeader(cause: unknown): never {
  if (!hasCode(cause, 'request.invalid') || !cause.message.includes('unknown field')) throw cause;
  throw new StrongroomError(
    cause.code,
    'Cannot restore with these flags: the leader runs an earlier release. Nothing was changed; let an upgraded node lead',
    { cause },
  );
}

async function listReplaced(cli: Cli): Promise<void> {
  using progress = new Progress(cli);
  const response = await listInSteps(
    (step) => cli.makeKeys('cluster.replacedStates', step),
    progress,
  );
  const sections = response.states.map(({ id, replacedAtMs, groups, revived }) => {
    const undone = revived.map(
      (what) => `The restore undid this, which only you can repeat: ${safeForTerminal(what)}\n`,
    );
    const found =
      groups.length === 0
        ? `The cluster lacks none of its keys, passwords, leases and ${undone.length > 0 ? 'other ' : ''}revocations.`
        : `${renderGroups(groups)}To bring these back: ${carryCommand(id)}`;
    return `State ${id}, replaced at ${timeText(replacedAtMs)}\n${undone.join('')}${found}\n`;
  });
  cli.print({ document: response, table: () => sections.join('\n') || 'No replaced states\n' });
}

async function carryForward(cli: Cli, id: string): Promise<void> {
  const except = [...cli.options.list('except')];
  const response = await carryInSteps(cli, id, except).catch(explainOlderLeader);
  cli.warn(response);
  const { groups } = response;
  cli.print({
    document: response,
    table: () => renderGroups(groups) || 'Nothing to carry forward\n',
  });
  if (
    groups.some(
      ({ isCarried, meaning }) => !isCarried && !['excepted', 'reopened'].includes(meaning),
    )
  )
    throw new StrongroomError(
      'cluster.change-refused',
      "Cannot carry everything forward: repeat the remaining changes by hand. The leader's log may say why",
    );
}

async function checkPasswords(cli: Cli): Promise<void> {
  const groups: messages.ClusterRestoreGroup[] = [];
  let working = 0;
  let skip = 0;
  do {
    const page = await cli.makeKeys('cluster.checkPasswords', { skip });
    groups.push(...page.groups);
    working += page.working;
    skip = page.next;
  } while (skip > 0);
  const table = () => `${renderGroups(groups)}Stored passwords that work: ${working}\n`;
  cli.print({ document: { working, groups }, table });
}
