import { setMaxListeners } from 'node:events';
import type { VaultHttp } from '../../client/vault-http/index.ts';
import {
  type Clock,
  invalidRequest,
  type Payload,
  RequestPace,
  waitingClock,
} from '../../lib/index.ts';
import { eachAtOnce } from './each-at-once.ts';
import { Findings, type Remark, type Tally } from './findings.ts';
import { isItemFailure } from './item-failure.ts';
import { fullPath, type Move, type TargetCalls } from './move.ts';
import { type Comparison, Digests, type Proof } from './proof.ts';
import { copySecrets } from './secrets/copy-secrets.ts';
import { verifySecrets } from './secrets/verify-secrets.ts';
import { allSettings } from './settings/all-settings.ts';
import { copyItems, type SettingsMove } from './settings/copy-items.ts';
import { NamesOfIds } from './settings/names-of-ids.ts';
import { Notes } from './settings/notes.ts';
import { differingFields, sameFields, textOfSettings } from './settings/same-settings.ts';
import type { ItemSet, SettingsItem } from './settings/settings-item.ts';
import { SourceVault } from './source-vault.ts';
import { SourceWindow } from './source-window.ts';
import { TargetVault } from './target-vault.ts';

/**
 * Bounds of the parallel requests to the source vault, per item in progress. A secret's versions are read in parallel.
 */
const REQUESTS_OF_ONE = { min: 0.25, max: 4 };

export interface ImportOptions {
  readonly step: 'plan' | 'copy' | 'verify';
  /** The vault to import from. */
  readonly source: VaultHttp;
  readonly sourceNamespace?: string;
  /** The HTTP API of the cluster to import into. */
  readonly target: VaultHttp;
  /** The namespace of the target cluster that receives the import. */
  readonly namespace?: string;
  /** Opens a gRPC connection to the target cluster, for many parallel calls. */
  connect(namespace: string): Promise<TargetCalls & AsyncDisposable>;
  /**
   * What to import: paths of engines and auth methods, or "identity", "sys/policies", "sys/quotas". Empty: everything.
   */
  readonly only?: readonly string[];
  /** Whether to replace imported items that were changed in the target since. */
  readonly overwrites?: boolean;
  /** Whether to delete imported items that the source has deleted, unless they were changed in the target. */
  readonly deletes?: boolean;
  /** Maximum rate of requests to the source. Undefined: as many as it can answer without delaying its other users. */
  readonly perSecondMax?: number | undefined;
  readonly atOnceMax: number;
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
  /** Called once for each kind of items, when its import begins. The counts of the tally are updated later. */
  onBegin?(tally: Tally): void;
}

export interface ImportOutcome {
  readonly tallies: readonly Tally[];
  readonly proofs: readonly Proof[];
  readonly remarks: readonly Remark[];
  /** The number of remarks that were dropped because of the limit. */
  readonly untold: number;
  /** How many items are missing or different. */
  readonly faults: number;
}

/**
 * Plans, copies or verifies an import. It can be repeated and interrupted at any time, because it skips items that are
 * already the same and keeps those that were changed here.
 *
 * @throws StrongroomError if one of the two vaults is unreachable, or a token has expired. Run it again to continue.
 */
export async function importVault(options: ImportOptions): Promise<ImportOutcome> {
  const { clock = waitingClock, signal } = options;
  // The signal's limit of listeners is lifted, because many parallel requests listen to it.
  if (signal !== undefined) setMaxListeners(0, signal);
  const findings = new Findings(options.onBegin?.bind(options));
  const { perSecondMax = Number.POSITIVE_INFINITY, atOnceMax } = options;
  const pace = {
    window: new SourceWindow(
      {
        min: Math.ceil(REQUESTS_OF_ONE.min * atOnceMax),
        max: REQUESTS_OF_ONE.max * atOnceMax,
      },
      clock,
    ),
    limit: new RequestPace({ perSecondMax, savedMs: 0 }, clock),
  };
  const source = new SourceVault(options.source, pace, signal, trimmed(options.sourceNamespace));
  const proofs: Proof[] = [];
  await requireTwo(source, new TargetVault(options.target, '', signal), options);
  await using base = await options.connect(trimmed(options.namespace));
  const notes = await Notes.open(base, options.step !== 'copy');
  const run = { options, findings, notes, digests: new Digests(), proofs, clock };
  await importNamespace(run, source, '');
  const { tallies, untold, faults } = findings;
  // A verification reports only faults, because the plan has already printed the advice.
  const remarks = findings.remarks.filter(
    ({ isFault }) => isFault === true || options.step !== 'verify',
  );
  return { tallies, proofs, remarks, untold, faults };
}

/** @throws StrongroomError `request.invalid` if source and target are the same vault. */
async function requireTwo(
  source: SourceVault,
  target: TargetVault,
  options: ImportOptions,
): Promise<void> {
  await source.requireToken();
  const [there, here] = [await source.clusterId(), await target.clusterId()];
  const isInItself = trimmed(options.sourceNamespace) === trimmed(options.namespace);
  if (there !== undefined && there === here && isInItself)
    throw invalidRequest(
      'Cannot import a vault into itself: both addresses belong to the same cluster',
    );
}

interface Run {
  readonly options: ImportOptions;
  readonly findings: Findings;
  readonly notes: Notes;
  readonly digests: Digests;
  readonly proofs: Proof[];
  readonly clock: Clock;
}

/**
 * Imports one namespace and those below it.
 * @param below its path on both sides, relative to where the import begins.
 */
async function importNamespace(
  run: Run,
  top: SourceVault,
  below: string,
  namesAbove?: NamesOfIds,
): Promise<void> {
  const { options, findings, notes, digests, proofs, clock } = run;
  const { step, signal } = options;
  const namespace = joined(trimmed(options.namespace), below);
  await using target = await options.connect(namespace);
  const move: Move & { readonly notes: Notes; readonly settings: TargetVault } = {
    source: top.in(joined(top.namespace, below)),
    settings: new TargetVault(options.target, namespace, signal),
    target,
    findings,
    notes,
    isPlan: step === 'plan',
    overwrites: options.overwrites ?? false,
    deletes: options.deletes ?? false,
    atOnceMax: options.atOnceMax,
    nowMs: () => clock.wallMs(),
  };
  const work = async (set: ItemSet) => {
    if (step === 'verify') proofs.push(await verifyItems(move, set, digests));
    else await copyItems(move, set);
  };
  const names = new NamesOfIds(move.source, move.settings, namesAbove);
  const sets = allSettings(move, (path) => isSelected(options.only ?? [], path), names);
  let next = await sets.next();
  for (; next.done !== true; next = await sets.next()) await work(next.value);
  for (const { at, isVersioned } of next.value) {
    const engine = { mount: at, isVersioned };
    if (step === 'verify') proofs.push(await verifySecrets(move, engine, digests));
    else await copySecrets(move, engine);
  }
  const inside: string[] = [];
  for await (const { name } of move.source.namesIfAny('sys/namespaces'))
    inside.push(name.replace(/\/$/, ''));
  if (inside.length === 0) return;
  await work({
    name: 'sys/namespaces/*',
    items: () => inside.map((name) => namespaceItem(move, name)),
  });
  for (const name of inside) await importNamespace(run, top, joined(below, name), names);
}

function namespaceItem(
  { source, settings }: { readonly source: SourceVault; readonly settings: TargetVault },
  name: string,
): SettingsItem {
  const path = `sys/namespaces/${name}`;
  const shaped = (data?: { readonly custom_metadata: Payload | null }) =>
    data && { custom_metadata: data.custom_metadata };
  return {
    path,
    readSource: async () => shaped(await source.read(path)),
    readTarget: async () => shaped(await settings.read(path)),
    write: async (metadata) => void (await settings.write(path, metadata)),
  };
}

/** Whether the path is selected, or is above or below a selected one. */
function isSelected(only: readonly string[], path: string): boolean {
  if (only.length === 0) return true;
  const begins = (one: string, other: string) => `${other}/`.startsWith(`${one}/`);
  return only.map(trimmed).some((selected) => begins(selected, path) || begins(path, selected));
}

function trimmed(path = ''): string {
  return path.replace(/^\/+|\/+$/g, '');
}

function joined(above: string, below: string): string {
  return [above, below].filter((one) => one !== '').join('/');
}

/** Compares the responses of both sides for each item. */
async function verifyItems(
  move: SettingsMove,
  set: ItemSet,
  digests: Digests,
): Promise<Comparison> {
  const proof = digests.proof(fullPath(move, set.name));
  await eachAtOnce(set.items(), move.atOnceMax, async (item) => {
    const why = await differenceOf(move, item, proof).catch((error: unknown) => {
      if (!isItemFailure(error)) throw error;
      proof.addUnknown();
      return error.message;
    });
    if (why !== undefined)
      move.findings.remark({ path: fullPath(move, item.path), why, isFault: true });
  });
  return proof;
}

async function differenceOf(
  move: SettingsMove,
  item: SettingsItem,
  proof: Comparison,
): Promise<string | undefined> {
  const source = await item.readSource();
  if (source === undefined) return undefined;
  const there = await move.notes.comparable(fullPath(move, item.path), source);
  const here = await item.readTarget();
  const inTarget = here && textOfSettings(sameFields(there, here));
  if (proof.add(item.path, textOfSettings(there), inTarget)) return undefined;
  if (here === undefined) return 'it is missing here';
  return `different: ${differingFields(there, here).join(', ')}`;
}
