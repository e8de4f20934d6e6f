import { call } from '../components/call.ts';
import { CallError } from '../components/post.ts';
import {
  type Access,
  accessIn,
  approversOf,
  type FolderAccess,
  includesApprover,
  policyFor,
} from './folder-policy.ts';
import { identityHolder, setHeld } from './holders.ts';
import { ownPolicyName, policyText, storedPolicy } from './policies.ts';
import { grantableEngines } from './suggest.ts';

/** A person or a team, by name. */
export interface PolicyHolder {
  readonly kind: 'person' | 'team';
  readonly name: string;
}

/**
 * Writes a policy, unless somebody has changed it since it was read.
 * @param before the text that was read; "" if there was none.
 * @throws CallError
 */
export async function replacePolicy(name: string, before: string, policy: string): Promise<void> {
  const { policy: now = '', version: cas = 0 } = (await storedPolicy(name)) ?? {};
  if (now === policy) return;
  if (now !== before) throw changedMeanwhile(name);
  try {
    await call('policy.put', { name, policy, cas });
  } catch (error) {
    const isLate = error instanceof CallError && error.code === 'policy.check-and-set-mismatch';
    throw isLate ? changedMeanwhile(name) : error;
  }
}

/** Returns the version of a policy that has the expected text or none; 0 if it doesn't exist. @throws CallError */
export async function unchangedVersion(name: string, expected: string): Promise<number> {
  const { policy = '', version = 0 } = (await storedPolicy(name)) ?? {};
  if (policy === expected || policy === '') return version;
  throw changedMeanwhile(name);
}

function changedMeanwhile(name: string): CallError {
  return refusal(
    `Somebody else has changed the policy "${name}" meanwhile. Nothing was saved. Close this form and open it again`,
  );
}

/** Adds a folder or role to the holder's own policy. An approval rule that it has there stays, unless it gets another. */
export async function grant(holder: PolicyHolder, folder: FolderAccess): Promise<void> {
  await extend(holder, { folders: [folder] }, (access) => {
    const before = access.folders.find(({ path }) => path === folder.path);
    const others = access.folders.filter((other) => other !== before);
    const approval = folder.approval ?? before?.approval;
    return {
      ...access,
      folders: [...others, withLevel({ ...before, ...folder, approval }, folder.may)],
    };
  });
  await letApprove(folder.approval?.teams ?? []);
}

/** The access at another level. An approval of changes ends when changes are no longer allowed. */
export function withLevel(folder: FolderAccess, may: FolderAccess['may']): FolderAccess {
  const isVoid = may !== 'change' && folder.approval?.isForChanges === true;
  return { ...folder, may, approval: isVoid ? undefined : folder.approval };
}

/** Lets the teams that a policy newly names as approvers answer requests. */
export async function letNewApprovers(before: string, policy: string): Promise<void> {
  const mounts = await grantableEngines();
  const known = approversOf(accessIn(before, mounts));
  await letApprove(approversOf(accessIn(policy, mounts)).filter((team) => !known.includes(team)));
}

/** Lets teams see and answer requests, because a rule that names them does not. @throws CallError */
export async function letApprove(teams: readonly string[]): Promise<void> {
  for (const name of teams) {
    try {
      await extend({ kind: 'team', name }, { folders: [], mayApprove: true }, (access) => ({
        ...access,
        mayApprove: true,
      }));
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      throw refusal(
        `The rule was saved, but the team "${name}" could not be given the permission to approve: ${error.message}`,
      );
    }
  }
}

/** Changes the holder's own policy. If somebody has written it by hand, their text stays and `added` is appended. */
async function extend(
  { kind, name }: PolicyHolder,
  added: Access,
  change: (access: Access) => Access,
): Promise<void> {
  const type = kind === 'team' ? 'Group' : 'Entity';
  const own = ownPolicyName(kind, name);
  const [{ id, policies }, mounts, text = ''] = await Promise.all([
    call(kind === 'team' ? 'identity.getGroup' : 'identity.getEntity', { name }),
    grantableEngines(),
    policyText(own),
  ]);
  const isHeld = policies.includes(own);
  const addedText = policyFor(added, mounts);
  // The holder would get everything in it, and whoever has it now would get the addition.
  if (!isHeld && text !== '' && text !== addedText)
    throw refusal(
      `The policy "${own}" already exists, and ${name} does not have it. Review it with "Change" on the page of ${name}`,
    );
  const access = accessIn(text, mounts);
  if (access !== undefined) await replacePolicy(own, text, policyFor(change(access), mounts));
  else if (added.mayApprove !== true || !includesApprover(text))
    await replacePolicy(own, text, `${text.trimEnd()}\n\n${addedText}`);
  if (!isHeld) await setHeld(identityHolder(type, id), own, true);
}

function refusal(message: string): CallError {
  return new CallError({ code: 'console.refused', message, isFinal: true });
}
