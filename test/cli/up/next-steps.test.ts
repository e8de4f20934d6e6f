import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { missingCommandFolder } from '../../../src/cli/up/command-folder.ts';
import { nextSteps } from '../../../src/cli/up/next-steps.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** A clone in a folder whose name needs quotes in a shell. */
function clone() {
  const top = join(temporaryFolder(), "ana's vault");
  const [bin, dist] = [join(top, 'bin'), join(top, 'dist/cli')];
  for (const folder of [bin, dist]) mkdirSync(folder, { recursive: true });
  const command = join(bin, 'strongroom');
  writeFileSync(
    command,
    '#!/bin/sh\necho "$STRONGROOM_ADDR|$STRONGROOM_CACERT|$STRONGROOM_TOKEN"\n',
  );
  chmodSync(command, 0o755);
  const script = join(dist, 'main.js');
  writeFileSync(script, '');
  return { top, bin, script };
}

function stepsIn(data: string, bin: string | undefined, isTokenAccepted: boolean): string {
  const options = {
    voters: 2,
    replicas: ['west'],
    basePort: 8200,
    data,
    seal: 'dev',
    insecurePlaintext: false,
    tickMs: undefined,
  } as const;
  const node = { region: 'local', role: 'leader', metricsAddress: '', pid: 1, dataDir: '' };
  const nodes = [
    { ...node, id: 1, name: 'voter-1', kind: 'voter', grpcAddress: '127.0.0.1:8200' },
    { ...node, id: 2, name: 'voter-2', kind: 'voter', grpcAddress: '127.0.0.1:8203' },
    { ...node, id: 3, name: 'west-1', kind: 'replica', grpcAddress: '127.0.0.1:8206' },
  ];
  const document = {
    clusterId: 'c',
    nodes,
    caFile: join(data, 'ca.pem'),
    rootTokenFile: join(data, 'root-token'),
  };
  const started = {
    cluster: { options, nodes: [] },
    document,
    unsettled: '',
    isTokenAccepted,
    undo: async () => {},
  };
  return nextSteps(started, bin);
}

it('the lines that "up" prints work when they are pasted in any folder', () => {
  const { top, bin } = clone();
  writeFileSync(join(top, 'root-token'), 'srt.secret\n');
  const text = stepsIn(top, bin, true);
  expect(text).toContain('https://127.0.0.1:8200/ui/');
  expect(text).toContain('Your browser will warn');
  expect(text).not.toContain('srt.secret');
  const pasted = text.split('\n').filter((line) => line.startsWith('  '));
  const script = [...pasted, 'strongroom'].join('\n');
  expect(execFileSync('/bin/sh', ['-c', script], { cwd: '/', encoding: 'utf8' })).toBe(
    `https://127.0.0.1:8200,https://127.0.0.1:8203|${join(top, 'ca.pem')}|srt.secret\n`,
  );
});

it('a token that the cluster refuses is not exported', () => {
  const text = stepsIn('/data', undefined, false);
  expect(text).not.toMatch(/export (?:PATH|STRONGROOM_TOKEN)/);
  expect(text).toContain('strongroom login');
});

it('PATH is only mentioned if the shell does not find this program', () => {
  const [ours, others] = [clone(), clone()];
  expect(missingCommandFolder(ours.script, '/nowhere')).toBe(ours.bin);
  expect(missingCommandFolder(ours.script, `${others.bin}:${ours.bin}`)).toBe(ours.bin);
  expect(missingCommandFolder(ours.script, `/nowhere:${ours.bin}`)).toBeUndefined();
  // An installed package has no bin/. Its command is a link of npm.
  expect(missingCommandFolder(join(others.bin, 'strongroom'), '/nowhere')).toBe(others.bin);
});
