import { execFileSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { startOutside } from '../../harness/outside.ts';
import { startKnot } from '../../harness/servers/knot.ts';
import { startPebble } from '../../harness/servers/pebble.ts';
import { commandLineOf } from '../in-process.ts';
import { type Facts, nodeFacts } from '../interfaces/index.ts';
import { fillingCommands, readingCommands } from './commands.ts';
import { enableDualControl } from './dual-control.ts';
import { storeHistories } from './histories.ts';
import { readKmipObjects, storeKmipObjects } from './kmip-objects.ts';
import { installPlugin, storeMarkedFeatures } from './marked-features.ts';
import { storeObjects } from './objects.ts';
import { RecordedNode } from './recorded-node.ts';
import { LAST_WRITE, type Recording } from './recording.ts';
import { fillingRequests, fillingRequestsWithServers, usingRequests } from './requests.ts';
import { recordStatuses, type Statuses } from './statuses.ts';
import { type Answer, command, type Exchange, hasSucceeded, nameOf, type Step } from './steps.ts';
import { inCommon } from './still-fits.ts';
import { storeDeletedItems, storeReplacedState } from './undoable.ts';
import { unguardedSettings } from './unguarded.ts';

export interface Recorded {
  readonly recording: Recording;
  readonly statuses: Statuses;
  /** An archive of the node's data directory, HSM token, audit log and backups. */
  readonly files: Uint8Array;
  /** The facts that only a running node shows. */
  readonly facts: Facts;
  /** Steps that should have stored something and failed, as they do if the release lacks a feature. */
  readonly refused: readonly string[];
}

/** The second reading is this much later, so that it shows which values depend on the time. */
const LATER_MS = 200_000;

/**
 * Fills a node of a release, kills it, and records how that release reads the files.
 *
 * @param root its built checkout.
 * @param offered what it offers.
 */
export async function record(root: string, offered: Facts): Promise<Recorded> {
  const hsm = 'configuration .hsms' in offered ? 'seal and engines' : 'seal';
  const options = { root, runOne: await commandLineOf(root), hsm } as const;
  // These servers stay until the end, because a node may contact them whenever it runs.
  await using outside = await startOutside();
  await using knot = await startKnot();
  await using pebble = await startPebble(knot.address);
  await using node = await RecordedNode.prepare(options);
  installPlugin(node);
  const shares = await node.found();

  const refused: string[] = [];
  const fill = async (...steps: readonly Step[]) => {
    const exchanges: Exchange[] = [];
    for (const step of steps) {
      if ('http' in step && !hasHttp(offered)) continue;
      const answer = await node.run(step);
      if (hasSucceeded(answer)) exchanges.push({ step, answer });
      else refused.push(`${nameOf(step)}: ${JSON.stringify(answer.out)}`);
    }
    return exchanges;
  };
  const filled = await fill(...fillingCommands, ...fillingRequests);
  // The restore comes first, because it would drop the objects that have a number of uses.
  const replaced = await storeReplacedState(node);
  const deleted = await storeDeletedItems(node);
  const reads = await storeObjects(new Map(outside.places), node.kept, fill);
  await fill(...fillingRequestsWithServers, ...(await unguardedSettings(node)));
  const histories = await storeHistories(node, outside.places.get('postgres') ?? '');
  const marked = await storeMarkedFeatures(node, shares, { options, knot, pebble });
  await storeKmipObjects(node);
  const kmip = await readKmipObjects(node);
  const guarded = await enableDualControl(node, shares);
  const backups = await backUp(node, offered);
  await node.process.stop('SIGKILL');

  const { folder: _, ...kept } = Object.fromEntries(node.kept);
  const names = ['data', 'softhsm', 'pin', 'plugins', 'audit.log', ...backups];
  // The reserve only occupies space for when the disk is full, and a node creates it again.
  const files = execFileSync('tar', ['-cC', node.folder, '--exclude=data/reserve', ...names], {
    maxBuffer: 2 ** 28,
  });
  const atMs = Date.now();
  const steps = [readingCommands, reads, histories, marked, guarded, usingRequests]
    .flat()
    .filter((step) => !('http' in step) || hasHttp(offered));
  const read = async (startMs: number) => {
    await using again = await RecordedNode.prepare({ ...options, files, kept, atMs: startMs });
    await again.start();
    await again.untilUnsealed();
    const answers: Answer[] = [];
    for (const step of steps) answers.push(await again.run(step));
    return { answers, facts: await nodeFacts(again, hasHttp(offered)) };
  };
  const [first, second] = [await read(atMs), await read(atMs + LATER_MS)];
  const exchanges = steps.flatMap((step, at) => {
    const answer = first.answers[at];
    if (answer === undefined || hasSucceeded(answer) === (step.isRefused === true)) return [];
    return { step, answer: inCommon(answer, second.answers[at]) as Answer };
  });
  const recording = {
    atMs,
    hsm,
    shares,
    kept,
    backups,
    filled,
    read: exchanges,
    kmip,
    hasDualControl: true,
    deleted,
    replaced,
  } as const;
  const statuses = await recordStatuses({ ...options, hsm: 'seal' }, filled, first.facts);
  return { recording, statuses, files, facts: first.facts, refused };
}

const hasHttp = (offered: Facts) => 'command vault status' in offered;

/**
 * Leaves data in every form in which a node stores it: in tables, only in the log, and in each kind of backup.
 * @returns the backups in the node's folder.
 */
async function backUp(node: RecordedNode, offered: Facts): Promise<readonly string[]> {
  const has = (pattern: string) => globSync(pattern, { cwd: node.folder }).length > 0;
  const write = (path: string, value: string) => node.must(command(`kv put ${path} a=${value}`));
  // While the log has its beginning, a release that cannot read the state could rebuild it unnoticed.
  while (has('data/log/segment-0000000001.log')) await write('secret/padding', 'x'.repeat(16_000));
  const isScheduled = 'configuration .backups' in offered;
  await node.process.stop();
  const backups = { to: join(node.folder, 'backups'), incremental: true };
  if (isScheduled) node.process.configure({ ...node.process.config, backups });
  // A start sorts what was written before into tables.
  await node.start();
  await node.untilUnsealed();
  if (isScheduled) await eventually(async () => has('backups/**/*.proved'), 'a backup is proven');
  await node.must(command('operator snapshot save {folder}/backup.snap'));
  await node.must(command(`kv put ${LAST_WRITE} a=last`));
  return ['backup.snap', ...(isScheduled ? ['backups'] : [])];
}
