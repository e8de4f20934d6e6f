import type { RunRecord } from '../../runner/record.ts';

/** The faults and the ending of a run that lack evidence. Unlike the objectives, it must be there on a busy machine. */
export function missingEvidence({ faults, ending }: RunRecord): readonly object[] {
  const unproven = faults.filter(
    ({ evidence }) => !(evidence?.injection.seen && evidence.heal?.seen),
  );
  return ending?.seen === true ? unproven : [...unproven, { ending }];
}
