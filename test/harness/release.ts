import { execFile, execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { commitOf } from '../../scripts/build-identity.mjs';
import { exclusively } from './exclusively.ts';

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

/** Returns a file of the release for Linux x64. */
export async function releaseFile(kind: keyof typeof FILES): Promise<string> {
  return join(await releaseFolder(), FILES[kind]);
}

/**
 * Returns the folder that `STRONGROOM_TEST_RELEASE` names, or builds one for Linux x64 from the files that git knows. That takes
 * minutes, so it is cached until something changes besides the tests.
 */
export async function releaseFolder(): Promise<string> {
  const named = process.env['STRONGROOM_TEST_RELEASE'];
  if (named !== undefined) return resolve(named);
  const changes = execFileSync('git', ['diff', 'HEAD', '--', '.', ':!test'], {
    maxBuffer: 2 ** 28,
  });
  const cache = resolve('node_modules/.cache/release');
  const folder = join(cache, hash('sha256', `${commitOf('.')} ${changes.toString()}`));
  await exclusively('release', async () => {
    if (existsSync(join(folder, 'SHA256SUMS'))) return;
    rmSync(cache, { recursive: true, force: true });
    await runRelease(folder, '--platform', 'linux-x64');
  });
  return folder;
}

/** Runs `npm run release`. */
export async function runRelease(out: string, ...flags: readonly string[]): Promise<void> {
  const args = ['scripts/release/main.ts', '--dirty', '--out', out, ...flags];
  await promisify(execFile)(process.execPath, args);
}
