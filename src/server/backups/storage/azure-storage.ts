import { randomUUID } from 'node:crypto';
import { type Cancellation, hasCode, systemClock } from '../../../lib/index.ts';
import { xmlTexts } from '../../../outbound/aws/index.ts';
import { azureToken } from '../../../outbound/azure/index.ts';
import { anywhere } from '../../../outbound/reach/index.ts';
import type { AzureStorageSettings } from './azure-settings.ts';
import type { BackupStorage, StoredFile } from './backup-storage.ts';
import { storageFailed, unlessMissing } from './storage-failure.ts';
import { bodiesOf, bodyOf } from './store-body.ts';
import { encodedPath, escapedXml, StoreClient, type StoreRequest } from './store-client.ts';

const STORE = 'Azure Blob Storage';
/** The OAuth resource of storage tokens, which is the same in all of Azure's clouds. */
const RESOURCE = 'https://storage.azure.com';
const API_VERSION = '2021-12-02';
const MIB = 1024 * 1024;
/** Size of an upload block, which is held in memory while it is sent. */
const BLOCK_BYTES = 32 * MIB;
/** Maximum number of blocks that Azure accepts for a file, which is 1.5 TiB together. */
const BLOCKS_MAX = 50_000;
const PAGES_MAX = 1_000;
/** Number of files in a page of a listing. Azure's default of 5,000 would take long to parse. */
const PAGE_FILES = 1_000;
const BLOB_FIELDS = ['Name', 'Properties/Content-Length', 'Properties/Content-Type'];
/** The type of an empty file that only replaces the blocks of an unfinished upload, and is deleted at once. */
const DISCARDED = 'application/x-strongroom-discarded';
/** Error codes for a file that exists, whose uncommitted blocks Azure deletes after a week. */
const EXISTS = new Set(['BlobAlreadyExists', 'ConditionNotMet']);

/** A container, or a folder in one, in Azure Blob Storage. */
export class AzureStorage implements BackupStorage {
  readonly address: string;
  readonly #settings: AzureStorageSettings;

  constructor(settings: AzureStorageSettings) {
    this.#settings = settings;
    this.address = `az://${settings.container}/${settings.prefix}`;
  }

  async list(prefix: string, signal: Cancellation): Promise<readonly StoredFile[]> {
    const found = await this.#find('list the backups', prefix, {}, signal);
    return found.filter(({ type }) => type !== DISCARDED);
  }

  /** Uploads a file in blocks. It appears when they are committed, and a repeated commit has the same result. */
  async write(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
  ): Promise<void> {
    using client = this.#client();
    const key = this.#settings.prefix + name;
    const send = (request: StoreRequest) => client.request('write a backup', request, signal);
    // Block ids must all have the same length. They contain this upload's id, so blocks of others can't mix in.
    const upload = randomUUID();
    const ids: string[] = [];
    try {
      for await (const body of bodiesOf(chunks, BLOCK_BYTES)) {
        if (ids.length >= BLOCKS_MAX) throw storageFailed('write a backup', 'it is too large');
        const number = String(ids.length).padStart(5, '0');
        const blockid = Buffer.from(`${upload}-${number}`).toString('base64');
        await send({ method: 'PUT', key, query: { comp: 'block', blockid }, body });
        ids.push(blockid);
      }
      const list = ids.map((id) => `<Latest>${escapedXml(id)}</Latest>`).join('');
      await send(committing(key, list));
    } catch (error) {
      // Errors are ignored, because `tidy` removes the blocks later.
      if (ids.length > 0)
        await discard(client, 'abort a backup', key, AbortSignal.timeout(5_000)).catch(
          () => undefined,
        );
      throw error;
    }
  }

  async *read(name: string, signal: Cancellation): AsyncGenerator<Uint8Array> {
    using client = this.#client();
    yield* client.read('read a backup', this.#settings.prefix + name, signal);
  }

  async remove(name: string, signal: Cancellation): Promise<void> {
    using client = this.#client();
    await removeAt(client, 'remove a backup', this.#settings.prefix + name, signal);
  }

  /** Removes the blocks of unfinished uploads, which cost money for a week. */
  async tidy(prefix: string, signal: Cancellation): Promise<void> {
    const what = 'remove an incomplete backup';
    const all = await this.#find(what, prefix, { include: 'uncommittedblobs' }, signal);
    const committed = await this.#find(what, prefix, {}, signal);
    const types = new Map(committed.map(({ name, type }) => [name, type]));
    using client = this.#client();
    for (const { name } of all) {
      const key = this.#settings.prefix + name;
      if (!types.has(name)) await discard(client, what, key, signal);
      else if (types.get(name) === DISCARDED) await removeAt(client, what, key, signal);
    }
  }

  async #find(
    what: string,
    prefix: string,
    options: Readonly<Record<string, string>>,
    signal: Cancellation,
  ): Promise<readonly (StoredFile & { readonly type: string })[]> {
    using client = this.#client();
    const files: (StoredFile & { readonly type: string })[] = [];
    let marker = '';
    for (let page = 0; page < PAGES_MAX; page++) {
      const query = {
        restype: 'container',
        comp: 'list',
        prefix: this.#settings.prefix + prefix,
        maxresults: String(PAGE_FILES),
        ...(marker === '' ? {} : { marker }),
        ...options,
      };
      const request = { method: 'GET', query, expects: 'EnumerationResults' } as const;
      const { xml, texts } = await client.request(what, request, signal);
      // Each blob is read by itself, because Azure leaves out properties, such as the type of an uncommitted one.
      for (const [blob] of xml.matchAll(/<Blob>.*?<\/Blob>/gs)) {
        const own = await xmlTexts(blob);
        const [key, size, type = ''] = BLOB_FIELDS.map((path) => own?.get(`Blob/${path}`)?.[0]);
        if (key === undefined || (size === undefined && options['include'] === undefined))
          throw storageFailed(what, `${STORE} does not describe its files`);
        const name = key.slice(this.#settings.prefix.length);
        if (!name.includes('/')) files.push({ name, bytes: Number(size ?? 0), type });
      }
      // A page may have fewer files than asked for, and even none, although others follow.
      const [next = ''] = texts.get('EnumerationResults/NextMarker') ?? [];
      if (next === '' || next === marker) return files;
      marker = next;
    }
    throw storageFailed(what, 'there are too many');
  }

  #client(): StoreClient {
    const { endpoint, container, ca, credentials } = this.#settings;
    const origin = new URL(endpoint);
    const base = origin.pathname.replace(/\/$/, '');
    return new StoreClient({
      store: STORE,
      ca,
      prepare: async (request, headers) => {
        const { key = '' } = request;
        const { token } = await azureToken(credentials, RESOURCE, {
          reach: anywhere,
          nowMs: systemClock.wallMs(),
          isForNode: true,
        });
        return {
          origin,
          path: encodedPath(base, { ...request, key: container + (key === '' ? '' : `/${key}`) }),
          headers: { ...headers, 'x-ms-version': API_VERSION, authorization: `Bearer ${token}` },
        };
      },
    });
  }
}

/** @param blocks elements that name the blocks of a file; "": none. */
function committing(
  key: string,
  blocks: string,
  headers: Readonly<Record<string, string>> = {
    'x-ms-blob-content-type': 'application/octet-stream',
  },
): StoreRequest {
  const list = `<?xml version="1.0" encoding="utf-8"?><BlockList>${blocks}</BlockList>`;
  const body = bodyOf(Buffer.from(list));
  return { method: 'PUT', key, query: { comp: 'blocklist' }, body, headers };
}

/**
 * Deletes uncommitted blocks. Azure has no request for that, but drops the blocks that a commit doesn't name. The empty
 * file that this creates is deleted again, and `list` never shows it.
 */
async function discard(
  client: StoreClient,
  what: string,
  key: string,
  signal: Cancellation,
): Promise<void> {
  const headers = { 'x-ms-blob-content-type': DISCARDED, 'if-none-match': '*' };
  try {
    await client.request(what, committing(key, '', headers), signal);
  } catch (error) {
    const isHere = hasCode(error, 'store.backup-depot-failed');
    if (!isHere || !EXISTS.has(String(error.details['said']))) throw error;
    return;
  }
  await removeAt(client, what, key, signal);
}

async function removeAt(
  client: StoreClient,
  what: string,
  key: string,
  signal: Cancellation,
): Promise<void> {
  await unlessMissing(client.request(what, { method: 'DELETE', key }, signal));
}
