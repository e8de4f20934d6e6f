/**
 * Accounts for every record in which two states differ. It walks the store's keys instead of the declarations, so it
 * also counts records that nothing declares.
 */
import { SEALED_SPACE, sealedRange } from '../../barrier/index.ts';
import { equalBytes, hex, invariant, rethrowUnless } from '../../lib/index.ts';
import type { Item, MountState } from '../plugin/records/in-restore.ts';
import { describeChange, namespaceOf } from '../plugin/records/restore-rules.ts';
import { type SealedDifference, sealedDifferences } from '../storage/sealed-differences.ts';
import type { SoundView } from '../storage/storage-view.ts';
import { itemAt } from './declared-kinds.ts';
import { type CompareOptions, pathIn } from './difference.ts';
import type { GoingBack } from './going-back.ts';
import { LostRestrictions } from './lost-restrictions.ts';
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
  readonly restrictionsIn: (state: MountState) => Promise<LostRestrictions>;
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
  const { source, target } = views;
  invariant(
    source.sealed !== undefined && target.sealed !== undefined,
    'both are whole states',
    {},
  );
  const sources = await mountsByPrefix(source);
  const targets = await mountsByPrefix(target);
  const counts = new Map<string, number>();
  let total = 0;
  // The store's keys begin with their namespace, so each is opened once.
  let opened: { readonly id: string; readonly lost: LostRestrictions } | undefined;
  const restrictionsIn = async (state: MountState) => {
    const id = hex(namespaceOf(state));
    if (opened?.id !== id) opened = { id, lost: await LostRestrictions.open(state, target) };
    return opened.lost;
  };
  for await (const sealed of sealedDifferences(source.sealed.view, target.sealed.view, SEALED)) {
    const prefix = hex(sealed.key.subarray(0, KIND_AT));
    const mounts = { source: sources.get(prefix), target: targets.get(prefix) };
    const one = await account({ goingBack, restrictionsIn }, views, mounts, sealed, options).catch(
      (error): Accounted => {
        rethrowUnless(error, [
          'barrier.tampered',
          'barrier.no-namespace-key',
          'seal.wrap-unavailable',
        ]);
        return { row: 'other', event: eventOf(sealed) };
      },
    );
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

/** Returns undefined if only the encryption differs, or if the record is counted under its key in the source. */
async function account(
  { goingBack, restrictionsIn }: Accounting,
  views: States<SoundView>,
  mounts: States<StateMount | undefined>,
  sealed: SealedDifference,
  options: CompareOptions,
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
  const comparison = new MountComparison(source, target, [kind], { ...options, isWhole: true });
  if (await comparison.hasChange(kind, path, values.source)) return { row: 'listed', event };
  const item = itemAt(kind, path);
  const name = item?.nameOf ? item.nameOf(path, value) : path;
  if (item === undefined || name === undefined) return { row: 'other', event };
  const { what, policyPath } = describeChange(item.label, name, event);
  // The caller's policies are for the present paths.
  const at = { namespace: mounts.source.namespace.path, mount: source.mount.path };
  const row = rowOf(item);
  const carriesForward = options.deletesNamespaces === true;
  const mayReopen =
    carriesForward &&
    row === 'setting' &&
    (await restrictionsIn(source)).isIn(source.mount, kind, values);
  const meaning = mayReopen ? 'reopened' : (item.sort ?? 'setting');
  return {
    row,
    event,
    finding: { ...at, meaning, what, event, path: pathIn(source.mount, policyPath) },
  };
}

function rowOf(item: Item | undefined): Accounted['row'] {
  return item === undefined ? 'other' : (item.sort ?? 'setting');
}

function eventOf({ source, target }: States<Uint8Array | undefined>): Event {
  if (source === undefined) return 'deleted';
  return target === undefined ? 'created' : 'changed';
}

async function mountsByPrefix(view: SoundView): Promise<ReadonlyMap<string, StateMount>> {
  const found = new Map<string, StateMount>();
  for await (const one of stateMounts(view))
    found.set(hex(sealedRange(one.namespace.uuid, one.mount.uuid).start), one);
  return found;
}
