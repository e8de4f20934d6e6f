import { sealedRange } from '../../barrier/index.ts';
import {
  type KeyRule,
  type Meaning,
  type RecordAddress,
  rulesOf,
} from '../plugin/records/in-restore.ts';
import { fingerprintsOf } from '../plugin/records/restore-rules.ts';
import { mountedKind } from '../records/lease-record.ts';
import { comparePage } from '../storage/sealed-differences.ts';
import type { StorageView } from '../storage/storage.ts';
import type { ComparedRecords, Subject } from './compared-records.ts';
import type { DeclaredKind } from './declared-kinds.ts';
import type { Difference } from './difference.ts';
import { MountCarrier } from './mount-carrier.ts';
import { revivedKeys } from './removed-keys.ts';

/** Keys come first, because the others may refer to them. */
const CARRYING_ORDER = ['key', 'mirror', 'revocation'] as const;

type Pass = readonly [Meaning, readonly DeclaredKind[], isDue?: (subject: Subject) => boolean];

/** Compares the records of two mounts by their declarations, one at a time. */
export class MountComparison {
  readonly #records: ComparedRecords;
  readonly #carrier: MountCarrier;
  readonly #revivedKeys: RecordAddress[] = [];

  constructor(records: ComparedRecords) {
    this.#records = records;
    this.#carrier = new MountCarrier(records);
  }

  async *differences(): AsyncIterable<Difference> {
    const { meanings = CARRYING_ORDER, createMount, isWhole, onlyAdds } = this.#records.options;
    let exists = createMount === undefined;
    const kinds = await this.#kindsThatMayDiffer();
    const servers = kinds.filter((one) => (isWhole || onlyAdds) && this.#carrier.canMove(one));
    const others = kinds.filter((one) => !servers.includes(one));
    // Servers come first, so that a static role is only carried to its own. They are deleted after their leases have come.
    const passes: readonly Pass[] = [
      ['key', kinds],
      ['mirror', servers],
      ['revocation', servers, ({ value }) => value !== undefined],
      ['mirror', others],
      ['revocation', kinds, ({ kind, value }) => !value || others.includes(kind)],
    ];
    for (const [meaning, some, isDue] of passes.filter(([one]) => meanings.includes(one))) {
      // A mount that stays absent grants nothing.
      if (meaning === 'revocation' && !exists) continue;
      for (const kind of some.filter((one) => this.#records.hasRule(one, meaning)))
        for await (const subject of this.#records.subjects(meaning, kind)) {
          if (isDue?.(subject) === false) continue;
          const found = await this.#differenceOf(subject).catch((error: unknown) =>
            this.#records.skip(error),
          );
          if (found === undefined) continue;
          exists = true;
          yield found;
        }
      if (meaning === 'key' && this.#revivedKeys.length > 0) yield* this.#waitingKeys();
    }
    if (this.#records.unreadable === undefined) return;
    const policyPath = this.#records.source.mount.path === '' ? 'sys/damaged-records' : '';
    const found = this.#records.described('unreadable', {
      what: `records that ${this.#records.unreadable}, not compared`,
      policyPath,
    });
    yield { ...found, awaitsHsm: this.#records.awaitsHsm };
  }

  async *#waitingKeys(): AsyncIterable<Difference> {
    const rules = new Map<number, KeyRule>();
    for (const kind of this.#records.kinds) {
      const { key } = rulesOf(kind);
      if (key) rules.set(kind.number, key);
    }
    const c = {
      namespace: '',
      ...this.#records.options,
      source: this.#records.source,
      target: this.#records.target,
    };
    try {
      yield* revivedKeys({ ...c, rules }, this.#revivedKeys, (into) => this.#carrier.create(into));
    } catch (error) {
      this.#records.skip(error);
    }
  }

  /** Whether `differences` yields something for a record. @param value the record in the source. */
  async hasChange(
    kind: DeclaredKind,
    path: readonly string[],
    value: Uint8Array | undefined,
  ): Promise<boolean> {
    for (const meaning of CARRYING_ORDER.filter((one) => this.#records.hasRule(kind, one))) {
      const subject = { meaning, kind, path, value };
      if (!value && meaning === 'key') continue;
      if (!(await this.#records.compare(subject, this.#records.target.storage))) continue;
      if (!(await this.#records.isRevived(subject)) || (await this.#records.isNeeded(subject)))
        return true;
    }
    return false;
  }

  /** Most mounts are small, so one page of ciphertext shows that most of their kinds are unchanged. */
  async #kindsThatMayDiffer(): Promise<readonly DeclaredKind[]> {
    const source = this.#records.source.storage.sealed?.view;
    const target = this.#records.target.storage.sealed?.view;
    if (!this.#records.options.isWhole || !source || !target) return this.#records.kinds;
    const { namespace, mount } = this.#records.source.mount.area(0);
    const range = sealedRange(namespace, mount);
    const { found, next } = await comparePage(source, target, range);
    const differing = new Set(found.map(({ key }) => key[range.start.length]));
    const unseenFrom = next?.[range.start.length] ?? Number.POSITIVE_INFINITY;
    return this.#records.kinds.filter(
      ({ number }) => differing.has(number) || number >= unseenFrom,
    );
  }

  async #differenceOf(subject: Subject): Promise<Difference | undefined> {
    const { meaning, kind, path, value } = subject;
    const { keyName, only } = this.#records.options;
    if (only?.(kind.number, path) === false) return undefined;
    const { key } = rulesOf(kind);
    if (
      keyName !== undefined &&
      (value && key?.describe(this.#records.source, path, value).name) !== keyName
    )
      return undefined;
    const change = await this.#records.compare(subject, this.#records.target.storage);
    if (change === undefined) return undefined;
    const isRevived =
      kind.number !== mountedKind.deletedKey && (await this.#records.isRevived(subject));
    if (isRevived && meaning === 'key') this.#revivedKeys.push({ kind: kind.number, path });
    if (isRevived && !(await this.#records.isNeeded(subject))) return undefined;
    const found: Difference = {
      ...this.#records.described(meaning, change),
      ...(isRevived && { what: `${change.what} (newer leases or passwords need it)` }),
      ...(meaning === 'key' &&
        key &&
        value && {
          keyName: key.describe(this.#records.source, path, value).name,
          fingerprints: fingerprintsOf(key, path, value),
        }),
      carry: change.carry && ((into) => this.#carrier.carry(subject, into, found)),
      isBound: (into) => into.transact((storage) => this.#isBound(subject, storage)),
    };
    return found;
  }

  /** Whether a newer password has carried the record along, or the server of its own passwords was replaced. */
  async #isBound(subject: Subject, storage: StorageView): Promise<boolean> {
    if (!(await this.#records.compare(subject, storage))) return true;
    const server = this.#records.serverOf(subject, { ...this.#records.target, storage });
    return server !== this.#records.serverOf(subject, this.#records.target);
  }
}
