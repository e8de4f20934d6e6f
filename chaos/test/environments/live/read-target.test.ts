import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { newFolder, staging, targetOf } from '../../target-files.ts';

let folder = '';
beforeEach(() => {
  folder = newFolder();
});

const hooks = `hooks:
  process.kill:
    inject: [ssh, "{host}", systemctl, kill, -s, KILL, strongroom]
    heal: [ssh, "{host}", systemctl, start, strongroom]
`;

test('a target file names the cluster, the allowed faults with their bounds, and their hooks', async () => {
  const target = await targetOf(
    folder,
    staging(
      `allow:\n  - transfer-leadership\n  - { fault: kill, nodes: [a1], at-once: 1, longest: 30s }\n${hooks}`,
    ),
  );
  expect(target).toMatchObject({ name: 'staging', clusterId: '0a1b', mayHarmMajority: false });
  expect(target.tokenFile).toBe(join(folder, 'token'));
  expect(target.allowed).toMatchObject([
    { fault: 'transfer-leadership', nodes: undefined },
    { fault: 'kill', nodes: ['a1'], atOnce: 1, longestMs: 30_000 },
  ]);
  expect(target.hooks.get('process.kill')?.inject[1]).toBe('{host}');
  expect(target.nodes[3]).toMatchObject({ name: 'r1', host: 'r1', region: 'west' });
});

test("the manual's target file and hooks are valid", async () => {
  const page = readFileSync('docs/guides/game-days/targets.md', 'utf8');
  for (const name of ['staging.token', 'staging-ca.pem'])
    writeFileSync(join(folder, name), '', { mode: 0o600 });
  const target = await targetOf(folder, page.match(/(?<=```yaml\n)\w[^`]*/g)?.join('') ?? '');
  expect(target.stopIf).toHaveLength(2);
  expect([...target.hooks.keys()]).toEqual(['process.kill']);
});

test.each([
  ['a fault that is not there', 'allow: [kil]', '10:9: unknown fault "kil": did you mean kill?'],
  ['an unknown field', 'allow: []\nallowed: []', '11:1: unknown field "allowed"'],
  ['a token in the file', 'allow: []\ntoken: hvs.secret', '11:1: unknown field "token"'],
  [
    'a node that is not there',
    'allow:\n  - { fault: kill, nodes: [a9] }',
    '11:28: unknown node "a9"',
  ],
  [
    'two platforms',
    'allow: []\nsystemd: {}\nkubernetes: { namespace: a }',
    '12:13: cannot be combined with "systemd"',
  ],
  ['an option as the user', 'allow: []\nsystemd: { user: -oProxyCommand=id }', '11:18: '],
  ['a path as the namespace', 'allow: []\nkubernetes: { namespace: a/../b }', '11:26: '],
  ['a deadline that a slow command would miss', 'allow: []\nundo-after: 1s', '11:13: '],
  [
    'a limit without a time',
    'allow: []\nstop-if: [error-rate > 1%]',
    '11:11: "error-rate > 1%" needs a time',
  ],
  [
    'a limit that could never stop a run',
    'allow: []\nstop-if: [write-recovery > 1s for 5s]',
    '11:11: write-recovery is only known after the run',
  ],
  ['a wrong time', 'allow:\n  - { fault: kill, longest: soon }', '11:29: '],
  [
    'a word that no command may name',
    `allow: []\n${hooks.replace('{host}', '{hots}')}`,
    '13:19: unknown word "{hots}": did you mean {host}?',
  ],
  [
    'a program that is not written out',
    `allow: []\n${hooks.replace('[ssh, "{host}",', '["{host}",')}`,
    '13:14: the program itself must be written out',
  ],
  [
    'one string as if for a shell',
    'allow: []\nhooks:\n  process.kill: { inject: "reboot", heal: ["true"] }',
    '12:27: ',
  ],
  [
    'a hook that is not there',
    'allow: []\nhooks:\n  process.hug: { inject: [a], heal: [a] }',
    '12:3: unknown field "process.hug": choose process.kill',
  ],
])('%s is refused with its position in the file', async (_what, rest, expected) => {
  await expect(targetOf(folder, staging(rest))).rejects.toMatchObject({
    code: 'config.invalid',
    message: expect.stringContaining(`staging.yaml:${expected}`) as string,
  });
});

test('a host that a program could take for an option is refused', async () => {
  const text = staging('allow: []').replace('host: 10.0.0.1', 'host: -oProxyCommand=reboot');
  await expect(targetOf(folder, text)).rejects.toThrow('6:23: host: must be a host name');
});

test('a token file that others may read is refused', async () => {
  chmodSync(join(folder, 'token'), 0o604);
  await expect(targetOf(folder, staging('allow: []'))).rejects.toThrow(
    /staging\.yaml:4:13: others may read .*chmod 600/,
  );
});
