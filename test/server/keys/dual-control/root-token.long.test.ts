import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import * as pgp from 'openpgp';
import { expect, test, vi } from 'vitest';
import { type Payload, StrongroomError } from '../../../../src/lib/index.ts';
import { allOperations } from '../../../../src/server/plugins.ts';
import { TestCluster } from '../../../harness/cluster.ts';
import { softHsmInstalled } from '../../../harness/softhsm.ts';
import { askedBy, foundGuarded, SLOWLY } from './guarded-cluster.ts';

const ASKS = 'seal.consent-needed';
const NEVER = 'seal.dual-control';
const INVALID = 'request.invalid';
const DENIED = 'auth.permission-denied';
const ALONE = { shares: 1, threshold: 1 };
const OF_KEYS = /^(seal|cluster|recovery|consent)\.|^namespace\.delete$/;

type Try = readonly [operation: string, request: Payload, outcome: string];

/** What an administrator who has made up all holders tries, and what comes of it. */
const triesWith = (holders: readonly object[]): readonly Try[] => [
  ['seal.addSlot', { name: 'mine', kind: 'shamir', ...ALONE }, NEVER],
  ['seal.addSlot', { name: 'mine', kind: 'shamir', shares: 3, threshold: 2 }, NEVER],
  ['seal.addSlot', { name: 'mine', kind: 'dev' }, NEVER],
  ['seal.addSlot', { name: 'mine', kind: 'shamir', shares: 3, threshold: 2, holders }, ASKS],
  ['seal.removeSlot', { name: 'people' }, NEVER],
  ['seal.removeSlot', { name: 'hsm' }, ASKS],
  ['seal.rotateKek', { slot: 'people', ...ALONE }, NEVER],
  ['seal.rotateKek', { slot: 'people', shares: 3, threshold: 2, holders }, ASKS],
  ['seal.rotateKek', { slot: 'hsm' }, ASKS],
  ['seal.rotateRoot', { compromise: true }, NEVER],
  ['seal.rotateRoot', { compromise: true, holders }, ASKS],
  ['seal.endCompromise', {}, INVALID],
  ['seal.endCompromise', { holders }, ASKS],
  ['seal.rotateRoot', { holders }, INVALID],
  ['seal.rotateRoot', {}, 'ok'],
  ['seal.rotateKeyring', {}, 'ok'],
  ['seal.rotate', {}, 'ok'],
  ['seal.setDualControl', { enabled: false }, ASKS],
  ['seal.setDualControl', { enabled: true, slot: 'mine' }, NEVER],
  ['seal.init', ALONE, 'seal.already-initialized'],
  ['seal.startRekey', ALONE, NEVER],
  ['seal.startRekey', { shares: 3, threshold: 2, requireVerification: true }, NEVER],
  ['seal.forgetRejectedPins', { slot: 'hsm' }, 'ok'],
  ['recovery.generateRoot', {}, NEVER],
  ['recovery.declareGone', { name: 'n1' }, DENIED],
  ['recovery.writeOff', { nodes: [1] }, DENIED],
  ['token.create', {}, ASKS],
  ['token.create', { policies: ['ROOT'], noParent: true }, ASKS],
  ['token.create', { policies: ['root'], type: 'batch' }, INVALID],
  ['token.create', { policies: ['default'] }, 'ok'],
  ['namespace.delete', { path: 'team' }, ASKS],
  ['cluster.createJoinToken', { kind: 'replica' }, ASKS],
  ['cluster.allowHosts', { node: 1, hosts: ['vault.example.org'] }, ASKS],
  ['cluster.remove', { node: 1 }, 'cluster.change-refused'],
  [
    'catalog.register',
    { kind: 'secret', name: 'mine', command: 'mine', sha256: '0'.repeat(64) },
    ASKS,
  ],
];

/** These have steps of their own below, except the log, which has no end. */
const LATER = [
  'cluster.readLog',
  'cluster.restoreSnapshot',
  'seal.seal',
  'seal.unseal',
  'seal.rotateCa',
];

test.runIf(softHsmInstalled)(
  'a root token alone neither opens a snapshot elsewhere nor voids the shares, whatever it calls',
  async () => {
    const { root, anybody, holders, shares, save, run, folder } = await foundGuarded();
    const original = await shares();
    const slots = async () =>
      (await root.call('seal.status', {})).slots.map((one) => `${one.name} ${one.kekFingerprint}`);
    const before = await slots();
    await root.kv.put('kept', { a: 1 });
    await root.call('namespace.create', { path: 'team' });
    const seen: unknown[] = [];
    const outcomeOf = async (operation: string, request: Payload) => {
      try {
        seen.push(await root.call<string>(operation, request));
        return 'ok';
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        return error.code;
      }
    };
    const tries = triesWith(holders);
    for (const [operation, request, outcome] of tries)
      expect
        .soft([operation, request, await outcomeOf(operation, request)])
        .toEqual([operation, request, outcome]);

    // Every other operation, including future ones, gets the most harmful values that its fields can take.
    const harmful: Payload = {
      ...ALONE,
      slot: 'people',
      name: 'people',
      node: 1,
      compromise: true,
    };
    const others = [...allOperations().values()].filter(
      ({ name, streams }) =>
        OF_KEYS.test(name) &&
        streams === undefined &&
        !LATER.includes(name) &&
        !tries.some(([tried]) => tried === name),
    );
    expect(others.length).toBeGreaterThan(40);
    for (const { name, request } of others)
      await outcomeOf(
        name,
        Object.fromEntries(Object.entries(harmful).filter(([field]) => field in request)),
      );
    await askedBy(root.restoreSnapshot(Readable.from([await save()])));

    // The HSM's PIN counts for nothing either.
    const byPin = `-c ${join(folder, 'n0.json')}`;
    expect((await run(`operator generate-root ${byPin}`)).err).toContain('under dual control');
    const { id } = await root.call('export.askConsent', { to: 'archive' });
    expect((await run(`operator consent ${id} ${byPin} --yes`)).err).toContain(
      "only the custodians' shares",
    );

    expect(JSON.stringify(seen)).not.toMatch(
      /srshare|"rootToken":"[^"]|"encodedToken":"[^"]|"joinToken":"[^"]/,
    );
    expect(await slots()).toEqual(before);
    await root.call('namespace.get', { path: 'team' });
    await root.call('seal.seal', {});
    for (const share of original.slice(0, 2)) await anybody.call('seal.unseal', { share });
    await expect.poll(async () => (await root.kv.get('kept')).data, SLOWLY).toEqual({ a: 1 });
    await root.call('seal.rotateCa', {});
    const snapshot = await save();

    await using elsewhere = await TestCluster.start({ voters: 1 });
    const there = await elsewhere.client();
    const open = (given: readonly string[]) =>
      there.restoreSnapshot(Readable.from([snapshot]), { foreign: true, shares: given });
    for (const few of [[], original.slice(0, 1)])
      await expect(open(few)).rejects.toMatchObject({ code: 'seal.foreign-closed' });
    await open(original.slice(1));
    expect(await there.call('seal.getDualControl', {})).toMatchObject({ enabled: false });
  },
);

test.runIf(softHsmInstalled)(
  'with consent, each guarded action works once, and only as it was shown',
  async () => {
    const c = await foundGuarded();
    const { root, anybody, holders, consented, run } = c;
    const create = (ttlMs: number, by = root) => by.call('token.create', { ttlMs });
    const id = await askedBy(create(3_600_000));
    const shown = await run(`operator consent ${id} ${c.identities[0]}`);
    expect(shown.err).toMatch(/new root token.* 3600 s/);
    const first = await c.shares();
    // A share counts once.
    expect(await anybody.call('consent.agree', { id, share: first[0] ?? '' })).toMatchObject({
      given: [1],
      isGranted: false,
    });
    expect(
      await run(`operator consent ${id} --one-share @${c.file('share', first[1] ?? '')} --yes`),
    ).toMatchObject({ status: 0 });
    expect(await askedBy(create(7_200_000))).not.toBe(id);
    const race = await Promise.allSettled([1, 2, 3].map(() => create(3_600_000)));
    const made = race.flatMap((one) => (one.status === 'fulfilled' ? [one.value.token] : []));
    expect(made).toHaveLength(1);
    await c.grant(await askedBy(create(60_000)));
    await askedBy(create(60_000, await c.clientOf(made[0])));
    await create(60_000);

    await root.call('namespace.create', { path: 'team' });
    await consented(() => root.call('namespace.delete', { path: 'team' }));
    await consented(() => root.call('deleted.purge', { items: ['team'] }));
    await consented(() =>
      root.call('cluster.allowHosts', { node: 1, hosts: ['vault.example.org'] }),
    );
    await consented(() => root.call('seal.rotateKek', { slot: 'hsm' }));
    const sharing = { shares: 3, threshold: 2, holders };
    const add = () => root.call('seal.addSlot', { name: 'more', kind: 'shamir', ...sharing });
    expect(await consented(add)).toMatchObject({ shares: [], boxes: { length: 3 } });
    await consented(() => root.call('seal.removeSlot', { name: 'more' }));
    await consented(add);

    const forged = holders.map((one, at) => (at === 0 ? { ...one, box: '09'.repeat(32) } : one));
    const swap = await askedBy(
      root.call('seal.rotateKek', { slot: 'people', ...sharing, holders: forged }),
    );
    expect((await run(`operator consent ${swap} ${c.identities[0]}`)).err).toContain(
      'not the one of this identity',
    );

    // New shares void the old ones, and what those have consented to.
    await c.grant(await askedBy(create(1_000)));
    await consented(() => root.call('seal.rotateKek', { slot: 'people', ...sharing }));
    await expect(
      anybody.call('consent.agree', { id: await askedBy(create(1_000)), share: first[0] ?? '' }),
    ).rejects.toMatchObject({ code: 'seal.share-foreign' });
    expect(
      await consented(() => root.call('seal.rotateRoot', { compromise: true, holders })),
    ).toMatchObject({ shares: [], dropped: ['more'] });
    const [one = '', two = ''] = await c.shares();
    await anybody.call('recovery.giveShare', { share: one, ttlMs: 3_600_000 });
    await expect(anybody.call('recovery.giveShare', { share: two })).rejects.toThrow('--ttl 3600s');
    expect(
      (await run(`operator generate-root --shares-from @${c.file('share', two)}`)).out,
    ).toContain('root_token');

    // A snapshot from a time without dual control does not turn it off, and none brings a consent back.
    const turn = (enabled: boolean) =>
      consented(() => root.call('seal.setDualControl', { enabled }));
    await turn(false);
    await create(1_000);
    await root.call('cluster.createJoinToken', {});
    const {
      shares: [lone = ''],
    } = await root.call('seal.addSlot', { name: 'mine', kind: 'shamir', ...ALONE });
    vi.stubEnv('STRONGROOM_TOKEN', c.rootToken);
    expect((await run('doctor --day 0')).out).toMatch(
      /Slot mine has a threshold of 1.*Dual control is off/s,
    );
    await expect(
      root.call('seal.setDualControl', { enabled: true, slot: 'people' }),
    ).rejects.toThrow('slot "mine"');
    await root.call('seal.removeSlot', { name: 'mine' });
    const whileOff = await c.save();
    await turn(true);
    await expect(anybody.call('recovery.giveShare', { share: lone })).rejects.toMatchObject({
      code: 'seal.share-foreign',
    });
    expect((await root.call('cluster.listJoinTokens', {})).joinTokens).toEqual([]);
    await c.grant(await askedBy(create(1_000)));
    const withConsent = await c.save();
    await create(1_000);
    const restore = (file: Buffer) => root.restoreSnapshot(Readable.from([file]));
    const ofRestore = await askedBy(restore(withConsent));
    expect((await anybody.call('consent.get', { id: ofRestore })).facts).toMatchObject({
      sha256: createHash('sha256').update(withConsent).digest('hex'),
    });
    await c.grant(ofRestore);
    await askedBy(restore(whileOff));
    await restore(withConsent);
    await askedBy(create(1_000));
    await consented(() => restore(whileOff));
    await askedBy(create(1_000));
    expect((await run('write auth/token/create ttl=1h')).err).toMatch(
      /operator consent [0-9a-f]{32}/,
    );
    await root.call('seal.seal', {});
    await anybody.call('seal.unseal', { share: one });
    expect(await anybody.call('seal.unseal', { share: two })).toMatchObject({ sealed: false });
  },
);

test.runIf(softHsmInstalled)(
  "Vault's rekey and generate-root count as consent, and a rekey makes the new holders the custodians",
  async () => {
    const { root, anybody, shares } = await foundGuarded();
    const keys = await Promise.all(
      ['a', 'b'].map((name) => pgp.generateKey({ userIDs: [{ name }], format: 'object' })),
    );
    const pgpKeys = keys.map(({ publicKey }) => publicKey.write());
    const { nonce } = await root.call('seal.startRekey', {
      shares: 2,
      threshold: 2,
      pgpKeys,
      requireVerification: true,
    });
    const [one = '', two = ''] = await shares();
    await anybody.call('seal.rekey', { nonce, share: one });
    const { newShares, verificationNonce } = await anybody.call('seal.rekey', {
      nonce,
      share: two,
    });
    const opened: string[] = [];
    for (const [at, { privateKey }] of keys.entries()) {
      const message = await pgp.readMessage({
        binaryMessage: Buffer.from(newShares[at] ?? '', 'base64'),
      });
      const { data } = await pgp.decrypt({ message, decryptionKeys: privateKey });
      opened.push(Buffer.from(String(data), 'hex').toString());
    }
    for (const share of opened)
      await anybody.call('seal.proveRekey', { nonce: verificationNonce, share });

    const attempt = await root.call('recovery.startRoot', {});
    const agree = (share = '') =>
      anybody.call('recovery.agreeToRoot', { nonce: attempt.nonce, share });
    await expect(agree(one)).rejects.toMatchObject({ code: 'seal.share-foreign' });
    await agree(opened[0]);
    expect(await agree(opened[1])).toMatchObject({ complete: true });
  },
);
