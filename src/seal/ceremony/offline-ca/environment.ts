import { join } from 'node:path';
import { tokenKey } from '../../../hsm/index.ts';
import { invariant, StrongroomError } from '../../../lib/index.ts';
import { tokenSlots, withToken } from '../tokens.ts';
import { isDrafting } from '../transcript/index.ts';
import type { CeremonyEnvironment, Work } from '../work.ts';
import { OfflineAuthority } from './authority.ts';

/** The stand-in for a root outlives and permits whatever a script can request. */
const REHEARSAL_ROOT = { subject: { commonName: ['REHEARSAL root'] }, days: 40_000, pathLength: 9 };

/** A machine with HSMs and no cluster. The script's parser refuses steps that would need one. */
export function offlineEnvironment(
  hsms: CeremonyEnvironment['hsms'],
  authoritiesDir: string,
): CeremonyEnvironment {
  const noCluster = (): Promise<never> =>
    Promise.reject(new StrongroomError('ceremony.stopped', 'An offline ceremony has no cluster'));
  return {
    slots: [],
    hsms,
    authoritiesDir,
    sealFacts: async () => undefined,
    call: noCluster,
    putPin: noCluster,
    officerPin: noCluster,
    tryBackup: noCluster,
  };
}

type AuthorityWork = Pick<Work, 'environment' | 'step' | 'script' | 'records' | 'clock' | 'random'>;

/** Opens the root CA that a step names. */
export function withAuthority<T>(
  work: AuthorityWork,
  task: (authority: OfflineAuthority) => Promise<T>,
  { createsKey } = { createsKey: false },
): Promise<T> {
  const { step, clock, random } = work;
  const [hsm] = tokenSlots(work);
  invariant(hsm !== undefined, 'A draft names its HSM');
  return withToken(work, hsm, async (token) => {
    const pair = createsKey
      ? await token.generateKeyPair(step.key, step.type, 'sign')
      : await token.findKeyPair({ label: step.key });
    if (pair === undefined)
      throw new StrongroomError(
        'ceremony.stopped',
        `Token "${hsm.token.label}" has no key "${step.key}"`,
      );
    const key = tokenKey(token, pair);
    return task(
      new OfflineAuthority({
        name: step.key,
        key,
        path: authorityPath(work),
        nowMs: clock.wallMs(),
        random,
      }),
    );
  });
}

export function authorityPath({ environment, step }: Pick<Work, 'environment' | 'step'>): string {
  invariant(environment.authoritiesDir !== undefined, 'Offline scripts run offline');
  return join(environment.authoritiesDir, step.key);
}

/** Gives a rehearsal a stand-in for each root that its script uses and does not create. */
export async function createRehearsalRoots(
  work: Omit<AuthorityWork, 'step' | 'records'>,
): Promise<void> {
  const { steps } = work.script;
  const existing = new Set(
    steps.filter(({ action }) => action === 'make-authority-key').map(({ key }) => key),
  );
  const create = async (authority: OfflineAuthority): Promise<void> => {
    await authority.sign(await authority.draftRoot(REHEARSAL_ROOT));
    await authority.sign(await authority.draftCrl({ days: 1, revoke: [] }, { isNewRoot: true }));
  };
  for (const step of steps) {
    if (!isDrafting(step.action) || existing.has(step.key)) continue;
    existing.add(step.key);
    await withAuthority({ ...work, step, records: [] }, create, { createsKey: true });
  }
}
