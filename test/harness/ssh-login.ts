import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { requirement } from './requirements.ts';
import { systemProgram } from './system-files.ts';

export const hasSshServer = requirement(
  'ssh and sshd',
  ['ssh', 'sshd', 'ssh-keygen'].every(
    // None of them has this flag, and all of them fail with one of these statuses.
    (program) => [1, 255].includes(spawnSync(program, ['--version']).status ?? 0),
  ),
  'install openssh-client and openssh-server',
);

const isRoot = process.getuid?.() === 0;
/** The user that runs `ssh` and `sshd`. As root, the server would need an additional user on this machine. */
const someone = isRoot ? { uid: 65_534, gid: 65_534 } : {};
/** The user who can log in, because the server runs as that user. */
export const loginName = isRoot ? 'nobody' : userInfo().username;

/** Debian's `ssh` and `sshd`, connected without a network. */
export class SshLogin implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), 'strongroom-ssh-'));

  constructor() {
    chmodSync(this.folder, 0o755);
  }

  /** @returns the public key. */
  newKey(name: string): string {
    const path = join(this.folder, name);
    spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-C', '', '-f', path]);
    return spawnSync('ssh-keygen', ['-y', '-f', path], { encoding: 'utf8' }).stdout;
  }

  write(name: string, text: string): string {
    const path = join(this.folder, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  }

  /**
   * Logs in with the key `user` and the server's key `host`, and their certificates.
   * @param server lines of `sshd_config` @param client options of `ssh`
   */
  attempt(host: string, server: readonly string[], client: readonly string[]) {
    const at = (name: string) => join(this.folder, name);
    const config = [
      `HostKey ${at('host')}`,
      'PidFile none',
      'StrictModes no',
      'UsePAM yes',
      'PasswordAuthentication no',
      'KbdInteractiveAuthentication no',
      'AuthorizedKeysFile none',
      'Subsystem sftp internal-sftp',
      ...server,
    ].join('\n');
    const path = this.write('sshd_config', `${config}\n`);
    for (const name of ['.', ...readdirSync(this.folder)])
      if (isRoot) chownSync(at(name), 65_534, 65_534);
    const sshd = systemProgram('/usr/sbin/sshd');
    const options = [
      'BatchMode=yes',
      'IdentitiesOnly=yes',
      `IdentityFile=${at('user')}`,
      `UserKnownHostsFile=${at('known_hosts')}`,
      'GlobalKnownHostsFile=none',
      'StrictHostKeyChecking=yes',
      `ProxyCommand=${sshd} -i -e -f ${path}`,
      ...client,
    ].flatMap((one) => ['-o', one]);
    const args = ['-F', 'none', ...options, '-s', `${loginName}@${host}`, 'sftp'];
    const { status, stderr } = spawnSync('ssh', args, { ...someone, input: '', encoding: 'utf8' });
    return { isLetIn: status === 0, said: stderr };
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true });
  }
}
