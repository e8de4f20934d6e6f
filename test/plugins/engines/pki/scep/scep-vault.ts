import { createServer } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { cert, scep } from '../../../../../src/plugins/auth/index.ts';
import { pkiEngine } from '../../../../../src/plugins/engines/index.ts';
import { certificateReader } from '../../../../../src/server/cluster/certificates/index.ts';
import { managedKeyPlugin, managedKeys } from '../../../../../src/vault/index.ts';
import { type ConfiguredHsm, newManagedKey } from '../../../../harness/managed-keys.ts';
import { startTlsVault, type TlsVault } from '../../../../harness/tls-vault.ts';

export interface ScepVault extends TlsVault {
  /** The address of a proxy for devices that don't speak TLS 1.3. */
  readonly plainAddress: string;
  /** `data` of the answer. @throws Error for a refusal. */
  data(line: string, body?: unknown): Promise<ReturnType<typeof JSON.parse>>;
  /** A code with which one device gets its first certificate. */
  codeFor(device: string): Promise<string>;
}

/** A vault whose devices get certificates of the role "device" by SCEP. @param hsm has the key of its authority. */
export async function startScepVault(hsm?: ConfiguredHsm): Promise<ScepVault> {
  const engines =
    hsm === undefined
      ? [pkiEngine()]
      : [managedKeyPlugin(hsm.keys), pkiEngine(managedKeys(hsm.keys))];
  const vault = await startTlsVault([...engines, cert(certificateReader), scep()]);
  const data: ScepVault['data'] = async (line, body) => {
    const { status, json } = await vault.ask(line, body);
    if (status >= 300) throw new Error(`${line}: ${status} ${JSON.stringify(json)}`);
    return json?.data;
  };
  // The clients look at the clock of this machine.
  vault.vault.clock.advance(Date.now() - vault.vault.clock.nowMs);
  await data('POST sys/mounts/pki', { type: 'pki', config: { max_lease_ttl: '87600h' } });
  const fields = { common_name: 'Devices', ttl: '8760h', key_type: 'ec' };
  if (hsm !== undefined) await vault.vault.call('hsm.putKey', newManagedKey('devices'));
  const { certificate } = await (hsm === undefined
    ? data('POST pki/root/generate/internal', fields)
    : data('POST pki/root/generate/kms', { ...fields, managed_key_name: 'devices' }));
  await data('POST pki/roles/device', {
    allow_any_name: true,
    enforce_hostnames: false,
    key_type: 'any',
    ttl: '24h',
  });
  await data('POST pki/config/scep', { enabled: true, default_path_policy: 'role:device' });
  const policy = 'path "pki/enroll/device" { capabilities = ["update"] }';
  await data('POST sys/policy/device', { policy });
  await data('POST sys/auth/cert', { type: 'cert' });
  await data('POST auth/cert/certs/device', {
    certificate,
    token_policies: 'device',
    token_type: 'batch',
  });
  const proxy = createServer((asked, answer) => {
    const options = { method: asked.method, ca: vault.identity.ca, headers: asked.headers };
    const passed = request(`https://${vault.address}${asked.url}`, options, (given) => {
      answer.writeHead(given.statusCode ?? 500, given.headers);
      given.pipe(answer);
    });
    passed.on('error', () => answer.destroy());
    asked.pipe(passed);
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  return {
    ...vault,
    plainAddress: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    data,
    async codeFor(device) {
      const fields = { policies: ['device'], num_uses: 1, ttl: '1h', meta: { device } };
      const { json } = await vault.ask('POST auth/token/create', fields);
      return json.auth.client_token;
    },
    async [Symbol.asyncDispose]() {
      proxy.closeAllConnections();
      await new Promise((resolve) => proxy.close(resolve));
      await vault[Symbol.asyncDispose]();
    },
  };
}
