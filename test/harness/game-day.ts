import { readFileSync } from 'node:fs';
import { expect } from 'vitest';

/** An installed cluster of three voters with an HSM. */
export interface Installation {
  /** Runs a script on an operator's machine, which has the release's executable and is logged in as root. */
  readonly sh: (script: string) => Promise<string>;
  /** Returns the tables, guards and containers of faults on all nodes. */
  readonly leftovers: () => Promise<string>;
}

/** Each look starts processes, and the cluster needs the processor. */
const SLOWLY = { interval: 4_000, timeout: 300_000 };
const NEVER = 'error-rate > 100% for 1s';

/** Types the three commands of the guide. */
export async function expectStandardDayPasses(installation: Installation): Promise<void> {
  const { sh, leftovers } = installation;
  const guide = readFileSync('docs/guides/game-days/README.md', 'utf8');
  const [write = '', dryRun = '', day = ''] =
    /```sh\n([^`]*)```/.exec(guide)?.[1]?.split('\n') ?? [];
  expect(await sh(write)).toContain(dryRun);
  expect(await sh(`${dryRun} || true`)).toContain('All checks have passed');
  expect(await leftovers()).toBe('');

  await sh(`${day} --yes staging --out day >&2`);
  const { verdict, faults } = JSON.parse(await sh('cat day/run.json'));
  expect(verdict).toMatchObject({ kind: 'passed' });
  expect(faults).toMatchObject(
    Array.from({ length: 5 }, () => ({ evidence: { injection: { seen: true } } })),
  );
  expect(await sh('ls day')).toContain('report.html');
  await expectAsBefore(installation);
}

/** Kills the runner while one node is down, one is cut off and one has no HSM. Nobody heals them. */
export async function expectHealedWithoutRunner(installation: Installation): Promise<void> {
  const { sh, leftovers } = installation;
  const run = await prepareRun(installation, 'killed', NEVER, [
    { at: '0s', fault: 'hsm-unreachable', on: 'voter-3' },
    { at: '50s', fault: 'partition', on: 'voter-2' },
    { at: '50s', fault: 'kill', on: 'voter-1' },
  ]);
  await sh(`${run} > killed.log 2>&1 & echo $! > runner`);
  await expect.poll(() => restartReady(installation), SLOWLY).toBe(2);
  await expect.poll(() => sh('cat killed.log'), SLOWLY).toMatch(/ kill /);
  await expect
    .poll(() => sh('strongroom --timeout 10s kv put secret/probe a=1 || echo no majority'), SLOWLY)
    .toContain('no majority');
  expect(await leftovers()).not.toBe('');
  await sh('kill -9 $(cat runner)');

  await expect.poll(leftovers, SLOWLY).toBe('');
  await expectHealthy(installation);
  // Only the run's namespace is left.
  expect(await sh('strongroom chaos heal killed')).toContain('delete the namespace');
  await expectAsBefore(installation);
}

/** Loses every packet between the voters, for far longer than the target's limit for clients allows. */
export async function expectStopAtLimit(installation: Installation): Promise<void> {
  const limit = 'write-rate < 1/s for 5s';
  const run = await prepareRun(installation, 'stopped', limit, [
    { at: '0s', fault: 'loss', on: 'followers', with: { of: '100%' } },
  ]);
  await installation.sh(`${run} >&2 || test $? = 3`);
  expect(JSON.parse(await installation.sh('cat stopped/run.json'))).toMatchObject({
    aborted: { text: limit },
    verdict: { kind: 'failed' },
    ending: { seen: true },
  });
  await expectAsBefore(installation);
}

/** Restarts a node while it has no HSM. It must stay sealed, although its processes are new. */
export async function expectHsmOutageSurvivesRestart(
  installation: Installation,
  more: readonly object[] = [],
): Promise<void> {
  const timeline = [
    { at: '0s', for: '80s', fault: 'hsm-unreachable', on: 'voter-2' },
    { at: '5s', for: '2s', fault: 'kill', on: 'voter-2' },
    ...more,
  ];
  const run = await prepareRun(installation, 'overlap', NEVER, timeline, '100s');
  await installation.sh(`${run} >&2`);
  const { faults, samples } = JSON.parse(await installation.sh('cat overlap/run.json'));
  const [{ healedAt, nodes }] = faults;
  const { observation } = samples.findLast(({ at }: { at: number }) => at < healedAt);
  expect(observation.nodes).toContainEqual(
    expect.objectContaining({ name: nodes[0], seal: expect.not.stringMatching('unsealed') }),
  );
  await expectAsBefore(installation);
}

/** Writes a scenario, and a target that allows its faults. @returns the command that runs it. */
async function prepareRun(
  { sh }: Installation,
  name: string,
  limit: string,
  timeline: readonly object[],
  duration = '1h',
): Promise<string> {
  const scenario = {
    name,
    title: name,
    purpose: 'To try the built-in faults.',
    cluster: { voters: 3, seal: 'pkcs11' },
    grounds: ['live'],
    steady: { for: '3s', expect: ['write-rate > 1/s'] },
    duration,
    timeline,
    workloads: [{ use: 'register', with: { clients: 1, pause: '100ms' } }],
    checks: ['linearizable'],
  };
  const target = `${name}-target`;
  await sh(`echo '${JSON.stringify(scenario)}' > ${name}.yaml
    strongroom chaos target ${target}.yaml
    sed -i 's/, at-once.* }/ }/; s/transfer-leadership/pause/; /error-rate/d; s|write-rate.*|${limit}|' ${target}.yaml
    echo 'may-harm-majority: true' >> ${target}.yaml`);
  return `strongroom chaos run ${name}.yaml --on live --target ${target}.yaml --yes ${target} --out ${name}`;
}

async function members({ sh }: Installation): Promise<unknown> {
  return JSON.parse(await sh('strongroom operator members list --format json')).members;
}

/** Counts the nodes whose HSM works. */
async function restartReady({ sh }: Installation): Promise<number> {
  return (await sh('strongroom status --format json')).match(/"restartReady": true/g)?.length ?? 0;
}

async function expectHealthy(installation: Installation): Promise<void> {
  const healthy = { kind: 'voter', healthy: true, sealState: 'unsealed' };
  await expect.poll(() => members(installation), SLOWLY).toMatchObject([healthy, healthy, healthy]);
  await expect.poll(() => restartReady(installation), SLOWLY).toBe(3);
  await installation.sh('strongroom kv put secret/probe a=1');
}

async function expectAsBefore(installation: Installation): Promise<void> {
  await expectHealthy(installation);
  await expect.poll(installation.leftovers, SLOWLY).toBe('');
  await expect
    .poll(() => installation.sh('strongroom namespace list'), SLOWLY)
    .not.toContain('chaos-');
}
