import { hostname } from 'node:os';
import type { VaultHttpOptions } from '../../client/vault-http/index.ts';
import type { LoginMethod } from '../../delivery/index.ts';
import { SystemRandom, systemClock, waitingClock } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { httpAddresses, resolveTarget } from '../requests/target.ts';

// The code for Kubernetes is loaded on demand, because no other command needs it.
const loadKubernetes = () => import('../../delivery/kubernetes/index.ts');
const loadDelivery = () => import('../../delivery/index.ts');

const metricsFlag = {
  '--metrics <host:port>': flag.text('address where it serves /metrics', {
    preset: '0.0.0.0:8202',
  }),
};

/** Commands that run the programs for a Kubernetes cluster. Each runs in a pod. */
export const kubernetesCommands: CommandTable = {
  kubernetes: {
    about: 'deliver secrets to the pods of a Kubernetes cluster, and encrypt its Secrets',
  },
  'kubernetes controller': {
    about: 'sync secrets from the vault to Kubernetes Secrets',
    flags: { '--audience <name>': 'audience of the service account tokens', ...metricsFlag },
    run: controller,
  },
  'kubernetes csi-provider': {
    about: 'provide volumes for the Secrets Store CSI driver',
    flags: {
      '--socket <path>': flag.text('socket where the driver expects it', {
        preset: '/var/run/secrets-store-csi-providers/vault.sock',
      }),
      '--pods <folder>': "the kubelet's folder of pods, whose volumes are then kept up to date",
      ...metricsFlag,
    },
    run: csiProvider,
  },
  'kubernetes injector': {
    about: 'inject an agent into pods, which writes their secrets',
    flags: {
      '--image <name>': flag.text('the image of the agent', { isRequired: true }),
      '--service <name>': flag.text("name of the injector's Service", {
        preset: 'strongroom-injector',
      }),
      '--listen <host:port>': flag.text('address where it listens for the API server', {
        preset: '0.0.0.0:8443',
      }),
    },
    run: injector,
  },
  'kubernetes kms-provider': {
    about: "encrypt the cluster's Secrets in etcd under a transit key (KMS v2)",
    flags: {
      '--key <name>': flag.text('name of the transit key', { isRequired: true }),
      '--mount <path>': flag.text('path of the transit engine', { preset: 'transit' }),
      '--socket <path>': flag.text('socket where the API server expects it', { isRequired: true }),
      '--role-id-file <file>': 'log in with AppRole: file with the role id',
      '--secret-id-file <file>': 'file with the secret id',
      '--client-cert <file>': 'log in with this client certificate (PEM)',
      '--client-key <file>': 'private key of the certificate (PEM)',
      '--role <name>': 'role of the certificate; default: any that accepts it',
      '--auth-mount <path>': 'path of the auth method; default: approle or cert',
    },
    run: kmsProvider,
  },
};

async function controller(cli: Cli): Promise<void> {
  const { LeaseLock, ownCluster, runController } = await loadKubernetes();
  using cluster = await ownCluster(cli.io.env);
  await using monitored = await monitoredPortsOf(cli);
  const ports = { ...monitored.ports, api: cluster.api };
  const lease = { namespace: cluster.namespace, name: 'strongroom-controller', holder: hostname() };
  const audience = cli.options.text('audience') ?? '';
  await new LeaseLock(lease, ports).run(cli.io.signal, (held) =>
    runController({ ...ports, vault: vaultOf(cli), audience }, held),
  );
}

async function csiProvider(cli: Cli): Promise<void> {
  const { ownCluster, runCsiProvider } = await loadKubernetes();
  using cluster = await ownCluster(cli.io.env);
  const node = cli.io.env['NODE_NAME'] ?? '';
  if (node === '')
    throw usageError('NODE_NAME is not set: it must be the name of the Kubernetes node');
  const socket = cli.options.text('socket') ?? '';
  const podsFolder = cli.options.text('pods');
  const parts = { api: cluster.api, vault: vaultOf(cli), socket, node, podsFolder };
  await using monitored = await monitoredPortsOf(cli);
  await runCsiProvider({ ...monitored.ports, ...parts }, cli.io.signal);
}

async function injector(cli: Cli): Promise<void> {
  const { ownCluster, runInjector } = await loadKubernetes();
  using cluster = await ownCluster(cli.io.env);
  const { addresses, ca, consistency } = vaultOf(cli);
  const [, host = '', port = ''] = /^(.*):(\d+)$/.exec(cli.options.text('listen') ?? '') ?? [];
  await runInjector(
    {
      ...(await portsOf(cli)),
      api: cluster.api,
      settings: {
        image: cli.options.text('image') ?? '',
        addresses,
        consistency,
        ca,
      },
      service: { namespace: cluster.namespace, name: cli.options.text('service') ?? '' },
      listen: { host, port: Number(port) },
    },
    cli.io.signal,
  );
}

async function kmsProvider(cli: Cli): Promise<void> {
  const { io, options } = cli;
  const login = await kmsLoginOf(cli);
  const { runKmsProvider } = await import('../../delivery/kubernetes/kms/index.ts');
  await runKmsProvider(
    {
      ...(await portsOf(cli)),
      vault: { ...vaultOf(cli), namespace: resolveTarget(io, options).namespace },
      login,
      mount: options.text('mount')?.replace(/\/$/, '') ?? '',
      key: options.text('key') ?? '',
      socket: options.text('socket')?.replace(/^unix:\/\//, '') ?? '',
    },
    io.signal,
  );
}

/** The provider cannot use a service account, because the API server is not ready without the provider. */
async function kmsLoginOf({
  options,
}: Cli): Promise<(connection: VaultHttpOptions) => LoginMethod> {
  const { appRole, CredentialFile, certificateLogin } = await loadDelivery();
  const credential = (name: string, what: string) => {
    const path = options.text(name);
    return path === undefined ? undefined : new CredentialFile({ path, what });
  };
  const roleId = credential('role-id-file', 'role id');
  const secretId = credential('secret-id-file', 'secret id');
  const certificateFile = options.text('client-cert');
  const keyFile = options.text('client-key');
  const name = options.text('role');
  const method = options.text('auth-mount') ?? (roleId ? 'approle' : 'cert');
  const mount = `auth/${method.replace(/^auth\/|\/$/g, '')}`;
  if (roleId && !certificateFile && !keyFile && !name)
    return () => appRole({ mount, roleId, secretId });
  if (certificateFile && keyFile && !roleId && !secretId)
    return (connection) => certificateLogin({ mount, name, connection, certificateFile, keyFile });
  throw usageError(
    'Choose one login: --role-id-file with --secret-id-file, or --client-cert with --client-key',
  );
}

async function portsOf({ io }: Cli) {
  const { agentLog } = await loadDelivery();
  const log = agentLog({ level: 'info', isJson: true, file: undefined }, (line) => io.err(line));
  return { clock: waitingClock, random: new SystemRandom(), log };
}

/** The ports of a program that holds copies of secrets. It serves their metrics until this is disposed of. */
async function monitoredPortsOf(cli: Cli) {
  const [{ StaleMonitor }, { serveMetrics }] = await Promise.all([
    loadDelivery(),
    loadKubernetes(),
  ]);
  const address = cli.options.text('metrics') ?? '';
  if (!/:\d{1,5}$/.test(address))
    throw usageError(`Invalid address "${address}" in --metrics: use host:port`);
  const basic = await portsOf(cli);
  // The monitor's timer doesn't keep the process alive.
  const ports = { ...basic, stale: new StaleMonitor({ ...basic, clock: systemClock }) };
  return { ports, ...(await serveMetrics(address, ports)) };
}

/** The address and CA of the vault, from the same settings as for all commands. */
function vaultOf({ io, options }: Cli): VaultHttpOptions {
  const target = resolveTarget(io, options);
  return {
    addresses: httpAddresses(target),
    ca: target.ca || undefined,
    consistency: target.consistency,
  };
}
