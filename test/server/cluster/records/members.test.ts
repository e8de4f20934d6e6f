import { expect, it } from 'vitest';
import type { Member } from '../../../../src/server/cluster/records/member.ts';
import {
  decodeMember,
  encodeMember,
  memberRecord,
  recordAddresses,
} from '../../../../src/server/cluster/records/members.ts';
import type {
  SystemRecord,
  SystemRecords,
} from '../../../../src/server/cluster/records/system-records.ts';
import type { Revision } from '../../../../src/store/index.ts';

const { signal } = new AbortController();
const member: Member = {
  node: 3,
  name: 'c',
  region: 'local',
  kind: 'voter',
  apiAddress: 'c:1',
  peerAddress: 'c:2',
  metricsAddress: '',
  version: '1',
};
const moved = { apiAddress: 'd:1', peerAddress: 'd:2', metricsAddress: '', version: '2' };

/** The records of a leader. `meanwhile` is committed just before the next write. */
class Records implements Pick<SystemRecords, 'get' | 'write'> {
  readonly #records = new Map<string, SystemRecord>();
  #revision = 0;
  meanwhile: Member | 'removed' | undefined;

  get(name: string): SystemRecord | undefined {
    return this.#records.get(name);
  }

  put(name: string, value: Uint8Array | undefined): void {
    this.#revision++;
    if (value === undefined) this.#records.delete(name);
    else this.#records.set(name, { value, revision: this.#revision as Revision });
  }

  async write(...[changes, expected]: Parameters<SystemRecords['write']>): Promise<boolean> {
    const other = this.meanwhile;
    if (other !== undefined) {
      this.put(memberRecord(member.node), other === 'removed' ? undefined : encodeMember(other));
    }
    for (const [name, revision] of expected)
      if ((this.#records.get(name)?.revision ?? 0) !== revision) return false;
    for (const [name, value] of changes) this.put(name, value);
    return true;
  }
}

it('the new address of a member that has moved is recorded', async () => {
  const records = new Records();
  records.put(memberRecord(3), encodeMember(member));
  await recordAddresses(records, 3, moved, signal);
  const noted = records.get(memberRecord(3));
  expect(noted && decodeMember(noted.value)).toEqual({ ...member, ...moved });
});

it.each([
  ['removed', 'removed'],
  ['demoted', { ...member, kind: 'learner' }],
] as const)('a member that is %s while it reports its address stays so', async (_, change) => {
  const records = new Records();
  records.put(memberRecord(3), encodeMember(member));
  records.meanwhile = change;
  const shown = recordAddresses(records, 3, moved, signal);
  await expect(shown).rejects.toMatchObject({ code: 'store.conflict' });
  const left = records.get(memberRecord(3));
  expect(left && decodeMember(left.value)).toEqual(change === 'removed' ? undefined : change);
});
