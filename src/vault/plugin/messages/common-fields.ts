import { SEGMENT_BYTES_MAX } from '../../storage/paths.ts';
import type { ListedPage } from '../../storage/storage.ts';
import { message } from './message.ts';

/** The first field of every response. */
export const revision = {
  type: 'uint64',
  about: 'The revision that was read, or created by the write',
} as const;

/** An optional list of texts: unlike a plain list, it distinguishes "empty" from "not given". */
export const textList = message('TextList', {
  items: { type: { list: 'string' }, about: 'The strings' },
});

/** An optional map of texts, which distinguishes "empty" from "not provided". */
export const textMap = message('NamedTexts', {
  entries: { type: 'map', about: 'The strings by name' },
});

/** Warnings about a write that succeeded, but may not be what was intended. */
export const warnings = {
  type: { list: 'string' },
  about: 'Warnings',
} as const;

/** Appends the "/" that ends the path of a folder in Vault's API. */
export function asFolder(path: string): string {
  return `${path}/`;
}

/** Page of a listing. */
export const pageFields = {
  // The longest name of a folder ends with "/".
  after: { type: 'string', max: SEGMENT_BYTES_MAX + 1, about: 'Start after this name' },
  limit: { type: 'uint32', about: "Maximum number of results; 0: the server's limit" },
} as const;

/** Page of a listing whose names are sensitive, such as those of secrets. */
export const sensitivePageFields = {
  ...pageFields,
  after: { ...pageFields.after, sensitive: true },
} as const;

/** For long lists: a client that reads all pages can ask for them unsorted, which is faster. */
export const anyOrder = {
  type: 'bool',
  about: 'Return the names unsorted, which is faster in large folders',
} as const;

/** Page of a list that can be long. Each sorted page reads all names of the folder, so reading all pages needs `anyOrder`. */
export const longPageFields = { ...pageFields, anyOrder } as const;

/** The response field that says whether another page follows. */
export const moreField = { type: 'bool', about: 'More results follow' } as const;

/** The most names in one page of a listing. */
export const PAGE_LIMIT_MAX = 1000;

/** The requested page, limited in size. */
export function pageOf(request: {
  readonly after: string;
  readonly limit: number;
  readonly anyOrder?: boolean;
}): ListedPage {
  const limit = request.limit === 0 ? PAGE_LIMIT_MAX : Math.min(request.limit, PAGE_LIMIT_MAX);
  const page = request.after === '' ? { limit } : { after: request.after, limit };
  return request.anyOrder === true ? { ...page, anyOrder: true } : page;
}

/** For a secret that is the whole body of a request. Rules see its fields, and can still deny it as a whole. */
export const secretAsBody = { isSpread: true, inRules: { scope: 'if-denied' } } as const;
