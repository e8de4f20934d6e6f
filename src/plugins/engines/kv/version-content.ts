import { utf8Bytes, utf8Text } from '../../../lib/index.ts';

/** The declarations of a version's links, by the name of the field. The name "*" links a whole secret. */
export type Links = ReadonlyMap<string, string>;
export const NO_LINKS: Links = new Map();

/** What a version stores. Linked fields are not in `data`, so no value of another secret is ever stored twice. */
export interface VersionContent {
  /** The version's own fields: a JSON object in UTF-8. */
  readonly data: Uint8Array;
  readonly links: Links;
}

/** The first byte of a record with links. No JSON begins with it, so no data that a client sends can pass for a link. */
const LINKED = 1;
const LINE_FEED = 10;

/** Encodes a version's record: the data alone, or `LINKED`, the links as one line of JSON, and the data. */
export function encodeContent({ data, links }: VersionContent): Uint8Array {
  if (links.size === 0) return data;
  return Buffer.concat([Uint8Array.of(LINKED), utf8Bytes(`${JSON.stringify([...links])}\n`), data]);
}

export function decodeContent(record: Uint8Array): VersionContent {
  if (record[0] !== LINKED) return { data: record, links: NO_LINKS };
  const end = record.indexOf(LINE_FEED);
  const links = JSON.parse(utf8Text(record.subarray(1, end))) as [string, string][];
  return { data: record.subarray(end + 1), links: new Map(links) };
}
