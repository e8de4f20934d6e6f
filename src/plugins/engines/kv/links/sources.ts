import { utf8Text } from '../../../../lib/index.ts';
import { NEEDS_WRITE, type ReadContext } from '../../../../vault/index.ts';
import { fieldsOf } from '../merge-patch.ts';
import { versionFor } from '../rotation/version-for.ts';
import { Secret, versionOf } from '../secret.ts';
import type { Links, VersionContent } from '../version-content.ts';
import { type Permission, permissionsOf } from './permissions.ts';

export type SourceContext = Pick<ReadContext, 'storage' | 'mount' | 'nowMs'> &
  Partial<Pick<ReadContext, 'consumer'>>;

/** A version whose fields can be looked up. */
export interface OpenVersion {
  readonly path: string;
  /** The JSON text of each own field. */
  readonly own: ReadonlyMap<string, string>;
  readonly links: Links;
}

export function openVersion(path: string, { data, links }: VersionContent): OpenVersion {
  return { path, own: fieldsOf(utf8Text(data)), links };
}

/** Reads each source once. It holds their values, so it must not outlive its request, or a write to one of them. */
export class Sources {
  /** Sources whose value a rotation is replacing right now. */
  readonly changing = new Set<string>();
  /** The shortest `offline_ttl` that a source has set for itself. */
  offlineTtlMs: number | undefined;
  /** When the first of the versions that were read expires. */
  expiresAtMs = Infinity;
  /** The bytes of all values that were read. */
  bytesRead = 0;
  readonly #c: SourceContext;
  readonly #versions = new Map<string, OpenVersion | undefined>();
  readonly #permissions = new Map<string, readonly Permission[]>();

  constructor(c: SourceContext) {
    this.#c = c;
  }

  permission(path: string, to: string): Permission | undefined {
    const all = this.#permissions.get(path) ?? permissionsOf(this.#c, path);
    this.#permissions.set(path, all);
    return all.find((one) => one.to === to);
  }

  /** The version that a direct read would get; undefined if it is deleted. */
  version(path: string): OpenVersion | undefined {
    if (!this.#versions.has(path)) this.#versions.set(path, this.#read(path));
    return this.#versions.get(path);
  }

  #read(path: string): OpenVersion | undefined {
    const { storage, mount, nowMs, consumer = '' } = this.#c;
    const secret = new Secret(storage, mount, path);
    const record = secret.record();
    if (record === undefined) return undefined;
    let wanted = record.currentVersion;
    if (record.isChanging) {
      const theirs = versionFor({ storage, mount, nowMs, consumer }, path, record);
      if (theirs === NEEDS_WRITE) this.changing.add(path);
      else wanted = theirs;
    }
    const content = secret.readable(record, nowMs, wanted);
    if (content === undefined) return undefined;
    if (record.offlineTtlMs !== undefined)
      this.offlineTtlMs = Math.min(record.offlineTtlMs, this.offlineTtlMs ?? Infinity);
    this.expiresAtMs = Math.min(
      this.expiresAtMs,
      versionOf(record, wanted)?.deletedAtMs || Infinity,
    );
    this.bytesRead += content.data.length;
    const version = openVersion(path, content);
    content.data.fill(0);
    return version;
  }
}
