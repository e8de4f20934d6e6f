/** Builds the `.deb` and the `.rpm` that `deploy/packages/nfpm.yaml` describes. */
import { copyFileSync, cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { flagsOf, type StrongroomRow } from '../../src/cli/command-table.ts';
import { strongroomCommands } from '../../src/cli/commands/index.ts';
import { programRow } from '../../src/cli/commands/program-row.ts';
import { completionScript } from '../../src/cli/input/completion.ts';
import { sourceDateOf } from '../build-identity.mjs';
import { nfpm, run } from './tools.ts';

/** Debian demands an address. The project has none, so this one is reserved for that case (RFC 2606). */
const MAINTAINER = 'The Strongroom authors <nobody@strongroom.invalid>';

/** @param work has `LICENSES.txt` and `sbom.cdx.json` of the executable. */
export function buildLinuxPackages(
  executable: string,
  { version, arch, work, out }: Readonly<Record<'version' | 'arch' | 'work' | 'out', string>>,
): void {
  for (const folder of ['deploy/packages', 'deploy/systemd'])
    cpSync(folder, work, { recursive: true });
  copyFileSync(executable, join(work, 'strongroom'));
  for (const shell of ['bash', 'fish'])
    writeFileSync(join(work, shell), completionScript(shell, programRow, strongroomCommands));
  // Zsh runs this file as the completion function, the first time that it is needed.
  const zsh = completionScript('zsh', programRow, strongroomCommands);
  writeFileSync(
    join(work, 'zsh'),
    `#compdef strongroom\n${zsh}_bash_complete -o default -F _strongroom\n`,
  );
  writeFileSync(join(work, 'strongroom.1.gz'), gzipSync(manPage(version), { level: 9 }));
  writeFileSync(join(work, 'changelog.gz'), gzipSync(debianChangelog(version), { level: 9 }));
  for (const packager of ['deb', 'rpm'])
    run([nfpm(), 'package', '--packager', packager, '--target', out], {
      cwd: work,
      env: { VERSION: version, ARCH: arch, MAINTAINER },
    });
}

function debianChangelog(version: string): string {
  const date = new Date(sourceDateOf('.')).toUTCString().replace('GMT', '+0000');
  return `strongroom (${version}) stable; urgency=medium

  * CHANGELOG.md, beside this file, lists the changes of each release.

 -- ${MAINTAINER}  ${date}
`;
}

function manPage(version: string): string {
  const text = (plain: string) => `\\&${plain.replaceAll('\\', '\\e').replaceAll('-', '\\-')}`;
  const flags = (row: StrongroomRow) =>
    Object.entries(flagsOf(row)).flatMap(([typed, flag]) => [
      '.TP',
      text(typed),
      text(typeof flag === 'string' ? flag : flag.about),
    ]);
  const commands = [...strongroomCommands].flatMap(([name, row]) => [
    `.SS ${text([name, ...Object.keys(row.args ?? {})].join(' '))}`,
    text(row.about),
    ...flags(row),
  ]);
  return `.TH STRONGROOM 1 "" "Strongroom ${version}"
.SH NAME
strongroom \\- a distributed secrets vault
.SH SYNOPSIS
.B strongroom
[\\fIflags\\fR] \\fIcommand\\fR [\\fIarguments\\fR]
.SH OPTIONS
${flags(programRow).join('\n')}
.SH COMMANDS
${commands.join('\n')}
.SH FILES
.TP
/etc/strongroom/node.yaml
The configuration of the service. \\fBstrongroom setup\\fR writes it.
.TP
/var/lib/strongroom
The node's data.
.TP
/usr/share/doc/strongroom/manual
The manual.
`;
}
