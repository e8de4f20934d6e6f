import { execFileSync } from 'node:child_process';
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type KeyPairType, newKeyPair, softwareKey } from '../../../src/formats/key-pairs/index.ts';
import { readRequestPem } from '../../../src/formats/x509/index.ts';
import { SystemRandom } from '../../../src/lib/index.ts';
import { parseScript, shippedScript } from '../../../src/seal/ceremony/index.ts';
import { OfflineAuthority } from '../../../src/seal/ceremony/offline-ca/authority.ts';
import { type DraftTerms, describeDraft } from '../../../src/seal/ceremony/transcript/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const terms: DraftTerms = {
  subject: { commonName: ['Root'] },
  days: 30,
  pathLength: undefined,
  permittedDomains: [],
  crlUrls: [],
  issuerUrls: [],
  revoke: [],
};
const HOUR_MS = 3_600_000;

async function newRoot(type: KeyPairType = 'ecdsa-p256') {
  const path = temporaryFolder();
  const key = softwareKey(await newKeyPair(type));
  const startMs = Date.now();
  const after = (hours: number) =>
    new OfflineAuthority({
      name: 'root',
      key,
      path,
      nowMs: startMs + hours * HOUR_MS,
      random: new SystemRandom(),
    });
  const root = after(0);
  await root.sign(await root.draftRoot({ ...terms, days: 100, pathLength: 2 }));
  await root.sign(await root.draftCrl(terms, { isNewRoot: true }));
  const openssl = (line: string) =>
    execFileSync('openssl', line.split(' '), { cwd: path, encoding: 'utf8', stdio: 'pipe' });
  return {
    path,
    root,
    openssl,
    crl: (hours: number, revoke: DraftTerms['revoke'] = []) =>
      after(hours).draftCrl({ days: 1, revoke }, { isNewRoot: false }),
    draft: (extensions: readonly string[], more: Partial<DraftTerms> = {}) => {
      const line = [
        'req -new -newkey ed25519 -nodes -keyout key -subj /CN=Issuing',
        ...extensions,
      ].join(' -addext ');
      return root.draftIntermediate(readRequestPem(openssl(line)), { ...terms, ...more });
    },
  };
}

it.each(['ecdsa-p521', 'ed25519', 'rsa-2048'] as const)(
  "a root of type %s keeps and shows a request's constraints",
  async (type) => {
    const { root, draft, openssl } = await newRoot(type);
    const drafted = await draft(
      [
        'basicConstraints=CA:TRUE,pathlen:0',
        'nameConstraints=permitted;DNS:a.example.org,excluded;IP:10.0.0.0/255.0.0.0',
        'extendedKeyUsage=clientAuth',
        'inhibitAnyPolicy=1',
        'nsComment=hello',
      ],
      { pathLength: 1, permittedDomains: ['example.org'] },
    );
    expect(drafted.remarks).toEqual([
      'the requested extension 2.16.840.1.113730.1.13 is not copied',
    ]);
    expect(Object.fromEntries(describeDraft(drafted))).toMatchObject({
      'Levels of CAs below it': '0',
      'Excluded names': 'IP 10.0.0.0/255.0.0.0',
      'Extension extendedKeyUsage': 'ClientAuth',
    });
    const { file } = await root.sign(drafted);
    expect(openssl(`verify -CAfile root.pem -crl_check -CRLfile crl-1.pem ${file}`)).toContain(
      ': OK',
    );
    expect(openssl(`x509 -noout -text -in ${file}`)).toMatch(
      /pathlen:0.*DNS:a.example.org\s+Excluded:\s+IP:10.0.0.0.*Client Authentication.*Inhibit Any/s,
    );
  },
);

it.each([
  [['basicConstraints=CA:FALSE'], {}, 'may not sign certificates'],
  [['keyUsage=digitalSignature'], {}, 'may not sign certificates'],
  [['1.2.3.4=critical,ASN1:NULL'], {}, 'critical extension 1.2.3.4'],
  [
    ['nameConstraints=permitted;DNS:example.com'],
    { permittedDomains: ['example.org'] },
    'permits none',
  ],
  [[], { days: 101 }, 'would outlive the root'],
  [[], { pathLength: 2 }, "less than the root's"],
])('a request with %j under the terms %j is refused: %s', async (extensions, more, why) => {
  await expect((await newRoot()).draft(extensions, more)).rejects.toThrow(why);
});

it('CRL numbers grow, and a revocation keeps its first date and reason', async () => {
  const { root, crl, openssl } = await newRoot();
  const first = await crl(1, [{ serial: 'ab', reason: 1 }]);
  expect(first.remarks.join()).toContain('no certificate with serial ab');
  await root.sign(first);
  for (let hour = 2; hour <= 10; hour++)
    await root.sign(await crl(hour, hour === 3 ? [{ serial: 'ab', reason: 4 }] : []));
  const entries = (number: number) =>
    /Revoked Certificates:.*Signature Alg/s.exec(
      openssl(`crl -noout -text -in crl-${number}.pem`),
    )?.[0];
  expect(entries(2)).toContain('Key Compromise');
  expect(entries(11)).toBe(entries(2));
  expect(openssl('crl -noout -crlnumber -in crl-11.pem')).toContain('0x0B');
  await expect(crl(5)).rejects.toThrow('behind the previous CRL');
});

it('a draft is signed once, and never replaces a CRL that was signed meanwhile', async () => {
  const { root, crl } = await newRoot();
  const paused = await crl(1);
  const urgent = await crl(2, [{ serial: 'ab' }]);
  const { signed } = await root.sign(urgent);
  expect(Buffer.from((await root.sign(urgent)).signed)).toEqual(Buffer.from(signed));
  await expect(root.sign(paused)).rejects.toThrow('another ceremony has signed it');
});

it("no CRL is drafted if the previous one is missing or another root's", async () => {
  const { path, crl } = await newRoot();
  copyFileSync(join((await newRoot()).path, 'crl-1.pem'), join(path, 'crl-1.pem'));
  await expect(crl(1)).rejects.toThrow('has not signed it');
  rmSync(join(path, 'crl-1.pem'));
  await expect(crl(1)).rejects.toThrow('earlier revocations would be lost');
});

it('a script keeps the spelling of serials, and cannot mix in the steps of a cluster', () => {
  const script = shippedScript('sign-crl') ?? '';
  const { steps } = parseScript(
    script.replace('# revoke:', 'revoke: [{ serial: 01e4 }, { serial: "00:AB" }]'),
    '',
  );
  expect(steps.flatMap((step) => step.terms.revoke)).toEqual([
    { serial: '01e4' },
    { serial: 'ab' },
  ]);
  expect(() => parseScript(script.replace('read-aloud', 'drill'), '')).toThrow('needs a cluster');
  expect(() => parseScript(script.replace('read-aloud', 'sign-draft'), '')).toThrow(
    'followed by one',
  );
});
