/** Advice that adds, removes or repairs nodes. */
import { shellWord } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Trouble } from './check.ts';
import { canBeChecked } from './facts.ts';
import { AFTER_MANUAL_SEAL, BY_ITSELF } from './seal-advice.ts';

type Member = messages.ClusterMember;

export const RECONNECT =
  'start the voters, or repair the network to them. To see who reaches whom: strongroom operator regions';

/** Why a node cannot be checked, if that is so. */
export function whyUnchecked(member: Member): Trouble | undefined {
  const { name, role, outage } = member;
  if (canBeChecked(member)) return undefined;
  if (outage) return { found: `Node ${name} is cut off or catching up`, mend: RECONNECT };
  const state = role === 'unreachable' ? 'unreachable' : 'sealed';
  return { found: `Node ${name} is ${state}`, mend: repairNode(member) };
}

/** The token has a name, so that custodians see which machine they admit. */
export function addNode({ kind, region }: Pick<Member, 'kind' | 'region'>): string {
  const role = kind === 'replica' ? ' --kind replica' : '';
  return `strongroom operator members join-token --name NAME${role} --node-region ${shellWord(region)} --ttl 1h --out FILE, and start the new node with that token`;
}

export function addVoter(members: readonly Member[]): string {
  const region = members.find(({ kind }) => kind === 'voter')?.region ?? '';
  const learner = members.find((one) => one.kind === 'learner' && one.region === region);
  return learner?.healthy === true
    ? `strongroom operator members promote ${shellWord(learner.name)}`
    : `until there are three: ${addNode({ kind: 'voter', region })}`;
}

export function repairNode(member: Member): string {
  const { name, role, sealState, apiAddress } = member;
  if (role === 'unreachable')
    return `start it. If its machine is lost: strongroom operator members remove ${shellWord(name)}, then: ${addNode(member)}`;
  return sealState === 'sealed'
    ? `if it needs shares, enough custodians run: strongroom operator unseal --address ${shellWord(apiAddress)}. ${AFTER_MANUAL_SEAL}`
    : BY_ITSELF;
}
