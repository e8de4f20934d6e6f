import type { GuardedAction } from '../../vault/index.ts';
import type { Member } from '../cluster/records/member.ts';
import { grantedHosts } from '../cluster/records/members.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

/** A learner needs no consent, because it has joined as a voter. */
export function promotion({ node, name, kind, region }: Member): GuardedAction | undefined {
  if (kind !== 'replica') return undefined;
  return {
    effects: [`member:promote:${node}`],
    consequence:
      'This read replica becomes a voter. It can then lead the cluster, and write to it.',
    facts: { name, region },
  };
}

export function moreHosts(
  records: Pick<SystemRecords, 'get'>,
  { node, name }: Pick<Member, 'node' | 'name'>,
  hosts: readonly string[],
): GuardedAction | undefined {
  const granted = grantedHosts(records, node);
  if (hosts.every((host) => granted.includes(host.toLowerCase()))) return undefined;
  return {
    effects: [`member:hosts:${node}`],
    consequence:
      'This member gets a certificate for these hosts. It can then receive the tokens and shares that people send there.',
    facts: { node, name, hosts },
  };
}

export function joinByKey(facts: NonNullable<GuardedAction['facts']>): GuardedAction {
  return {
    effects: ['member:join'],
    consequence:
      "This machine joins the cluster, and replaces a member of the same name. Check that this id is in that machine's own log.",
    facts,
  };
}
