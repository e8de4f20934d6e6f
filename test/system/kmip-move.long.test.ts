import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { freePort } from '../harness/free-port.ts';
import { hasPykmip, KmipSite, pythonEnv, SOURCES } from '../harness/kmip-clients/programs.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from '../harness/loopback-network.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const PYKMIP = `${SOURCES}/pykmip_server.py`;
const guide = readFileSync('docs/guides/migration/kmip.md', 'utf8');

test.runIf(hasPykmip() && hasLoopbackNetwork())(
  "the guide moves all keys from PyKMIP's server, and out again",
  async () => {
    const port = await freePort();
    const otherPort = await freePort();
    const mover = join(temporaryFolder(), 'mover');
    const other = selfSigned(join(temporaryFolder(), 'other'));
    await using cluster = await TestCluster.start({ voters: 1, site: new KmipSite(port) });
    await using network = await LoopbackNetwork.start();
    await network.reach(`127.0.0.1:${port}`);
    const python = async (...args: string[]) => {
      const {
        status,
        stdout: out,
        stderr: err,
      } = await network.run('python3', args, { env: pythonEnv });
      if (status !== 0) throw new Error(out + err);
      return out;
    };
    const type = async (line = '') => {
      const [program, ...args] = line
        .replace('kms.example:5696 other', `127.0.0.1:${otherPort} ${other}`)
        .replace('vault.example:5696 mover', `127.0.0.1:${port} ${mover}`)
        .replace('--out mover', `--out ${mover}`)
        .replace('examples/', `${process.cwd()}/examples/`)
        .split(' ');
      if (program === 'python3') return await python(...args);
      const { status, out, err } = await strongroom(cluster, args);
      if (status !== 0 && args[0] !== 'doctor') throw new Error(err);
      return out;
    };
    const objectsAt = async (at: number, folder: string) =>
      JSON.parse(await python(PYKMIP, 'show', `${at}`, folder)) as Record<string, string[]>;
    const { pid } = network.spawn('python3', [PYKMIP, 'serve', `${otherPort}`, other], {
      env: pythonEnv,
      detached: true,
    });
    // The server starts further processes in its group.
    using _server = { [Symbol.dispose]: () => void (pid && process.kill(-pid, 'SIGKILL')) };
    await vi.waitFor(() => objectsAt(otherPort, other), { timeout: 90_000 });
    await python(PYKMIP, 'fill', `${otherPort}`, other);
    const originals = await objectsAt(otherPort, other);
    expect(await type('strongroom doctor')).toMatch(/advice +A KMIP port refuses/);

    const [connect, allow, moveIn, moveOut, cleanUp] =
      guide.match(/^(strongroom|python3) .*/gm) ?? [];
    await type(connect);
    await type(allow);
    expect(await type(moveIn)).toContain('16 of 16 objects');
    expect(await objectsAt(port, mover)).toEqual(originals);
    expect(await type(moveIn)).toContain('"12" already there');

    await expect(type(moveOut?.replace(' --new-ids', ''))).rejects.toThrow('has no Import');
    const moved = [...(await type(moveOut)).matchAll(/"(\d+)" copied as "(\d+)"/g)];
    const after = await objectsAt(otherPort, other);
    expect(moved).toHaveLength(16);
    for (const [, id = '', newId = ''] of moved) expect(after[newId]?.[0]).toBe(originals[id]?.[0]);
    await type(cleanUp);
    await expect(type(moveIn)).rejects.toThrow('revoked');

    expect(await type('strongroom doctor')).toMatch(/ok +Every KMIP port/);
    await type('strongroom secrets disable kmip --yes');
    expect(await type('strongroom doctor')).toMatch(/TROUBLE +A KMIP port refuses/);
  },
);

function selfSigned(folder: string): string {
  mkdirSync(folder);
  const args =
    'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=db -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', args.split(' '), { cwd: folder, stdio: 'ignore' });
  copyFileSync(join(folder, 'cert.pem'), join(folder, 'ca.pem'));
  return folder;
}
