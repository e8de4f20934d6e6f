/**
 * Accounts for every record in which two states differ. It walks the store's keys instead of the declarations, so it
 * also counts records that nothing declares.
 */
import { SEALED_SPACE, sealedRange } from '../../barrier/index.ts';
import { equalBytes, hex, invariant, rethrowUnless } from '../../lib/index.ts';
import type { Item } from '../plugin/records/in-restore.ts';
import { describeChange } from '../plugin/records/restore-rules.ts';
import { type SealedDifference, sealedDifferences } from '../storage/sealed-differences.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { ComparedRecords } from './compared-records.ts';
import { itemAt } from './declared-kinds.ts';
import { type CompareOptions, type Difference, pathIn, revocation } from './difference.ts';
import type { GoingBack } from './going-back.ts';
import { type LosesRestriction, lostRestrictions } from './lost-restrictions.ts';
import { MountComparison } from './mount-comparison.ts';
import type { RestoreReport } from './restore-report.ts';
import { type StateMount, stateMounts } from './state-mounts.ts';

const SEALED = { start: Uint8Array.of(SEALED_SPACE), end: Uint8Array.of(SEALED_SPACE + 1) };
const KIND_AT = 33;
const EVENTS = ['created', 'changed', 'deleted'] as const;
const ROWS = {
  secret: 'secrets',
  setting: 'settings',
  credential: 'credentials',
  listed: 'keys, passwords, leases and revocations',
  other: 'versions, indexes, histories and other records',
} as const;

type Event = (typeof EVENTS)[number];
type States<Each> = Readonly<Record<'source' | 'target', Each>>;

interface Accounting {
  readonly goingBack: GoingBack;
  readonly views: States<SoundView>;
  readonly options: CompareOptions;
  /** The state that is served. The caller's policies are for its paths. */
  readonly present: 'source' | 'target';
  /** Absent if nothing is carried, because all restrictions then go back. */
  readonly losesRestriction: LosesRestriction | undefined;
}

interface Accounted {
  readonly row: keyof typeof ROWS;
  readonly event: Event;
  readonly finding?: Parameters<RestoreReport['add']>[0];
}

/** Names or counts what goes back if the target replaces the source. Call it after carrying. */
export async function reportRemainder(
  goingBack: GoingBack,
  report: RestoreReport,
  views: States<SoundView>,
  options: CompareOptions,
): Promise<void> {
  const { sources, targets, shared } = await mountsOfBoth(views);
  const carriesForward = options.deletesNamespaces === true;
  const losesRestriction = carriesForward ? await lostRestrictions(views, shared) : undefined;
  const accounting = { goingBack, views, options, losesRestriction, present: 'source' } as const;
  const counts = new Map<string, number>();
  let total = 0;
  for await (const sealed of differingIn(views, SEALED)) {
    const prefix = hex(sealed.key.subarray(0, KIND_AT));
    const mounts = { source: sources.get(prefix), target: targets.get(prefix) };
    const one = await account(accounting, mounts, sealed);
    if (one === undefined) continue;
    total++;
    counts.set(one.row + one.event, (counts.get(one.row + one.event) ?? 0) + 1);
    if (one.finding) report.add(one.finding);
  }
  let shown = 0;
  for (const [row, noun] of Object.entries(ROWS)) {
    const numbers = EVENTS.map((event) => counts.get(row + event) ?? 0);
    const parts = EVENTS.flatMap((event, at) => (numbers[at] ? `${numbers[at]} ${event}` : []));
    for (const number of numbers) shown += number;
    const what = `${noun}: ${parts.join(', ')}`;
    if (parts.length > 0)
      report.add({ meaning: 'count', namespace: '', mount: '', path: '', what });
  }
  invariant(shown === total, 'the report counts each differing record once', { shown, total });
}

/** After carrying into the serving state: the source's grants that it still lacks, and that may also restrict. */
export async function* reopenedAccess(
  goingBack: GoingBack,
  views: States<SoundView>,
  options: CompareOptions,
): AsyncGenerator<Difference> {
  const { targets, shared } = await mountsOfBoth(views);
  const losesRestriction = await lostRestrictions(views, shared);
  const accounting = { goingBack, views, options, losesRestriction, present: 'target' } as const;
  const granting = shared.filter(({ mount, record }) => !record || mount.path.startsWith('auth/'));
  for (const [at, source] of granting.entries()) {
    const range = rangeOf(source);
    const mounts = { source, target: targets.get(hex(range.start)) };
    for await (const sealed of differingIn(views, range)) {
      const { finding } = (await account(accounting, mounts, sealed)) ?? {};
      if (finding?.meaning !== 'reopened') continue;
      yield { ...revocation(finding.namespace, finding.path, finding.what), mount: finding.mount };
    }
    options.onMount?.(at + 1, granting.length);
  }
}

function differingIn({ source, target }: States<SoundView>, range: ReturnType<typeof rangeOf>) {
  invariant(
    source.sealed !== undefined && target.sealed !== undefined,
    'both are whole states',
    {},
  );
  return sealedDifferences(source.sealed.view, target.sealed.view, range);
}

/** Returns undefined if only the encryption differs, or if the record is counted under its key in the source. */
function account(
  accounting: Accounting,
  mounts: States<StateMount | undefined>,
  sealed: SealedDifference,
): Promise<Accounted | undefined> {
  return accountReadable(accounting, mounts, sealed).catch((error): Accounted => {
    rethrowUnless(error, ['barrier.tampered', 'barrier.no-namespace-key', 'seal.wrap-unavailable']);
    return { row: 'other', event: eventOf(sealed) };
  });
}

async function accountReadable(
  { goingBack, views, options, present, losesRestriction }: Accounting,
  mounts: States<StateMount | undefined>,
  sealed: SealedDifference,
): Promise<Accounted | undefined> {
  const { mount } = mounts.target ?? mounts.source ?? {};
  const kind =
    mount && goingBack.kindsOf(mount).find(({ number }) => number === sealed.key[KIND_AT]);
  // The entry of a mount or namespace names all that it contains.
  if (!mounts.source || !mounts.target)
    return { row: rowOf(kind?.items?.[0]), event: eventOf(sealed) };
  const location = (sealed.source ? views.source : views.target).sealed?.barrier.openLocation(
    sealed.key,
  );
  invariant(location !== undefined, 'the state has a barrier', {});
  const { path } = location;
  const values = {
    source: views.source.get(location, path),
    target: views.target.get(location, path),
  };
  if (
    values.source &&
    (!sealed.source || (values.target && equalBytes(values.source, values.target)))
  )
    return undefined;
  const event = eventOf(values);
  const value = values.source ?? values.target;
  if (kind === undefined || value === undefined) return { row: 'other', event };
  const source = { storage: views.source, mount: mounts.source.mount };
  const target = { storage: views.target, mount: mounts.target.mount };
  const records = new ComparedRecords(source, target, [kind], { ...options, isWhole: true });
  if (await new MountComparison(records).hasChange(kind, path, values.source))
    return { row: 'listed', event };
  const item = itemAt(kind, path);
  const name = item?.nameOf ? item.nameOf(path, value) : path;
  if (item === undefined || name === undefined) return { row: 'other', event };
  const { what, policyPath } = describeChange(item.label, name, event);
  const served = present === 'source' ? mounts.source : mounts.target;
  const at = { namespace: served.namespace.path, mount: served.mount.path };
  const row = rowOf(item);
  const mayReopen = row === 'setting' && (await losesRestriction?.(source, kind, values));
  const meaning = mayReopen ? 'reopened' : (item.sort ?? 'setting');
  return {
    row,
    event,
    finding: { ...at, meaning, what, event, path: pathIn(served.mount, policyPath) },
  };
}

function rowOf(item: Item | undefined): Accounted['row'] {
  return item === undefined ? 'other' : (item.sort ?? 'setting');
}

function eventOf({ source, target }: States<Uint8Array | undefined>): Event {
  if (source === undefined) return 'deleted';
  return target === undefined ? 'created' : 'changed';
}

async function mountsOfBoth({ source, target }: States<SoundView>) {
  const sources = await mountsByPrefix(source);
  const targets = await mountsByPrefix(target);
  const shared = [...sources].flatMap(([prefix, mount]) => (targets.has(prefix) ? [mount] : []));
  return { sources, targets, shared };
}

async function mountsByPrefix(view: SoundView): Promise<ReadonlyMap<string, StateMount>> {
  const found = new Map<string, StateMount>();
  for await (const one of stateMounts(view)) found.set(hex(rangeOf(one).start), one);
  return found;
}

function rangeOf({ namespace, mount }: StateMount) {
  return sealedRange(namespace.uuid, mount.uuid);
}
