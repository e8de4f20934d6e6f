/** Tries what a node would do on this machine, with the code of a node, and leaves nothing behind. */
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { once as event } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rmdir } from 'node:fs/promises';
import { get } from 'node:https';
import { isIP } from 'node:net';
import { dirname, join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import * as z from 'zod';
import {
  allowUnpackingIn,
  errorMessage,
  isStoreAddress,
  serverNameOptions,
  TcpPort,
} from '../../lib/index.ts';
import { receiverOf } from '../audit/audit-targets.ts';
import { once, removeUnlessLocked } from '../backups/storage/backup-storage.ts';
import { openBackupStorage, storageConfigOf } from '../backups/storage/open-backup-storage.ts';
import {
  caAt,
  clusterAt,
  hostOf,
  isAddressProofAt,
  JoinKey,
  NODE_SERVER_NAME,
} from '../cluster/certificates/index.ts';
import {
  listenAddresses,
  type NodeConfig,
  readNamedCa,
  readNamedFile,
  writtenFolders,
} from '../config/index.ts';
import { checkLogins } from '../keys/hsm-check/check-hsm.ts';
import { engineHsmOf } from '../keys/slots.ts';
import { readOwnCertificate } from '../serving/ports/api-certificate.ts';

const CALL_MS = 5_000;
const STORE_MS = 30_000;
/** A node reports its time in whole seconds, and the request takes some, too. `doctor` measures more exactly. */
const CLOCKS_APART_MS = 3_000;

const health = z.object({ server_time_utc: z.number() });

export interface MachineFinding {
  readonly check: string;
  readonly result: 'ok' | 'trouble' | 'unknown';
  readonly detail: string;
}

type Outcome = Omit<MachineFinding, 'check'>;
/** A check that throws has found trouble. */
type Check = readonly [check: string, run: () => Promise<Outcome>];

const ok = (detail: string): Outcome => ({ result: 'ok', detail });
const unknown = (detail: string): Outcome => ({ result: 'unknown', detail });
const trouble = (detail: string): Outcome => ({ result: 'trouble', detail });

export async function checkMachine(
  config: NodeConfig,
  { isAfterWrongPin }: { readonly isAfterWrongPin: boolean },
): Promise<readonly MachineFinding[]> {
  const { api, backups, audit } = config;
  allowUnpackingIn(config.dataDir);
  const own = api.advertise ?? api.listen;
  const peers = (config.join?.addresses ?? []).filter((address) => address !== own);
  const checks: readonly Check[] = [
    ...hsmChecks(config, isAfterWrongPin),
    ...certificateChecks(config, hostOf(own)),
    ['listeners', () => checkListeners(config, own)],
    ...peers.map((address): Check => [`peer ${address}`, () => checkPeer(address)]),
    ['clock', () => checkClock(peers)],
    ...writtenFolders(config).map(
      ({ setting, path }): Check => [setting, () => checkFolder(setting, path)],
    ),
    ...(backups && isStoreAddress(backups.to)
      ? [['backups.to', () => checkBucket(backups, config.name)] as const]
      : []),
    ...audit.targets.map(
      (target): Check => [`audit target ${target.name}`, () => checkTarget(target)],
    ),
  ];
  const findings: MachineFinding[] = [];
  for (const [check, run] of checks)
    findings.push({
      check,
      ...(await run().catch((error: unknown) => trouble(errorMessage(error)))),
    });
  return findings;
}

function hsmChecks({ seal, hsms }: NodeConfig, isAfterWrongPin: boolean): readonly Check[] {
  const logIn = checkLogins(isAfterWrongPin);
  const checkToken = async (token: NodeConfig['hsms'][number]) =>
    token.pinFile === undefined
      ? unknown('its PIN is not in a file')
      : ok(`logged in: ${await logIn(engineHsmOf(token, async () => undefined))}`);
  return [
    ...seal.slots.flatMap((slot): Check[] => {
      if (slot.kind === 'shamir' || slot.kind === 'dev') return [];
      const untried = async () =>
        unknown('a key service is first tried when the cluster is founded');
      return [[`slot ${slot.name}`, slot.kind === 'pkcs11' ? () => checkToken(slot) : untried]];
    }),
    ...hsms.map((hsm): Check => [`hsm/${hsm.name}`, () => checkToken(hsm)]),
  ];
}

function* certificateChecks({ api, join }: NodeConfig, host: string): Iterable<Check> {
  const { tls } = api;
  const { caFile, keyFile } = join ?? {};
  if (tls !== undefined) yield ['api.tls', () => checkCertificate(tls, host)];
  for (const [setting, file] of Object.entries({
    'api.clientCaFile': api.clientCaFile,
    'join.caFile': caFile,
  }))
    if (file !== undefined)
      yield [setting, () => readNamedCa(file, 'the CA').then(() => ok(`${file} can be read`))];
  if (keyFile === undefined) return;
  yield [
    'join.keyFile',
    async () => {
      void new JoinKey(await readNamedFile(keyFile, 'the join key'), keyFile);
      return ok(`${keyFile} has a key`);
    },
  ];
}

async function checkCertificate(
  files: NonNullable<NodeConfig['api']['tls']>,
  host: string,
): Promise<Outcome> {
  const certificate = new X509Certificate((await readOwnCertificate(files)).certificate);
  const { validFrom, validTo, subjectAltName = 'no names' } = certificate;
  // Clients ignore the subject's common name.
  const name = isIP(host)
    ? certificate.checkIP(host)
    : certificate.checkHost(host, { subject: 'never' });
  if (name === undefined)
    return trouble(`the certificate is not for ${host}, but for ${subjectAltName}`);
  if (Date.now() < Date.parse(validFrom) || Date.now() > Date.parse(validTo))
    return trouble(`the certificate is valid only from ${validFrom} to ${validTo}`);
  return ok(`the certificate fits its key and ${host}, until ${validTo}`);
}

async function checkListeners(config: NodeConfig, own: string): Promise<Outcome> {
  await lookup(hostOf(own));
  // A running node has its ports already. Any other server there is in the way.
  const signal = AbortSignal.timeout(CALL_MS);
  if (await clusterAt(own, signal)) return ok(`a node answers at ${own}`);
  if (await isAddressProofAt(own, signal)) return ok(`a node at ${own} waits to join`);
  const addresses = listenAddresses(config);
  for (const address of addresses)
    (await TcpPort.open(address, 'the node', () => {}))[Symbol.dispose]();
  return ok(`it can listen at ${addresses.join(', ')}`);
}

async function checkPeer(address: string): Promise<Outcome> {
  const { address: resolved } = await lookup(hostOf(address));
  const clusterId = await clusterAt(address, AbortSignal.timeout(CALL_MS));
  if (clusterId === undefined) return unknown(`it is ${resolved}, where no node answers yet`);
  return ok(
    clusterId === ''
      ? 'it answers, and is in no cluster'
      : `it answers, and is in cluster ${clusterId}`,
  );
}

async function checkClock(peers: readonly string[]): Promise<Outcome> {
  const responses = await Promise.allSettled(peers.map(compareClock));
  const [nearest] = responses
    .flatMap((response) => (response.status === 'fulfilled' ? [response.value] : []))
    .sort((a, b) => a.apartMs - b.apartMs);
  if (nearest !== undefined)
    return nearest.apartMs > CLOCKS_APART_MS
      ? trouble(`it is ${Math.round(nearest.apartMs / 1000)} s from that of ${nearest.address}`)
      : ok(`it agrees with that of ${nearest.address}`);
  const isSynchronised = await promisify(execFile)(
    'timedatectl',
    ['show', '--value', '--property=NTPSynchronized'],
    { timeout: CALL_MS },
  ).then(
    ({ stdout }) => stdout.trim() === 'yes',
    () => false,
  );
  return isSynchronised
    ? ok('a time service sets it')
    : unknown('no other node answers, and the system reports no time service');
}

/** The node is not authenticated, because an impostor could only cause a wrong finding. */
async function compareClock(address: string) {
  const signal = AbortSignal.timeout(CALL_MS);
  const { ca } = await caAt(address, signal);
  const sentAtMs = Date.now();
  const request = get(`https://${address}/v1/sys/health`, {
    ca,
    // That name only selects the cluster's certificate, which is for the node's hosts.
    ...serverNameOptions(NODE_SERVER_NAME, hostOf(address)),
    signal,
    agent: false,
  });
  const [response] = await event(request, 'response');
  const peerMs = health.parse(await json(response)).server_time_utc * 1000;
  return { address, apartMs: Math.max(0, sentAtMs - peerMs, peerMs - Date.now()) };
}

async function checkFolder(setting: string, path: string): Promise<Outcome> {
  // A node creates missing folders. For backups it creates only the last, because the share may not be mounted.
  let existing = existsSync(path) ? path : dirname(path);
  while (setting !== 'backups.to' && !existsSync(existing)) existing = dirname(existing);
  try {
    await rmdir(await mkdtemp(join(existing, '.strongroom-check-')));
    return ok(`${path} can be ${existing === path ? 'written to' : 'created'}`);
  } catch (error) {
    const fault =
      existing === path ? 'cannot be written to' : 'does not exist, and cannot be created';
    const { code } = error as NodeJS.ErrnoException;
    return trouble(`${path} ${fault} (${code}): mount or create it for the node's user`);
  }
}

async function checkBucket(
  backups: NonNullable<NodeConfig['backups']>,
  node: string,
): Promise<Outcome> {
  const storage = await openBackupStorage(await storageConfigOf(backups));
  const signal = AbortSignal.timeout(STORE_MS);
  const name = `check-of-${node}-${Date.now()}`;
  await storage.list(name, signal);
  await storage.write(name, once('\n'), signal);
  const isRemoved = await removeUnlessLocked(storage, name, signal);
  return ok(
    isRemoved ? 'a file was written and removed' : `${name} was written, and cannot be removed`,
  );
}

/** Makes a delivery without records. */
async function checkTarget(target: NodeConfig['audit']['targets'][number]): Promise<Outcome> {
  if (target.kind === 'stdout') return ok('it is standard output');
  if (target.kind === 'bucket') {
    await storageConfigOf(target);
    return unknown(
      'its settings can be read; nothing was written, because it might stay for years',
    );
  }
  const receiver = await receiverOf(target.kind, target);
  try {
    await receiver.deliver(Buffer.alloc(0));
    return ok(receiver.confirms ? 'it confirms an empty delivery' : 'it accepts a connection');
  } catch (error) {
    const { cause } = error as Error;
    if (cause instanceof Error && 'status' in cause && cause.status === 400)
      return unknown('it answers, but refuses an empty delivery');
    throw error;
  } finally {
    await receiver.close();
  }
}
