/**
 * A transfer to another cluster is a series of pages. Each is an age file for that cluster, so the program that carries
 * them can't read them. It can't add, drop or reorder pages either, because each contains its number and a random secret
 * of the transfer. Records keep their stored form, and the receiving cluster encrypts them with keys of its own.
 */
import { webcrypto } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import { decodeRecord, encodeRecord, pluginError } from '../../../vault/index.ts';
import type { KnownExternal } from '../../../vault/plugin/index.ts';
import type { MountRecord, NamespaceRecord } from '../../../vault/records/index.ts';

/** The format of pages. A cluster refuses any other. */
export const PAGE_FORMAT = 1;
/** The start of an X25519 private key in PKCS#8 (RFC 8410 7). */
const X25519_PKCS8 = Buffer.from('302e020100300506032b656e04220420', 'hex');

export type CarriedRecord = readonly [
  mountHex: string,
  kind: number,
  path: readonly string[],
  valueBase64: string,
  expiresAtMs: number | null,
];

/** What a transfer will bring. */
export interface TransferPlan {
  /** The newest format of stored records that the sender knows. */
  readonly dataFormat: number;
  /** For a namespace that moves: the id of the move, and the path that the namespace must keep. */
  readonly move?: { readonly id: string; readonly path: string };
  /** The namespaces by their paths below the first, outermost first. Empty for a mount. */
  readonly namespaces: readonly { readonly below: string; readonly record: NamespaceRecord }[];
  readonly mount?: MountRecord;
  /** The types of all mounts. */
  readonly types: readonly string[];
  readonly isSealWrapped: boolean;
}

/** What namespaces that move need in the receiver's root namespace. */
export interface Needs {
  /** The external plug-ins of their mounts and database connections. */
  readonly plugins: readonly Pick<KnownExternal, 'kind' | 'name' | 'version'>[];
  /** Their ids in the vault that they were imported from. Tokens of that vault end with these. */
  readonly oldIds: readonly (readonly [oldId: string, uuidHex: string])[];
}

export type PageContent =
  | { readonly kind: 'plan'; readonly plan: TransferPlan }
  /** `part` is the index of the records' namespace in the plan. */
  | { readonly kind: 'records'; readonly part: number; readonly records: readonly CarriedRecord[] }
  /**
   * The receiver reveals `receipt` once it serves everything, and the sender erases nothing without it. A move needs the
   * `managedKeys` there, by their ids.
   */
  | ({
      readonly kind: 'end';
      readonly receipt: string;
      readonly managedKeys: readonly string[];
    } & Needs);

export type TransferPage = PageContent & {
  readonly format: number;
  readonly secret: string;
  readonly number: number;
};

export async function sealPage(page: TransferPage, recipient: string): Promise<Uint8Array> {
  const encrypter = new (await import('age-encryption')).Encrypter();
  try {
    encrypter.addRecipient(recipient);
  } catch (cause) {
    throw invalidRequest('Invalid request: "recipient" is not a key of age', { cause });
  }
  const plain = encodeRecord(page);
  return await encrypter.encrypt(plain).finally(() => plain.fill(0));
}

/** @throws StrongroomError `request.invalid` */
export async function openPage(sealed: Uint8Array, barrier: Barrier): Promise<TransferPage> {
  const decrypter = new (await import('age-encryption')).Decrypter();
  decrypter.addIdentity(await identityOf(barrier));
  let page: TransferPage;
  try {
    const plain = await decrypter.decrypt(sealed);
    page = decodeRecord<TransferPage>(plain);
    plain.fill(0);
  } catch {
    // The cause is dropped, because the JSON parser quotes its input.
    throw invalidRequest('Cannot open the page: it is damaged, or sealed for another cluster');
  }
  if (page?.format === PAGE_FORMAT) return page;
  throw invalidRequest('Cannot read the page: its format is unknown; update this cluster first');
}

export function interrupted() {
  return pluginError(
    'export.interrupted',
    'Cannot continue the transfer: it was interrupted or has begun again; nothing is lost, run the export again',
  );
}

/** The public age key for which other clusters seal what they send here. */
export async function recipientOf(barrier: Barrier): Promise<string> {
  const { identityToRecipient } = await import('age-encryption');
  return await identityToRecipient(await identityOf(barrier));
}

/** The cluster's private age key. It follows from the keyring, so every unsealed node has it and no disk does. */
async function identityOf(barrier: Barrier) {
  using secret = barrier.deriveSecret('transfer recipient');
  const pkcs8 = Buffer.concat([X25519_PKCS8, secret.reveal()]);
  return await webcrypto.subtle
    .importKey('pkcs8', pkcs8, { name: 'X25519' }, false, ['deriveBits'])
    .finally(() => pkcs8.fill(0));
}
