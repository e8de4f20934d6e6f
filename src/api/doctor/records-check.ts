import { hasCode } from '../../lib/index.ts';
import type { Check, Trouble } from './check.ts';
import { damagedRecords, titleOf } from './queries/index.ts';

const NAMED_MAX = 20;
const LIST = 'strongroom operator damaged list';
const OF_DAMAGED =
  'restore it from a backup (docs/guides/problems/damaged-records.md). If it is lost for good';
const OF_UNREADABLE =
  'try another token. If none works, restore the snapshot into a new cluster (docs/guides/problems/damaged-records.md)';
const OF_WRAPPED =
  'repair its HSM. If that is lost for good, add a new one and disable and purge the mount (docs/guides/operations/hsm-failures.md)';

export const recordsCheck: Check = {
  id: 'records',
  isSlow: true,
  fromDay: 0,
  isOfCluster: true,
  subject: 'stored records',
  about: 'The leader can decrypt every stored record',
  problem: 'Some stored records cannot be decrypted',
  why: 'Requests that need them fail, and new backups cannot bring them back',
  toInclude: 'records needs "read" on sys/damaged-records, and nodes of this release',
  async look(facts) {
    facts.requireLeader();
    const troubles: Trouble[] = [];
    let more = 0;
    try {
      for await (const record of damagedRecords((page) => facts.source.call('damage.find', page))) {
        if (troubles.length >= NAMED_MAX) more++;
        else
          troubles.push({
            found: titleOf(record),
            mend:
              record.state === 'damaged'
                ? `${OF_DAMAGED}: strongroom operator damaged delete ${record.id} --yes`
                : OF_WRAPPED,
          });
      }
    } catch (error) {
      if (hasCode(error, 'barrier.tampered'))
        return [
          ...troubles,
          {
            found:
              'Even the records that this request needs are damaged, such as its token or policies',
            mend: OF_UNREADABLE,
          },
        ];
      if (hasCode(error, 'auth.permission-denied') && troubles.length === 0) return 'skipped';
      throw error;
    }
    if (more === 0) return troubles;
    return [
      ...troubles,
      {
        found: `${more} more`,
        mend: `if a restore caused this, restore the same snapshot again. To see all: ${LIST}`,
      },
    ];
  },
};
