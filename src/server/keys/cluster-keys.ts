import { createPublicKey, X509Certificate } from 'node:crypto';
import { algorithmName } from '../../formats/key-pairs/index.ts';
import { hex } from '../../lib/index.ts';
import {
  decodeShareSet,
  type Envelope,
  isProtected,
  type SealRecords,
  sealKeysOf,
} from '../../seal/index.ts';
import type { DeclaredKey, UnseenKeys } from '../../vault/index.ts';
import { RENEWAL_MS_MAX } from '../cluster/certificates/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import { readAuthority } from '../cluster/records/authority.ts';
import { knownVersions } from '../cluster/upgrades/known-versions.ts';
import type { NodeConfig } from '../config/index.ts';
import { epochSince } from './epoch-times.ts';
import { keySince } from './key-times.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

const CIPHER = 'xchacha20-poly1305';
const ROOT_BITS = 256;

interface Parts {
  readonly keyring: KeyringKeeper;
  readonly keyringDueMs: number;
  readonly sealRecords: SealRecords;
  readonly trustedPem: string;
  readonly apiCertificate: string | Uint8Array | undefined;
  readonly reports: ReadonlyMap<number, NodeReport | undefined>;
}

type Found = Iterable<Omit<DeclaredKey, 'seenAt'> | Omit<UnseenKeys, 'seenAt'>>;

type NodeParts = Needs<'live' | 'records' | 'peers'>;

/** Lists the keys of the seal, the keyring and the nodes. It contacts no HSM. */
export function clusterKeys(node: NodeParts, parts: Parts): readonly (DeclaredKey | UnseenKeys)[] {
  const at = (seenAt: string, found: Found) => [...found].map((one) => ({ ...one, seenAt }));
  return [
    ...at('sys/seal-status', sealKeys(node, parts)),
    ...at('sys/key-status', keyringKeys(node, parts)),
    ...at('sys/seal-status', nodeKeys(node, parts)),
  ];
}

function* sealKeys({ records, live }: NodeParts, { sealRecords, reports, keyring }: Parts): Found {
  const seal = sealKeysOf(sealRecords);
  if (seal === undefined) return;
  for (const { name, envelope, sharesMadeAtMs } of seal.slots) {
    if (envelope === undefined) {
      yield { unseen: `The key of slot "${name}": its envelope is damaged` };
      continue;
    }
    yield {
      name: `sys/seal/slots/${name}`,
      version: String(envelope.context.kekGeneration),
      algorithm: algorithmOf(envelope),
      purpose: 'Wraps the root key',
      place: placeOf(envelope, live.current),
      createdAtMs: keySince(records, hex(envelope.context.kekFingerprint)) || sharesMadeAtMs,
      wrapsBits: ROOT_BITS,
    };
  }
  yield {
    name: 'sys/seal/root',
    version: String(seal.rootGeneration),
    algorithm: CIPHER,
    purpose: 'Wraps the keyring',
    place: "The slots' envelopes; memory of unsealed nodes",
    createdAtMs: keySince(records, seal.rootId),
  };
  // The key for the next epoch is created in advance.
  const epoch = keyring.epochs.at(-1) ?? 0;
  const inUse = Math.max(
    ...seal.sealWrap.map((key) => key.fromEpoch).filter((from) => from <= epoch),
  );
  const stateOf = (fromEpoch: number) => {
    if (fromEpoch === inUse) return 'active';
    return fromEpoch < inUse ? 'retired' : 'pending';
  };
  for (const { id, fromEpoch } of seal.sealWrap)
    yield {
      name: 'sys/seal/wrap',
      version: String(fromEpoch),
      algorithm: CIPHER,
      purpose: 'Encrypts seal-wrapped mounts',
      place: 'Envelopes of the slots that open without people',
      state: stateOf(fromEpoch),
      createdAtMs: keySince(records, id),
    };
  for (const [node, report] of reports)
    for (const { name, kind, health } of report?.seal.slots ?? [])
      if (isProtected(kind) && health !== 'ok')
        yield { unseen: `The device of slot "${name}": node ${node} reports "${health}"` };
  for (const hsm of live.current.hsms)
    yield { unseen: `Whether HSM "${hsm.name}" (${tokenOf(hsm)}) is reachable and has its keys` };
  if (seal.slots.some(({ kind }) => isProtected(kind)))
    yield {
      unseen:
        "The inside of HSMs and cloud KMSs: replaced keys that they still hold, the length of an AES key that was created elsewhere, and devices that only other nodes' configurations name",
    };
}

function algorithmOf({ context: { kind, mechanism, parameters }, wrapped }: Envelope): string {
  if (kind === 'shamir') return 'shamir-256';
  if (!mechanism.startsWith('rsa-')) return 'aes256-gcm';
  // An RSA ciphertext is as long as the modulus.
  if (kind !== 'pkcs11') return `rsa-${8 * wrapped.length}${mechanism.slice('rsa'.length)}`;
  const key = createPublicKey({ key: Buffer.from(parameters), format: 'der', type: 'spki' });
  return mechanism.replace('rsa', algorithmName(key));
}

function placeOf(
  { context: { kind, slot, kekLabel, parameters } }: Envelope,
  config: NodeConfig,
): string {
  if (kind === 'dev') return "An unprotected file on the nodes' disks";
  if (kind === 'shamir') {
    const { threshold, digests } = decodeShareSet(parameters);
    return `Custodians: ${threshold} of ${digests.length} shares`;
  }
  const configured = config.seal.slots.find(({ name }) => name === slot);
  const device = configured?.kind === 'pkcs11' ? `HSM ${tokenOf(configured)}` : kind;
  return `${device}, key "${kekLabel}"`;
}

function tokenOf({
  token,
  serial,
}: {
  readonly token: string;
  readonly serial?: string | undefined;
}): string {
  return `token "${token}"${serial === undefined ? '' : `, serial ${serial}`}`;
}

function* keyringKeys({ records }: NodeParts, { keyring, keyringDueMs }: Parts): Found {
  const common = { algorithm: CIPHER, place: 'The keyring' };
  const versionOf = (number: number, all: readonly number[]) =>
    ({
      ...common,
      version: String(number),
      state: number === all.at(-1) ? 'active' : 'retired',
    }) as const;
  for (const epoch of keyring.epochs)
    yield {
      ...versionOf(epoch, keyring.epochs),
      name: 'sys/keyring/epoch',
      purpose: 'Encrypts all stored values',
      createdAtMs: epochSince(records, epoch),
      rotatesAtMs: epoch === keyring.epochs.at(-1) ? keyringDueMs : 0,
    };
  const numbers = keyring.wrappingKeyNumbers();
  for (const number of numbers)
    yield {
      ...versionOf(number, numbers),
      name: 'sys/keyring/wrapping',
      purpose: "Wraps the namespaces' keys",
    };
  const createdAtMs = knownVersions(records)[0]?.installedAtMs;
  yield {
    ...common,
    name: 'sys/keyring/secrets',
    algorithm: 'blake2b-256',
    purpose: 'Derives the key of audit hashes',
    createdAtMs,
  };
  const replacedAt = keyring.barrier()?.secretsVersion() ?? 0;
  const replacedAtMs = replacedAt === 0 ? createdAtMs : epochSince(records, replacedAt);
  yield {
    ...common,
    name: 'sys/keyring/authentication',
    algorithm: 'blake2b-256',
    purpose: "Derives the keys of batch tokens, nodes' proofs, consents and transfers",
    createdAtMs: replacedAtMs,
  };
  yield {
    name: 'sys/keyring/response-wrapping',
    algorithm: 'ecdsa-p521',
    purpose: 'Signs the tokens of wrapped responses',
    place: 'Derived in memory',
    createdAtMs: replacedAtMs,
  };
}

function* nodeKeys(
  { records, identity, peers }: NodeParts,
  { trustedPem, apiCertificate, reports }: Parts,
): Found {
  const factsOf = (certificate: string | Uint8Array) => {
    const { publicKey, serialNumber } = new X509Certificate(certificate);
    return { certificate, algorithm: algorithmName(publicKey), version: serialNumber.slice(0, 8) };
  };
  const other = readAuthority(records)?.stage === 'trust' ? 'pending' : 'retired';
  for (const [nth, pem] of trustedPem
    .trim()
    .split(/(?=-----BEGIN)/)
    .entries())
    yield {
      ...factsOf(pem),
      name: 'sys/cluster/ca',
      purpose: "CA of the nodes' certificates",
      state: nth === 0 ? 'active' : other,
    };
  for (const [node, report] of [...reports].sort(([a], [b]) => a - b)) {
    if (report === undefined) {
      yield {
        unseen: `The TLS key, the audit key and the HSMs of node ${node}, which does not answer`,
      };
      continue;
    }
    const endsAtMs = report.details.certificateEndsMs;
    yield {
      name: `sys/cluster/nodes/${node}`,
      algorithm: 'ecdsa-p256',
      purpose: 'TLS of a node',
      place: `The data directory of node ${node}`,
      certificate: node === identity.node ? peers.tls().certificatePem : undefined,
      createdAtMs: report.details.certificateBeginsMs,
      rotatesAtMs: Math.max(0, endsAtMs - RENEWAL_MS_MAX),
      endsAtMs,
    };
    yield {
      name: `sys/cluster/audit/${node}`,
      algorithm: 'ed25519',
      purpose: "Signs the heads of a node's audit log",
      place: `The data directory of node ${node}`,
    };
  }
  if (apiCertificate !== undefined)
    yield {
      ...factsOf(apiCertificate),
      name: 'sys/cluster/api',
      purpose: 'TLS for clients',
      place: `The files of api.tls on node ${identity.node}`,
    };
  if (reports.size > 1) yield { unseen: 'Certificates in api.tls of nodes other than the leader' };
}
