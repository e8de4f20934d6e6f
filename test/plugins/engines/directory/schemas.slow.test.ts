import { expect, it } from 'vitest';
import { SystemRandom } from '../../../../src/lib/index.ts';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import { Directory } from '../../../../src/plugins/engines/directory/server/directory.ts';
import { activeDirectory } from '../../../harness/active-directory.ts';
import { hasDirectory, startDirectory } from '../../../harness/directory.ts';

const settingsOf = (ldap: { readonly root: string; readonly rootPassword: string }) => ({
  certificate: '',
  clientTlsCert: '',
  clientTlsKey: '',
  tlsMinVersion: 'tls12',
  tlsMaxVersion: 'tls13',
  starttls: false,
  insecureTls: false,
  binddn: ldap.root,
  bindpass: ldap.rootPassword,
  connectionTimeoutMs: 0,
  requestTimeoutMs: 0,
});

it.runIf(hasDirectory)(
  'a restricted account in Active Directory is not mistaken for a wrong password',
  async () => {
    await using ldap = await startDirectory();
    const refusal = (data: string) => ({
      code: 49,
      text: `80090308: LdapErr: DSID-0C090439, comment: AcceptSecurityContext error, data ${data}, v4563`,
    });
    const codes = { '52e': 'refused', '52f': 'undecided', '533': 'undecided', '775': 'undecided' };
    const names = Object.keys(codes).map((data) => [`${data}@corp.example`, refusal(data)]);
    await using front = await activeDirectory(ldap.url, Object.fromEntries(names));
    const settings = { ...settingsOf(ldap), url: front.url };
    const form = { userdn: ldap.base, userattr: 'userPrincipalName', upndomain: 'corp.example' };
    const all = { ...form, schema: 'ad', credentialType: 'password' } as const;
    await using directory = new Directory(
      { ...settings, reach: anywhere },
      all,
      new SystemRandom(),
    );
    for (const [data, answer] of Object.entries(codes)) {
      const place = { username: data, dn: `${data}@corp.example` };
      expect(await directory.tryLogin(place, 'any', AbortSignal.timeout(120_000))).toBe(answer);
    }
  },
);

it.runIf(hasDirectory)(
  'passwords are written where Active Directory and RACF have them',
  async () => {
    await using ldap = await startDirectory();
    const dn = `cn=batch,${ldap.base}`;
    await ldap.admin.add(dn, {
      objectClass: ['person', 'extensibleObject'],
      cn: 'batch',
      sn: 'batch',
      userPrincipalName: 'batch@shop.example',
    });
    const settings = { ...settingsOf(ldap), url: ldap.secureUrl, certificate: ldap.ca };
    const form = { userdn: ldap.base, userattr: 'userPrincipalName', upndomain: 'shop.example' };
    const set = async (schema: 'ad' | 'racf', credentialType: 'password' | 'phrase') => {
      const all = { ...form, schema, credentialType };
      await using directory = new Directory(
        { ...settings, reach: anywhere },
        all,
        new SystemRandom(),
      );
      const place = { username: 'batch', dn: '' };
      await directory.setPassword(place, 'PÄSS1234', false, AbortSignal.timeout(120_000));
    };
    await set('ad', 'password');
    await set('racf', 'password');
    await set('racf', 'phrase');
    const { searchEntries } = await ldap.admin.search(dn, {
      scope: 'base',
      explicitBufferAttributes: ['unicodePwd'],
    });
    expect(searchEntries[0]).toMatchObject({
      unicodePwd: Buffer.from('"PÄSS1234"', 'utf16le'),
      racfPassword: 'PÄSS1234',
      racfPassPhrase: 'PÄSS1234',
      racfAttributes: 'noexpired',
    });
  },
);
