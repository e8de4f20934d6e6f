import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

/** The build, as people install it. */
export const release = resolve('dist');

const oldest = resolve('node_modules/.oldest-node/node_modules/.bin/node');
/** The oldest Node that runs the release; undefined if `scripts/setup.mjs` could not install it. */
export const oldestNode = existsSync(oldest) ? oldest : undefined;

/** Source files in a file of the release, from its source map: `src/...` and `node_modules/...`. */
export function sourcesOf(file: string): readonly string[] {
  const { sources } = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => relative('.', resolve(dirname(file), source)));
}

/** A top-level folder of `src/`, or one below it that has dependencies of its own. */
const NESTED_OR_TOP =
  /^src\/((?:formats|outbound|plugins)\/[^/]+|lib\/(?:jobs|telemetry|wire)|client\/(?:functions|local-proxy|own-identity|vault-http)|cli\/(?:migration|local-cluster)|[^/]+)\//;

/** Packages, and folders of `src/`, that were loaded by processes of the release with `NODE_V8_COVERAGE=folder`. */
export function loadedIn(folder: string) {
  const urls = readdirSync(folder).flatMap((file) => {
    const { result } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as {
      readonly result: readonly { readonly url: string }[];
    };
    return result.map(({ url }) => url);
  });
  const files = new Set(urls.filter((url) => url.startsWith(`file://${release}/`)));
  const sources = [...files].flatMap((url) => sourcesOf(url.slice('file://'.length)));
  const found = (pattern: RegExp) =>
    [...new Set(sources.flatMap((source) => pattern.exec(source)?.[1] ?? []))].sort();
  return {
    packages: found(/node_modules\/((?:@[^/]+\/)?[^/]+)\//),
    folders: found(NESTED_OR_TOP),
  };
}
