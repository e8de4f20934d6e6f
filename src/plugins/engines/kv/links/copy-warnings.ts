import { namedSome, parseExactly } from '../../../../lib/index.ts';
import type { WriteContext } from '../../../../vault/index.ts';
import { comparableText } from '../comparable-text.ts';
import { DATA_BYTES_MAX } from '../messages.ts';
import { isDeleted, Secret } from '../secret.ts';
import type { SecretRecord } from '../secret-record.ts';
import { WHOLE } from './declaration.ts';
import { PLAIN_READ } from './permissions.ts';
import { Resolution } from './resolve.ts';
import { type OpenVersion, openVersion, Sources } from './sources.ts';
import type { WrittenContent } from './write-linked.ts';

/** The most versions with links that a write looks at, and the bytes after which it stops. */
const VERSIONS_MAX = 16;
const READ_BYTES_MAX = 4 * DATA_BYTES_MAX;

/**
 * Warns if a write stores ordinary values in place of links. Older versions count too, because Vault's clients roll
 * back by reading one and writing its values. Only versions that the caller may read are compared, so that a warning
 * never confirms a guess.
 *
 * @param record the secret before the write.
 */
export function copyWarnings(
  c: Pick<WriteContext, 'storage' | 'mount' | 'nowMs' | 'secrets'>,
  path: string,
  record: SecretRecord,
  written: WrittenContent,
): readonly string[] {
  const secret = new Secret(c.storage, c.mount, path);
  const location = { mount: c.mount, path };
  const isReader = c.secrets.may(location, PLAIN_READ);
  const current = secret.readable(record, c.nowMs);
  const before = current && openVersion(path, current);
  const after = openVersion(path, written);
  const unlinked = new Set(written.unlinked);
  const sources = new Sources(c);
  const linking = record.versions.filter((one) => one.writtenAs !== undefined && !one.destroyed);
  const reported = new Set<string>();
  const warnings: string[] = [];
  let bytes = 0;
  for (const stored of linking.slice(-VERSIONS_MAX).reverse()) {
    if (bytes + sources.bytesRead > READ_BYTES_MAX) break;
    const content = secret.content(stored);
    if (content === undefined) continue;
    bytes += content.data.length;
    const ended = [...content.links.keys()].filter(
      (name) => !after.links.has(name) && !unlinked.has(name),
    );
    // A link to a whole secret may stay, and still be hidden by copies of its fields.
    if (ended.length === 0 && !content.links.has(WHOLE)) continue;
    const { version } = stored;
    const isCurrent = version === record.currentVersion;
    const isReadable =
      isReader &&
      !isDeleted(stored, c.nowMs) &&
      (isCurrent || c.secrets.may(location, { ...PLAIN_READ, fields: { version } }));
    const old = openVersion(path, content);
    const resolution = isReadable ? new Resolution(sources, old) : undefined;
    if (isCurrent && ended.length > 0 && (resolution?.problems.has(WHOLE) ?? true))
      warnings.push(
        `This write ends links of version ${version}. Values that replace them do not follow their sources`,
      );
    if (resolution === undefined) continue;
    const copies = copiedFields({ old, before, after, unlinked }, resolution).filter(
      (name) => !reported.has(name),
    );
    for (const name of copies) reported.add(name);
    if (copies.length > 0) warnings.push(copyWarning(copies, version));
  }
  return warnings;
}

interface Versions {
  /** A version with links. */
  readonly old: OpenVersion;
  /** The version that the write replaces, unless it is deleted. */
  readonly before: OpenVersion | undefined;
  readonly after: OpenVersion;
  readonly unlinked: ReadonlySet<string>;
}

/** The own fields that take the name or the value of a link with this write. */
function copiedFields(
  { old, before, after, unlinked }: Versions,
  { values, problems }: Resolution,
): readonly string[] {
  const isLost = (name: string) => {
    if (unlinked.has(name) || after.links.has(name)) return false;
    if (old.links.has(name)) return true;
    return !unlinked.has(WHOLE) && (after.own.has(name) || !after.links.has(WHOLE));
  };
  const lost = new Set([...values.keys(), ...problems.keys()].filter(isLost));
  const lostValues = new Set([...lost].map((name) => comparable(values.get(name))));
  const isRollback =
    [...old.own, ...values].every(
      ([name, value]) =>
        after.links.has(name) || comparable(value) === comparable(after.own.get(name)),
    ) && [...after.own.keys()].every((name) => old.own.has(name) || values.has(name));
  return [...after.own.keys()].filter((name) => {
    const previous = before?.own.get(name);
    if (lost.has(name) && (previous === undefined || isRollback)) return true;
    const value = comparable(after.own.get(name));
    return lostValues.has(value) && value !== comparable(previous);
  });
}

function comparable(json: string | undefined): string | undefined {
  return json && comparableText(parseExactly(json));
}

function copyWarning(fields: readonly string[], version: number): string {
  const names = namedSome(fields.map((name) => JSON.stringify(name)));
  return `No longer linked: ${names}. Version ${version} had a link, but this write stores a copy, which does not follow its source. Restore the link with "strongroom kv link", or with "strongroom kv rollback --version ${version}"`;
}
