import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { softHsmInstalled } from '../../../harness/softhsm.ts';
import { askedBy, foundGuarded, SLOWLY } from './guarded-cluster.ts';

test.runIf(softHsmInstalled)(
  'joins and promotions wait for the custodians, but restarts and a recovery do not',
  async () => {
    const c = await foundGuarded();
    const { root, anybody, run } = c;
    vi.stubEnv('STRONGROOM_TOKEN', c.rootToken);
    const members = async () =>
      (await root.call('cluster.status', {})).members.map(
        ({ node, role, healthy }) => `${node} ${healthy ? role : 'unhealthy'}`,
      );
    const waiting = async (wanted: string) => {
      const find = async () =>
        (await root.call('consent.list', {})).requests.find(({ operation }) => operation === wanted)
          ?.id ?? '';
      await expect.poll(find, SLOWLY).not.toBe('');
      return await find();
    };
    const west = { kind: 'replica', region: 'west' };

    const { joinToken } = await c.consented(() =>
      root.call('cluster.createJoinToken', { ...west, hosts: ['west.example.org'] }),
    );
    const invited = c.start(1, {
      ...west,
      join: {
        tokenFile: c.file('join-token', joinToken),
        addresses: c.target.addresses.slice(0, 1),
      },
    });
    await expect.poll(members, SLOWLY).toEqual(['1 leader', '2 replica']);

    // A pod that has lost its volume has only the join key. Its member stays until the custodians consent.
    await invited.kill();
    rmSync(join(c.folder, 'n1'), { recursive: true });
    const replaced = c.start(1, west);
    const ofJoin = await waiting('cluster.join');
    expect(await members()).toEqual(['1 leader', '2 unhealthy']);
    await c.grant(ofJoin);
    await expect.poll(members, SLOWLY).toEqual(['1 leader', '3 replica']);

    // One custodian consents before the leader changes, and one after it.
    const [one = '', two = ''] = await c.shares();
    const create = () => root.call('token.create', {});
    const id = await askedBy(create());
    await anybody.call('consent.agree', { id, share: one });
    const refused = await run('operator switch-region west');
    const ofPromotion = await waiting('cluster.promote');
    expect(refused.err).toContain(`operator consent ${ofPromotion}`);
    await c.grant(ofPromotion);
    expect(await run('operator switch-region west')).toMatchObject({ status: 0 });
    await expect.poll(members, SLOWLY).toEqual(['1 learner', '3 leader']);
    expect(await anybody.call('consent.agree', { id, share: two })).toMatchObject({
      isGranted: true,
    });

    await c.founder.kill();
    c.start(0);
    await expect.poll(members, SLOWLY).toEqual(['1 learner', '3 leader']);
    await root.call('cluster.promote', { node: 1 });

    // The lost voter may have used the consent, so a recovery voids it.
    await replaced.kill();
    const recover = () => run(`operator recover -c ${join(c.folder, 'n0.json')} --yes`);
    await expect.poll(recover, SLOWLY).toMatchObject({ status: 0 });
    await expect.poll(members, SLOWLY).toEqual(['1 leader']);
    expect(await askedBy(create())).not.toBe(id);
    await c.consented(create);
  },
);
