import { call } from '../components/call.ts';
import { CallError } from '../components/post.ts';
import { holdsSecrets, type Mount } from '../secret/location.ts';
import { accessIn, engineOf, GET_CREDENTIALS, isDatabaseRole } from './folder-policy.ts';
import { taken, unlessMissing } from './logins.ts';
import { targetsOfRule } from './rule-targets.ts';

/** The text of a policy; undefined if there is none. @throws CallError */
export async function policyText(name: string): Promise<string | undefined> {
  return (await storedPolicy(name))?.policy;
}

/** A policy with its version; undefined if there is none. @throws CallError */
export async function storedPolicy(name: string) {
  return await call('policy.get', { name }).catch(unlessMissing);
}

/** The policy that belongs to one person, team or program alone. */
export function ownPolicyName(kind: 'person' | 'team' | 'program', name: string): string {
  return `${kind}-${name.toLowerCase().replace(/[^\w.@-]/g, '-')}`;
}

/** Creates a policy. Fails if the name exists, because somebody else may use that policy. */
export async function createPolicy(name: string, policy: string): Promise<void> {
  const before = await policyText(name);
  if (before === policy) return;
  if (before !== undefined) throw taken(`The policy "${name}" already exists`);
  await call('policy.put', { name, policy, cas: 0 });
}

/** A policy that a person has, and where it comes from. */
export interface HeldPolicy {
  readonly name: string;
  /** The team that grants the policy; "" if it is the person's own. */
  readonly team: string;
  /** The login that grants the policy, if it is neither the person's own nor a team's. */
  readonly login?: string;
}

export interface Reached {
  /** The folder or secret as people write it, such as "secret/team/". */
  readonly path: string;
  readonly may: string;
  readonly why: HeldPolicy;
}

export interface Reach {
  readonly folders: readonly Reached[];
  /** Rules for anything but secrets. */
  readonly others: readonly Reached[];
  /** Policies whose text the reader may not see. */
  readonly unread: readonly HeldPolicy[];
}

/** What somebody may use, policy by policy. */
export async function reachOf(
  policies: readonly HeldPolicy[],
  mounts: readonly Mount[],
): Promise<Reach> {
  const found = await Promise.all(policies.map((policy) => rulesOf(policy, mounts)));
  return {
    folders: found.flatMap(({ folders }) => folders),
    others: found.flatMap(({ others }) => others),
    unread: found.flatMap(({ unread }) => unread),
  };
}

async function rulesOf(why: HeldPolicy, mounts: readonly Mount[]): Promise<Reach> {
  const { name } = why;
  if (name === 'root')
    return {
      folders: [{ path: 'Everything', may: 'Read and change', why }],
      others: [],
      unread: [],
    };
  try {
    const policy = await policyText(name);
    if (policy === undefined || policy.trim() === '')
      return { folders: [], others: [], unread: [] };
    const { rules } = await call('policy.test', { name, policy });
    const folders = new Map<string, Reached>();
    const others: Reached[] = [];
    const stores = mounts.filter(holdsSecrets);
    for (const { path, capabilities } of rules) {
      const may = levelOf(capabilities);
      if (isDatabaseRole(path, mounts))
        folders.set(path, { path, may: may.startsWith('Read') ? GET_CREDENTIALS : may, why });
      // A rule such as "*" covers secrets and other things, so it is in both lists.
      else if (engineOf(path, stores) === undefined)
        others.push({ path, may: capabilities.join(', '), why });
      for (const location of targetsOfRule(path, stores)) {
        const known = folders.get(location.path);
        // The rule for the values counts, and not the one for their metadata.
        if (known === undefined || location.isValue)
          folders.set(location.path, {
            path: location.path,
            may: location.isValue ? may : 'List names',
            why,
          });
      }
    }
    const access = accessIn(policy, mounts);
    for (const { path, approval } of access?.folders ?? []) {
      const known = folders.get(path);
      if (known === undefined || approval === undefined) continue;
      const what = approval.isForChanges ? 'changes need' : 'needs';
      const may = `${known.may} (${what} approval by ${approval.teams.join(' or ')})`;
      folders.set(path, { ...known, may });
    }
    const all =
      access?.isAdministrator === true ? [{ path: 'Everything', may: 'Administrator', why }] : [];
    return { folders: [...all, ...folders.values()], others, unread: [] };
  } catch (error) {
    if (!(error instanceof CallError) || error.code !== 'auth.permission-denied') throw error;
    return { folders: [], others: [], unread: [why] };
  }
}

function levelOf(capabilities: readonly string[]): string {
  if (capabilities.includes('deny')) return 'Denied';
  const may = [
    ...(capabilities.includes('read') ? ['Read'] : []),
    ...(capabilities.includes('read-fields') ? ['Read some fields'] : []),
    ...(capabilities.some((capability) => ['create', 'update', 'patch'].includes(capability))
      ? ['change']
      : []),
  ].join(' and ');
  if (may === '' && capabilities.includes('use')) return 'Use without seeing';
  return may === '' ? 'List names' : may.charAt(0).toUpperCase() + may.slice(1);
}
