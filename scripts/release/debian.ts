import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, toolsFolder } from './tools.ts';

/**
 * Unpacks exactly these packages from this machine's Debian sources, for any processor. It needs no root, and changes
 * nothing outside the folder.
 *
 * @returns each package's control file.
 */
export function unpackDebian(packages: readonly string[], arch: string, root: string): string[] {
  const state = join(toolsFolder, `apt-${arch}`);
  mkdirSync(join(state, 'lists/partial'), { recursive: true });
  writeFileSync(join(state, 'status'), '');
  writeFileSync(
    join(state, 'apt.conf'),
    // The system's hooks would change the system's caches.
    `APT::Architecture "${arch}"; Dir::State "${state}"; Dir::State::status "${state}/status"; Dir::Cache "${state}";
    #clear APT::Architectures; #clear APT::Update;\n`,
  );
  const apt = ['apt-get', '-c', join(state, 'apt.conf'), `-oAPT::Architectures=${arch}`];
  // A source that the packages don't come from may fail. If theirs does, the download says so.
  run(['sh', '-c', '"$@" || true', 'sh', ...apt, 'update']);
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-debian-'));
  try {
    run([...apt, 'download', ...packages], { cwd: folder });
    mkdirSync(root, { recursive: true });
    return readdirSync(folder)
      .sort()
      .map((file) => {
        run(['dpkg-deb', '--extract', join(folder, file), root]);
        return run(['dpkg-deb', '--field', join(folder, file)]);
      });
  } finally {
    rmSync(folder, { recursive: true });
  }
}
