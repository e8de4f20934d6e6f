import { invariant, isInvalidToken, StrongroomError, sleep } from '../../../lib/index.ts';
import { askForConsent, WAITS_MAX } from '../dual-control.ts';
import { FIRST_TOKEN } from '../folder.ts';
import {
  type Admission,
  type CeremonyRecord,
  type Evidence,
  recordsOf,
} from '../transcript/index.ts';
import type { Action, CeremonyDeps, Founding, Work } from '../work.ts';

/** How long a node with the join key may take to ask. It tries every few seconds, at one address after the other. */
const ABSENT_MS_MAX = 60_000;
const POLL_MS = 1_000;

/**
 * Applies the settings of the cluster file, and admits its members. Under dual control, the custodians consent to all
 * members in one round, with their own command, so the ceremony never handles a share.
 */
export const applyClusterFile: Action<'apply-cluster-file'> = async (work) => {
  const { environment, folder, table, step } = work;
  const founding = await environment.founding?.();
  if (founding === undefined) {
    table.report([['The cluster file', 'was checked, and a rehearsal does not apply it']]);
    return {
      sha256: step.sha256,
      hasSettings: false,
      failures: [],
      administrator: '',
      members: [],
    };
  }
  const token = await work.firstToken();
  invariant(token !== undefined, 'A script applies its cluster file after the founding', {});
  // Administrators may have changed the settings since an earlier attempt applied them.
  const { administrator: earlier } = folder.foundingProgress();
  const { failures, administrator } =
    earlier === undefined
      ? await founding.applySettings(token)
      : { failures: [], administrator: earlier };
  if (failures.length === 0 && administrator !== '') folder.addFoundingProgress({ administrator });
  const members = await admitted(work, founding, token);
  table.report([
    [
      'Administrator',
      administrator === '' ? 'none has logged in' : `${administrator} has logged in`,
    ],
    ...members.map(({ name, state }): [string, string] => [
      name,
      state === 'invited' ? `is invited for a day: copy ${name}.token to its machine` : state,
    ]),
  ]);
  const { sha256, hasSettings } = founding;
  return { sha256, hasSettings, failures, administrator, members };
};

async function admitted(
  { table, clock, folder }: Work,
  founding: Founding,
  token: string,
): Promise<readonly Admission[]> {
  const consents = new Map<string, string>();
  const beganAtMs = clock.monotonicMs();
  let waitedAtMs = beganAtMs;
  for (let waits = 0; waits < WAITS_MAX; waits++) {
    const members = await founding.admitMembers(token);
    const waiting = members.filter(({ state }) => state === 'waiting');
    // A node that has just used its consent is absent for a moment, too.
    const isAwaited = ({ name, state }: Admission) =>
      state === 'absent' &&
      clock.monotonicMs() - (consents.has(name) ? waitedAtMs : beganAtMs) < ABSENT_MS_MAX;
    // All who are about to ask are awaited first, so that the custodians are needed only once.
    if (members.some(isAwaited)) {
      await sleep(clock, POLL_MS);
      continue;
    }
    if (waiting.length === 0)
      return members.map((member) => {
        const consent = consents.get(member.name);
        return consent === undefined ? member : { ...member, consent };
      });
    if (waiting.some(({ name, consent }) => consents.get(name) !== consent)) {
      const ids = waiting.map(({ consent = '' }) => consent);
      const { consents: asked = [] } = folder.foundingProgress();
      folder.addFoundingProgress({ consents: [...new Set([...asked, ...ids])] });
      askForConsent(table, ids);
    }
    for (const { name, consent = '' } of waiting) consents.set(name, consent);
    await table.wait(`Not admitted yet: ${waiting.map(({ name }) => name).join(', ')}`);
    waitedAtMs = clock.monotonicMs();
  }
  throw new StrongroomError(
    'ceremony.stopped',
    'Too few custodians have consented to the members; resume when they have',
  );
}

/** Revokes the first token once an administrator has logged in. It comes last, because closing the transcript needs it. */
export async function revokeFirstToken(
  { environment, folder, table }: CeremonyDeps,
  records: readonly CeremonyRecord[],
  firstToken: Work['firstToken'],
): Promise<void> {
  const done = recordsOf(records, 'done').find(({ action }) => action === 'apply-cluster-file');
  const applied = done?.evidence as Evidence['apply-cluster-file'] | undefined;
  const token = applied?.administrator ? await firstToken() : undefined;
  if (token === undefined) return;
  const { clusterId } = await environment.call('seal.status', {});
  const { revokingIn = clusterId } = folder.foundingProgress();
  // Another cluster would reject the token, too, although it still works.
  if (revokingIn !== clusterId)
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot revoke the first token at this address: resume with that of cluster ${revokingIn}`,
    );
  folder.addFoundingProgress({ revokingIn });
  await environment.call('token.revokeSelf', {}, token).catch((error: unknown) => {
    // The response to an earlier revocation was lost.
    if (!(error instanceof StrongroomError && isInvalidToken(error))) throw error;
  });
  folder.saveBoxes(folder.boxes().filter(({ what }) => what !== FIRST_TOKEN));
  table.report([['The first token', 'is revoked']]);
}
