export const ABSENT = 'absent';

/** A request that may have taken effect, even twice, at any revision from `from` to `to`. */
interface Effect {
  from: number;
  to: number;
  /** Whether it has certainly taken effect at `to`. */
  isCertain: boolean;
}
type Change = Effect & { readonly value: string };
type Restore = Effect & { readonly snapshot: number };

export interface Tracked {
  readonly name: string;
  /** Whether it survives a restore as it is, and only if the snapshot has it, too. That holds for tokens. */
  readonly isRevocable: boolean;
}

/** Records the acknowledgement of a request, with its revision. */
export type Acknowledge = (revision: number) => void;

/** Knows which values each record may have at each revision, from the writes and restores that clients sent. */
export class Ledger {
  readonly #changes = new Map<string, Change[]>();
  readonly #restores: Restore[] = [];
  /** The requests since the cluster was last quiet. */
  #recent: Effect[] = [];
  #revision = 0;

  /** The newest revision that a client knows of. */
  get revision(): number {
    return this.#revision;
  }

  /** @param sentAt the ledger's revision when the request was sent. */
  write(name: string, value: string, sentAt = this.#revision): Acknowledge {
    const changes = this.#changes.get(name) ?? [];
    this.#changes.set(name, changes);
    return this.#add(changes, { value }, sentAt);
  }

  /** @param snapshot the revision at which it was taken. */
  restore(snapshot: number): Acknowledge {
    return this.#add(this.#restores, { snapshot }, this.#revision);
  }

  /**
   * Records that no earlier request takes effect after this revision.
   * @param lostAfter the revision after which a recovery may have lost acknowledged requests.
   */
  settle(revision: number, lostAfter = Number.POSITIVE_INFINITY): void {
    for (const effect of this.#recent) {
      if (effect.isCertain && effect.to <= lostAfter) continue;
      Object.assign(effect, {
        from: Math.min(effect.from, lostAfter),
        to: revision,
        isCertain: false,
      });
    }
    this.#recent = [];
    this.#revision = revision;
  }

  /** The values that a record may have at a revision. */
  possible(record: Tracked, revision: number): ReadonlySet<string> {
    const restores = this.#restores.filter(({ snapshot }) => snapshot < revision);
    const effects = [...restores, ...(this.#changes.get(record.name) ?? [])];
    const last = effects
      .filter(({ isCertain, to }) => isCertain && to <= revision)
      .sort((a, b) => a.to - b.to)
      .at(-1);
    const values = new Set(
      last === undefined
        ? [ABSENT]
        : this.#after(last, record, () => this.possible(record, last.to - 1)),
    );
    for (const effect of effects) {
      if (effect.from > revision || effect.to <= (last?.to ?? 0)) continue;
      for (const value of this.#after(effect, record, () => values)) values.add(value);
    }
    return values;
  }

  /** Describes the requests that concern a record, for the report of a failure. */
  describe(name: string): string {
    return JSON.stringify(
      [...(this.#changes.get(name) ?? []), ...this.#restores].sort((a, b) => a.to - b.to),
    );
  }

  #after(
    effect: Change | Restore,
    record: Tracked,
    before: () => Iterable<string>,
  ): readonly string[] {
    if ('value' in effect) return [effect.value];
    const saved = [...this.possible(record, effect.snapshot)];
    if (!record.isRevocable) return saved;
    return saved.flatMap((value) => (value === ABSENT ? [ABSENT] : [...before()]));
  }

  #add<Fields>(effects: (Effect & Fields)[], fields: Fields, sentAt: number): Acknowledge {
    const effect = { ...fields, from: sentAt + 1, to: Number.POSITIVE_INFINITY, isCertain: false };
    effects.push(effect);
    this.#recent.push(effect);
    return (revision) => {
      Object.assign(effect, { to: revision, isCertain: true });
      this.#revision = Math.max(this.#revision, revision);
    };
  }
}
