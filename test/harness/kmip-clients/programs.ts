/** Other makers' KMIP programs. Run them in a `LoopbackNetwork`, where they can reach no cloud. */
import { execFile, spawnSync } from 'node:child_process';
import { userInfo } from 'node:os';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { Loopback } from '../../../chaos/index.ts';
import { requirement } from '../requirements.ts';

export const SOURCES = resolve('test/harness/kmip-clients');
export const GO_CLIENT = resolve('node_modules/.cache/kmip-client');
export const pythonEnv = { PYTHONPATH: resolve('node_modules/.kmip-python') };

const env = {
  ...process.env,
  ...pythonEnv,
  PATH: `${process.env['PATH']}:${resolve('node_modules/.go/bin')}`,
  CGO_ENABLED: '0',
  // Tests have a home folder of their own, but Go's caches are in the real one.
  HOME: userInfo().homedir,
  XDG_CACHE_HOME: '',
};

export const hasKmipClients = () =>
  requirement(
    'Go, PyKMIP and pymongocrypt',
    spawnSync('sh', ['-c', 'go version && python3 -c "import kmip, pymongocrypt"'], { env })
      .status === 0,
    'install Go and Python with pip, and run npm run test:long',
  );

export const hasPykmip = () =>
  requirement(
    'PyKMIP',
    spawnSync('python3', ['-c', 'import kmip'], { env }).status === 0,
    'install Python with pip, and run npm run test:long',
  );

export async function buildGoClient(): Promise<void> {
  const args = ['build', '-buildvcs=false', '-o', GO_CLIENT, '.'];
  await promisify(execFile)('go', args, { cwd: `${SOURCES}/go`, env });
}

/** Node N serves KMIP at 127.0.0.N, because clients take several hosts, but only one port. */
export class KmipSite extends Loopback {
  readonly #port: number;

  constructor(port: number) {
    super();
    this.#port = port;
  }

  addressOf(id: number): string {
    return `127.0.0.${id}:${this.#port}`;
  }

  override addressesOf(name: string) {
    const listen = this.addressOf(Number(name.slice(1)));
    return { ...super.addressesOf(name), kmip: { listen } };
  }
}
