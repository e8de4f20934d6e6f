import { type StoredSums, stateDamaged } from './codec/records.ts';
import { HistorySum, RecordSums } from './record-sums.ts';

/** Takes the sums of the records that a scan has found. @throws StrongroomError `store.corrupt` if they are wrong */
export type CompareSums = (found: RecordSums) => void;

/** The expected sums of the records of a state, according to the entries that were applied. */
export class StateReference {
  /** While the origin is unknown, these have only the changes since the state was opened. */
  records: RecordSums;
  readonly history = new HistorySum();
  /** An earlier release stores no sums. They are `unknown` then, until a check has `adopted` those that it found. */
  origin: 'log' | 'unknown' | 'adopted';

  /** @param meta undefined for a new state. */
  constructor(meta: { readonly sums?: StoredSums | undefined } | undefined) {
    this.records = new RecordSums(meta?.sums?.records);
    this.origin = meta !== undefined && meta.sums === undefined ? 'unknown' : 'log';
    if (meta?.sums?.isAdopted === true) this.origin = 'adopted';
  }

  stored(): StoredSums | undefined {
    if (this.origin === 'unknown') return undefined;
    return {
      records: this.records.values.slice(),
      history: this.history.value,
      isAdopted: this.origin === 'adopted',
    };
  }

  /** Returns the comparison for a view that is opened now. */
  capture(): CompareSums {
    const expected = new RecordSums(this.records.values);
    const wasKnown = this.origin !== 'unknown';
    return (found) => {
      const difference = expected.minus(found);
      if (wasKnown && !difference.isZero)
        throw stateDamaged('a record is old, missing or back from deletion');
      if (this.origin !== 'unknown') return;
      this.records = this.records.minus(difference);
      this.origin = 'adopted';
    };
  }
}
