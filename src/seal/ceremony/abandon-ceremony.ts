import { isDeepStrictEqual } from 'node:util';
import { StrongroomError } from '../../lib/index.ts';
import { closeTranscript } from './hold-ceremony.ts';
import { sharedSecrets } from './run-steps.ts';
import { sealFieldOf } from './seal-state.ts';
import { slotChangesIn } from './slot-history.ts';
import {
  ABANDONED,
  type CeremonyRecord,
  headOf,
  isAbandoned,
  parseScript,
  recordsOf,
  type Script,
} from './transcript/index.ts';
import { TranscriptWriter } from './transcript-writer.ts';
import { endOf } from './withdraw-slot.ts';
import type { CeremonyDeps } from './work.ts';

interface Abandonment {
  readonly reason: string;
  /** Also if the seal has changed during a step that this ceremony did not finish. */
  readonly isForced: boolean;
}

/**
 * Closes a stopped ceremony without its remaining steps. The participants sign the reason, and nothing is undone. If
 * this is interrupted, it can be repeated.
 *
 * @throws StrongroomError `ceremony.stopped`
 */
export async function abandonCeremony(
  deps: CeremonyDeps,
  { reason, isForced }: Abandonment,
): Promise<void> {
  const { folder, environment, table } = deps;
  const [opened] = recordsOf(folder.records(), 'opened');
  if (opened === undefined || recordsOf(folder.records(), 'signed').length === 0) {
    folder.discard();
    table.report([['Removed', 'the transcript, because nobody had signed anything']]);
    return;
  }
  using _held = folder.hold();
  const writer = TranscriptWriter.goOn(folder, deps.clock);
  const script = parseScript(opened.script, 'of this ceremony');
  const { firstToken } = sharedSecrets(deps, writer, script);
  if (!isAbandoned(writer.records)) {
    if (headOf(writer.records) !== undefined)
      throw refused(deps, 'all its steps are done; resume it if signatures are missing');
    const canResume = endOf(writer.records) === undefined;
    if (canResume && !isForced) await requireNoHalfChange(deps, script, writer.records);
    // Otherwise the administrator could still make the change.
    const { consents = [] } = folder.foundingProgress();
    for (const id of [folder.awaitedConsent()?.id ?? [], consents].flat())
      await environment.call('consent.withdraw', { id }, await firstToken());
    folder.saveAwaitedConsent(undefined);
    writer.write({ kind: 'exception', step: '', what: ABANDONED, reason });
  }
  const isInChain = slotChangesIn(writer.records).length > 0;
  await closeTranscript(deps, writer, script, isInChain ? firstToken : undefined);
}

/** A change that was made and not written down would be missing from the chain for good. */
async function requireNoHalfChange(
  deps: CeremonyDeps,
  script: Script,
  records: readonly CeremonyRecord[],
): Promise<void> {
  const begun = recordsOf(records, 'begun').at(-1);
  const step = script.steps.find(({ id }) => id === begun?.step);
  if (step === undefined || recordsOf(records, 'done').some((done) => done.step === step.id))
    return;
  const { seal } = await sealFieldOf(deps.environment, step);
  if (isDeepStrictEqual(seal, begun?.seal)) return;
  throw refused(
    deps,
    `the seal has changed since step "${step.id}" was approved. If this ceremony made that change, resume it. Otherwise add --force`,
  );
}

const refused = ({ folder }: CeremonyDeps, why: string): StrongroomError =>
  new StrongroomError('ceremony.stopped', `Cannot abandon the ceremony in ${folder.path}: ${why}`);
