import { randomUUID } from 'node:crypto';
import { type Cancellation, hasCode } from '../../../lib/index.ts';
import type { BackupStorage, StoredFile } from './backup-storage.ts';
import { S3Client } from './s3-client.ts';
import type { S3Settings } from './s3-settings.ts';
import { storageFailed, unlessMissing } from './storage-failure.ts';
import { bodiesOf, bodyOf, type StoreBody } from './store-body.ts';
import { escapedXml } from './store-client.ts';

const MIB = 1024 * 1024;
/** Size of an upload part, which is held in memory. All parts have this size, because some stores reject others. */
const PART_BYTES = 32 * MIB;
/** Maximum number of parts that S3 accepts for a file, which is 312 GiB together. */
const PARTS_MAX = 10_000;
const PAGES_MAX = 1_000;
/** Status codes: forbidden, method not allowed, not implemented. */
const NOT_OFFERED = new Set([403, 405, 501]);

/** A bucket, or a folder in one, on any store that is compatible with S3, such as Google Cloud Storage. */
export class S3Storage implements BackupStorage {
  readonly address: string;
  readonly #settings: S3Settings;

  constructor(settings: S3Settings) {
    this.#settings = settings;
    this.address = `${settings.scheme}://${settings.bucket}/${settings.prefix}`;
  }

  async list(prefix: string, signal: Cancellation): Promise<readonly StoredFile[]> {
    using client = new S3Client(this.#settings);
    const files: StoredFile[] = [];
    let next: string | undefined;
    for (let page = 0; page < PAGES_MAX; page++) {
      const query = {
        'list-type': '2',
        prefix: this.#settings.prefix + prefix,
        ...(next === undefined ? {} : { 'continuation-token': next }),
      };
      const request = { method: 'GET', query, expects: 'ListBucketResult' } as const;
      const { texts } = await client.request('list the backups', request, signal);
      const all = (name: string) => texts.get(`ListBucketResult/${name}`) ?? [];
      const sizes = all('Contents/Size');
      for (const [at, key] of all('Contents/Key').entries()) {
        const name = key.slice(this.#settings.prefix.length);
        if (!name.includes('/')) files.push({ name, bytes: Number(sizes[at]) });
      }
      const [token] = all('NextContinuationToken');
      if (all('IsTruncated')[0] !== 'true' || token === undefined || token === next) return files;
      next = token;
    }
    throw storageFailed('list the backups', 'there are too many');
  }

  async write(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
  ): Promise<void> {
    using client = new S3Client(this.#settings);
    const upload = new Upload(client, this.#settings.prefix + name, signal);
    try {
      for await (const part of bodiesOf(chunks, PART_BYTES)) await upload.push(part);
      await upload.finish();
    } catch (error) {
      await upload.abort();
      throw error;
    }
  }

  async *read(name: string, signal: Cancellation): AsyncGenerator<Uint8Array> {
    using client = new S3Client(this.#settings);
    yield* client.read('read a backup', this.#settings.prefix + name, signal);
  }

  async remove(name: string, signal: Cancellation): Promise<void> {
    using client = new S3Client(this.#settings);
    const key = this.#settings.prefix + name;
    // Google Cloud Storage answers 404 if the file is gone.
    await unlessMissing(client.request('remove a backup', { method: 'DELETE', key }, signal));
  }

  async tidy(prefix: string, signal: Cancellation): Promise<void> {
    try {
      await this.#abortUploads(prefix, signal);
    } catch (error) {
      const isHere = hasCode(error, 'store.backup-depot-failed');
      // Some stores cannot list unfinished uploads, and some credentials may not. Backups work without that.
      if (!isHere || !NOT_OFFERED.has(Number(error.details['status']))) throw error;
    }
  }

  /** Aborts unfinished uploads, because their parts cost money and no listing shows them. */
  async #abortUploads(prefix: string, signal: Cancellation): Promise<void> {
    using client = new S3Client(this.#settings);
    const query = { uploads: '', prefix: this.#settings.prefix + prefix };
    const what = 'remove an incomplete backup';
    const { texts } = await client.request(what, { method: 'GET', query }, signal);
    const all = (field: string) => texts.get(`ListMultipartUploadsResult/Upload/${field}`) ?? [];
    const ids = all('UploadId');
    for (const [at, key] of all('Key').entries()) {
      // A store may ignore the prefix here.
      if (!key.startsWith(query.prefix)) continue;
      const uploadId = ids[at] ?? '';
      await client.request(what, { method: 'DELETE', key, query: { uploadId } }, signal);
    }
  }
}

/** The upload of one file. A small one is sent in one request, and a larger one in parts. */
class Upload {
  readonly #client: S3Client;
  readonly #key: string;
  readonly #signal: Cancellation;
  readonly #mark = randomUUID();
  readonly #etags: string[] = [];
  #first: StoreBody | undefined;
  #id: string | undefined;

  constructor(client: S3Client, key: string, signal: Cancellation) {
    this.#client = client;
    this.#key = key;
    this.#signal = signal;
  }

  async push(part: StoreBody): Promise<void> {
    if (this.#id === undefined && this.#first === undefined) {
      this.#first = part;
      return;
    }
    if (this.#first !== undefined) {
      this.#id = await this.#begin();
      const first = this.#first;
      this.#first = undefined;
      await this.#send(first);
    }
    await this.#send(part);
  }

  async finish(): Promise<void> {
    if (this.#id === undefined) {
      const body = this.#first ?? bodyOf(Buffer.alloc(0));
      await this.#request({ method: 'PUT', body });
      return;
    }
    const parts = this.#etags.map(
      (etag, at) =>
        `<Part><PartNumber>${at + 1}</PartNumber><ETag>${escapedXml(etag)}</ETag></Part>`,
    );
    const list = `<CompleteMultipartUpload>${parts.join('')}</CompleteMultipartUpload>`;
    const query = { uploadId: this.#id };
    const isDone = await this.#request({ method: 'POST', query, body: bodyOf(Buffer.from(list)) })
      .then(({ texts }) => texts.has('CompleteMultipartUploadResult'))
      .catch((error: unknown) => {
        // If the response to the first try was lost, the next one finds the upload gone.
        if (hasCode(error, 'store.backup-depot-failed') && error.details['said'] === 'NoSuchUpload')
          return false;
        throw error;
      });
    if (!isDone && !(await this.#isThere()))
      throw storageFailed(
        'write a backup',
        `${this.#client.store} did not complete the multipart upload`,
      );
    this.#id = undefined;
  }

  /** Whether this upload created the file. */
  async #isThere(): Promise<boolean> {
    const found = await unlessMissing(this.#request({ method: 'HEAD' }));
    return found?.headers[this.#client.markHeader] === this.#mark;
  }

  /** Aborts the upload. Errors are ignored, because `tidy` removes it later. */
  async abort(): Promise<void> {
    if (this.#id === undefined) return;
    const request = { method: 'DELETE', key: this.#key, query: { uploadId: this.#id } } as const;
    const limit = AbortSignal.timeout(5_000);
    await this.#client.request('abort a backup', request, limit).catch(() => undefined);
  }

  async #begin(): Promise<string> {
    const headers = { [this.#client.markHeader]: this.#mark };
    const { texts } = await this.#request({ method: 'POST', query: { uploads: '' }, headers });
    const id = texts.get('InitiateMultipartUploadResult/UploadId')?.[0];
    if (id !== undefined) return id;
    throw storageFailed(
      'write a backup',
      `${this.#client.store} does not support multipart uploads`,
    );
  }

  async #send(body: StoreBody): Promise<void> {
    if (this.#etags.length >= PARTS_MAX) throw storageFailed('write a backup', 'it is too large');
    const partNumber = String(this.#etags.length + 1);
    const query = { partNumber, uploadId: this.#id ?? '' };
    const { headers } = await this.#request({ method: 'PUT', query, body });
    if (headers.etag === undefined) {
      throw storageFailed(
        'write a backup',
        `${this.#client.store} did not confirm the uploaded part`,
      );
    }
    this.#etags.push(headers.etag);
  }

  #request(request: Omit<Parameters<S3Client['request']>[1], 'key'>) {
    return this.#client.request('write a backup', { ...request, key: this.#key }, this.#signal);
  }
}
