import { once } from 'node:events';
import { get } from 'node:https';
import { inName } from '../../../../src/formats/ldap-names/index.ts';
import { hasDirectory, startDirectory } from '../../../harness/directory.ts';
import { startIdentityProvider } from '../../../harness/identity-provider.ts';
import { startGithubUsers } from '../../../harness/servers/github-users.ts';
import { inAnyCase, type Mount, type SubjectSource, untilEnd } from './subject-source.ts';

const password = 'correct horse battery';
const redirect_uri = 'http://localhost:8250/oidc/callback';
const NO_TEXT = /\p{Surrogate}|^$/u;
const client = { clientId: 'vault', clientSecret: 'canary' };

async function issuerOf({ nowMs, write }: Mount, more = {}) {
  const issuer = untilEnd(await startIdentityProvider({ ...client, nowMs }));
  await write('config', {
    oidc_discovery_url: issuer.issuer,
    oidc_discovery_ca_pem: issuer.ca,
    ...more,
  });
  return issuer;
}

const jwt = (
  variant: string,
  claim: string,
  valueOf: (name: string) => unknown,
): SubjectSource => ({
  type: 'jwt',
  variant,
  async start(mount) {
    const issuer = await issuerOf(mount);
    await mount.write('role/all', {
      role_type: 'jwt',
      user_claim: claim,
      bound_audiences: 'vault',
    });
    return async (name) => {
      const token = await issuer.sign({ sub: 'somebody', aud: 'vault', [claim]: valueOf(name) });
      return await mount.login({ role: 'all', jwt: token });
    };
  },
});

/** Unicode composition makes a lookalike of a name with these letters, so its case counts. */
const ofAddress = (name: string) => (/\u212a|\u0301|^\s/.test(name) ? name : inAnyCase(name));
const { rawJSON } = JSON as JSON & { readonly rawJSON: (text: string) => unknown };

/** OpenLDAP decides which names are the same: it refuses a second entry, and `subjectOf` asks which one a name finds. */
function ldap(variant: string, settings: object): SubjectSource {
  const found = new Map<string, string>();
  return {
    type: 'ldap',
    variant,
    canRun: hasDirectory,
    // A login's name is a part of its path, and loses its outer spaces.
    form: /^(?!\.\.?$|\s)[^/\p{Cc}\p{Surrogate}]+(?<!\s)$/u,
    subjectOf: (name) => found.get(name) ?? '',
    async start({ write, login }) {
      const { admin, base, url, root, rootPassword } = untilEnd(await startDirectory());
      await write('config', {
        url,
        binddn: root,
        bindpass: rootPassword,
        userdn: base,
        userattr: 'uid',
        ...settings,
      });
      return async (uid) => {
        const dn = `uid=${inName(uid)},${base}`;
        const entry = {
          objectClass: 'inetOrgPerson',
          uid,
          cn: 'a',
          sn: 'a',
          userPassword: password,
        };
        await admin.add(dn, entry).catch((error: unknown) => {
          if (!(error instanceof Error && error.name === 'AlreadyExistsError')) throw error;
        });
        const { searchEntries } = await admin.search(dn, { scope: 'base' });
        found.set(uid, searchEntries[0]?.dn ?? '');
        return await login({ password }, `login/${encodeURIComponent(uid)}`);
      };
    },
  };
}

export const sourcesOfPeople: readonly SubjectSource[] = [
  {
    type: 'userpass',
    form: /^(?!\.$)[\w.@-]+$/,
    subjectOf: inAnyCase,
    start:
      async ({ write, login }) =>
      async (name) => {
        await write(`users/${name}`, { password });
        return await login({ password }, `login/${name}`);
      },
  },
  { ...jwt('sub', 'sub', (name) => name), refused: NO_TEXT },
  { ...jwt('sub with "@"', 'sub', (name) => `${name}@bank`), refused: /\p{Surrogate}/u },
  {
    ...jwt('email', 'email', (name) => `${name}@bank`),
    refused: /\p{Surrogate}/u,
    subjectOf: ofAddress,
  },
  { ...jwt('numbers', 'id', rawJSON), form: /^[1-9]\d*$/ },
  {
    type: 'oidc',
    // Each login takes three connections, and its claims are read like those of `jwt`.
    form: /^.?$/su,
    refused: NO_TEXT,
    async start(mount) {
      const { http, path } = mount;
      const issuer = await issuerOf(mount, {
        oidc_client_id: client.clientId,
        oidc_client_secret: client.clientSecret,
      });
      await mount.write('role/all', { user_claim: 'sub', allowed_redirect_uris: redirect_uri });
      return async (sub) => {
        issuer.person = { sub };
        const request = { role: 'all', redirect_uri, client_nonce: 'mine' };
        const { json } = await http.ask(`POST /v1/${path}/oidc/auth_url`, request);
        const [response] = await once(get(json.data.auth_url, { ca: issuer.ca }), 'response');
        response.resume();
        const { search } = new URL(response.headers.location);
        const callback = `GET /v1/${path}/oidc/callback${search}&client_nonce=mine`;
        return (await http.ask(callback, undefined, { 'x-vault-token': '' })).json.auth?.entity_id;
      };
    },
  },
  ldap('by the name in the directory', {}),
  ldap('by the typed name', { username_as_alias: true }),
  {
    type: 'github',
    form: /^[a-zA-Z\d_-]+$/,
    subjectOf: inAnyCase,
    async start({ write, login }) {
      const github = untilEnd(await startGithubUsers());
      github.organizations.set(7, 'shop');
      await write('config', { organization: 'shop', base_url: github.url });
      return (name) => {
        github.users.set('token', { login: name, organizations: [7] });
        return login({ token: 'token' });
      };
    },
  },
];
