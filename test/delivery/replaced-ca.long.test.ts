import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { connect } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { inProcess } from '../promises/in-process.ts';

const UNTRUSTED = 'its certificate is not issued by a trusted CA';

test('after a compromise, the agent, run and the library say why they cannot connect, and follow their replaced CA file', async () => {
  await using cluster = await TestCluster.start({
    voters: 1,
    slots: async (folder) => [{ name: 'dev', kind: 'dev', path: join(folder, 'dev.key') }],
  });
  const { addresses, rootToken: token } = cluster;
  const node = cluster.node(1);
  const file = (name: string) => join(cluster.folder, name);
  const nodeCa = join(node.dataDir, 'tls', 'ca.pem');
  const variables = { STRONGROOM_ADDR: addresses.join(), STRONGROOM_TOKEN: token };
  const cli = inProcess({ ...variables, STRONGROOM_CACERT: nodeCa });
  const operator = async (line: string) => (await cli(line.split(' '), '', {})).text;
  const restart = async () => {
    await node.stop();
    await node.start();
  };
  const delivered = () => ['by-agent', 'by-run'].map((name) => readFileSync(file(name), 'utf8'));
  const untilDelivered = (value: string) =>
    expect.poll(delivered, { timeout: 120_000 }).toEqual([value, value]);

  const caFile = file('programs.pem');
  const oldCa = readFileSync(nodeCa, 'utf8');
  writeFileSync(caFile, oldCa);
  writeFileSync(file('token'), token);
  writeFileSync(
    file('agent.hcl'),
    `auto_auth { method "token_file" { config { token_file_path = "${file('token')}" } } }
    template {
      contents = "{{ with secret \\"secret/db\\" }}{{ .Data.data.password }}{{ end }}"
      destination = "${file('by-agent')}"
    }`,
  );
  await operator('kv put secret/db password=first');
  for (const [name, value] of Object.entries({ ...variables, STRONGROOM_CACERT: caFile }))
    vi.stubEnv(name, value);
  const script = `printf %s "$password" > ${file('by-run')}; exec tail --pid $PPID -f /dev/null`;
  const programs = [
    Strongroom.start('agent', '--config', file('agent.hcl')),
    Strongroom.start('run', '--watch', '--from', 'secret/db', '--', 'sh', '-c', script),
  ];
  vi.unstubAllEnvs();
  await using client = await connect({ addresses, token, caFile });
  const request = () => client.call('token.lookupSelf', {});
  await request();
  await untilDelivered('first');

  expect(await operator('operator end-compromise --yes')).toContain('Finished');
  await restart();
  await operator('kv put secret/db password=second');
  for (const program of programs) await program.said(UNTRUSTED);
  await expect(request()).rejects.toThrow(UNTRUSTED);

  const newCa = readFileSync(nodeCa, 'utf8');
  writeFileSync(caFile, newCa.slice(0, 200));
  for (const program of programs) await program.said('a certificate is incomplete');
  writeFileSync(caFile, newCa);
  await untilDelivered('second');
  await request();

  // Without the node's CA in the file, only the open connection still works.
  writeFileSync(caFile, oldCa);
  const watch = client.watch({ mount: 'secret', path: '' }, { timeoutMs: 1 });
  await expect(watch[Symbol.asyncIterator]().next()).rejects.toThrow(UNTRUSTED);
  await request();
  await restart();
  await expect(request()).rejects.toThrow(UNTRUSTED);
  for (const program of programs) await program.kill();
});
