// One script runs three times: Vault's command line against Vault, the same against Strongroom, and our `vault`
// against Strongroom. The first two show what differs in the server, and the last two in the command line.
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findCommand, sharedFlags } from '../../../src/cli/vault-compat/commands.ts';
import { LoopbackNetwork } from '../../harness/loopback-network.ts';
import { hasHashicorpVault, vaultProgram } from '../../harness/servers/hashicorp-vault.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { differences } from './beside-vault/differences.ts';
import { commandsInHelp } from './beside-vault/help.ts';
import { OF_COMMAND_LINES, OF_SERVERS, unexplained } from './beside-vault/known.ts';
import { lineOf, SCRIPT, SEALING, type Step } from './beside-vault/script.ts';
import { type Session, startSession } from './beside-vault/session.ts';

const OUR_VAULT = fileURLToPath(new URL('../../../bin/vault', import.meta.url));

describe.runIf(hasHashicorpVault && hasPostgres)('the same script', () => {
  // oxlint-disable-next-line no-restricted-globals -- tests run on Node 24
  const stack = new AsyncDisposableStack();
  let reference: Session;
  let mixed: Session;
  let own: Session;
  beforeAll(async () => {
    const postgres = stack.use(await startPostgres());
    reference = stack.use(await startSession(vaultProgram(), vaultProgram(), postgres));
    mixed = stack.use(await startSession(OUR_VAULT, vaultProgram(), postgres));
    own = stack.use(await startSession(OUR_VAULT, OUR_VAULT, postgres));
  });
  afterAll(() => stack.disposeAsync());

  function testSteps(steps: readonly Step[]): void {
    test.for(steps.map((step) => [lineOf(step), step] as const))('%s', async ([line, step]) => {
      const [ofMixed, ofOwn, ofReference = ofMixed] = await Promise.all([
        mixed.run(step),
        own.run(step),
        /^(?:! )?namespace/.test(line) ? undefined : reference.run(step),
      ]);
      const found = {
        fails: ofReference.status !== 0,
        server: unexplained(OF_SERVERS, line, differences(line, ofReference, ofMixed)),
        commandLine: unexplained(OF_COMMAND_LINES, line, differences(line, ofMixed, ofOwn)),
      };
      const expected = { fails: line.startsWith('!'), server: [], commandLine: [] };
      expect(found, `${ofMixed.stderr}${ofOwn.stderr}`).toEqual(expected);
    });
  }

  testSteps(SCRIPT);

  test('our "raft snapshot inspect" has the rows of Vault\'s', async () => {
    const labels = async ({ run }: Session) =>
      (await run('operator raft snapshot inspect -details=false a.snap')).stdout.match(/^ \w+/gm);
    expect(await labels(own)).toEqual(await labels(reference));
  });

  test('both agents run the configuration that we generate, whatever the names of the fields', async () => {
    await own.run('kv put two/app/odd "}}{{a${=3');
    await own.run('agent generate-config -type=env-template -exec=./app -path=two/app/*');
    await own.run('login $VAULT_TOKEN');
    for (const program of [vaultProgram(), OUR_VAULT]) {
      const { stdout, stderr } = await own.network.run(program, ['agent', '-config=agent.hcl']);
      expect(stdout + stderr).toContain('received app 1 3');
    }
  });

  test('"monitor" prints the log while the server works', async () => {
    for (const { network, client, variables: env, run } of [reference, mixed, own]) {
      const monitor = network.spawn(client, ['monitor', '-log-format=json'], { env });
      let log = '';
      monitor.stdout?.on('data', (bytes: Buffer) => (log += bytes.toString()));
      const afterWork = () => run('operator rotate').then(() => log);
      await expect.poll(afterWork, { interval: 500 }).toMatch(/^\{.*\}$/m);
      monitor.kill();
    }
  });

  testSteps(SEALING);
});

/** They don't exit. Each session starts a server, and `real-programs` runs the proxy. */
const NOT_IN_SCRIPT = ['server', 'agent', 'proxy', 'monitor'];
/** Flags for features that Strongroom lacks. */
// biome-ignore format: rows of names
const LACKING = [
  'dr-token', 'snapshot-id', 'disable-upgrade-migration', 'stored-shares', 'consul-auto', 'consul-service',
  'identity-token-key', 'delegated-auth-accessors', 'trim-request-trailing-slashes',
  'override-pinned-version', 'download', 'oci_image', 'runtime', 'experiment', 'pprof-dump-dir',
  'dev-cluster-json', 'dev-tls-san', 'depth', 'filter',
];

test.runIf(hasHashicorpVault)("no command or flag in Vault's help is forgotten", async () => {
  await using network = await LoopbackNetwork.start();
  const commands = await commandsInHelp(network);
  expect(commands.length).toBeGreaterThan(100);
  const script = [...SCRIPT, ...SEALING].map((step) => `${lineOf(step).replace(/^! /, '')} `);
  const forgotten = commands.flatMap(([name, flags]) => {
    const [foundName, command] = findCommand(name.split(' ')) ?? [];
    if (command?.isAbsent === true) return [];
    if (command === undefined || foundName !== name) return [`${name} is unknown`];
    const known = [...Object.keys({ ...command.flags, ...sharedFlags(command) }), ...LACKING];
    const lines = script.filter((line) => line.startsWith(`${name} `));
    const outputs = flags.filter((flag) => ['field', 'format'].includes(flag));
    const wanted = NOT_IN_SCRIPT.includes(name) ? [] : ['', ...outputs.map((one) => ` -${one}=`)];
    const unused = wanted.filter((part) => !lines.some((line) => line.includes(part)));
    return [
      ...flags.filter((flag) => !known.includes(flag)).map((flag) => `${name} lacks -${flag}`),
      ...unused.map((part) => `${name}${part} is not in the script`),
    ];
  });
  expect(forgotten).toEqual([]);
});
