import { describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import type { VaultRequest, VaultResponse } from '../../../../src/vault/index.ts';
import { handleHereOrAtLeader } from '../../../../src/vault/request/routing/handle-here-or-at-leader.ts';

const answer = (by: string): Promise<VaultResponse> => Promise.resolve({ payload: { by } });
const asking = (toLeader?: 'always' | 'when-behind') =>
  ({ consistency: { kind: 'linearizable', ...(toLeader && { toLeader }) } }) as VaultRequest;

describe('a replica', () => {
  const replica = { isLeader: () => false, forward: () => answer('leader') };
  const by = async (
    request: VaultRequest,
    why?: 'replication.behind' | 'auth.permission-denied',
  ) => {
    const here = () =>
      why === undefined ? answer('replica') : Promise.reject(new StrongroomError(why, 'No'));
    return (await handleHereOrAtLeader(request, replica, here)).payload['by'];
  };

  it('has the leader answer what it is too far behind for, if the client wants that', async () => {
    expect(await by(asking('when-behind'), 'replication.behind')).toBe('leader');
    expect(await by(asking('when-behind'))).toBe('replica');
    await expect(by(asking(), 'replication.behind')).rejects.toThrow('No');
  });

  it('does not forward a request that was refused', async () => {
    await expect(by(asking('when-behind'), 'auth.permission-denied')).rejects.toThrow('No');
  });

  it('has the leader answer in any case when a client says so', async () => {
    expect(await by(asking('always'))).toBe('leader');
  });
});
