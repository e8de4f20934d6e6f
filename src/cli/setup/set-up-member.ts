import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { hex, sha256, utf8Bytes } from '../../lib/index.ts';
import {
  type NodeConfig,
  ownMember,
  parseNodeConfig,
  withAbsolutePaths,
} from '../../server/config/index.ts';
import type { Cli } from '../cli.ts';
import { ownNodeTarget } from '../commands/operator/own-node.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { askForCredentials } from '../founding/first-settings.ts';
import { foundCluster, hasCustodians } from '../founding/found-cluster.ts';
import { type ClusterFile, type Connect, readClusterFile, rootCli } from '../founding/founding.ts';
import { readSecretText } from '../input/secret-text.ts';
import {
  addServiceToGroup,
  CONFIG_FILE,
  CONFIG_FOLDER,
  checkAsService,
  enableService,
  isRunning,
  requireService,
  writeForService,
  writePermissions,
  writePublic,
} from './service.ts';
import { INIT_FILE, reportInitialised, until, untilUnsealed } from './setup.ts';
import { unitPermissions } from './unit-permissions.ts';

const FLAGS_WITHOUT_FILE = ['node-region', 'hsm-module', 'hsm-token', 'hsm-pin', 'invite'];
const HEAD =
  '# "strongroom setup" wrote this from a cluster file. It replaces it only while the rest has this SHA-256:';

/**
 * Makes this machine the member of a cluster file. Nothing changes unless the machine passes its check. It never
 * restarts a node or deletes data, so it can be repeated.
 */
export async function setUpMember(cli: Cli, path: string): Promise<number> {
  const { io, options } = cli;
  const extra = FLAGS_WITHOUT_FILE.find((name) => options.has(name));
  if (extra !== undefined)
    throw usageError(`Cannot use --${extra} with a cluster file, which says that itself`);
  const file = readClusterFile(path);
  const member = ownMember(file.members, path, options.text('host'));
  requireService();
  const config = withAbsolutePaths(member.config, CONFIG_FOLDER);
  // A first voter that returns with a token must not found a cluster if the others are silent.
  const written = { ...member.written, ...(options.has('join') && { bootstrap: false }) };
  const text = withHead(stringify(written, { aliasDuplicateObjects: false }));
  const permissions = unitPermissions(config);
  const group = options.text('hsm-group');
  const flags = options.flag('after-wrong-pin') ? ['--after-wrong-pin'] : [];
  const check = (format: string, print: (report: string) => void) => {
    const { status, out, err } = checkAsService({ text, permissions, group }, [
      ...flags,
      '--format',
      format,
    ]);
    io.err(err);
    print(out);
    return status;
  };
  if (options.flag('check')) return check(cli.format, (report) => io.out(report));

  const isNew = !existsSync(join(config.dataDir, 'identity.json'));
  const isChanged = isChangedBy(text, config);
  const token = await joinTokenOf(cli, config, isNew);
  if (check('table', (report) => io.err(report)) !== exitStatus.ok && !options.flag('force')) {
    io.err('Nothing was changed. Correct this and repeat the command, or add --force.\n');
    return exitStatus.failedCheck;
  }

  // Anybody can initialise a new node, so nothing may delay or stop the founding once it runs.
  const founds = isNew && config.bootstrap && !options.has('join') && !hasCustodians(file);
  const env = founds ? await askForCredentials(io, file) : io.env;
  if (group !== undefined) addServiceToGroup(group);
  if (token !== undefined) writeForService(token.file, `${token.text}\n`);
  writePermissions(permissions);
  writePublic(CONFIG_FILE, text);
  if (isChanged && isRunning())
    io.err(
      'The node uses its previous configuration until you run: systemctl restart strongroom\n',
    );
  enableService();
  const { name, api } = config;
  cli.printDone(`Node ${name} ${await started(cli, { file, env }, config, isNew)}`, {
    name,
    address: api.advertise,
  });
  return exitStatus.ok;
}

const withHead = (body: string): string => `${HEAD}\n# ${hex(sha256(utf8Bytes(body)))}\n${body}`;

/** @throws StrongroomError `cli.usage` if the new configuration would replace somebody's work, or another node's. */
function isChangedBy(text: string, { name }: NodeConfig): boolean {
  if (!existsSync(CONFIG_FILE)) return false;
  const present = readFileSync(CONFIG_FILE, 'utf8');
  const body = present.split('\n').slice(2).join('\n');
  const refusal = (why: string) =>
    usageError(`Cannot replace ${CONFIG_FILE}: ${why}`, {
      next: 'put what you need of it into the cluster file, and move it away',
    });
  if (present !== withHead(body)) throw refusal('it was written or changed by hand');
  if (parseNodeConfig(body, CONFIG_FILE).name !== name)
    throw refusal('it is that of another member');
  return present !== text;
}

async function joinTokenOf({ io, options }: Cli, config: NodeConfig, isNew: boolean) {
  const { name, bootstrap, join, dataDir } = config;
  if (!isNew && options.has('join'))
    io.err(
      `The join token is not used, because this node stays in the cluster whose data is in ${dataDir}.\n`,
    );
  if (join === undefined || !isNew) return undefined;
  if (options.has('join'))
    return {
      file: join.tokenFile,
      text: await readSecretText(io, `@${options.text('join')}`, 'join token'),
    };
  if (bootstrap || join.keyFile !== undefined || existsSync(join.tokenFile)) return undefined;
  throw usageError(`Cannot join without a token for ${name}`, {
    next: `found the cluster first, copy ${name}.token from there, and add --join ${name}.token`,
  });
}

/** Waits for the node, and founds the cluster if that is its task. @returns the end of a sentence about the node. */
async function started(
  cli: Cli,
  { file, env }: { readonly file: ClusterFile; readonly env: Cli['io']['env'] },
  config: NodeConfig,
  wasNew: boolean,
): Promise<string> {
  const { io, options } = cli;
  const isInvited = options.has('join');
  if (wasNew && config.join?.keyFile !== undefined && !config.bootstrap && !isInvited)
    return 'runs, and joins as soon as the cluster admits it.';
  const connect: Connect = async (token) =>
    io.connect({ ...(await ownNodeTarget(cli, CONFIG_FILE)), namespace: '', token });
  const status = async () => {
    await using node = await rootCli(io, () => connect(''));
    return await node.call('seal.status', {});
  };
  const { initialized } = await until(cli, `answer at ${config.api.advertise}`, status);
  // A node that answers has joined. It may not delete its spent token itself.
  if (isInvited && config.join !== undefined) rmSync(config.join.tokenFile, { force: true });
  if (config.bootstrap && !isInvited) {
    if (!initialized && hasCustodians(file)) return 'runs, and waits for the founding ceremony.';
    const founder = { io: { ...io, env } };
    const isFounded =
      !hasCustodians(file) && (await foundCluster(founder, file, INIT_FILE, connect));
    // With a join key, a first voter that has lost its disk joins its cluster again.
    if (!isFounded) reportInitialised(cli, wasNew && config.join?.keyFile === undefined);
  }
  if (config.seal.slots.every(({ kind }) => kind === 'shamir'))
    return 'runs. After each start, its custodians unseal it.';
  await untilUnsealed(cli, status);
  return `is unsealed, serves at ${config.api.advertise}, and starts with this machine.`;
}
