import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  BINDING_REMEDY,
  findSoftHsm,
  initSoftHsmToken,
  isBindingCompiled,
} from '../../hsm/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { NodeConfigInput } from '../../server/config/index.ts';
import { hideFromGit, showToGit } from './git-ignore.ts';
import {
  addressesOn,
  type NodeFiles,
  nodeConfig,
  nodeFiles,
  PORTS_A_NODE,
  writeNodeConfig,
} from './node-files.ts';
import { writeWhole } from './write-files.ts';

export interface LocalOptions {
  readonly voters: number;
  /** Region of each read replica. */
  readonly replicas: readonly string[];
  readonly basePort: number;
  /** The first node's port for KMIP; undefined: no node has one. */
  readonly kmipPort?: number | undefined;
  readonly data: string;
  readonly seal: 'pkcs11' | 'shamir' | 'dev';
  readonly insecurePlaintext: boolean;
  readonly tickMs: number | undefined;
}

/** One node of the local cluster, with its files. */
export interface LocalNode extends NodeFiles {
  readonly name: string;
  readonly region: string;
  readonly kind: 'voter' | 'replica';
  readonly apiAddress: string;
}

export interface LocalCluster {
  readonly options: LocalOptions;
  readonly nodes: readonly LocalNode[];
}

const SLOT = 'main';

const clusterFile = (data: string) => join(data, 'cluster.json');
const softHsmFolder = (data: string) => join(data, 'softhsm');
export const pinFileOf = (data: string) => join(data, 'hsm-pin');
const soPinFileOf = (data: string) => join(data, 'hsm-so-pin');
const devKeyFile = (data: string) => join(data, 'dev-seal.key');
export const rootTokenFile = (data: string) => join(data, 'root-token');
export const sharesFile = (data: string) => join(data, 'unseal-shares');
/** A marker file that exists from the cluster's layout until its root token is stored. */
export const foundingFile = (data: string) => join(data, 'founding');
/** The lock file that exists while a process starts the cluster. */
export const startLockFile = (data: string) => join(data, 'starting');

/** The files of the cluster in addition to the nodes' folders. The last ones show that a cluster exists. */
const ownFiles = [
  sharesFile,
  rootTokenFile,
  softHsmFolder,
  pinFileOf,
  soPinFileOf,
  devKeyFile,
  clusterFile,
  foundingFile,
];

/** Returns why `up` cannot create a token for the seal, with a remedy. Undefined if it can. */
export function missingForToken(): { readonly why: string; readonly remedy: string } | undefined {
  if (findSoftHsm() === undefined)
    return { why: 'SoftHSM is not installed', remedy: 'install softhsm2' };
  if (!isBindingCompiled())
    return { why: 'the PKCS#11 binding is not compiled', remedy: BINDING_REMEDY };
  return undefined;
}

/**
 * Reads an existing cluster. Undefined if there is none.
 * @throws StrongroomError `cli.usage` for a folder that was copied or moved, because its files contain absolute
 *   paths.
 */
export function readLocalCluster(data: string): LocalCluster | undefined {
  if (!existsSync(clusterFile(data))) return undefined;
  const cluster = readClusterFile(data);
  const home = cluster.options.data;
  if (isSameFolder(home, data)) return cluster;
  throw new StrongroomError(
    'cli.usage',
    `Cannot use the local cluster in ${data}: it was created in ${home}, where its nodes look for their files; use that folder, or move this one back there`,
  );
}

function isSameFolder(a: string, b: string): boolean {
  const [first, second] = [a, b].map((path) => statSync(path, { throwIfNoEntry: false }));
  return first !== undefined && first.ino === second?.ino && first.dev === second.dev;
}

function readClusterFile(data: string): LocalCluster {
  try {
    return JSON.parse(readFileSync(clusterFile(data), 'utf8')) as LocalCluster;
  } catch (cause) {
    throw new StrongroomError(
      'config.unreadable',
      `Cannot read the local cluster in ${data}: cluster.json is damaged; remove the folder to start again`,
      { cause },
    );
  }
}

/** Creates the folders, ports, the HSM token and one configuration for each node. Nothing is started. */
export async function layOutCluster(options: LocalOptions): Promise<LocalCluster> {
  mkdirSync(options.data, { recursive: true, mode: 0o700 });
  hideCluster(options.data, placementsOf(options));
  const slots = await makeSlots(options).catch((error: unknown) => {
    removeCluster({ options, nodes: [] });
    throw error;
  });
  const nodes: LocalNode[] = [];
  for (const placement of placementsOf(options)) {
    nodes.push(
      layOutNode(options, slots, placement.name, placement.region, placement.kind, nodes.length),
    );
  }
  writeFileSync(foundingFile(options.data), '', { mode: 0o600 });
  return writeClusterFile({ options, nodes });
}

/** Adds the nodes that `options` has and the cluster does not. Only the numbers of nodes may differ, and only grow. */
export function growCluster(cluster: LocalCluster, options: LocalOptions): LocalCluster {
  const nodes = [...cluster.nodes];
  const [founder] = nodes;
  if (founder === undefined) throw new Error('A cluster needs at least one node');
  const slots = (JSON.parse(readFileSync(founder.configFile, 'utf8')) as NodeConfigInput).seal
    .slots;
  const spare = [...nodes];
  for (const { region, kind } of placementsOf(options)) {
    const at = spare.findIndex((node) => node.kind === kind && node.region === region);
    if (at >= 0) spare.splice(at, 1);
    else
      nodes.push(
        layOutNode(options, slots, freeName(nodes, region, kind), region, kind, nodes.length),
      );
  }
  return writeClusterFile({ options, nodes });
}

function freeName(nodes: readonly LocalNode[], region: string, kind: LocalNode['kind']): string {
  for (let number = 1; ; number++) {
    const name = nameOf(kind, region, number);
    if (!nodes.some((node) => node.name === name)) return name;
  }
}

/** Whether the cluster was initialised, and its first token stored. Otherwise nobody can have stored anything in it. */
export function isFounded({ options: { data } }: LocalCluster): boolean {
  return existsSync(rootTokenFile(data)) || !existsSync(foundingFile(data));
}

/** Returns the ports of `count` nodes, beginning with node number `from` of the cluster. */
export function portsOf(
  { basePort }: LocalOptions,
  from: number,
  count: number,
): readonly number[] {
  const first = basePort + PORTS_A_NODE * from;
  return Array.from({ length: PORTS_A_NODE * count }, (_, at) => first + at);
}

/** Keeps the cluster's secrets out of git, even if an older version created it without an ignore file. */
export function hideCluster(data: string, nodes: readonly { readonly name: string }[]): void {
  hideFromGit(data, [
    ...[...ownFiles, startLockFile].map((file) => file('')),
    ...nodes.map((node) => node.name),
  ]);
}

/** Removes only the files that `layOutCluster` and the nodes have created. */
export function removeCluster(cluster: LocalCluster): void {
  const { data } = cluster.options;
  const folders = cluster.nodes.map((node) => join(data, node.name));
  for (const path of [...folders, ...ownFiles.map((file) => file(data))]) {
    rmSync(path, { recursive: true, force: true });
  }
  showToGit(data);
}

/** Writes the cluster's description. This comes last, so that an interrupted layout starts again. */
function writeClusterFile(cluster: LocalCluster): LocalCluster {
  const text = `${JSON.stringify(cluster, undefined, 2)}\n`;
  writeWhole(clusterFile(cluster.options.data), text);
  return cluster;
}

/** Returns the planned nodes. Voters come first, and replicas are numbered within their region. */
function placementsOf({ voters, replicas }: LocalOptions) {
  const planned = [
    ...Array.from({ length: voters }, () => ({ region: 'local', kind: 'voter' as const })),
    ...replicas.map((region) => ({ region, kind: 'replica' as const })),
  ];
  return planned.map(({ region, kind }, at) => {
    const before = planned
      .slice(0, at)
      .filter((node) => node.kind === kind && node.region === region);
    return { name: nameOf(kind, region, before.length + 1), region, kind };
  });
}

function nameOf(kind: LocalNode['kind'], region: string, number: number): string {
  return kind === 'voter' ? `voter-${number}` : `${region}-${number}`;
}

function layOutNode(
  options: LocalOptions,
  slots: NodeConfigInput['seal']['slots'],
  name: string,
  region: string,
  kind: 'voter' | 'replica',
  at: number,
): LocalNode {
  const folder = join(options.data, name);
  const files = nodeFiles(folder);
  const addresses = addressesOn(portsOf(options, at, 1));
  const config = nodeConfig(files, {
    name,
    region,
    kind,
    addresses: {
      ...addresses,
      api: { ...addresses.api, insecurePlaintext: options.insecurePlaintext },
    },
    slots,
    auditFile: join(folder, 'audit.log'),
    join:
      at === 0
        ? undefined
        : {
            addresses: [addressesOn(portsOf(options, 0, 1)).api.listen],
            ...(options.insecurePlaintext
              ? { insecurePlaintext: true }
              : { caFile: caFileOf(options.data) }),
          },
  });
  const raft = options.tickMs === undefined ? {} : { raft: { tickMs: options.tickMs } };
  const { kmipPort } = options;
  const kmip = kmipPort === undefined ? {} : { kmip: { listen: `127.0.0.1:${kmipPort + at}` } };
  writeNodeConfig(files, { ...config, ...raft, ...kmip });
  return { name, region, kind, ...files, apiAddress: addresses.api.listen };
}

/** The founder's copy of the cluster's CA certificate, which clients trust. */
export function caFileOf(data: string): string {
  return join(data, 'voter-1', 'data', 'tls', 'ca.pem');
}

async function makeSlots(options: LocalOptions): Promise<NodeConfigInput['seal']['slots']> {
  switch (options.seal) {
    case 'dev':
      return [{ name: SLOT, kind: 'dev', path: devKeyFile(options.data) }];
    case 'shamir':
      return [{ name: SLOT, kind: 'shamir' }];
    case 'pkcs11':
      return [await makeToken(options.data)];
  }
}

/** Creates a SoftHSM token with random PINs, in files that only this user can read. */
async function makeToken(data: string) {
  const missing = missingForToken();
  if (missing !== undefined) {
    throw new StrongroomError(
      'cli.usage',
      `Cannot seal with pkcs11: ${missing.why}; ${missing.remedy}, or use --seal dev`,
    );
  }
  const directory = softHsmFolder(data);
  // Removes the token of an interrupted layout, because two tokens with one label would be ambiguous.
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const pin = randomBytes(16).toString('hex');
  const soPin = randomBytes(16).toString('hex');
  const address = await initSoftHsmToken({ directory, label: 'strongroom', pin, soPin });
  const pinFile = pinFileOf(data);
  writeFileSync(pinFile, `${pin}\n`, { mode: 0o600 });
  writeFileSync(soPinFileOf(data), `${soPin}\n`, { mode: 0o600 });
  return {
    name: SLOT,
    kind: 'pkcs11' as const,
    module: address.module,
    token: address.label,
    pinFile,
    ...(address.environment === undefined ? {} : { environment: { ...address.environment } }),
  };
}
