import { errorMessage, invalidRequest, type Reach, StrongroomError } from '../../../lib/index.ts';
import {
  defineOperation,
  encodeRecord,
  type Importer,
  isOutsideOnlyAfter,
  MountRecords,
  type MountRef,
  NamedRecords,
  type Operation,
  type OutsideOnly,
  type RecordKind,
  revision,
  type StorageTransaction,
  type StorageView,
  storeOf,
} from '../../../vault/index.ts';
import { mountField, nameField, roleNames } from '../names.ts';
import {
  type Certificate,
  type CertificateReader,
  type Revocations,
  readBundle,
} from './certificate.ts';
import { fetchList, nextFetchMs } from './fetch-list.ts';
import { kinds, roles } from './roles.ts';

const LISTS_MAX = 32;
const LIST_BYTES_MAX = 1024 * 1024;
const READ_MAX = 64;
/** Maximum number of roles whose CAs may have signed a list. */
const ROLES_MAX = 1000;

type Ending = Parameters<NonNullable<RecordKind['ended']>>;

interface StoredList {
  /** The list in PEM; "" if only `serials` are known. */
  readonly crl: string;
  /** The revoked serial numbers, in decimal. Other vaults store nothing else, so they hold for every CA. */
  readonly serials?: readonly string[];
  /** Address from which newer lists are downloaded. */
  readonly url?: string;
  readonly fetchedAtMs?: number;
  /** Set if a tenant's administrator wrote this record. Its addresses must then not lead to the node's own machine. */
  readonly isOutsideOnly?: OutsideOnly;
}

const crl = {
  type: 'string',
  max: LIST_BYTES_MAX,
  about: 'A certificate revocation list, in PEM',
} as const;

const url = {
  address: 'url',
  type: 'string',
  max: 2048,
  about: 'URL from which the list is fetched, now and before it expires, instead of its text',
} as const;

const path = 'auth/{mount}/crls/{name}';
const named = { mount: mountField, name: nameField } as const;

const lists = new NamedRecords<StoredList>({
  type: 'cert',
  what: 'Crl',
  isCreatedByEither: true,
  path,
  request: named,
  names: roleNames,
  store: storeOf(kinds.crl),
  readableFields: { crl, url },
});

/** A record that changes whenever a list is written, or downloaded with other contents. */
const versions = new MountRecords<{ readonly version: number }>(kinds.config);
const VERSION = 'crl-version';

function putList(
  c: { readonly storage: StorageTransaction; readonly mount: MountRef },
  name: string,
  stored: StoredList,
  due: { readonly expiresAtMs?: number } = {},
): void {
  const { storage, mount } = c;
  if (stored.fetchedAtMs === undefined || lists.read(c, name)?.crl !== stored.crl) {
    versions.write(c, [VERSION], { version: (versions.read(c, VERSION)?.version ?? 0) + 1 });
  }
  storage.put(mount.area(kinds.crl), [name], encodeRecord(stored), due);
}

/** The lists of another vault. One with an address is downloaded at once, and then replaces the serial numbers. */
export const listImporter: Importer<Pick<StoredList, 'serials' | 'url'>> = {
  put({ storage, mount, namespace, nowMs }, name, sent) {
    const stored: StoredList = { ...sent, crl: '', isOutsideOnly: namespace.path !== '' };
    const due = sent.url === undefined ? {} : { expiresAtMs: nowMs };
    putList({ storage, mount }, lists.spelled(name), stored, due);
  },
  remove: ({ storage, mount }, name) =>
    storage.delete(mount.area(kinds.crl), [lists.spelled(name)]),
};

/** Certificate revocation lists. Every login checks all of them. */
export class RevokedCertificates {
  readonly #reader: CertificateReader;
  /** Parsed lists, by their text. */
  readonly #read = new Map<string, Promise<Revocations>>();

  constructor(reader: CertificateReader) {
    this.#reader = reader;
  }

  operations(): readonly Operation[] {
    return [
      defineOperation({
        name: 'cert.putCrl',
        setting: { writtenAs: (list) => (list['url'] ? { crl: '' } : {}) },
        summary: 'Sets the revocation list of a CA',
        pathTemplate: path,
        exists: (storage, mount, { name }) => lists.read({ storage, mount }, name) !== undefined,
        capability: 'create-or-update',
        auth: 'cert',
        request: { ...named, crl, url },
        response: { revision },
        run: {
          kind: 'procedure',
          handle: async (c, request) => {
            const { mount, nowMs } = c;
            const name = lists.spelled(request.name);
            if ((request.url === '') === (request.crl === ''))
              throw refused('set either crl or url');
            const isOutsideOnly = isOutsideOnlyAfter(c, {
              addresses: ['url'],
              request,
              before: undefined,
              after: request,
            });
            const stored: StoredList =
              request.url === ''
                ? { crl: request.crl }
                : await this.#fetch(mount, request.url, isOutsideOnly, nowMs);
            const storeIn = (storage: StorageTransaction) =>
              this.#store(storage, mount, name, stored);
            await c.transact(storeIn, { answer: () => ({}) });
            return {};
          },
        },
      }),
      ...lists.others({
        delete: 'Deletes a revocation list',
        describe: (stored) => ({ crl: stored.crl, url: stored.url ?? '' }),
      }),
    ];
  }

  /** Downloads a newer list. A failed download is retried, and meanwhile the stored list stays in use. */
  async fetchAgain(...[{ mount, nowMs, transact }, [name = ''], value]: Ending): Promise<void> {
    const { url: from, isOutsideOnly } = lists.decode(value);
    if (from === undefined) return;
    const stored = await this.#fetch(mount, from, isOutsideOnly, nowMs);
    await transact((storage) => this.#store(storage, mount, name, stored));
  }

  async #fetch(
    { egress }: MountRef,
    from: string,
    isOutsideOnly: OutsideOnly,
    nowMs: number,
  ): Promise<StoredList> {
    const text = await fetched(from, egress.reach({ isOutsideOnly }, [from]));
    return { crl: text, url: from, fetchedAtMs: nowMs, isOutsideOnly };
  }

  async #store(
    storage: StorageTransaction,
    mount: MountRef,
    name: string,
    stored: StoredList,
  ): Promise<void> {
    const area = mount.area(kinds.crl);
    const revoked = await this.#reader.revocations(stored.crl).catch(() => {
      throw refused('it is not a revocation list in PEM');
    });
    const { names } = await storage.list(area, [], { limit: LISTS_MAX });
    if (names.length >= LISTS_MAX && !names.includes(name))
      throw refused(`the limit of ${LISTS_MAX} lists is reached`);
    const { fetchedAtMs } = stored;
    if (fetchedAtMs === undefined) {
      putList({ storage, mount }, name, stored);
      return;
    }
    // A trusted CA must have signed the list, or an attacker on the network could make revoked certificates valid.
    if (!(await this.#isOfRole(storage, mount, revoked)))
      throw refused('no role trusts its issuer: add the CA to a role first');
    const before = lists.read({ storage, mount }, name);
    const isOlder =
      before?.url === stored.url &&
      before !== undefined &&
      before.serials === undefined &&
      (await this.#open(before.crl)).thisUpdateMs > revoked.thisUpdateMs;
    if (isOlder) throw refused('it is older than the stored one');
    const expiresAtMs = nextFetchMs(fetchedAtMs, revoked.nextUpdateMs);
    putList({ storage, mount }, name, stored, { expiresAtMs });
  }

  async #isOfRole(
    storage: StorageTransaction,
    mount: MountRef,
    revoked: Revocations,
  ): Promise<boolean> {
    const { names } = await storage.list(mount.area(kinds.role), [], { limit: ROLES_MAX });
    const texts = names.map((name) => roles.read({ storage, mount }, name)?.certificate ?? '');
    for (const text of new Set(texts.filter((candidate) => candidate !== '')))
      for (const certificate of await readBundle(this.#reader, text))
        if ((await revoked.isSignedBy(certificate)) === true) return true;
    return false;
  }

  /**
   * Whether no certificate in a chain was revoked. If a list has expired, all certificates of its CA are rejected until
   * there is a newer list.
   */
  async allow(
    storage: Pick<StorageView, 'get' | 'list'>,
    mount: MountRef,
    chain: readonly Certificate[],
    nowMs: number,
  ): Promise<boolean> {
    // A token from an outage ends when a record that its login has read changes.
    versions.read({ storage, mount }, VERSION);
    const { names } = await storage.list(mount.area(kinds.crl), [], { limit: LISTS_MAX });
    for (const name of names) {
      const stored = lists.read({ storage, mount }, name);
      if (stored === undefined) continue;
      if (stored.serials !== undefined) {
        const serials = chain.map(({ node }) => BigInt(`0x${node.serialNumber.replace('-', '')}`));
        if (serials.some((serial) => stored.serials?.includes(String(serial)))) return false;
        continue;
      }
      const revoked = await this.#open(stored.crl);
      for (const [at, certificate] of chain.entries()) {
        const authority = chain[at + 1];
        // A list whose signature can't be checked counts, because only an administrator can have stored it. That also
        // holds for the certificate that the role trusts, whose issuer the chain lacks.
        if (
          authority === undefined &&
          revoked.has(certificate) &&
          revoked.namesIssuerOf(certificate)
        )
          return false;
        if (authority === undefined || (await revoked.isSignedBy(authority)) === false) continue;
        if ((revoked.nextUpdateMs ?? nowMs + 1) <= nowMs || revoked.has(certificate)) return false;
      }
    }
    return true;
  }

  #open(text: string): Promise<Revocations> {
    let found = this.#read.get(text);
    if (found === undefined) {
      if (this.#read.size >= READ_MAX) this.#read.clear();
      found = this.#reader.revocations(text);
      this.#read.set(text, found);
    }
    return found;
  }
}

/** @throws StrongroomError `request.invalid` */
async function fetched(from: string, reach: Reach): Promise<string> {
  try {
    // Base64 makes a list a third longer.
    return await fetchList(from, (LIST_BYTES_MAX * 3) / 4, reach);
  } catch (error) {
    const why =
      (error as { readonly code?: unknown }).code === 'EPERM'
        ? 'this node may not connect to its address: allow it with rotation.allowAddresses in the node configuration'
        : errorMessage(error);
    throw refused(`it cannot be fetched from ${JSON.stringify(from)}: ${why}`);
  }
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot use the revocation list: ${why}`);
}
