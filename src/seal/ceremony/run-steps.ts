import { StrongroomError, utf8Text } from '../../lib/index.ts';
import { actionTable } from './actions/index.ts';
import { withConsents } from './dual-control.ts';
import { FIRST_TOKEN } from './folder.ts';
import { reopenedBy } from './reopened-secret.ts';
import { sealFieldOf } from './seal-state.ts';
import { secureBackup } from './secure-backup.ts';
import { isNeeded, requireSame, signRound } from './signing-round.ts';
import {
  actions,
  type CanonicalJson,
  describeDraft,
  type Entry,
  faultsOfLast,
  type Person,
  pendingDraft,
  recordsOf,
  type Script,
  type Step,
} from './transcript/index.ts';
import type { TranscriptWriter } from './transcript-writer.ts';
import { withdrawExchanged } from './withdraw-slot.ts';
import type { Action, CeremonyDeps, Work } from './work.ts';

/** Runs all remaining steps in order. */
export async function runSteps(
  deps: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
): Promise<Pick<Work, 'firstToken'>> {
  const secrets = sharedSecrets(deps, writer, script);
  const run: Work['run'] = { startedAtMs: deps.clock.monotonicMs(), pinChangedAtMs: new Map() };
  for (const [at, step] of script.steps.entries()) {
    if (recordsOf(writer.records, 'done').some((record) => record.step === step.id)) continue;
    deps.table.show({
      place: `Step ${at + 1} of ${script.steps.length}`,
      title: step.id,
      by: step.by,
      say: step.say,
      expect: step.expect,
    });
    // People see the draft whenever they are about to sign it, also after a pause.
    const draft = step.action === 'sign-draft' ? pendingDraft(writer.records) : undefined;
    if (draft !== undefined) deps.table.report(describeDraft(draft));
    if (actions[step.action].changes) await approve(deps, writer, script, step);
    try {
      await runStep(deps, writer, script, step, { ...secrets, run });
    } catch (error) {
      throw await withdrawExchanged({ ...deps, ...secrets }, writer, script, step.id, error);
    }
  }
  return secrets;
}

/** Collects the approval of all participants, which every change needs. */
async function approve(
  { environment, folder, table }: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
  step: Step,
): Promise<void> {
  const last = writer.records.findLast(({ kind }) => kind !== 'resumed' && kind !== 'signed');
  // The ceremony was interrupted during the change. The action finds out whether it was made.
  if (last?.kind === 'begun' && last.step === step.id) return;
  await signRound(writer, script, table, 'approved');
  folder.reserve();
  writer.write({ kind: 'begun', step: step.id, ...(await sealFieldOf(environment, step)) });
}

async function runStep(
  deps: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
  step: Step,
  shared: Pick<Work, 'firstToken' | 'saveFirstToken' | 'call' | 'run'>,
): Promise<void> {
  const { ceremony, rehearsal, people, records } = writer;
  const action = actionTable[step.action] as Action<'read-aloud'>;
  const work: Work = { ...deps, ...shared, ceremony, rehearsal, script, step, people, records };
  const backUp = async (when: 'before' | 'after') => {
    const traits = actions[step.action];
    if (!('needsBackup' in traits) || traits.needsBackup !== when) return;
    const exception = await secureBackup({ ...deps, token: await shared.firstToken() });
    if (exception !== undefined) writer.write({ kind: 'exception', step: step.id, ...exception });
  };
  await backUp('before');
  const { result, consents } = await withConsents(deps, (environment) =>
    action({ ...work, environment }),
  );
  await backUp('after');
  const done = {
    kind: 'done',
    step: step.id,
    action: step.action,
    evidence: result as CanonicalJson,
    ...(await sealFieldOf(deps.environment, step)),
    ...(consents.length === 0 ? {} : { consents }),
  } as const;
  await checkResult(deps, writer, script, { ...done, confirmed: [] });
  const answer = await deps.table.confirm(step.by, step.expect);
  if (answer.kind === 'deviates') {
    writer.write({ kind: 'exception', step: step.id, what: 'deviation', reason: answer.reason });
  }
  const isPrompted = deps.table.isAttended;
  const confirmed = people.filter(({ role }) => isPrompted && role === step.by);
  writer.write({ ...done, confirmed: confirmed.map(({ name }) => name) });
  deps.folder.saveAwaitedConsent(undefined);
}

/** Applies the checks of an auditor now, while problems can still be fixed. */
async function checkResult(
  { table }: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
  done: Entry,
): Promise<void> {
  const { grave, excusable } = faultsOfLast(script, [...writer.records, writer.next(done)]);
  const [fault] = grave;
  const step = done.kind === 'done' ? done.step : '';
  if (fault !== undefined) {
    throw new StrongroomError('ceremony.stopped', `Cannot continue with step "${step}": ${fault}`);
  }
  for (const what of excusable) {
    const reason = await table.excuse(what);
    if (reason === undefined) {
      throw new StrongroomError('ceremony.stopped', `Cannot continue with step "${step}": ${what}`);
    }
    writer.write({ kind: 'exception', step, what, reason });
  }
}

export function sharedSecrets(
  { table, folder }: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
): Pick<Work, 'firstToken' | 'saveFirstToken' | 'call'> {
  let token: string | undefined;
  const call = async (person: Person, why: string) => {
    const attendee = await table.call(person, why);
    if (attendee === undefined) throw isNeeded(person, why);
    requireSame(person, attendee.card.key);
    return attendee;
  };
  return {
    call,
    saveFirstToken(created) {
      token = created;
    },
    async firstToken() {
      const box = folder.boxes().find(({ what }) => what === FIRST_TOKEN);
      const holder = writer.people.find(({ name }) => name === box?.name);
      if (token !== undefined || box === undefined || holder === undefined) return token;
      const { records } = writer;
      using secret = await reopenedBy(
        { call, script, records },
        holder,
        box,
        'lend the first token',
      );
      token = utf8Text(secret.reveal());
      return token;
    },
  };
}
