import { X509Certificate } from 'node:crypto';
import { newKeyPair, softwareKey } from '../../../formats/key-pairs/index.ts';
import { orderedName, signCertificate, toPem } from '../../../formats/x509/index.ts';
import { hex, invalidRequest, type Random } from '../../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  leaseImporter,
  leaseResponse,
  lifeTimes,
  MountRecords,
  type NamedRecords,
  type Operation,
  type ProcedureContext,
  type RequesterContext,
  requesterOf,
  revision,
  type StorageTransaction,
} from '../../../vault/index.ts';
import { requireSettled, serverUnreachable, waitForKey } from '../../account-rotation/index.ts';
import { mountField, slowCloud } from '../common-fields.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import { nameField, staticAccounts } from './accounts.ts';
import { type KnownGoogle, kinds, knownGoogle } from './config.ts';
import { GoogleAccounts, type GoogleDeps, isAbsent } from './google-account.ts';

const TIMEOUT_MS = 20_000;
const SERIAL_BYTES = 16;
/** The allowed difference between the clocks of Google and of this machine. */
const DRIFT_MS = 60_000;
const ALGORITHM = 'KEY_ALG_RSA_2048';
const FILE = 'TYPE_GOOGLE_CREDENTIALS_FILE';

/** The data that a lease stores about a service account key. The fingerprint is known before the upload. */
interface KeyLease {
  readonly email: string;
  readonly fingerprint: string;
  readonly madeAtMs?: number;
}

/** The ids that Google has assigned to the keys of leases, by fingerprint. */
const ids = new MountRecords<{ readonly id: string }>(kinds.key);

/** The lease of a service account key. Revoking it deletes the key. */
export function keyLease(
  deps: GoogleDeps,
  rolesets: Pick<NamedRecords<KeyAccount>, 'read'>,
): TypedLeaseKind<KeyLease> {
  return {
    server: () => 'google',
    needs: [kinds.config, kinds.ownKey, kinds.key],
    currentLimits(c, [folder, name = '']) {
      const accounts = folder === 'static-account' ? staticAccounts : rolesets;
      if (accounts.read(c, name)?.secretType !== 'service_account_key') return undefined;
      return { maxTtlMs: knownGoogle(c).config.maxTtlMs };
    },
    async revoke(c, { data }) {
      const { mount } = c;
      const { email, fingerprint } = data;
      const { known, stored } = await c.transact((storage) => ({
        known: knownGoogle({ storage, mount }),
        stored: ids.read({ storage, mount }, fingerprint),
      }));
      const accounts = new GoogleAccounts(deps, known);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const found = stored === undefined ? await findKeys(accounts, data, signal) : [stored.id];
      if (found.length === 0) requireSettled('Cannot delete the key', c.nowMs, data.madeAtMs);
      for (const id of found) await accounts.removeKey(email, id, signal);
    },
    forgotten: (storage, mount, { data }) => ids.delete({ storage, mount }, data.fingerprint),
  };
}

/** The id of an imported key is known, so it also stands in for the fingerprint. */
export function keyImporter(kind: TypedLeaseKind<KeyLease>) {
  type OldKey = { readonly email: string; readonly id: string };
  return leaseImporter('key', kind, (c, { email, id }: OldKey): KeyLease => {
    knownGoogle(c);
    ids.write(c, [id], { id });
    return { email, fingerprint: id };
  });
}

/** Finds a service account key by its fingerprint, for when a failure has lost its id. */
async function findKeys(
  accounts: GoogleAccounts,
  { email, fingerprint }: KeyLease,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const found: string[] = [];
  // A service account that no longer exists has no keys.
  const all = await accounts.keyIds(email, signal, isAbsent);
  for (const id of all) {
    const certificate = await accounts.certificateOf(email, id, signal);
    if (certificate !== '' && fingerprintOf(certificate) === fingerprint) found.push(id);
  }
  return found;
}

const fingerprintOf = (certificate: string) =>
  new X509Certificate(certificate).fingerprint256.replaceAll(':', '').toLowerCase();

interface KeyAccount {
  readonly serviceAccountEmail: string;
  readonly secretType: string;
}

type FindAccount = (storage: StorageTransaction, c: ProcedureContext, name: string) => KeyAccount;

export function keyOperations(deps: GoogleDeps): readonly Operation[] {
  return issuingKeys(deps, 'Key', 'static-account', (storage, { mount }, name) =>
    staticAccounts.require({ storage, mount }, name),
  );
}

/** The two operations that issue Google keys: clients read or write the same path, with different rights. */
export function issuingKeys(
  deps: GoogleDeps,
  what: string,
  folder: string,
  find: FindAccount,
): readonly Operation[] {
  return (['read', 'update'] as const).map((capability) =>
    defineOperation({
      name: `gcpcredentials.${capability === 'read' ? 'issue' : 'post'}${what}`,
      summary: `Issues a leased key for the ${folder.replace('-', ' ')}${capability === 'read' ? '' : ', by a write'}`,
      pathTemplate: `{mount}/${folder}/{name}/key`,
      http: { timeoutMs: slowCloud.requestMs },
      capability,
      engine: 'gcpcredentials',
      makesNew: true,
      addsData: true,
      request: {
        mount: mountField,
        name: nameField,
        ttlMs: { type: 'uint64', about: 'TTL of the lease; 0: as configured' },
        keyAlgorithm: { type: 'string', max: 64, about: `"${ALGORITHM}", which is the default` },
        keyType: { type: 'string', max: 64, about: `"${FILE}", which is the default` },
      },
      response: {
        revision,
        ...leaseResponse,
        privateKeyData: {
          type: 'string',
          sensitive: true,
          about: "The JSON key file that Google's libraries read, in base64",
        },
        keyAlgorithm: { type: 'string', about: 'Its algorithm' },
        keyType: { type: 'string', about: 'The format of the file' },
      },
      run: {
        kind: 'procedure',
        async handle(c, { name, ttlMs, keyAlgorithm, keyType }) {
          if (!['', ALGORITHM].includes(keyAlgorithm) || !['', FILE].includes(keyType))
            throw invalidRequest(
              `key_algorithm must be ${ALGORITHM}, and key_type must be ${FILE}`,
            );
          return {
            ...(await issueKey(deps, c, { path: `${folder}/${name}/key`, ttlMs }, (storage) =>
              find(storage, c, name),
            )),
            keyAlgorithm: ALGORITHM,
            keyType: FILE,
          };
        },
      },
    }),
  );
}

/** Issues a key by uploading only its public half to Google, so that a lost response leaves no usable key. */
async function issueKey(
  deps: GoogleDeps,
  c: ProcedureContext,
  request: { readonly path: string; readonly ttlMs: number },
  find: (storage: StorageTransaction) => KeyAccount,
) {
  const { mount } = c;
  const { result: found } = await c.transact((storage) => ({
    account: find(storage),
    known: knownGoogle({ storage, mount }),
  }));
  const { account, known } = found;
  const { serviceAccountEmail: email, secretType } = account;
  if (secretType !== 'service_account_key')
    throw invalidRequest('This account issues tokens: its secret_type is access_token');
  const { maxMs } = lifeTimes(mount.tuning ?? {});
  const lastsMs = Math.min(known.config.maxTtlMs || maxMs, maxMs);
  const key = await newKeyFile(deps, c, { known, email, lastsMs });
  const data: KeyLease = { email, fingerprint: key.fingerprint, madeAtMs: c.nowMs };
  const grant = {
    kind: 'key',
    makeMs: slowCloud.makeMs,
    path: request.path,
    data,
    ttlMs: request.ttlMs || known.config.ttlMs,
    maxTtlMs: known.config.maxTtlMs,
  };
  return await issueLease(c, grant, async (_, signal) => {
    const file = await key.add(signal, (id) =>
      c.transact((storage) => ids.write({ storage, mount }, [key.fingerprint], { id })),
    );
    return { privateKeyData: Buffer.from(file).toString('base64') };
  });
}

type KeyContext = RequesterContext & { readonly random: Random };

/** Generates a key for a service account, without uploading it to Google yet. */
export async function newKeyFile(
  deps: GoogleDeps,
  c: KeyContext,
  of: { readonly known: KnownGoogle; readonly email: string; readonly lastsMs: number },
) {
  const { known, email, lastsMs } = of;
  const accounts = new GoogleAccounts(deps, known);
  const { projectId, uniqueId } = await accounts.describe(email, AbortSignal.timeout(TIMEOUT_MS));
  const { privateKey, certificate } = await newKey(c, deps.clock.wallMs(), lastsMs);
  return {
    fingerprint: fingerprintOf(certificate),
    /** Uploads the key to Google, which makes it valid. @returns the JSON file that programs read. */
    async add(signal: AbortSignal, storeId?: (id: string) => Promise<unknown>): Promise<string> {
      const id = await accounts.addKey(email, certificate, signal);
      await storeId?.(id);
      const file = JSON.stringify({
        type: 'service_account',
        project_id: projectId,
        private_key_id: id,
        private_key: privateKey,
        client_email: email,
        client_id: uniqueId,
        auth_uri: 'https://accounts.google.com/o/oauth2/auth',
        token_uri: known.key?.tokenUri ?? 'https://oauth2.googleapis.com/token',
        auth_provider_x509_cert_url: 'https://www.googleapis.com/oauth2/v1/certs',
        client_x509_cert_url: `https://www.googleapis.com/robot/v1/metadata/x509/${encodeURIComponent(email)}`,
        universe_domain: 'googleapis.com',
      });
      if (await waitForKey(() => accounts.isAccepted(file), deps.clock, signal)) return file;
      throw serverUnreachable(
        'Cannot issue the new key',
        'Google did not accept it in time, so it is deleted; retry, or use access tokens, which work at once',
      );
    },
  };
}

/** Generates a key with a certificate. Google refuses it once that expires, even if the vault never revokes it. */
async function newKey(c: KeyContext, nowMs: number, lastsMs: number) {
  const { random } = c;
  const pkcs8 = await newKeyPair('rsa-2048', requesterOf(c));
  const key = softwareKey(pkcs8);
  const name = orderedName(['commonName', 'Strongroom']);
  const content = {
    serial: hex(random.bytes(SERIAL_BYTES)),
    subject: name,
    publicKey: key.publicKey,
    notBeforeMs: nowMs - DRIFT_MS,
    notAfterMs: nowMs + lastsMs + DRIFT_MS,
    extensions: [],
  };
  const signature = { bits: 0, isPss: false } as const;
  const certificate = await signCertificate(content, { name, key, signature });
  return {
    privateKey: `${toPem(pkcs8, 'PRIVATE KEY')}\n`,
    certificate: `${toPem(certificate, 'CERTIFICATE')}\n`,
  };
}
