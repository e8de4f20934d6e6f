import { admissionInWords, type GuardedAction, quotedNames } from '../../vault/index.ts';
import type { Member } from '../cluster/records/member.ts';
import { grantedHosts } from '../cluster/records/members.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

/** A learner needs no consent, because it has joined as a voter. */
export function promotion({ node, name, kind, region }: Member): GuardedAction | undefined {
  if (kind !== 'replica') return undefined;
  return {
    effects: [`member:promote:${node}`],
    terms: {
      grant: `The read replica ${quotedNames(name)} in region ${quotedNames(region)} gets a vote.`,
      lifetime:
        'This lasts until it is removed. After a demotion, it gets its vote back without consent.',
    },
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
    terms: {
      grant: `The member ${quotedNames(name)} can answer as ${quotedNames(...hosts)}.`,
      lifetime: 'This lasts until it is removed, and its certificate has expired.',
    },
    consequence:
      'This member gets a certificate for these hosts. It can then receive the tokens and shares that people send there.',
    facts: { node, name, hosts },
  };
}

export function joinByKey(
  facts: NonNullable<GuardedAction['facts']> & Parameters<typeof admissionInWords>[0],
): GuardedAction {
  return {
    effects: ['member:join'],
    terms: {
      grant: admissionInWords(facts),
      lifetime: 'It stays a member until it is removed.',
    },
    consequence:
      "This machine joins the cluster, and replaces a member of the same name. Check that this id is in that machine's own log.",
    facts,
  };
}
