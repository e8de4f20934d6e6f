import { randomBytes } from 'node:crypto';
import { Resolver } from 'node:dns/promises';
import { existsSync, writeFileSync } from 'node:fs';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

const SERVER = systemFile('/usr/sbin/knotd');
const ZONES = ['example.com', 'example.org', 'pages.test', '_acme-challenge.own.example.org'];

export const hasKnot = requirement('Knot DNS', existsSync(SERVER), 'run npm run test:long');

export type Knot = Awaited<ReturnType<typeof startKnot>>;

/**
 * A real DNS server on loopback. It is the primary of `ZONES`, and takes updates that are signed
 * with the key "vault" (SHA-256), "sha384" or "sha512". example.com has another client's challenge for "shared".
 */
export async function startKnot(secret = randomBytes(32).toString('base64')) {
  const folder = new ServerFolder('knot');
  const port = await freePort();
  const address = `127.0.0.1:${port}`;
  const head = '$TTL 30\n@ SOA ns admin 1 60 60 600 1\n@ NS ns\nns A 127.0.0.1\n';
  writeFileSync(folder.file('example.com.zone'), `${head}_acme-challenge.shared TXT "theirs"\n`);
  for (const zone of ZONES.slice(1)) writeFileSync(folder.file(`${zone}.zone`), head);
  const key = (id: string, hash: string) =>
    `  - id: ${id}\n    algorithm: hmac-${hash}\n    secret: ${secret}`;
  const config = `server:
  rundir: ${folder.path}
  listen: 127.0.0.1@${port}
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
database:
  storage: ${folder.path}
  journal-db-max-size: 16M
  timer-db-max-size: 1M
key:
${key('vault', 'sha256')}
${key('sha384', 'sha384')}
${key('sha512', 'sha512')}
acl:
  - id: updates
    key: [vault, sha384, sha512]
    action: update
    update-type: TXT
template:
  - id: default
    storage: ${folder.path}
    acl: updates
zone:
${ZONES.map((zone) => `  - domain: ${zone}`).join('\n')}
`;
  writeFileSync(folder.file('knot.conf'), config);
  folder.give();
  const resolver = () => {
    const one = new Resolver({ timeout: 1_000 });
    one.setServers([address]);
    return one;
  };
  const launch = async () => {
    const started = folder.spawn(SERVER, ['-c', folder.file('knot.conf')]);
    for (const zone of ZONES) await untilAnswering(started, () => resolver().resolveSoa(zone));
    return started;
  };
  let child = await launch();
  return {
    address,
    resolver,
    /** The settings of a zone that the vault changes here. */
    zone: {
      provider: 'rfc2136',
      server: address,
      tsig_name: 'vault',
      tsig_secret: secret,
      nameservers: [address],
    },
    /** The challenges of a domain. */
    async challenges(domain: string): Promise<readonly string[]> {
      try {
        return (await resolver().resolveTxt(`_acme-challenge.${domain}`)).flat();
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOTFOUND') return [];
        throw error;
      }
    },
    stop: () => ended(child, 'SIGTERM'),
    /** Starts it again with the same records and port. */
    async start() {
      child = await launch();
    },
    async [Symbol.asyncDispose]() {
      await ended(child, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
