/** Saves what is intact on a stopped node that has the last copy. `docs/guides/problems/salvage.md` has the operator's view. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Cancellation,
  isReadFault,
  programVersion,
  readAroundFaults,
  StrongroomError,
} from '../../lib/index.ts';
import { quietLogger } from '../../lib/telemetry/index.ts';
import {
  type LogIndex,
  type Membership,
  type NodeId,
  nodeDisk,
  type SalvagedLog,
  salvageLog,
} from '../../raft/index.ts';
import { LAYOUT_RECORD } from '../../seal/index.ts';
import {
  diskRefused,
  encodeTransaction,
  type SalvagedState,
  type Store,
  type Write,
} from '../../store/index.ts';
import { KEYRING_RECORD } from '../../vault/index.ts';
import { openSidecar, sidecarFolder } from '../cluster/consensus/sidecar.ts';
import { readContacts } from '../cluster/records/contacts.ts';
import { type Identity, readIdentity } from '../cluster/records/identity.ts';
import type { Member } from '../cluster/records/member.ts';
import { encodeMember, memberRecord, readMembers } from '../cluster/records/members.ts';
import {
  readSalvageMark,
  SALVAGE_RECORD,
  type SalvageMark,
} from '../cluster/records/salvage-mark.ts';
import { encodeJson, SystemRecords, systemWrites } from '../cluster/records/system-records.ts';
import type { NodeConfig } from '../config/index.ts';
import { holdDataDirectory } from '../machine/data-directory/hold.ts';
import { readRebuildNote } from '../machine/data-directory/rebuild-note.ts';
import {
  commitSalvage,
  finishSalvage,
  newStateFolder,
  originalsFolder,
  stateFolders,
  workFolder,
} from '../machine/data-directory/salvage-folders.ts';
import { ownerWithSpare, restoreIfMissing } from '../machine/data-directory/spare-files.ts';
import { describeLoss } from './describe-losses.ts';
import { salvageAroundRestore } from './salvage-around-restore.ts';
import { withholdRecords } from './withhold-records.ts';

/** So many of the longest keys fit into one transaction. */
const WRITES_AN_ENTRY = 256;
const NO_IDENTITY =
  'it has no identity.json and no spare of it, so it is not the data directory of a node';

export interface SalvageOptions {
  readonly acceptsRisks: boolean;
  /** The operator's word that no other member has a usable copy. */
  readonly isLastCopy: boolean;
  readonly signal: Cancellation;
}

interface Findings {
  /** What is wrong with the files, in sentences. */
  readonly damage: readonly string[];
  readonly savedRecords: number;
  readonly repairedRecords: number;
  /** The ids of the records that are stored as damaged. */
  readonly damagedRecords: readonly string[];
  /** The losses that may bring back access, in sentences. */
  readonly risks: readonly string[];
  readonly otherMembers: readonly string[];
  readonly hasKeys: boolean;
  /** Whether a restore has to be run again. */
  readonly isRestoreUnfinished: boolean;
}

export interface SalvageReport extends Findings {
  /** Whether a missing `identity.json` was restored from its spare, which needs no salvage. */
  readonly isIdentityRestored: boolean;
  /** Only `salvaged` has changed the state or the log. */
  readonly outcome: 'salvaged' | 'intact' | 'keys-lost' | 'has-other-members' | 'has-risks';
  /** The folder with the damaged files after a salvage. */
  readonly originals?: string;
}

/** @throws StrongroomError `store.in-use`, `store.disk-failed`, `config.invalid` */
export async function salvageNode(
  config: NodeConfig,
  options: SalvageOptions,
): Promise<SalvageReport> {
  const { dataDir } = config;
  await requireOwnNode(dataDir);
  const isIdentityRestored = (await readIdentity(dataDir)) === undefined;
  await using _lock = await holdDataDirectory(dataDir, {
    version: programVersion(),
    log: quietLogger,
  });
  const remove = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true });
  const scratch = join(workFolder(dataDir), 'scratch');
  try {
    await restoreIfMissing(dataDir, 'identity.json');
    const identity = await readIdentity(dataDir);
    if (identity === undefined) throw refused(dataDir, NO_IDENTITY);
    await finishSalvage(dataDir);
    await mkdir(scratch, { recursive: true, mode: 0o700 });
    const findings = await buildState(config, identity, scratch, options.signal);
    const outcome = outcomeOf(findings, options);
    if (outcome !== 'salvaged') return { outcome, ...findings, isIdentityRestored };
    const report = {
      outcome,
      ...findings,
      isIdentityRestored,
      originals: originalsFolder(dataDir),
    };
    await remove(scratch);
    options.signal.throwIfAborted();
    await commitSalvage(dataDir, `${JSON.stringify(report, undefined, 2)}\n`);
    return report;
  } catch (error) {
    const isOfDisk =
      error instanceof Error && ('syscall' in error || error.message.startsWith('IO error'));
    throw isOfDisk ? diskRefused(`salvage ${dataDir}`, error) : error;
  } finally {
    await remove(workFolder(dataDir));
  }
}

async function requireOwnNode(dataDir: string): Promise<void> {
  // This explains a directory that the user may not read.
  await readIdentity(dataDir);
  const uid = await ownerWithSpare(dataDir, 'identity.json');
  if (uid === undefined) throw refused(dataDir, NO_IDENTITY);
  if (uid !== 0 && process.getuid?.() === 0)
    throw refused(dataDir, `the node could not open files of root. Run this as user ${uid}`);
}

function refused(dataDir: string, because: string): StrongroomError {
  return new StrongroomError('config.invalid', `Cannot salvage ${dataDir}: ${because}`);
}

function outcomeOf(findings: Findings, options: SalvageOptions): SalvageReport['outcome'] {
  const { damage, damagedRecords, repairedRecords, risks } = findings;
  if (damage.length + damagedRecords.length + repairedRecords + risks.length === 0) return 'intact';
  if (findings.otherMembers.length > 0 && !options.isLastCopy) return 'has-other-members';
  // Such a node would decrypt nothing, and might let anybody initialise it.
  if (!findings.hasKeys) return 'keys-lost';
  return risks.length > 0 && !options.acceptsRisks ? 'has-risks' : 'salvaged';
}

async function buildState(
  config: NodeConfig,
  identity: Identity,
  scratch: string,
  signal: Cancellation,
): Promise<Findings> {
  const { dataDir } = config;
  const log = await readLog(config, identity);
  const contacts = (await readContacts(dataDir)) ?? identity.contacts;
  const state = await salvageAroundRestore({
    sources: stateFolders(dataDir),
    entries: log.entries,
    membership: membershipOf(contacts),
    target: newStateFolder(dataDir),
    scratch,
  });
  await using store = state.store;
  const records = new SystemRecords(store, () => Promise.reject(new Error('The node is stopped')));
  const earlier = readSalvageMark(records);
  const needsLog = identity.kind === 'voter' && earlier === undefined;
  const { writes, damaged, risks } = withholdRecords(state.doubtful, store);
  risks.push(...state.losses.flatMap(describeLoss), ...state.restore.risks);
  const end = state.isStopped ? (log.entries.at(-1)?.index ?? 0) : store.revision;
  if (needsLog ? mayLackEnd(log, end) : state.source?.isCut === true)
    risks.push(
      `The end of the ${needsLog ? 'log' : 'state'} is damaged, so writes after revision ${end} may be lost`,
    );
  const otherMembers = namesOfOthers(identity, store, [
    ...contacts,
    ...(await readMembers(records)),
  ]);
  const isAlone = otherMembers.length === 0;
  const mark: SalvageMark = earlier ?? {
    isAlone,
    forkRevision: forkRevisionOf(state, isAlone ? undefined : log),
  };
  const changes = new Map([[SALVAGE_RECORD, encodeJson(mark)]]);
  // Without its own record, a node would count as removed.
  const self = contacts.find(({ node }) => node === identity.node);
  if (self !== undefined && records.get(memberRecord(self.node)) === undefined)
    changes.set(memberRecord(self.node), encodeMember(self));
  await append(store, [...writes, ...state.restore.writes, ...systemWrites(changes)]);
  const verified = await store.verify(signal);
  const note = await readRebuildNote(dataDir).catch((error: unknown) => {
    if (!isReadFault(error)) throw error;
    return { phase: 'wanted', because: 'rebuild.json is unreadable' };
  });
  return {
    damage: [
      ...(note === undefined || note.phase === 'done' ? [] : [note.because]),
      ...(state.source?.damage ?? ['The state is missing']),
      ...(needsLog && log.isDamaged ? ['The Raft log is damaged'] : []),
    ],
    savedRecords: verified.records - damaged.length,
    repairedRecords: state.repaired,
    damagedRecords: damaged,
    risks,
    otherMembers,
    isRestoreUnfinished: state.restore.isUnfinished,
    hasKeys: [KEYRING_RECORD, LAYOUT_RECORD].every((name) => records.get(name) !== undefined),
  };
}

async function readLog(config: NodeConfig, { clusterId, node }: Identity): Promise<SalvagedLog> {
  const around =
    (folder: string) =>
    (name: string): Promise<Buffer> =>
      readAroundFaults(join(folder, name));
  const folder = join(config.dataDir, 'log');
  const disk = { ...(await nodeDisk(folder)), read: around(folder) };
  const sidecar = { ...(await openSidecar(config)), read: around(sidecarFolder(config)) };
  const owner = { clusterId, groupId: 0, node: node as NodeId };
  return await salvageLog(disk, sidecar, owner);
}

function mayLackEnd(log: SalvagedLog, revision: number): boolean {
  // A damaged log that ends before the state was cut, whatever older files are left.
  return log.isEndUnknown || log.reached > revision || (log.isDamaged && log.reached < revision);
}

function membershipOf(members: readonly Member[]): Membership {
  const nodes = (wanted: Member['kind']): NodeId[] =>
    members.filter(({ kind }) => kind === wanted).map(({ node }) => node as NodeId);
  return { voters: nodes('voter'), learners: nodes('learner'), removed: [] };
}

/** Any source may have lost a member, so all of them count. */
function namesOfOthers(
  identity: Identity,
  store: Store,
  members: readonly Member[],
): readonly string[] {
  const { voters, learners } = store.applied().membership;
  const names = new Map<number, string>(
    [...voters, ...learners].map((node) => [node, String(node)]),
  );
  for (const { node, name } of members) names.set(node, name);
  names.delete(identity.node);
  return [...names.values()];
}

/** @param log undefined for the only member, all of whose entries are committed. */
function forkRevisionOf(
  { store, source, losses }: SalvagedState,
  log: SalvagedLog | undefined,
): number {
  const committed = log === undefined ? store.revision : Math.max(log.commit, source?.index ?? 0);
  const gap = losses.find((loss) => loss.kind === 'entries');
  return Math.min(committed, gap === undefined ? store.revision : gap.first - 1);
}

async function append(store: Store, writes: readonly Write[]): Promise<void> {
  for (let at = 0; at < writes.length; at += WRITES_AN_ENTRY) {
    const { index, term, membership } = store.applied();
    const data = encodeTransaction({ reads: [], writes: writes.slice(at, at + WRITES_AN_ENTRY) });
    store.apply([{ index: (index + 1) as LogIndex, term, kind: 'command', data }], membership);
    await store.whenWritable?.();
  }
  await store.persist(store.applied().index);
  // A write-ahead file can lose its end unnoticed, which would leave doubtful records with valid sums and no mark.
  await store.prepareRestart();
}
