import { invalidRequest } from '../../lib/index.ts';
import { SingleRecord } from '../records/single-record.ts';
import type { RecordKind } from '../storage/record-cache.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

interface HeadersRecord<Header> {
  readonly headers: readonly Header[];
}

/** The most headers that operators can choose, because each is looked up in each request. */
const HEADERS_MAX = 32;

/** Headers that operators choose, stored in one record. The case of their names doesn't matter. */
export class NamedHeaders<Header extends { readonly name: string }> {
  readonly #setting: SingleRecord<HeadersRecord<Header>>;
  /** The record's kind in the `RecordCache`, so that it can be read with each request. */
  readonly kind: RecordKind<HeadersRecord<Header>>;

  constructor(record: string) {
    this.#setting = new SingleRecord(record);
    this.kind = this.#setting.kind;
  }

  all(storage: StorageView): readonly Header[] {
    return this.#setting.read(storage)?.headers ?? [];
  }

  find(storage: StorageView, name: string): Header | undefined {
    return this.all(storage).find((header) => isNamed(header, name));
  }

  /** Replaces the header with the same name. @throws StrongroomError `request.invalid` */
  put(storage: StorageTransaction, header: Header): void {
    if (!/^[\w-]+$/.test(header.name))
      throw invalidRequest('a header name may only contain letters, digits and dashes');
    const headers = [...this.#others(storage, header.name), header];
    if (headers.length > HEADERS_MAX)
      throw invalidRequest(`there can be no more than ${HEADERS_MAX} such headers`);
    this.#setting.put(storage, { headers });
  }

  delete(storage: StorageTransaction, name: string): void {
    const headers = this.#others(storage, name);
    if (headers.length === 0) this.#setting.delete(storage);
    else this.#setting.put(storage, { headers });
  }

  #others(storage: StorageView, name: string): readonly Header[] {
    return this.all(storage).filter((header) => !isNamed(header, name));
  }
}

function isNamed(header: { readonly name: string }, name: string): boolean {
  return header.name.toLowerCase() === name.toLowerCase();
}
