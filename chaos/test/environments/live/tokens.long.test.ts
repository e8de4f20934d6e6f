import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import {
  freePortRow,
  type LocalDocument,
  readLocalCluster,
} from '../../../../src/cli/local-cluster/index.ts';
import { connect } from '../../../../src/client/index.ts';
import { softHsmInstalled } from '../../../../test/harness/softhsm.ts';
import { Strongroom } from '../../../../test/harness/strongroom-process.ts';
import { temporaryFolder } from '../../../../test/harness/temporary-folder.ts';
import { programIn } from '../../../../test/promises/build-release.ts';
import { policyFor } from '../../../environments/live/token-policy.ts';
import { readRecord } from '../../../runner/read-record.ts';

/** The policy from the manual, with the rule for `snapshot-pressure`. */
const POLICY = `
path "sys/namespaces/chaos-*" { capabilities = ["create", "read", "update", "delete"] }
path "chaos-*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }
path "sys/cluster/status" { capabilities = ["read"] }
path "sys/seal-status" { capabilities = ["read"] }
path "sys/audit/heads" { capabilities = ["read"] }
path "sys/storage/raft/snapshot" { capabilities = ["read", "sudo"] }`;
const AUDIT_RULE = 'path "sys/audit/heads" { capabilities = ["read", "sudo"] }';
const RESTART = { fault: 'rolling-restart', on: 'follower' };
const IDLE = { inject: ['true'], heal: ['true'] };
const LOAD = [
  { fault: 'client-storm', for: '1s', with: { clients: 2 } },
  { fault: 'lease-storm', for: '1s', with: { tokens: 20 } },
  { fault: 'snapshot-pressure', for: '1s' },
];

test('the policy that `chaos target` writes is enough for the workloads, and for the faults that use the API', async () => {
  const steps = [
    ...LOAD,
    { fault: 'transfer-leadership' },
    { fault: 'remove-mount', for: '1s' },
    { fault: 'demote', for: '1s', on: 'follower' },
    { fault: 'rotate', for: '1s', with: { what: 'keyring' } },
    { fault: 'rotate', for: '1s', with: { what: 'root' } },
    { fault: 'seal', for: '1s' },
  ];
  const faults = steps.map(({ fault }) => fault);
  const { play } = await startCluster(programIn('.'), policyFor(faults) + AUDIT_RULE);
  const { workloads, checks } = parse(readFileSync('chaos/scenarios/all-guarantees.yaml', 'utf8'));
  expect((await play(steps, { workloads, checks })).verdict).toEqual({ kind: 'passed' });
});

test('that policy is enough for a switch of regions, and the target file still fits afterwards', async () => {
  const steps = [{ fault: 'switch-region', for: '1s', with: { region: 'west' } }];
  const { play } = await startCluster(programIn('.'), policyFor(['switch-region']), [
    '--seal',
    'dev',
    '--voters',
    '1',
    '--replica',
    'west=1',
  ]);
  for (let run = 0; run < 2; run++)
    expect((await play(steps, { cluster: { voters: 1 } })).verdict).toEqual({ kind: 'passed' });
});

test('a token for game days is enough for evidence from nodes without a metrics port', async () => {
  const { play, closeMetrics } = await startCluster(programIn('.'), POLICY);
  await closeMetrics();

  const idle = await play([RESTART], {}, { 'process.stop': IDLE });
  expect(idle.verdict).toEqual({
    kind: 'failed',
    because: [expect.stringMatching(/^no evidence of rolling-restart voter-/)],
  });

  const { verdict, faults } = await play([...LOAD, RESTART]);
  expect(verdict).toEqual({ kind: 'passed' });
  expect(faults.map(({ evidence }) => evidence?.injection.what)).toEqual([
    expect.stringContaining('token.lookupSelf'),
    expect.stringContaining('token.create'),
    expect.stringContaining('cluster.saveSnapshot'),
    expect.stringContaining('ran in a new process'),
  ]);
});

test.runIf(softHsmInstalled)(
  'that token reads the metrics of HSM calls and audit sinks, and no others',
  async () => {
    const flags = ['--seal', 'pkcs11', '--voters', '1', '--no-replicas'];
    const { options, token } = await startCluster(programIn('.'), POLICY, flags);
    await using client = await connect({ ...options, token });
    const { text } = await client.call('cluster.statusMetrics', {});
    expect(new Set(text.match(/^\w+/gm))).toEqual(
      new Set([
        'process_start_time_seconds',
        'strongroom_audit_sink_healthy',
        ...['bucket', 'sum', 'count'].map((part) => `strongroom_hsm_call_seconds_${part}`),
      ]),
    );
    const denied = { code: 'auth.permission-denied' };
    await expect(client.call('cluster.metrics', {})).rejects.toMatchObject(denied);

    await using admin = await connect(options);
    const other = await admin.call('token.create', { policies: ['default'] });
    await using without = await connect({ ...options, token: other.token });
    await expect(without.call('cluster.statusMetrics', {})).rejects.toMatchObject(denied);
  },
);

async function startCluster(
  program: string,
  policy: string,
  flags = ['--seal', 'dev', '--no-replicas'],
) {
  const folder = temporaryFolder();
  const run = (...args: readonly string[]) =>
    Strongroom.startBy(process.execPath, [
      program,
      ...args,
      '--data',
      join(folder, 'data'),
    ]).ended();
  const port = String(await freePortRow(9));
  const up = await run('up', '--detach', '--base-port', port, ...flags, '--format', 'json');
  onTestFinished(async () => void (await run('down')));
  if (up.status !== 0) throw new Error(up.err);
  const cluster = JSON.parse(up.out) as LocalDocument;
  const options = {
    addresses: cluster.nodes.map((node) => node.grpcAddress),
    ca: readFileSync(cluster.caFile, 'utf8'),
    token: readFileSync(cluster.rootTokenFile, 'utf8').trim(),
  };
  await using admin = await connect(options);
  await admin.call('policy.put', { name: 'game-day', policy });
  const { token } = await admin.call('token.create', { policies: ['game-day'] });
  writeFileSync(join(folder, 'token'), token, { mode: 0o600 });
  const closeMetrics = async () => {
    await run('down');
    for (const { configFile } of readLocalCluster(join(folder, 'data'))?.nodes ?? []) {
      const config = JSON.parse(readFileSync(configFile, 'utf8'));
      writeFileSync(configFile, JSON.stringify({ ...config, metrics: undefined }));
    }
    expect(await run('up', '--detach')).toMatchObject({ status: 0 });
  };
  return { options, token, closeMetrics, play: playIn.bind(undefined, folder) };
}

async function playIn(
  folder: string,
  steps: readonly { fault: string }[],
  changes = {},
  hooks = {},
) {
  const out = temporaryFolder();
  const write = (name: string, content: object) => {
    writeFileSync(join(folder, `${name}.yaml`), JSON.stringify({ name, ...content }));
    return join(folder, `${name}.yaml`);
  };
  const scenario = write('limited', {
    title: 'A game day without the root token',
    purpose: 'To see that the token is enough.',
    cluster: { voters: 3 },
    grounds: ['live'],
    steady: { for: '500ms' },
    duration: `${2 * steps.length}s`,
    settle: '500ms',
    timeline: steps.map((step, at) => ({ at: `${2 * at}s`, after: 'healed', ...step })),
    workloads: [{ use: 'register', with: { clients: 2, keys: 2, pause: '20ms' } }],
    checks: ['linearizable'],
    ...changes,
  });
  const allow = steps.map(({ fault }) => fault);
  // A local node is restarted with the runner's build.
  const settings = { local: 'data', 'token-file': 'token', 'may-mix-builds': true };
  const target = write('staging', { ...settings, 'may-harm-majority': true, allow, hooks });
  const live = ['--on', 'live', '--target', target, '--yes', 'staging'];
  const { status, err } = await Strongroom.run('chaos', 'run', scenario, ...live, '--out', out);
  if (status === 1) throw new Error(err);
  return readRecord(out);
}
