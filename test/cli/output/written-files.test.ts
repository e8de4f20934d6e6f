import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { run } from '../fake-io.ts';

const world = { snapshot: [Uint8Array.of(1, 2), Uint8Array.of(3)] };
const save = (file: string, more: object = {}) =>
  run(['operator', 'snapshot', 'save', file], {}, { ...world, ...more });

describe('operator snapshot save', () => {
  it('writes only the snapshot to "-", whatever the format, and never to a terminal', async () => {
    for (const format of ['table', 'json']) {
      const env = { STRONGROOM_FORMAT: format };
      const { out, err, status } = await save('-', { env });
      expect([status, out, err]).toEqual([0, '\u0001\u0002\u0003', 'Saved 3 bytes\n']);
    }
    const onTerminal = await save('-', { isTerminal: true });
    expect([onTerminal.status, onTerminal.out]).toEqual([1, '']);
    expect(readdirSync('.')).not.toContain('-');
  });

  it('writes into pipes and devices without replacing them', async () => {
    const pipe = join(temporaryFolder(), 'pipe');
    execFileSync('mkfifo', [pipe]);
    const [read, saved] = await Promise.all([readFile(pipe), save(pipe)]);
    expect([[...read], saved.status]).toEqual([[1, 2, 3], 0]);
    expect(statSync(pipe).isFIFO()).toBe(true);
    expect((await save('/dev/null')).status).toBe(0);
    expect(statSync('/dev/null').isCharacterDevice()).toBe(true);
    expect((await save('/dev/full')).err).toContain('the disk is full (ENOSPC)');
  });

  it('replaces an older backup by a complete one, reports that, and keeps link and permissions', async () => {
    const folder = temporaryFolder();
    const [file, link] = [join(folder, 'monday'), join(folder, 'latest')];
    const first = await save(file);
    expect([first.err, statSync(file).mode & 0o777]).toEqual(['', 0o600]);
    chmodSync(file, 0o640);
    symlinkSync('monday', link);
    const { err } = await save(link, { snapshot: [Uint8Array.of(7)] });
    expect(err).toContain('Replaced the previous file (3 bytes, written 20');
    expect([...readFileSync(file)]).toEqual([7]);
    expect(lstatSync(link).isSymbolicLink()).toBe(true);
    expect(statSync(file).mode & 0o777).toBe(0o640);
    expect(readdirSync(folder).sort()).toEqual(['latest', 'monday']);
  });

  it('keeps the older backup if it fails, and names the path that it cannot write', async () => {
    const folder = temporaryFolder();
    const file = join(folder, 'backup');
    writeFileSync(file, 'old');
    async function* broken() {
      yield Uint8Array.of(1);
      throw new StrongroomError('client.unreachable', 'Cannot go on');
    }
    const { status, err } = await save(file, { snapshot: broken() });
    expect([status, err]).toEqual([4, expect.stringContaining('client.unreachable')]);
    expect(readFileSync(file, 'utf8')).toBe('old');
    expect(readdirSync(folder)).toEqual(['backup']);
    expect((await save('/nonexistent/s.snap')).err).toContain('cli.file-unwritable');
    expect((await save(folder)).err).toContain('it is a folder');
  });
});

describe('secrets that are shown once', () => {
  const answers = { 'seal.init': { rootToken: 'srt.x', shares: [], clusterId: 'c' } };
  const init = (out: string) => run(['operator', 'init', '--out', out], answers);

  it('go alone to "-" and into pipes, and never over a file or through a link', async () => {
    expect(JSON.parse((await init('-')).out)).toMatchObject({ rootToken: 'srt.x' });
    const folder = temporaryFolder();
    const pipe = join(folder, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const [read, { out }] = await Promise.all([readFile(pipe, 'utf8'), init(pipe)]);
    expect([JSON.parse(read), out]).toEqual([{ ...answers['seal.init'], boxes: [] }, '']);
    const link = join(folder, 'link');
    symlinkSync(join(folder, 'elsewhere'), link);
    for (const taken of [link, folder]) expect(await init(taken)).toMatchObject({ calls: [] });
    const token = { 'cluster.createJoinToken': { joinToken: 'srj.x', expiresAtMs: 1 } };
    const joined = await run(['operator', 'members', 'join-token', '--out=-'], token);
    expect(joined.out).toBe('srj.x\n');
  });
});

describe('policy fmt', () => {
  it('writes in place, through links, and keeps the permissions', async () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'policies'));
    const file = join(folder, 'policies', 'a.hcl');
    writeFileSync(file, 'path "a" { capabilities=["read"] }');
    chmodSync(file, 0o644);
    const link = join(folder, 'a.hcl');
    symlinkSync(file, link);
    expect((await run(['policy', 'fmt', link])).status).toBe(0);
    expect(readFileSync(file, 'utf8')).toContain('capabilities = ["read"]');
    expect(statSync(file).mode & 0o777).toBe(0o644);
    expect(lstatSync(link).isSymbolicLink()).toBe(true);
  });
});
