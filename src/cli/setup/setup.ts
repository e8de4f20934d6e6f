import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, StrongroomError, shellWord, sleep, waitingClock } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import { type NodeConfig, readNodeConfig } from '../../server/config/index.ts';
import { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { Options } from '../input/options.ts';
import { printOnce } from '../output/print-once.ts';
import { newDestination, writeNewSecret } from '../output/write-file.ts';
import { configure, joiningOf, nameOf, storeJoining } from './configure.ts';
import { CONFIG_FILE, enableService, requireRunning, requireService } from './service.ts';

export const INIT_FILE = 'init.json';
const TOKEN_TTL_MS = 3_600_000;
const WAIT_MS = 120_000;
const LOOK_MS = 250;

/**
 * Makes this machine a node. It never changes an existing configuration, restarts a node or deletes data, so it can be
 * repeated after a failure.
 */
export async function setUp(cli: Cli): Promise<void> {
  if (!cli.options.has('host'))
    throw usageError('Cannot set up a node without a cluster file or --host');
  const extra = ['check', 'force', 'after-wrong-pin'].find((name) => cli.options.has(name));
  if (extra !== undefined) throw usageError(`Cannot use --${extra} without a cluster file`);
  if (cli.options.has('join') && cli.options.has('invite'))
    throw usageError('Cannot use --invite with --join: only the first node invites');
  requireService();
  const isRepeated = existsSync(CONFIG_FILE);
  if (isRepeated) cli.io.err(`${CONFIG_FILE} exists, and is used as it is, with its PIN.\n`);
  else await configure(cli);
  const config = readNodeConfig(CONFIG_FILE);
  if (cli.options.has('join') && config.bootstrap)
    throw usageError(`Cannot join: ${CONFIG_FILE} has "bootstrap: true", which founds a cluster`);
  // The token of an earlier attempt may have expired.
  if (isRepeated && cli.options.has('join')) storeJoining(await joiningOf(cli));
  const isEmpty = !existsSync(join(config.dataDir, 'identity.json'));
  enableService();

  const address = config.api.advertise ?? config.api.listen;
  const caFile = join(config.dataDir, 'tls', 'ca.pem');
  const status = async () => {
    await using node = await connected(cli, address, caFile);
    return await node.call('seal.status', {});
  };
  const { initialized } = await until(cli, `answer at ${address}`, status);
  if (config.bootstrap && !initialized) await found(cli, config, address, caFile);
  else if (config.bootstrap) reportInitialised(cli, isEmpty);
  await untilUnsealed(cli, status);
  cli.printDone(
    `Node ${config.name} is unsealed, serves at ${address}, and starts with this machine.`,
    { name: config.name, address },
  );
}

/** Initialises the cluster, and writes the files that its operator and the other machines need. */
async function found(cli: Cli, config: NodeConfig, address: string, caFile: string): Promise<void> {
  const invited = cli.options
    .list('invite')
    .map((host) => ({ host, file: `${nameOf(host)}.token` }));
  for (const file of [INIT_FILE, 'ca.pem', ...invited.map((one) => one.file)]) newDestination(file);
  await using node = await connected(cli, address, caFile);
  const secrets = await node.makeKeys('seal.init', { shares: 0, threshold: 0 });
  await printOnce(cli, secrets, INIT_FILE);
  writeFileSync('ca.pem', readFileSync(caFile));
  cli.io.err(`${INIT_FILE} has the root token: keep it safe. Every client needs ca.pem.\n`);

  await using root = await connected(cli, address, caFile, secrets.rootToken);
  const hsm = config.seal.slots.flatMap((slot) =>
    slot.kind === 'pkcs11' ? ['--hsm-module', slot.module, '--hsm-token', slot.token] : [],
  );
  const group = cli.options.text('hsm-group');
  for (const { host, file } of invited) {
    const request = { kind: 'voter', region: '', name: nameOf(host), ttlMs: TOKEN_TTL_MS };
    const { joinToken } = await until(cli, 'create a join token', () =>
      root.call('cluster.createJoinToken', request),
    );
    await writeNewSecret(cli.io, file, `${joinToken}\n`);
    const words = [
      '--host',
      host,
      '--join',
      file,
      '--address',
      address,
      '--ca-cert',
      'ca.pem',
      ...hsm.slice(0, 4),
      ...(group === undefined ? [] : ['--hsm-group', group]),
    ];
    cli.io.err(
      `\nWithin an hour, copy ca.pem and ${file} to ${host}, and run there:\n  sudo strongroom setup ${words.map(shellWord).join(' ')}\n`,
    );
  }
}

/** Anybody who reaches a new node can initialise it, and then has its root token. */
export function reportInitialised(cli: Cli, wasEmpty: boolean): void {
  const advice =
    'stop the service, delete its data, and close its port to others before you try again';
  if (wasEmpty)
    throw new StrongroomError(
      'cluster.start-failed',
      `Somebody else has initialised the new cluster, and has its root token: ${advice}`,
    );
  cli.io.err(
    `Nobody was invited, because the cluster is already initialised. If it is new and you didn't do that, ${advice}.\n`,
  );
}

/** Connects to this machine's node alone, whatever the flags and variables of the command name. */
function connected(cli: Cli, address: string, caCert: string, token?: string): Promise<Cli> {
  const io = { ...cli.io, env: { STRONGROOM_TOKEN: token }, homeDir: undefined };
  return Cli.open({ io, options: new Options({ address, caCert }) }, {});
}

export function untilUnsealed(
  cli: Cli,
  status: () => Promise<ResponseOf<'seal.status'>>,
): Promise<void> {
  return until(cli, 'unseal', async () => {
    const { sealed, reason } = await status();
    if (sealed) throw new Error(reason);
  });
}

/** Repeats `attempt` while the service runs. */
export async function until<T>(cli: Cli, what: string, attempt: () => Promise<T>): Promise<T> {
  const deadline = performance.now() + WAIT_MS;
  for (;;) {
    cli.io.signal.throwIfAborted();
    try {
      return await attempt();
    } catch (cause) {
      requireRunning();
      if (performance.now() > deadline) {
        const advice = `see "journalctl -u strongroom". After a change in /etc/strongroom, run "systemctl restart strongroom", and this command again`;
        throw new StrongroomError(
          'cluster.start-failed',
          `The node does not ${what}: ${errorMessage(cause)}; ${advice}`,
          { cause },
        );
      }
      await sleep(waitingClock, LOOK_MS, cli.io.signal);
    }
  }
}
