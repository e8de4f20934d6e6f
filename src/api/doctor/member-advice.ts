/** Advice that adds, removes or repairs nodes. */
import { ANY_CODE, rethrowUnless, safeForTerminal, shellWord } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Trouble } from './check.ts';
import { canBeChecked, type Facts } from './facts.ts';
import { AFTER_MANUAL_SEAL, BY_ITSELF } from './seal-advice.ts';

type Member = messages.ClusterMember;

export const VOTERS_MIN = 3;

export const RECONNECT =
  'start the voters, or repair the network to them. To see who reaches whom: strongroom operator regions';

/** The nodes with a join key that wait for the custodians' consent. */
type Waiting = readonly { readonly id: string; readonly name: string; readonly kind: string }[];

/** Asks only if a node is missing. If the token may not list the requests, there are none. */
export async function waitingNodes(facts: Facts): Promise<Waiting> {
  const { members } = await facts.query('cluster.status', {});
  const voters = members.filter(({ kind }) => kind === 'voter');
  if (voters.length >= VOTERS_MIN && members.every(({ role }) => role !== 'unreachable')) return [];
  try {
    const { requests } = await facts.query('consent.list', {});
    return requests
      .filter(({ operation, isGranted }) => operation === 'cluster.join' && !isGranted)
      .map(({ id, facts: { name = '', kind = '' } }) => ({ id, name, kind }));
  } catch (error) {
    rethrowUnless(error, ANY_CODE);
    return [];
  }
}

function consentTo({ id, name }: Waiting[number]): string {
  return `a node named ${safeForTerminal(name)} waits to join. If its log has this id, enough custodians run: strongroom operator consent ${id} --identity FILE`;
}

/** Why a node cannot be checked, if that is so. */
export function whyUnchecked(member: Member, waiting: Waiting): Trouble | undefined {
  const { name, role, outage } = member;
  if (canBeChecked(member)) return undefined;
  if (outage) return { found: `Node ${name} is cut off or catching up`, mend: RECONNECT };
  const state = role === 'unreachable' ? 'unreachable' : 'sealed';
  return { found: `Node ${name} is ${state}`, mend: repairNode(member, waiting) };
}

/** The token has a name, so that custodians see which machine they admit. */
export function addNode({ kind, region }: Pick<Member, 'kind' | 'region'>): string {
  const role = kind === 'replica' ? ' --kind replica' : '';
  return `strongroom operator members join-token --name NAME${role} --node-region ${shellWord(region)} --ttl 1h --out FILE, and start the new node with that token`;
}

export function addVoter(members: readonly Member[], waiting: Waiting): string {
  const request = waiting.find(({ kind }) => kind === 'voter');
  if (request !== undefined) return consentTo(request);
  const region = members.find(({ kind }) => kind === 'voter')?.region ?? '';
  const learner = members.find((one) => one.kind === 'learner' && one.region === region);
  return learner?.healthy === true
    ? `strongroom operator members promote ${shellWord(learner.name)}`
    : `until there are three: ${addNode({ kind: 'voter', region })}`;
}

export function repairNode(member: Member, waiting: Waiting): string {
  const { name, role, sealState, apiAddress } = member;
  const request = waiting.find((one) => one.name === name);
  if (role === 'unreachable' && request !== undefined) return consentTo(request);
  if (role === 'unreachable')
    return `start it. If its machine is lost: strongroom operator members remove ${shellWord(name)}, then: ${addNode(member)}`;
  return sealState === 'sealed'
    ? `if it needs shares, enough custodians run: strongroom operator unseal --address ${shellWord(apiAddress)}. ${AFTER_MANUAL_SEAL}`
    : BY_ITSELF;
}
