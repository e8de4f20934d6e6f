import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { spoken } from '../../src/seal/ceremony/index.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { askedBy, foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';

test.runIf(softHsmInstalled)(
  'custodians without a token read requests in words, consent in one round, and take that back',
  async () => {
    const c = await foundGuarded();
    const { root, anybody, holders, identities } = c;
    const as = (token: string) => (line: string) => {
      vi.stubEnv('STRONGROOM_TOKEN', token);
      return c.run(line);
    };
    const administrator = as(c.rootToken);
    const custodian = as('');
    const invite = () =>
      administrator(
        `operator members join-token b c --kind replica --node-region west --ttl 1h --out ${c.folder} --host lb.example.org`,
      );
    const [, ids = ''] = /operator consent (\w+ \w+) --identity/.exec((await invite()).err) ?? [];
    const [, ofC = ''] = ids.split(' ');
    const shown = await custodian(`operator consent ${ids} ${identities[0]}`);
    for (const name of ['b', 'c'])
      expect(shown.err).toContain(
        `One machine named "${name}" joins as a read replica in region "west". It gets a certificate for its own addresses, and also for "lb.example.org".\nThe join token is valid for 1 hour.`,
      );
    await custodian(`operator consent ${ids} ${identities[1]}`);

    await expect(anybody.call('consent.takeBack', { id: ofC, share: 'none' })).rejects.toThrow(
      'not a valid share',
    );
    expect((await custodian(`operator consent ${ofC} --withdraw`)).err).toContain('--identity');
    expect(await custodian(`operator consent ${ofC} --withdraw ${identities[0]}`)).toMatchObject({
      status: 0,
    });
    const written = () => ['b', 'c'].filter((name) => existsSync(join(c.folder, `${name}.token`)));
    expect((await invite()).err).toContain(`operator consent ${ofC} --identity`);
    expect(written()).toEqual(['b']);
    await c.grant(ofC);
    expect(await invite()).toMatchObject({ status: 0 });
    expect(written()).toEqual(['b', 'c']);
    const late = await custodian(`operator consent ${ofC} --withdraw ${identities[0]}`);
    expect(late.err).toContain('USED already');

    const id = await askedBy(
      root.call('seal.rotateKek', { slot: 'people', shares: 3, threshold: 2, holders }),
    );
    const { out } = await custodian(`operator consent ${id} --format table`);
    expect(out).toContain('Any 2 of "one", "two", "three" can open the root key');
    for (const key of holders.flatMap((card) => [card.key, card.box])) {
      expect(out).toContain(spoken(key));
      expect(out).not.toContain(key);
    }
  },
  240_000,
);
