import { execFile, execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { commitOf, sourceDateOf } from '../../scripts/build-identity.mjs';
import { CHECKOUT_CACHE, cachedFolder } from './cached-folder.ts';

/** The build, as people install it. */
export const release = resolve('dist');

/** Source files in a file of the release, from its source map: `src/...` and `node_modules/...`. */
export function sourcesOf(file: string): readonly string[] {
  const { sources } = JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] };
  return sources.map((source) => relative('.', resolve(dirname(file), source)));
}

/** A top-level folder of `src/`, or one below it that has dependencies of its own. */
const NESTED_OR_TOP =
  /^src\/((?:formats|outbound|plugins)\/[^/]+|lib\/(?:jobs|telemetry|wire)|client\/(?:functions|local-proxy|own-identity|vault-http)|cli\/(?:migration|local-cluster)|api\/doctor\/queries|[^/]+)\//;

/** Packages, and folders of `src/`, that were loaded by processes of the release with `NODE_V8_COVERAGE=folder`. */
export function loadedIn(folder: string, folders = NESTED_OR_TOP) {
  const urls = readdirSync(folder).flatMap((file) => {
    const { result } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as {
      readonly result: readonly { readonly url: string }[];
    };
    return result.map(({ url }) => url);
  });
  const files = new Set(urls.filter((url) => url.startsWith(`file://${release}/`)));
  if (urls.some((url) => url.includes('/dist-chaos/')))
    throw new Error('The chaos build was loaded');
  const sources = [...files].flatMap((url) => sourcesOf(url.slice('file://'.length)));
  const found = (pattern: RegExp) =>
    [...new Set(sources.flatMap((source) => pattern.exec(source)?.[1] ?? []))].sort();
  return {
    packages: found(/node_modules\/((?:@[^/]+\/)?[^/]+)\//),
    folders: found(folders),
  };
}

const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
const FILES = {
  executable: `strongroom-${version}-linux-x64`,
  deb: `strongroom_${version}_amd64.deb`,
  rpm: `strongroom-${version}-1.x86_64.rpm`,
  image: `strongroom-${version}-linux-x64-image.tar`,
  chart: `strongroom-chart-${version}.tgz`,
  'secrets-chart': `strongroom-secrets-chart-${version}.tgz`,
  npm: `strongroom-${version}.tgz`,
  client: `strongroom-client-${version}.tgz`,
};

/** Paths that no file of a release is made from. The manual is not among them, because the packages contain it. */
const NOT_RELEASED = ['.ci', '.github', 'bench', 'chaos/test', 'site', 'test', 'vitest.config.ts'];
const namedRelease = process.env['STRONGROOM_TEST_RELEASE'];
let cached: Promise<string> | undefined;

/** Returns a file of the release for Linux x64. */
export async function releaseFile(kind: keyof typeof FILES): Promise<string> {
  return join(await releaseFolder(), FILES[kind]);
}

/**
 * Returns the folder that `STRONGROOM_TEST_RELEASE` names, or builds one for Linux x64 from the files that git knows. That takes
 * minutes, so it is cached until its sources change.
 */
export async function releaseFolder(): Promise<string> {
  return namedRelease === undefined ? join(await cachedRelease(), 'files') : resolve(namedRelease);
}

/** Builds that release again. A cached one may name an earlier commit with the same sources, so this one names it, too. */
export async function rebuildRelease(out: string, ...flags: readonly string[]): Promise<void> {
  if (namedRelease !== undefined) return await runRelease(out, {}, flags);
  const origin = readFileSync(join(await cachedRelease(), 'origin.json'), 'utf8');
  await runRelease(out, JSON.parse(origin) as NodeJS.ProcessEnv, flags);
}

function cachedRelease(): Promise<string> {
  cached ??= cachedFolder(
    { name: 'release', inputs: releaseSources(), within: CHECKOUT_CACHE },
    async (folder) => {
      const origin = {
        SOURCE_COMMIT: commitOf('.'),
        SOURCE_DATE_EPOCH: String(Date.parse(sourceDateOf('.')) / 1_000),
      };
      writeFileSync(join(folder, 'origin.json'), JSON.stringify(origin));
      await runRelease(join(folder, 'files'), origin, []);
    },
  );
  return cached;
}

/** The name, mode and contents of each source file, whether or not its changes are committed. */
function releaseSources(): readonly (string | Uint8Array)[] {
  const args = ['ls-files', '-z', ...NOT_RELEASED.map((path) => `:!${path}`)];
  return execFileSync('git', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
    .split('\0')
    .filter((file) => existsSync(file))
    .flatMap((file) => [`${file} ${statSync(file).mode}`, readFileSync(file)]);
}

/** Runs `npm run release` for Linux x64. */
async function runRelease(
  out: string,
  origin: NodeJS.ProcessEnv,
  flags: readonly string[],
): Promise<void> {
  const args = ['scripts/release/main.ts', '--dirty', '--platform', 'linux-x64', '--out', out];
  const env = { ...process.env, ...origin };
  await promisify(execFile)(process.execPath, [...args, ...flags], { env });
}
