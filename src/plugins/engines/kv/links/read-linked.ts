import { utf8Bytes } from '../../../../lib/index.ts';
import type { VersionContent } from '../version-content.ts';
import { Resolution } from './resolve.ts';
import { openVersion, type SourceContext, Sources } from './sources.ts';

/** How long clients use a copy from memory if no `offline_ttl` is set. */
const OFFLINE_DEFAULT_MS = 86_400_000;

/** Resolves a version's links for one read. */
export function resolveContent(c: SourceContext, path: string, content: VersionContent) {
  const sources = new Sources(c);
  return { sources, resolution: new Resolution(sources, openVersion(path, content)) };
}

/** A version's fields with the linked ones, without those whose links are broken. */
export function workingData(c: SourceContext, path: string, content: VersionContent): Uint8Array {
  if (content.links.size === 0) return content.data;
  return utf8Bytes(resolveContent(c, path, content).resolution.json());
}

/** @throws StrongroomError `kv.link-broken`, because a program must not start with half of its settings. */
export function requireWorking({ problems }: Resolution): void {
  for (const [field, problem] of problems) throw problem.toError('read the secret', field);
}

/** The fields of a read's response for a version with links. */
export function linkedResponse(
  { links }: VersionContent,
  { sources, resolution }: ReturnType<typeof resolveContent>,
  offlineTtlMs: number | undefined,
) {
  const broken = [...resolution.problems].map(([field, { message }]) => [field, message] as const);
  return {
    data: utf8Bytes(resolution.json()),
    links: Object.fromEntries(links),
    sources: [...resolution.uses.keys()],
    ...(broken.length === 0 ? {} : { brokenLinks: Object.fromEntries(broken) }),
    offlineTtlMs: stricter(offlineTtlMs, sources.offlineTtlMs),
  };
}

/** The `offline_ttl` that keeps to both a secret's own and that of its sources. */
function stricter(own: number | undefined, ofSources: number | undefined): number | undefined {
  if (ofSources === undefined) return own;
  if (own !== undefined) return Math.min(own, ofSources);
  // Any time but 0 would also allow copies on disk, which the secret's own setting doesn't.
  return ofSources < OFFLINE_DEFAULT_MS ? 0 : undefined;
}
