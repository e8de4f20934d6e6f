import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { sendOutside } from '../../../src/outbound/egress/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, serverIdentity, untilAnswering } from './own-server.ts';

const SERVER = systemFile('/usr/bin/pebble');

export const hasPebble = requirement('Pebble', existsSync(SERVER), 'run npm run test:long');

export type Pebble = Awaited<ReturnType<typeof startPebble>>;

/**
 * The ACME server that Let's Encrypt makes for tests, on loopback. It rejects every tenth nonce.
 * @param dns the only DNS server that it asks, as HOST:PORT.
 * @param options.bindings the keys of external accounts by their ids. With them, it requires one.
 * @param options.reusesProofs whether a name that was proved needs no new proof.
 */
export async function startPebble(
  dns: string,
  options: {
    readonly identity?: TestIdentity;
    readonly lifeSeconds?: number;
    readonly bindings?: Readonly<Record<string, string>>;
    readonly reusesProofs?: boolean;
  } = {},
) {
  const { lifeSeconds = 90 * 86_400, bindings, identity = await serverIdentity() } = options;
  const folder = new ServerFolder('pebble');
  const [address, management] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const { certificate, privateKey } = folder.writeIdentity(identity);
  const pebble = {
    listenAddress: address,
    managementListenAddress: management,
    certificate,
    privateKey,
    certificateValidityPeriod: lifeSeconds,
    externalAccountBindingRequired: bindings !== undefined,
    externalAccountMACKeys: bindings,
  };
  writeFileSync(folder.file('pebble.json'), JSON.stringify({ pebble }));
  folder.give();
  const child = folder.spawn(SERVER, ['-strict', '-config', 'pebble.json', '-dnsserver', dns], {
    PATH: process.env['PATH'],
    PEBBLE_VA_NOSLEEP: '1',
    PEBBLE_WFE_NONCEREJECT: '10',
    PEBBLE_AUTHZREUSE: options.reusesProofs === true ? '100' : '0',
  });
  const get = async (url: string) => {
    const signal = AbortSignal.timeout(60_000);
    return Buffer.from(
      (await sendOutside(new URL(url), { ca: identity.ca, reach: anywhere, signal })).bytes,
    ).toString();
  };
  const directory = `https://${address}/dir`;
  await untilAnswering(child, () => get(directory));
  const root = new X509Certificate(
    await untilAnswering(child, () => get(`https://${management}/roots/0`)),
  );
  return {
    /** The settings of a mount that orders here. */
    config: { directory_url: directory, ca_cert: identity.ca, terms_agreed: true },
    /** Checks that a secret has a chain up to this CA's root, and its key. @returns the first certificate. */
    verified(secret: Readonly<Record<string, unknown>>): X509Certificate {
      const pems = String(secret['certificate']).split(/(?=-----BEGIN)/);
      const chain = [...pems.map((pem) => new X509Certificate(pem)), root];
      for (const [at, one] of chain.entries())
        expect(one.verify((chain[at + 1] ?? root).publicKey)).toBe(true);
      const [own = root] = chain;
      expect(own.checkPrivateKey(createPrivateKey(String(secret['private_key'])))).toBe(true);
      return own;
    },
    /** "Valid" or "Revoked". */
    async statusOf({ serialNumber }: X509Certificate): Promise<string> {
      return JSON.parse(await get(`https://${management}/cert-status-by-serial/${serialNumber}`))
        .Status;
    },
    async [Symbol.asyncDispose]() {
      if (child.signalCode === null) await ended(child, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
