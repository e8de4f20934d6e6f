/** Builds the files of a release in the copy that `main.ts` has made. Its arguments are the folder and the platforms. */
import { copyFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Component, sbomEntry } from '../licences.mjs';
import { tarOf } from './archive.ts';
import { packClient } from './client.ts';
import { buildExecutable, compileFor, runtimeComponents } from './executable.ts';
import { buildImage } from './image.ts';
import { buildLinuxPackages } from './linux-packages.ts';
import { PLATFORMS, type Platform } from './platforms.ts';
import { run } from './tools.ts';

const [out = '', ...names] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as {
  readonly version: string;
};

for (const [name, platform] of Object.entries(PLATFORMS))
  if (names.includes(name)) await buildFor(name, platform);
for (const chart of ['chart', 'secrets-chart']) packChart(`deploy/kubernetes/${chart}`);
await packClient(out);
run(['npm', 'pack', '--ignore-scripts', '--pack-destination', out]);

async function buildFor(name: string, platform: Platform): Promise<void> {
  console.error(`strongroom: building for ${name}`);
  const work = resolve('release-work', name);
  mkdirSync(work, { recursive: true });
  const stem = join(out, `strongroom-${version}-${name}`);
  const executable = name.startsWith('windows') ? `${stem}.exe` : stem;
  if (platform.linux !== undefined) await compileFor(platform.linux);
  buildExecutable(platform, executable, work);
  const components = runtimeComponents(platform);
  writeSbom(`${stem}.cdx.json`, components);
  copyFileSync(join(work, 'LICENSES.txt'), `${stem}.LICENSES.txt`);
  if (platform.linux === undefined) return;

  const arch = platform.linux.debian;
  copyFileSync(`${stem}.cdx.json`, join(work, 'sbom.cdx.json'));
  buildLinuxPackages(executable, { version, arch, work, out });
  const inImage = buildImage(executable, { version, arch, work, file: `${stem}-image.tar` });
  writeSbom(`${stem}-image.cdx.json`, [...components, ...inImage]);
}

/** Writes the SBOM of the build, with more components. */
function writeSbom(file: string, more: readonly Component[]): void {
  const sbom = JSON.parse(readFileSync('dist/sbom.cdx.json', 'utf8')) as { components: object[] };
  sbom.components.push(...more.map(sbomEntry));
  writeFileSync(file, `${JSON.stringify(sbom, undefined, 2)}\n`);
}

/** A chart's package is a tar file of its folder. `helm package` would write the current time into it. */
function packChart(folder: string): void {
  const name = /^name: (.*)/m.exec(readFileSync(join(folder, 'Chart.yaml'), 'utf8'))?.[1] ?? '';
  cpSync(folder, join('release-work', name), { recursive: true });
  writeFileSync(join(out, `${name}-chart-${version}.tgz`), gzipSync(tarOf('release-work', [name])));
}
