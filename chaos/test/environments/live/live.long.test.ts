import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  freePortRow,
  type LocalDocument,
  nodeProgram,
  readLocalCluster,
  startNodeProcess,
  stopNodeProcess,
} from '../../../../src/cli/local-cluster/index.ts';
import { connect, type StrongroomClient } from '../../../../src/client/index.ts';
import { Strongroom } from '../../../../test/harness/strongroom-process.ts';
import { otherBuild } from '../../../environments/processes/other-build.ts';
import { readRecord } from '../../../runner/read-record.ts';

const root = new URL('../../../../', import.meta.url);
const cli = fileURLToPath(new URL('dist/cli/main.js', root));
const VOTERS = 3;
const PORTS_A_NODE = 3;

let folder = '';
let cluster: LocalDocument;
let client: StrongroomClient;
const file = (name: string) => join(folder, name);

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'strongroom-live-'));
  const port = String(await freePortRow(VOTERS * PORTS_A_NODE));
  const flags = ['--detach', '--no-replicas', '--seal', 'dev', '--base-port', port];
  const up = await Strongroom.run('up', ...flags, '--data', file('data'), '--format', 'json');
  if (up.status !== 0) throw new Error(up.err);
  cluster = JSON.parse(up.out) as LocalDocument;
  client = await connect({
    addresses: cluster.nodes.map((node) => node.grpcAddress),
    ca: readFileSync(cluster.caFile, 'utf8'),
    token: readFileSync(cluster.rootTokenFile, 'utf8').trim(),
  });
});
afterAll(async () => {
  await client.close();
  await Strongroom.run('down', '--data', file('data'));
  rmSync(folder, { recursive: true, force: true });
});

/** A scenario with these steps. The first one is in line 10. */
function scenario(
  name: string,
  steps: string | readonly string[],
  durationMs: number,
  checks = 'linearizable, audit-complete, same-state',
): string {
  const text = `name: ${name}
title: A fault of a running cluster
purpose: To see it done and healed.
cluster: { voters: ${VOTERS} }
grounds: [live]
steady: { for: 500ms, expect: [leaders == 1, down-nodes == 0] }
duration: ${durationMs}ms
settle: 500ms
timeline:
${[steps]
  .flat()
  .map((step) => `  - ${step}\n`)
  .join('')}workloads: [{ use: register, with: { clients: 2, keys: 2 } }]
checks: [${checks}]
`;
  writeFileSync(file(`${name}.yaml`), text);
  return file(`${name}.yaml`);
}

function target(name: string, text: string): string {
  writeFileSync(file(`${name}.yaml`), `name: ${name}\n${text}`);
  return file(`${name}.yaml`);
}

const killAllowed = () =>
  target('trial', 'local: data\nallow: [{ fault: kill, at-once: 1, longest: 60s }]\n');

const run = (scenarioFile: string, targetFile: string, name: string, out: string) =>
  Strongroom.start(
    'chaos',
    'run',
    scenarioFile,
    '--on',
    'live',
    '--target',
    targetFile,
    '--yes',
    name,
    '--out',
    file(out),
  );

/** The process ids of the nodes, by name. */
const processes = () =>
  new Map(
    cluster.nodes.map(({ name, dataDir }) => {
      const ready = readFileSync(join(dataDir, 'ready.json'), 'utf8');
      return [name, (JSON.parse(ready) as { readonly pid: number }).pid] as const;
    }),
  );

/** Checks that every node responds and that the run has left nothing in the cluster. */
async function isAsBefore(): Promise<void> {
  const { members } = await client.call('cluster.status', {});
  expect(members.map((one) => `${one.name} ${one.healthy}`).sort()).toEqual([
    'voter-1 true',
    'voter-2 true',
    'voter-3 true',
  ]);
  expect((await client.call('namespace.list', {})).namespaces).toEqual([]);
}

const becomesAsBefore = () => expect.poll(() => isAsBefore().then(() => true)).toBe(true);

describe('a game day on a running cluster', () => {
  test('kills its leader by a signal, starts it again, and leaves nothing behind', async () => {
    const step = '{ at: 200ms, for: 1500ms, fault: kill, on: leader }';
    const before = processes();
    const result = await run(scenario('a', step, 3_500), killAllowed(), 'trial', 'a').ended();
    expect(result.out).toContain('Verdict: PASSED');
    const record = await readRecord(file('a'));
    expect(record.target).toEqual({ name: 'trial', cluster: cluster.clusterId });
    const [fault] = record.faults;
    expect(fault).toMatchObject({ fault: 'kill', nodes: [expect.stringMatching(/^voter-/)] });
    const restarted = [...processes()].filter(([name, pid]) => before.get(name) !== pid);
    expect(restarted.map(([name]) => name)).toEqual(fault?.nodes);
    expect(record.checks.map((check) => check.kind)).toEqual(['ok', 'ok', 'ok']);
    await becomesAsBefore();
  });

  test('times the way back of a removed mount, or reports that deletions are final', async () => {
    const allowed = target('slip', 'local: data\nallow: [{ fault: remove-mount }]\n');
    const undone = await run('removed-mount', allowed, 'slip', 'undone').ended();
    expect(undone.out).toContain('Verdict: PASSED');
    expect(readFileSync(file('undone/report.html'), 'utf8')).toMatch(
      /<td[^>]*>the mount was undeleted and its ciphertext decrypted in \d/,
    );

    const { waitingTimeMs } = await client.call('deleted.getConfig', {});
    await client.call('deleted.putConfig', { waitingTimeMs: 0 });
    const final = await run('removed-mount', allowed, 'slip', 'final').ended();
    await client.call('deleted.putConfig', { waitingTimeMs });
    expect(final.out).toContain('Verdict: FAILED');
    expect(final.out).toMatch(/Deletions are final.*deleted waiting-time --set 7d/);
    await becomesAsBefore();
  });

  test("has a target file written, and written again with the team's settings and a token for them", async () => {
    const login = {
      STRONGROOM_ADDR: cluster.nodes.map((node) => node.grpcAddress).join(),
      STRONGROOM_CACERT: cluster.caFile,
      STRONGROOM_TOKEN: readFileSync(cluster.rootTokenFile, 'utf8'),
    };
    const path = file('Our Team.yaml');
    const write = (...flags: string[]) =>
      Strongroom.runWith(login, 'chaos', 'target', path, ...flags);
    expect((await write('--ssh', 'ops', '--hsm', 'hsm.example:1792')).out).toContain(
      '3 members of "our-team"',
    );
    const edited = readFileSync(path, 'utf8')
      .replace('rolling-restart', 'rotate # approved')
      .replace(/host: [^,]+/, 'host: alias');
    writeFileSync(path, edited);
    const rotates = scenario(
      'dry',
      '{ at: 0s, for: 1s, fault: rotate, with: { what: keyring } }',
      2_000,
    );
    const dryRun = () =>
      Strongroom.run('chaos', 'run', rotates, '--on', 'live', '--target', path, '--dry-run');
    expect(await dryRun()).toMatchObject({
      status: 3,
      out: expect.stringContaining('lacks update, sudo'),
    });
    await write();
    expect(readFileSync(path, 'utf8')).toBe(edited);
    expect(await dryRun()).toMatchObject({ status: 0 });

    writeFileSync(file('Our Team.token'), 'hvs.expired');
    expect((await dryRun()).err).toContain('Run "strongroom chaos target" again');
    await client.call('namespace.create', { path: 'chaos-mesh' });
    expect((await write()).err).toContain('would also get access to chaos-mesh');
    await client.call('namespace.delete', { path: 'chaos-mesh' });
    writeFileSync(path, edited.replace(cluster.clusterId, '0a1b'));
    expect((await write()).err).toContain('is not for the cluster');
    await becomesAsBefore();
  });

  test('refuses faults that are not allowed, and a wrong cluster name, before it changes anything', async () => {
    const step = '{ at: 200ms, for: 1s, fault: pause, on: leader }';
    const one = await run(scenario('b', step, 2_000), killAllowed(), 'trial', 'b').ended();
    expect(one.status).toBe(1);
    expect(one.err).toMatch(/b\.yaml:10:\d+: "trial" does not allow pause/);
    const allowed = scenario('c', '{ at: 200ms, for: 1s, fault: kill, on: leader }', 2_000);
    const two = await run(allowed, killAllowed(), 'production', 'b').ended();
    expect(two.status).toBe(1);
    expect(two.err).toContain('"production" is not the name of the cluster');
    const other = target('other', 'local: data\ncluster: 0a1b\nallow: [kill]\n');
    const three = await run(allowed, other, 'other', 'b').ended();
    expect(three.status).toBe(1);
    expect(three.err).toContain(`should be cluster 0a1b, but it is ${cluster.clusterId}`);
    expect(existsSync(file('b/run.json')) || existsSync(file('b/state.json'))).toBe(false);
    await isAsBefore();
  });

  test('refuses nodes with different builds, unless the operator allows them', async () => {
    const local = readLocalCluster(file('data'));
    const node = local?.nodes.find((one) => one.name === 'voter-3');
    if (node === undefined) throw new Error('There is no voter-3');
    const other = await otherBuild(folder);
    const { signal } = new AbortController();
    await stopNodeProcess(node);
    await startNodeProcess(node, nodeProgram(other), signal);
    try {
      await becomesAsBefore();
      const step = '{ at: 200ms, fault: transfer-leadership }';
      const allow = 'local: data\nallow: [transfer-leadership]\n';
      const mixed = scenario('mixed', step, 1_000);
      const refused = await run(mixed, target('strict', allow), 'strict', 'mixed').ended();
      expect(refused.status).toBe(1);
      expect(refused.err).toMatch(
        /differing builds \([\d.]+\+\w{12} on .*; [\d.]+\+\w{12} on voter-3\)/,
      );
      expect(existsSync(file('mixed/run.json'))).toBe(false);
      await isAsBefore();
      const lenient = target('lenient', `${allow}may-mix-builds: true\n`);
      const result = await run(mixed, lenient, 'lenient', 'mixed').ended();
      expect(result.out).toContain('Verdict: PASSED');
      expect(result.out).toMatch(
        /Builds: {2}[\d.]+\+\w{12} on voter-1, voter-2; [\d.]+\+\w{12} on voter-3/,
      );
      const page = readFileSync(file('mixed/report.html'), 'utf8');
      expect(page).toContain('Which build each node ran');
    } finally {
      await stopNodeProcess(node);
      await startNodeProcess(node, nodeProgram(cli), signal);
    }
    await becomesAsBefore();
  });

  test("injects faults with the operator's commands, and reports what it could not check", async () => {
    const hand = file('hand.mjs');
    writeFileSync(
      hand,
      `import { appendFileSync, readFileSync } from 'node:fs';
const [, , signal, node, host] = process.argv;
const { pid } = JSON.parse(readFileSync(\`${file('data')}/\${node}/data/ready.json\`, 'utf8'));
appendFileSync('${file('hand.log')}', \`\${signal} \${node} \${host}\\n\`);
process.kill(pid, signal);
`,
    );
    const [first] = cluster.nodes;
    // The token has only the permissions that the documentation lists for a game day.
    const page = readFileSync(new URL('docs/guides/game-days/targets.md', root), 'utf8');
    const text = /```hcl\n([^`]*)```/.exec(page)?.[1] ?? '';
    await client.call('policy.put', { name: 'game-day', policy: text });
    const { token } = await client.call('token.create', { policies: ['game-day'] });
    writeFileSync(file('game-day.token'), token, { mode: 0o600 });
    const hooked = target(
      'hooked',
      `cluster: ${cluster.clusterId}
addresses: [${first?.grpcAddress}]
ca-file: ${cluster.caFile}
token-file: game-day.token
nodes: [{ name: voter-1 }, { name: voter-2, host: two.example }, { name: voter-3 }]
allow: [{ fault: pause, nodes: [voter-2] }]
hooks:
  process.pause:
    inject: [${process.execPath}, ${hand}, SIGSTOP, "{node}", "{host}"]
    heal: [${process.execPath}, ${hand}, SIGCONT, "{node}", "{host}"]
`,
    );
    const step = '{ at: 200ms, for: 1500ms, fault: pause, on: voter-2 }';
    const result = await run(scenario('d', step, 3_500), hooked, 'hooked', 'd').ended();
    expect(result.out).toContain('Verdict: PASSED');
    expect(result.out).toContain('not checked on this ground: audit-complete');
    expect(readFileSync(file('hand.log'), 'utf8')).toBe(
      'SIGSTOP voter-2 two.example\nSIGCONT voter-2 two.example\n',
    );
    const { verdict, checks } = await readRecord(file('d'));
    expect(verdict).toMatchObject({ kind: 'passed', notChecked: [expect.any(String)] });
    expect(checks.map((check) => check.kind)).toEqual(['ok', 'not-checked', 'ok']);
    expect(readFileSync(file('d/report.html'), 'utf8')).toContain('Not checked on this ground');
    await becomesAsBefore();
  });

  test('needs no hooks for faults that use the API, and undoes all of them', async () => {
    const steps = [
      '{ at: 100ms, for: 1500ms, fault: demote, on: follower }',
      '{ at: 200ms, for: 1s, fault: snapshot-pressure }',
      '{ at: 2s, after: healed, for: 500ms, fault: rotate, with: { what: keyring } }',
      '{ at: 3s, after: healed, for: 1s, fault: seal }',
    ];
    const allowed = target(
      'api',
      'local: data\nmay-harm-majority: true\nallow: [demote, snapshot-pressure, rotate, seal]\n',
    );
    const checks = 'linearizable, seal-sound';
    const result = await run(scenario('g', steps, 5_500, checks), allowed, 'api', 'g').ended();
    expect(result.out).toContain('Verdict: PASSED');
    // Each fault waits until it is in effect. If the nodes were not sealed, for example, the fault would have an error.
    const { faults } = await readRecord(file('g'));
    expect(faults.map(({ fault, error }) => [fault, error])).toEqual([
      ['demote', undefined],
      ['snapshot-pressure', undefined],
      ['rotate', undefined],
      ['seal', undefined],
    ]);
    expect((await client.call('seal.status', {})).keyringEpoch).toBe(2);
    await becomesAsBefore();
  });

  test('is ended and healed from another terminal', async () => {
    const step = '{ at: 200ms, for: 50s, fault: kill, on: follower }';
    const child = run(scenario('e', step, 60_000), killAllowed(), 'trial', 'e');
    // Waits until the node is reported as down, and not only until the fault has begun.
    await child.said('down voter-');
    const ending = child.ended();
    expect(await Strongroom.run('chaos', 'stop', file('e'))).toMatchObject({ status: 0 });
    expect(existsSync(file('e/state.json'))).toBe(false);
    expect((await ending).status).toBe(130);
    expect((await readRecord(file('e'))).verdict).toEqual({ kind: 'interrupted' });
    await becomesAsBefore();
  });

  test('names a voter that stays frozen after Ctrl-C, and keeps its heal plan until it is back', async () => {
    const pid = processes().get('voter-2');
    writeFileSync(file('resume.sh'), 'true');
    const idle = target(
      'idle',
      `local: data
allow: [pause]
hooks:
  process.pause:
    inject: [sh, -c, "kill -STOP ${pid}"]
    heal: [sh, ${file('resume.sh')}]
`,
    );
    const step = '{ at: 200ms, for: 50s, fault: pause, on: voter-2 }';
    const child = run(scenario('h', step, 60_000), idle, 'idle', 'h');
    try {
      await child.said('down voter-2');
      child.interrupt();
      const { status, out } = await child.ended();
      expect([status, out]).toEqual([3, expect.stringMatching(/FAILED\n.*not healed: .*voter-2/)]);
      expect(readFileSync(file('h/report.html'), 'utf8')).toMatch(/not healed: [^<]*voter-2/);
      const again = await Strongroom.run('chaos', 'heal', file('h'));
      expect(again.err).toMatch(/the cluster is not healed: .*voter-2/);
      expect(again.status).not.toBe(0);

      writeFileSync(file('resume.sh'), `kill -CONT ${pid}`);
      const healed = await Strongroom.run('chaos', 'heal', file('h'));
      expect(healed).toMatchObject({ status: 0, out: 'done: heal process.pause of voter-2\n' });
      await isAsBefore();
    } finally {
      if (pid !== undefined) process.kill(pid, 'SIGCONT');
    }
  }, 400_000);

  test('can be healed from its state file after its runner dies', async () => {
    const step = '{ at: 200ms, for: 50s, fault: kill, on: follower }';
    const child = run(scenario('f', step, 60_000), killAllowed(), 'trial', 'f');
    // Waits until the node is reported as down, and not only until the fault has begun.
    await child.said('down voter-');
    await child.kill();
    const state = readFileSync(file('f/state.json'), 'utf8');
    expect(state).not.toContain(readFileSync(cluster.rootTokenFile, 'utf8').trim());
    const healed = await Strongroom.run('chaos', 'heal', file('f'));
    expect(healed.out).toMatch(/done: start voter-\d\ndone: delete the namespace chaos-/);
    expect(existsSync(file('f/state.json'))).toBe(false);
    await becomesAsBefore();
  });
});
