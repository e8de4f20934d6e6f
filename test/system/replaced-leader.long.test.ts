import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Loopback, type NodeProcess } from '../../chaos/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';

/** A node logs this text when it stops waiting for voters that it cannot reach. */
const STOPS_WAITING = 'Some voters have not reported';
/** Longer than a leader needs to give up on a request: two election timeouts. */
const timeoutMs = 6_000;

/** The code depends on which timer ends first: the client's, the leader's, or that of the read's round. */
const UNAVAILABLE = /^(raft\..*|replication\.stale|.*\.(unreachable|cancelled|deadline-exceeded))$/;

const remove = (folder: string) => rm(folder, { recursive: true, force: true });
const copyOf = ({ dataDir }: NodeProcess) => `${dataDir}.copy`;

const losses = {
  'an older disk': async (node: NodeProcess) => {
    await remove(node.dataDir);
    await cp(copyOf(node), node.dataDir, { recursive: true });
  },
  'an emptied log': async ({ dataDir }: NodeProcess) => {
    await Promise.all(['log', 'sidecar'].map((name) => remove(join(dataDir, name))));
  },
};

test.each(Object.entries(losses))(
  'a replaced leader and a voter with %s serve no read, token or write',
  async (_name, lose) => {
    await using site = new Loopback(1);
    // A long timeout gives the replaced leader time to hear from the voter before it steps down.
    const config = { raft: { electionTicks: 40 } };
    await using cluster = await TestCluster.start({ voters: 3, site, config });
    const at = (...nodes: readonly NodeProcess[]) =>
      cluster.client({ addresses: nodes.map(({ ready }) => ready.apiAddress) });
    const link = (one: NodeProcess, other: NodeProcess, kind: 'cut' | 'pass') => {
      site.proxy(one.name, other.name).set({ kind });
      site.proxy(other.name, one.name).set({ kind });
    };
    const all = await cluster.client();
    await all.kv.put('k', { value: 'first' });
    const { token } = await all.call('token.create', { policies: ['default'] });
    const replaced = cluster.node((await all.call('cluster.status', {})).leader);
    const followers = cluster.nodes.filter((node) => node !== replaced);
    for (const node of followers) {
      await node.signal('SIGSTOP');
      await cp(node.dataDir, copyOf(node), { recursive: true });
      await node.signal('SIGCONT');
    }
    // Both followers acknowledge entries that their copies lack.
    for (const node of [...followers, ...followers]) {
      const { revision } = await all.kv.put('other', { at: node.name });
      await (await at(node)).kv.get('other', { consistency: { kind: 'at-least', revision } });
    }
    const stale = await at(replaced);
    await stale.call('token.lookupSelf', {}, { token });

    await replaced.signal('SIGSTOP');
    for (const node of followers) link(replaced, node, 'cut');
    const majority = await at(...followers);
    const status = () => majority.call('cluster.status', {});
    await eventually(
      async () => followers.includes(cluster.node((await status()).leader)),
      'a leader',
    );
    expect(await majority.kv.put('k', { value: 'second' })).toMatchObject({ version: 2 });
    await majority.call('token.revokeSelf', {}, { token });

    const successor = cluster.node((await status()).leader);
    const forgetful = followers.find((node) => node !== successor) as NodeProcess;
    await forgetful.stop('SIGKILL');
    await lose(forgetful);
    link(forgetful, successor, 'cut');
    link(forgetful, replaced, 'pass');
    const logged = (await forgetful.log()).length;
    await forgetful.start();
    const hasLogged = async (text: string) => (await forgetful.log()).includes(text, logged);
    await eventually(() => hasLogged(STOPS_WAITING), 'the voter has stopped waiting');

    const attempts = () =>
      Promise.allSettled([
        stale.kv.get('k', { timeoutMs }),
        stale.call('token.lookupSelf', {}, { token, timeoutMs }),
        stale.kv.put('k', { value: 'another second' }, { timeoutMs }),
        // These find nothing to change there.
        stale.call('lease.revoke', { leaseId: 'database/creds/app/new' }, { timeoutMs }),
        stale.call('lease.revokePrefix', { prefix: 'database/creds' }, { timeoutMs }),
      ]);
    const refused = Array(5).fill({ reason: { code: expect.stringMatching(UNAVAILABLE) } });
    // The first requests are waiting when the leader resumes. The others arrive after it has met the voter.
    const waiting = attempts();
    await replaced.signal('SIGCONT');
    expect(await waiting).toMatchObject(refused);
    const onlySuccessor = `"missing":[${cluster.nodes.indexOf(successor) + 1}]`;
    await eventually(() => hasLogged(onlySuccessor), 'the voter has met the replaced leader');
    expect(await attempts()).toMatchObject(refused);
    expect(await hasLogged('may vote again')).toBe(false);

    link(forgetful, successor, 'pass');
    link(replaced, successor, 'pass');
    await eventually(() => hasLogged('may vote again'), 'the voter has recovered');
    for (const node of cluster.nodes) {
      const there = await at(node);
      // A request whose outcome was unknown may have become a later version.
      const secret = await insist(() => there.kv.get('k', { version: 2 }), `${node.name} reads`);
      expect(secret.data).toEqual({ value: 'second' });
      await expect(there.call('token.lookupSelf', {}, { token })).rejects.toMatchObject({
        code: expect.stringMatching(/^auth\./),
      });
    }
  },
);
