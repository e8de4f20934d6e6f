import { invariant } from '../../lib/index.ts';
import { type MessageOf, message } from '../plugin/messages/message.ts';
import type { Obstacle } from './difference.ts';

/** The titles of a report's groups, the worst first: if the change is lost, and if it is carried forward. */
const TITLES = {
  revocation: ['Access that becomes valid or looser again', 'Revocations and restrictions'],
  excepted: ['Access that becomes valid or looser again because of --except'],
  reopened: ['Access that may reopen, because undone grants may also have restricted it'],
  key: ['Keys that are lost', 'Keys'],
  mirror: ['Passwords and leases that no longer match their servers', 'Passwords and leases'],
  unreadable: ['Records that cannot be compared'],
  password: ['Stored passwords that no longer work'],
  untried: ['Stored passwords that could not be tried'],
  credential: ['Credentials that are not restored, so their clients are locked out'],
  setting: ['Changes of settings that are undone'],
  secret: ['Changes of secrets that are undone'],
  count: ['All changes that are undone, in records'],
} as const;
const WARNINGS: Readonly<Record<string, string>> = {
  revocation: 'The restore undid this change, so repeat it',
  reopened: 'The restore undid a grant that may also have restricted access, so check it',
  key: 'The restore removed a key',
  mirror: 'The vault no longer matches a server',
  unreadable: 'The restore may have undone changes',
  password: 'A stored password no longer works',
  untried: 'A stored password could not be tried',
};
/** The most names in a group. People may have to repair each revocation and password, so these have more. */
const NAMED_MAX = { brief: 20, usual: 100, toRepair: 1_000 };

const item = message('ClusterRestoreItem', {
  namespace: { type: 'string', about: 'Its namespace; empty: the root' },
  path: { type: 'string', sensitive: true, about: 'Its path in policies' },
  what: { type: 'string', sensitive: true, about: 'The thing, its place, and what happened to it' },
});

const group = message('ClusterRestoreGroup', {
  meaning: {
    type: 'string',
    about:
      'revocation, key or mirror: a change since the snapshot; unreadable; password: its server refuses it; untried: a password that could not be tried; credential: it stays invalid; excepted: a revocation that the request lets go back; reopened: a grant that goes back, but may also have restricted access; setting or secret: it goes back; count: numbers of all records that go back',
  },
  isCarried: { type: 'bool', about: 'Whether these changes are carried forward' },
  title: { type: 'string', about: 'A heading for people' },
  total: { type: 'uint64', about: 'The number of items, including those that are not listed' },
  hidden: { type: 'uint64', about: 'How many of them the caller may not see' },
  items: { type: { list: { message: item } }, about: 'The items, up to a limit' },
});

export const reportGroups = {
  type: { list: { message: group } },
  about: 'The findings by meaning, the worst first',
} as const;

export const restoreReport = message('ClusterRestoreReport', {
  isDryRun: { type: 'bool', about: 'Whether nothing was changed' },
  groups: reportGroups,
  replacedState: { type: 'string', about: 'Id of the replaced state; empty: none was kept' },
  keptForMs: { type: 'uint64', about: 'How long the replaced state is kept' },
  whyNotKept: { type: 'string', about: 'Why it is not kept' },
  statesToCarry: {
    type: { list: 'string' },
    about: 'Ids of all replaced states whose losses were not carried forward',
  },
});

/** Whether the caller may know of the thing at a path in a namespace. */
export type Sight = (namespace: string, path: string) => boolean;

interface Finding {
  readonly meaning: keyof typeof TITLES;
  readonly namespace: string;
  readonly mount: string;
  /** Empty for a number, which every caller may see. */
  readonly path: string;
  readonly what: string;
  readonly renamedTo?: string | undefined;
  /** Findings with another event get their own share of the names. */
  readonly event?: string;
  /** The command that repairs it, in its namespace. */
  readonly repair?: string | undefined;
  readonly obstacle?: Obstacle;
}

interface Tally {
  total: number;
  hidden: number;
  /** The named items by mount and noun. The longest list gives way, so that a thousand certificates hide no person. */
  readonly named: Map<string, MessageOf<typeof item>[]>;
}

/** Collects the price of a restore, in bounded memory. */
export class RestoreReport {
  readonly #sight: Sight | undefined;
  readonly #isBrief: boolean;
  readonly #tallies = new Map<string, Tally>();

  /** @param sight undefined if no policy can be checked, so that nothing is named. */
  constructor(sight: Sight | undefined, length?: 'brief') {
    this.#sight = sight;
    this.#isBrief = length === 'brief';
  }

  add(finding: Finding, isCarried = false): void {
    const { meaning, namespace, mount, path, what, event = '' } = finding;
    const id = `${meaning} ${isCarried}`;
    const tally: Tally = this.#tallies.get(id) ?? { total: 0, hidden: 0, named: new Map() };
    this.#tallies.set(id, tally);
    tally.total++;
    if (path !== '' && this.#sight?.(namespace, path) !== true) {
      tally.hidden++;
      return;
    }
    const sort =
      finding.renamedTo === undefined ? `${mount} ${what.split(' ', 1).join('')} ${event}` : '';
    const items = tally.named.get(sort) ?? [];
    const repair = finding.repair ?? this.#advice(finding);
    items.push({ namespace, path, what: describe({ ...finding, repair }, isCarried) });
    tally.named.set(sort, items);
    if (tally.total - tally.hidden > this.#limit(meaning, isCarried)) shorten(tally.named, sort);
  }

  groups() {
    return [false, true].flatMap((isCarried) =>
      Object.entries(TITLES).flatMap(([meaning, [lost, carried]]) => {
        const tally = this.#tallies.get(`${meaning} ${isCarried}`);
        if (tally === undefined) return [];
        const items = [...tally.named]
          .sort(([a, few], [b, many]) => few.length - many.length || a.localeCompare(b))
          .flatMap(([, some]) => some.toSorted((a, b) => a.what.localeCompare(b.what)));
        invariant(
          items.length + tally.hidden <= tally.total,
          'a group counts all that it names',
          {},
        );
        const title = isCarried ? `${carried} that are carried forward` : lost;
        const hidden = this.#sight === undefined ? 0 : tally.hidden;
        return [{ meaning, isCarried, title, total: tally.total, hidden, items }];
      }),
    );
  }

  /** The losses as sentences. */
  warnings(): readonly string[] {
    return this.groups().flatMap(({ meaning, isCarried, title, total, hidden, items }) => {
      const warning = WARNINGS[meaning];
      if (isCarried || warning === undefined) return [];
      const lines = items.map(({ what }) => `${warning}: ${what}`);
      const unseen = hidden > 0 ? `, of which your policies hide ${hidden}` : '';
      if (total > items.length) lines.push(`${title}: ${total - items.length} more${unseen}`);
      return lines;
    });
  }

  #advice({ namespace, obstacle }: Finding): string | undefined {
    if (obstacle === undefined) return undefined;
    const { reason, paths } = obstacle;
    const named = paths.slice(0, NAMED_MAX.brief).filter((one) => this.#sight?.(namespace, one));
    const unnamed = paths.length - named.length;
    const list = [...named, ...(unnamed > 0 ? [`${unnamed} not named here`] : [])].join(', ');
    const step =
      reason === 'used'
        ? `delete the static roles or libraries that are in the way (${list || 'those that have used its accounts since the restore'})`
        : `configure the server that ${list || 'it'} belongs to`;
    return `${step}, and run carry-forward again`;
  }

  #limit(meaning: Finding['meaning'], isCarried: boolean): number {
    if (this.#isBrief) return NAMED_MAX.brief;
    const isToRepair =
      !isCarried && ['revocation', 'excepted', 'reopened', 'password', 'setting'].includes(meaning);
    return isToRepair ? NAMED_MAX.toRepair : NAMED_MAX.usual;
  }
}

function describe(finding: Finding, isCarried: boolean): string {
  const { what, namespace, mount, path, renamedTo, repair } = finding;
  const place = [
    ...(mount === '' || path === '' ? [] : [`at ${mount}`]),
    ...(namespace === '' ? [] : [`in namespace ${namespace}`]),
    ...(isCarried && renamedTo !== undefined ? [`as ${renamedTo}`] : []),
  ];
  const placed = place.length === 0 ? what : `${what} (${place.join(' ')})`;
  return repair === undefined ? placed : `${placed}. To repair it: ${repair}`;
}

function shorten(named: Tally['named'], latest: string): void {
  let longest = { sort: latest, items: named.get(latest) ?? [] };
  for (const [sort, items] of named)
    if (items.length > longest.items.length) longest = { sort, items };
  longest.items.pop();
  if (longest.items.length === 0) named.delete(longest.sort);
}
