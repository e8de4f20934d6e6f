import { exportSPKI, generateKeyPair, SignJWT } from 'jose';
import type { Payload } from '../../src/lib/index.ts';
import type { Plugin, VaultRequest } from '../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from './vault.ts';

export const ISSUER = 'https://idp.example/oauth2';

/** The claim with what a token is for (RFC 9396). */
export const details = (path: string, ...capabilities: string[]) => ({
  authorization_details: [{ type: 'vault:path_access', path, capabilities }],
});
export const ANYTHING = details('*', 'create', 'read', 'update', 'delete', 'list', 'sudo');

/** A rule of a policy. */
export const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

const POLICIES = {
  person: [
    rule('secret/*', 'create', 'read', 'update', 'list'),
    rule('sys/*', 'read', 'update'),
    rule('db/*', 'read', 'update'),
  ].join(''),
  reports: rule('secret/data/reports/*', 'read', 'update'),
  'may-make-tokens': rule('auth/token/*', 'read', 'update'),
};

/**
 * A vault that trusts an issuer of signed tokens. It has the policies above, the person `ann`, the agent
 * `robot` with the same rights, and the agent `helper`, whose ceiling is `reports`.
 */
export class SignedAgents implements AsyncDisposable {
  readonly vault: VaultFixture;
  /** Entities by name. */
  readonly ids: Record<string, string> = {};
  readonly #key: Awaited<ReturnType<typeof generateKeyPair>>;

  private constructor(vault: VaultFixture, key: Awaited<ReturnType<typeof generateKeyPair>>) {
    this.vault = vault;
    this.#key = key;
  }

  static async start(plugins: readonly Plugin[] = []): Promise<SignedAgents> {
    const vault = await startVault({ plugins });
    const agents = new SignedAgents(vault, await generateKeyPair('ES256'));
    await agents.putProfile();
    for (const [name, policy] of Object.entries(POLICIES))
      await vault.call('policy.put', { name, policy });
    for (const path of ['reports/may', 'reports/june', 'payroll/may'])
      await vault.call('kv.put', { mount: 'secret', path, data: json({ a: 1 }) });
    await agents.know('ann', 'person');
    await agents.know('robot', 'person');
    await agents.register('robot');
    await agents.know('helper');
    await agents.register('helper', { ceilingPolicies: { items: ['reports'] } });
    return agents;
  }

  /** Writes the profile of the issuer with its usual settings, and others. */
  async putProfile(more: Payload = {}): Promise<void> {
    const publicKeys = [{ keyId: 'k1', pem: await exportSPKI(this.#key.publicKey) }];
    const audiences = { items: ['vault'] };
    const profile = { issuerId: ISSUER, useJwks: false, publicKeys, audiences };
    await this.vault.call('oauth.putProfile', { name: 'idp', ...profile, ...more });
  }

  /** An entity with a name at the issuer. */
  async know(name: string, ...policies: string[]): Promise<string> {
    const asked = { name, policies: { items: policies } };
    const { id } = await this.vault.call('identity.putEntity', asked);
    const alias = { profileName: 'idp', externalId: `${name}@idp`, canonicalId: id };
    await this.vault.call('identity.putEntityAlias', alias);
    this.ids[name] = id;
    return id;
  }

  async register(name: string, more: Payload = {}): Promise<void> {
    const entityId = this.ids[name];
    await this.vault.call('registry.register', { displayName: name, entityId, ...more });
  }

  /** A token of the issuer. @param claims those that are undefined are left out */
  sign(sub: string, claims: object = ANYTHING, header: object = {}): Promise<string> {
    const seconds = Math.floor(this.vault.clock.wallMs() / 1000);
    const usual = { iss: ISSUER, aud: 'vault', iat: seconds, exp: seconds + 300, jti: 'unique-1' };
    const all = Object.entries({ ...usual, sub: `${sub}@idp`, ...claims });
    return new SignJWT(Object.fromEntries(all.filter(([, value]) => value !== undefined)))
      .setProtectedHeader({ alg: 'ES256', kid: 'k1', ...header })
      .sign(this.#key.privateKey);
  }

  /** A token with which an agent acts for a person (RFC 8693). */
  signFor(sub: string, actor: string, claims: object = ANYTHING): Promise<string> {
    return this.sign(sub, { ...claims, act: { sub: `${actor}@idp` } });
  }

  /** The code of the failure to read a secret, or "ok". */
  read(path: string, token: string, more: Partial<VaultRequest> = {}): Promise<string> {
    return this.vault.codeOf('kv.get', { mount: 'secret', path }, { token, ...more });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.vault[Symbol.asyncDispose]();
  }
}
