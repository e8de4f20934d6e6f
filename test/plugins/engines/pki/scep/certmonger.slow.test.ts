import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { requirement } from '../../../../harness/requirements.ts';
import { atUsualPaths, hasUsualPath } from '../../../../harness/system-files.ts';
import { temporaryFolder } from '../../../../harness/temporary-folder.ts';
import { type ScepVault, startScepVault } from './scep-vault.ts';

const run = promisify(execFile);
const DAEMON = '/usr/sbin/certmonger';
const hasCertmonger = requirement('certmonger', hasUsualPath(DAEMON), 'install certmonger');

describe.skipIf(!hasCertmonger)('certmonger', () => {
  let vault: ScepVault;

  beforeAll(async () => {
    vault = await startScepVault();
  });
  afterAll(() => vault[Symbol.asyncDispose]());

  /** Runs commands with a certmonger of their own, which ends with them. */
  async function withCertmonger(folder: string, commands: string): Promise<void> {
    const file = (name: string) => join(folder, name);
    for (const name of ['requests', 'cas', 'tmp']) mkdirSync(file(name));
    writeFileSync(file('commands'), `set -ex; cd ${folder}\n${commands}\ntouch done`);
    const options = ['-L', '-P', file('socket'), '-n', '-c', `sh ${file('commands')}`];
    const env = {
      ...process.env,
      CERTMONGER_REQUESTS_DIR: file('requests'),
      CERTMONGER_CAS_DIR: file('cas'),
      CERTMONGER_TMPDIR: file('tmp'),
      CERTMONGER_CONFIG_DIR: file('tmp'),
      CERTMONGER_SYSTEM_LOCK_FILE: file('lock'),
      no_proxy: '*',
    };
    const { stdout, stderr } = await run(...atUsualPaths(DAEMON, DAEMON, options), {
      env,
      timeout: 60_000,
    });
    // Certmonger exits with 0 whatever the commands do.
    expect(existsSync(file('done')), `${stdout}${stderr}`).toBe(true);
  }

  it('does what the manual shows', async () => {
    const folder = temporaryFolder();
    const page = readFileSync('docs/guides/engines/devices.md', 'utf8');
    const [, sample = ''] = /```sh\n(getcert add-scep-ca [^`]+)```/.exec(page) ?? [];
    const commands = sample
      .replaceAll('http://devices.example.com', `http://${vault.plainAddress}`)
      .replaceAll('$CODE', await vault.codeFor('sensor-17'))
      .replaceAll('/etc/ssl/', `${folder}/`);
    const renewal = `cp device.pem first.pem; getcert rekey -f ${folder}/device.pem -w -v`;
    await withCertmonger(folder, `${commands}\n${renewal}`);
    const [first, second] = ['first.pem', 'device.pem'].map(
      (name) => new X509Certificate(readFileSync(join(folder, name))),
    );
    expect([first?.subject, second?.subject]).toEqual(['CN=sensor-17', 'CN=sensor-17']);
    const keyOf = (one?: X509Certificate) => one?.publicKey.export({ type: 'spki', format: 'pem' });
    expect(keyOf(second)).not.toBe(keyOf(first));
  });
});
