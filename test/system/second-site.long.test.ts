import { describe, expect, test } from 'vitest';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { inProcess } from '../promises/in-process.ts';

/**
 * Writes one value after another until it is stopped.
 * @returns how many writes were acknowledged
 */
function writing(cluster: TestCluster) {
  const state = { last: 0, isOver: false };
  const run = async () => {
    const client = await cluster.client();
    while (!state.isOver) {
      await client.kv.put('count', { at: state.last + 1 });
      state.last += 1;
    }
    return client;
  };
  const done = run();
  return {
    async end() {
      state.isOver = true;
      const client = await done;
      return { client, last: state.last };
    },
  };
}

describe('a second site', () => {
  test('takes over under load and hands back without loss, and continues alone after the first is lost', async () => {
    await using cluster = await TestCluster.start({
      voters: 1,
      voterRegions: ['here'],
      replicas: ['there', 'there'],
    });
    const operator = inProcess({
      STRONGROOM_ADDR: cluster.addresses.join(','),
      STRONGROOM_CACERT: cluster.caFile,
      STRONGROOM_TOKEN: cluster.rootToken,
      STRONGROOM_FORMAT: 'json',
    });
    const switchTo = async (region: string) => {
      const load = writing(cluster);
      const { status, text } = await operator(['operator', 'switch-region', region], '', {});
      expect({ status, text }).toMatchObject({ status: 0 });
      const { client, last } = await load.end();
      expect((await client.kv.get('count')).data).toEqual({ at: last });
      const { members } = await client.call('cluster.status', {});
      return members.filter(({ kind }) => kind === 'voter').map((member) => member.region);
    };
    expect(await switchTo('there')).toEqual(['there', 'there']);
    expect(await switchTo('here')).toEqual(['here']);
    expect(await operator(['operator', 'step-down', '--to', 'n1'], '', {})).toMatchObject({
      status: 0,
    });
    expect(await operator(['operator', 'switch-region', 'nowhere'], '', {})).toMatchObject({
      status: 2,
    });

    const client = await cluster.client();
    const { revision } = await client.kv.put('last', { words: 'kept' });
    await eventually(async () => {
      const { members } = await client.call('cluster.status', {});
      return members.every(({ applied }) => applied >= revision);
    }, 'the second site has it');
    await cluster.node(1).stop('SIGKILL');
    const { configFile, config } = cluster.node(2);
    expect(config.kind).toBe('replica');
    await insist(async () => {
      const { status, text } = await operator(
        ['operator', 'recover', '-c', configFile, '--yes'],
        '',
        { STRONGROOM_ADDR: cluster.node(2).ready.apiAddress },
      );
      if (status !== 0) throw new Error(text);
    }, 'the second site goes on');
    expect((await client.kv.get('last')).data).toEqual({ words: 'kept' });
    await client.kv.put('last', { words: 'and on' });
  });
});
