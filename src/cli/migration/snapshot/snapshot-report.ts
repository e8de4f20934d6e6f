import { Findings, type Remark } from '../findings.ts';

/** How much of what is left out the cluster stores for the cut-over. */
const MISSING = { linesMax: 100, charactersMax: 500 };

/** The number of items of one kind, by result. */
export interface Count {
  new: number;
  changed: number;
  same: number;
  /** Items of an earlier snapshot that this one no longer has. */
  removed: number;
  left: number;
}

export interface SnapshotOutcome {
  readonly counts: readonly (Count & { readonly what: string })[];
  readonly remarks: readonly Remark[];
  /** The number of remarks that were dropped because of the limit. */
  readonly untold: number;
  /** The number of remarks about something that clients would miss. */
  readonly faults: number;
}

/** The results of a run. Their size doesn't grow with the number of items. */
export class SnapshotReport {
  /** The first faults, however many other remarks came before them. */
  readonly missing: string[] = [];
  readonly #counts = new Map<string, Count>();
  readonly #findings = new Findings();
  readonly #onRemark: ((remark: Remark) => void) | undefined;
  #latest = '';

  /** @param onRemark gets every remark, also beyond the limit. */
  constructor(onRemark?: (remark: Remark) => void) {
    this.#onRemark = onRemark;
  }

  /** @param what names the items: "secrets in team/kv/". */
  count(what: string): Count {
    this.#latest = what;
    const count = this.#counts.get(what) ?? { new: 0, changed: 0, same: 0, removed: 0, left: 0 };
    this.#counts.set(what, count);
    return count;
  }

  remark(remark: Remark): void {
    this.#findings.remark(remark);
    if (remark.isFault && this.missing.length < MISSING.linesMax)
      this.missing.push(`${remark.path}: ${remark.why}`.slice(0, MISSING.charactersMax));
    this.#onRemark?.(remark);
  }

  /** Says what the run is working on. */
  get progress(): string {
    const count = this.#counts.get(this.#latest);
    const sum = Object.values(count ?? {}).reduce((all, one) => all + one, 0);
    return count === undefined ? '' : `${this.#latest}: ${sum} so far`;
  }

  get outcome(): SnapshotOutcome {
    const { remarks, untold, faults } = this.#findings;
    const counts = [...this.#counts].map(([what, count]) => ({ what, ...count }));
    return { counts, remarks, untold, faults };
  }
}
