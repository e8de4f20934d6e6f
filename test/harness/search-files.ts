import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Encodings in which a text can be hidden in a file. */
export function disguises(text: string): readonly Buffer[] {
  const bytes = Buffer.from(text);
  const base64 = [0, 1, 2].map((shift) => {
    // The base64 of a text inside a longer one depends on its offset, but its inner part doesn't.
    const shifted = Buffer.concat([Buffer.alloc(shift), bytes]).toString('base64');
    return shifted.slice(shift === 0 ? 0 : 4, -4);
  });
  return [
    bytes,
    Buffer.from(bytes.toString('hex')),
    Buffer.from(bytes.toString('hex').toUpperCase()),
    Buffer.from(text, 'utf16le'),
    ...base64.map((one) => Buffer.from(one)),
  ];
}

/** Names of all files below `folder` that contain one of `marks` in any encoding, with the mark. */
export async function filesThatHold(
  folder: string,
  marks: readonly string[],
): Promise<readonly string[]> {
  const found: string[] = [];
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  for (const entry of entries) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    const content = await readFile(path).catch(() => Buffer.alloc(0));
    for (const mark of bytesHold(content, marks)) found.push(`${path}: ${mark}`);
  }
  return found;
}

/** The files below `folder` that contain these bytes, relative to it. */
export async function filesWithBytes(
  folder: string,
  bytes: Uint8Array,
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const name of await readdir(folder, { recursive: true })) {
    const content = await readFile(join(folder, name)).catch(() => undefined);
    if (content?.includes(Buffer.from(bytes)) === true) found.push(name);
  }
  return found;
}

export function bytesHold(content: Buffer, marks: readonly string[]): readonly string[] {
  return marks.filter((mark) => disguises(mark).some((bytes) => content.includes(bytes)));
}
