import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  rebuildRelease,
  release,
  releaseFile,
  releaseFolder,
  sourcesOf,
} from '../harness/release.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const linesOf = (folder: string) =>
  readFileSync(join(folder, 'SHA256SUMS'), 'utf8').trimEnd().split('\n');

test('a second build has the same bytes, and the commands of the manual check its signature', async () => {
  const [keys, again] = [temporaryFolder(), temporaryFolder()];
  const key = join(keys, 'release');
  execFileSync('ssh-keygen', ['-t', 'ed25519', '-N', '', '-f', key]);
  const first = await releaseFolder();
  await rebuildRelease(again, '--key', key);
  expect(linesOf(again)).toHaveLength(readdirSync(again).length - 2);
  // The npm package has the native code of all platforms that were built.
  const hasOthers = linesOf(first).length > linesOf(again).length;
  const compared = linesOf(again).filter(
    (line) => !(hasOthers && /strongroom-[\d.]+tgz$/.test(line)),
  );
  expect(linesOf(first)).toEqual(expect.arrayContaining(compared));

  const steps =
    /```sh\n(.*?)```/s.exec(readFileSync('docs/getting-started/install.md', 'utf8'))?.[1] ??
    'false';
  const check = () => spawnSync('sh', ['-ec', `cp ${key}.pub .\n${steps}`], { cwd: again }).status;
  expect(check()).toBe(0);
  writeFileSync(join(again, 'SHA256SUMS'), `${linesOf(again).slice(1).join('\n')}\n`);
  expect(check()).not.toBe(0);
}, 3_600_000);

test('every bundled package is in the SBOM, has a licence text, and is seen by "npm audit --omit=dev"', async () => {
  const executable = await releaseFile('executable');
  const { components } = JSON.parse(readFileSync(`${executable}.cdx.json`, 'utf8'));
  const names = components.map(({ name }: { name: string }) => name);
  const folders = globSync(`${release}{,-chaos}/**/*.js`)
    .filter((file) => existsSync(`${file}.map`))
    .flatMap(sourcesOf)
    // A package's own source map may name files outside it.
    .filter((source) => existsSync(source))
    .flatMap((source) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source)?.[0] ?? []);
  const { packages } = JSON.parse(readFileSync('package-lock.json', 'utf8'));
  const licences = execFileSync(executable, ['version', '--licenses'], { encoding: 'utf8' });
  const texts = licences.split(/^-{80}\n\n(?=\S+ \S+ \(.*\)\n)/m);
  const expectListed = (name: string) => {
    expect(names).toContain(name);
    expect(
      texts.find((text) => text.startsWith(`${name} `)),
      `${name}`,
    ).toMatch(/warrant(?:y|ies)/i);
  };
  for (const folder of new Set(folders)) {
    expect(packages[folder].dev, `${folder}`).toBeUndefined();
    expectListed(folder.split('node_modules/').at(-1) ?? '');
  }
  for (const name of ['node', 'leveldb', 'snappy', 'openpgp', 'preact', 'pkcs11js'])
    expectListed(name);
  // The console's typeface and logos.
  for (const name of ['@fontsource-variable/geist', '@iconify-json/devicon']) expectListed(name);
  expect(names).toContain('openssl');
  expect(names.filter((name: string) => name === 'protobufjs')).toHaveLength(1);
});

test("the image's user can write to the temporary folders and the data directory alone", async () => {
  const folder = temporaryFolder();
  execFileSync('tar', ['-xf', await releaseFile('image'), '-C', folder]);
  const [{ Layers }] = JSON.parse(readFileSync(join(folder, 'manifest.json'), 'utf8'));
  const listed = Layers.map((layer: string) =>
    execFileSync('tar', ['-tvf', layer], { cwd: folder }),
  ).join('');
  const writable = [...listed.matchAll(/^(?:[^l].{7}w. 0\/0|\S+ 10001\S+) .* \.?\/?(\S+)$/gm)].map(
    ([, path]) => path,
  );
  expect(writable).toEqual(['tmp/', 'var/lock/', 'var/tmp/', 'var/lib/strongroom/']);
});

test('the native code needs nothing but the C library of RHEL 8', async () => {
  const folder = temporaryFolder();
  execFileSync('tar', [
    '-xf',
    await releaseFile('npm'),
    '-C',
    folder,
    '--wildcards',
    'package/dist*/native',
  ]);
  const libraries = globSync(join(folder, '**/*.{node,so}'));
  expect(libraries.length).toBeGreaterThanOrEqual(2);
  for (const library of libraries) {
    const needs = execFileSync('readelf', ['--dynamic', '--version-info', library], {
      encoding: 'utf8',
    });
    const minors = [...needs.matchAll(/GLIBC_2\.(\d+)/g)].map(([, minor]) => Number(minor));
    expect(Math.max(...minors)).toBeLessThanOrEqual(28);
    expect(needs).not.toMatch(/libstdc|libc\+\+|libgcc/);
  }
});
