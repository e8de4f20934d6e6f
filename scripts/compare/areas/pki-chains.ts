/** Imports in any order, default issuers, chains, revocations and CRLs. */
import { execFileSync } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import fc from 'fast-check';
import { objectId, toPem } from '../../../src/formats/x509/index.ts';
import { defineArea, type Side } from '../search/index.ts';
import { certificatesIn } from './pki-roles/meaning.ts';
import { authorityPem, nameOf, newKey } from './pki-roles/signing-request.ts';
import { oneOf } from './pki-roles/values.ts';

/** The certificates, as "SUBJECT by ISSUER". "next" has the name of "root", and "web2" that of "web", with a new key. */
// biome-ignore format: rows of values
const CERTIFICATES = [
  'root by root', 'next by next', 'next by root', 'root by next', 'other by other', 'root by other',
  'web by root', 'web by root again', 'web by other', 'web2 by next', 'team by web',
];
const ROOT = /^(\w+) by \1$/;
const NAMES = { root: 'Root', next: 'Root', other: 'Other', web: 'Web', web2: 'Web', team: 'Team' };

type Step =
  | { readonly kind: 'import'; readonly path: string; readonly parts: readonly string[] }
  | { readonly kind: 'follow'; readonly issuer: number; readonly follows: boolean }
  | { readonly kind: 'change'; readonly issuer: number; readonly body: Record<string, unknown> }
  | {
      readonly kind: 'issue';
      readonly issuer: number;
      readonly role: string;
      readonly withoutRoots: boolean;
    }
  | { readonly kind: 'revoke'; readonly leaf: number; readonly by: string }
  | { readonly kind: 'revoke issuer' | 'delete issuer'; readonly issuer: number };

const index = fc.nat(7);
const certificate = oneOf(...CERTIFICATES);
const key = oneOf(...Object.keys(NAMES));
const withKey = certificate.map((name) => [name, name.split(' ')[0] ?? '']);
const bundle = fc
  .tuple(withKey, fc.array(fc.oneof(certificate, certificate, key), { maxLength: 3 }))
  .chain(([pair, more]) => {
    const all = [...pair, ...more];
    return fc.shuffledSubarray(all, { minLength: all.length });
  });
const importing = fc.oneof(
  fc.record({
    kind: oneOf('import'),
    path: oneOf('config/ca', 'issuers/import/bundle'),
    parts: bundle,
  }),
  fc.record({
    kind: oneOf('import'),
    path: oneOf('intermediate/set-signed'),
    parts: fc.uniqueArray(certificate, { minLength: 1, maxLength: 3 }),
  }),
  fc.record({ kind: oneOf('import'), path: oneOf('keys/import'), parts: fc.tuple(key) }),
);
const issuing = fc.record({
  kind: oneOf('issue'),
  issuer: index,
  role: oneOf('stored', 'stored', 'passing'),
  withoutRoots: fc.boolean(),
});
const revoking = fc.record({
  kind: oneOf('revoke'),
  leaf: index,
  by: oneOf('serial', 'SE-RI-AL', 'certificate', 'key'),
});
// biome-ignore format: rows of values
const change = oneOf<Record<string, unknown>[]>(
  { usage: 'read-only' }, { usage: 'read-only,issuing-certificates' }, { usage: 'crl-signing,issuing-certificates' },
  { manual_chain: ['self'] }, { manual_chain: ['self', 'default'] }, { manual_chain: [] },
  { revocation_signature_algorithm: 'ECDSAWithSHA384' }, { revocation_signature_algorithm: 'SHA256WithRSA' },
);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 3, arbitrary: importing },
  { weight: 4, arbitrary: issuing },
  { weight: 3, arbitrary: revoking },
  {
    weight: 1,
    arbitrary: fc.record({ kind: oneOf('follow'), issuer: index, follows: fc.boolean() }),
  },
  { weight: 1, arbitrary: fc.record({ kind: oneOf('change'), issuer: index, body: change }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: oneOf('revoke issuer', 'delete issuer'), issuer: index }),
  },
);

export const area = defineArea<readonly Step[]>({
  async start() {
    const pems = await createParts();
    return {
      cases: fc
        .tuple(importing, fc.array(step, { maxLength: 14, size: 'max' }))
        .map(([first, rest]) => [first, ...rest]),
      async play(steps, side) {
        const mount = new Mount(side, await side.mount('pki'), pems);
        await mount.addRoles();
        for (const one of steps) await mount.take(one);
        await mount.observeCrls();
      },
    };
  },
  deliberate: [
    {
      request: 'Importing CAs that have signed each other, or a key with its `EC PARAMETERS`',
      vault: 'may fail',
      ours: 'imports them',
      why: 'the same certificates and keys can be imported in other ways',
      matches: ({ vaultMessage }) => /failed to build chain|only a single key/.test(vaultMessage),
    },
    {
      request: 'The CRL after an issuer has got its key, or one below it was revoked',
      vault: 'may be missing, or lack that issuer',
      ours: 'is complete at once',
      why: 'clients would miss a revocation',
      matches: ({ label, direction, about, at, ours, vault }) =>
        (label === 'read CRL' && direction === 'we allow' && about.hasKey) ||
        (at === 'revoked' &&
          vault.every((name: string) => ours.includes(name)) &&
          ours.every((name: string) => vault.includes(name) || CERTIFICATES.includes(name))),
    },
    {
      request: "A chain without the issuer's parent, or without the root that has its name and key",
      vault: 'refuses such a `manual_chain`, and adds that root',
      ours: 'has what was set, or the certificates that have signed it',
      why: 'clients have the root themselves',
      matches: ({ label, at, ours, vault, vaultMessage }) =>
        /Error setting manual chain/.test(vaultMessage) ||
        (label === 'chain' &&
          at === 'all' &&
          [...ours, ...vault].every((name) =>
            ours.includes(name) ? vault.includes(name) : ROOT.test(name),
          )),
    },
    {
      request: 'A revoked root, or a revoked certificate whose issuer was deleted',
      vault: "may be on its own CRL, or the default issuer's",
      ours: 'is on none, until that issuer is imported again',
      why: 'clients check a certificate only in the CRL of its issuer, and a root in none',
      matches: ({ at, ours, vault, about }) =>
        at === 'revoked' &&
        ours.every((name: string) => vault.includes(name)) &&
        vault.every(
          (name: string) => [...ours, ...about.orphans].includes(name) || ROOT.test(name),
        ),
    },
    {
      request: '`revocation_signature_algorithm` with another digest than that of the curve',
      vault: 'uses it',
      ours: "uses the curve's, as in certificates",
      why: 'a longer digest makes no signature stronger than its key',
      matches: ({ at, ours, vault }) =>
        at === 'signature' && ours === 'ecdsa-with-SHA256' && vault === 'ecdsa-with-SHA384',
    },
  ],
});

/** The keys and certificates in PEM, by name. A certificate's serial number is its place in the list. */
async function createParts(): Promise<ReadonlyMap<string, string>> {
  const authorities = new Map(
    Object.entries(NAMES).map(([id, name]) => [id, { ...newKey(), name: nameOf(`/CN=${name}`) }]),
  );
  const pems = new Map([...authorities].map(([id, { pem }]) => [id, pem]));
  // As `openssl ecparam -genkey` and Windows write them.
  const sec1 = createPrivateKey(pems.get('web') ?? '').export({ type: 'sec1', format: 'pem' });
  pems.set('web', `${toPem(objectId('1.2.840.10045.3.1.7'), 'EC PARAMETERS')}\n${String(sec1)}`);
  pems.set(
    'team',
    `Bag Attributes\n    localKeyID: 01\n${pems.get('team') ?? ''}`.replaceAll('\n', '\r\n'),
  );
  for (const [at, name] of CERTIFICATES.entries()) {
    const [subject, , issuer] = name.split(' ').map((id) => authorities.get(id));
    if (subject && issuer)
      pems.set(name, await authorityPem(subject, issuer, (0x10 + at).toString(16)));
  }
  return pems;
}

const nameOfSerial = (serial: string): string | undefined =>
  CERTIFICATES[Number.parseInt(serial, 16) - 0x10];
const namesIn = (pem: string): readonly string[] =>
  pem === '' ? [] : certificatesIn(pem).map(({ serialNumber }) => nameOfSerial(serialNumber) ?? '');

/** A mount on one side, with the ids that this side has given to issuers and certificates. */
class Mount {
  readonly #side: Side;
  readonly #path: string;
  readonly #pems: ReadonlyMap<string, string>;
  /** Names and ids, sorted by name. */
  #issuers: readonly (readonly [name: string, id: string])[] = [];
  /** The leaves and issuers whose own issuer has been deleted. */
  readonly #orphans: string[] = [];
  readonly #signers: string[] = [];
  #hasDefault = false;
  #withKey: readonly string[] = [];
  readonly #leaves: { serial_number: string; certificate: string; private_key: string }[] = [];

  constructor(side: Side, path: string, pems: ReadonlyMap<string, string>) {
    this.#side = side;
    this.#path = path;
    this.#pems = pems;
  }

  async addRoles(): Promise<void> {
    const role = { allow_any_name: true, key_type: 'ec', ttl: '1h' };
    await this.#side.must('POST', `${this.#path}/roles/stored`, role);
    await this.#side.must('POST', `${this.#path}/roles/passing`, { ...role, no_store: true });
  }

  async take(one: Step): Promise<void> {
    if (one.kind === 'revoke') return await this.#revoke(one.leaf, one.by);
    const [name = 'default', id = 'default'] =
      'issuer' in one ? (this.#issuers[one.issuer % (this.#issuers.length + 1)] ?? []) : [];
    const ask = (method: string, path: string, body?: object) =>
      this.#side.ask(one.kind, method, `${this.#path}/${path}`, body, { about: { ...one, name } });
    if (one.kind === 'issue') {
      const body = { common_name: 'a.example.com', remove_roots_from_chain: one.withoutRoots };
      const { ok, data } = await ask('POST', `issuer/${id}/issue/${one.role}`, body);
      if (!ok) return;
      this.#leaves.push({
        serial_number: data.serial_number,
        certificate: data.certificate,
        private_key: data.private_key,
      });
      this.#signers.push(...namesIn(data.issuing_ca));
      const chain = namesIn((data.ca_chain ?? []).join('\n'));
      return this.#side.observe('chain', {
        issuer: namesIn(data.issuing_ca),
        first: chain[0] ?? '',
        all: chain.toSorted(),
      });
    }
    if (one.kind === 'import') {
      const text = one.parts.map((part) => this.#pems.get(part)).join('\n');
      await ask('POST', one.path, {
        [one.path.endsWith('signed') ? 'certificate' : 'pem_bundle']: text,
      });
    } else if (one.kind === 'follow')
      await ask('POST', 'config/issuers', {
        default: id,
        default_follows_latest_issuer: one.follows,
      });
    else if (one.kind === 'change') await ask('PATCH', `issuer/${id}`, one.body);
    else if (one.kind === 'revoke issuer') await ask('POST', `issuer/${id}/revoke`, {});
    else await ask('DELETE', `issuer/${id}`);
    await this.#observeIssuers();
  }

  async #observeIssuers(): Promise<void> {
    const { data } = await this.#side.send('GET', `${this.#path}/issuers?list=true`);
    const listed = Object.entries<{ serial_number: string; key_id: string; is_default: boolean }>(
      data.key_info ?? {},
    );
    const named = listed
      .map(([id, info]) => ({ id, info, name: nameOfSerial(info.serial_number) ?? '' }))
      .sort((a, b) => a.name.localeCompare(b.name));
    for (const [gone] of this.#issuers.filter(([old]) => !named.some(({ name }) => name === old)))
      this.#orphans.push(
        ...this.#signers.flatMap((signer, at) => (signer === gone ? [`leaf ${at}`] : [])),
        ...CERTIFICATES.filter(
          (name) => name === gone || name.split(' ')[2] === gone.split(' ')[0],
        ),
      );
    this.#issuers = named.map(({ name, id }) => [name, id]);
    const having = (is: (info: (typeof named)[number]['info']) => boolean) =>
      named.filter(({ info }) => is(info)).map(({ name }) => name);
    this.#withKey = having((info) => info.key_id !== '');
    const [chosen = ''] = having((info) => info.is_default);
    // A key that arrives may make any of its certificates the first default, so both sides continue with the same one.
    const [owner = ''] = chosen.split(' ');
    const first = this.#hasDefault
      ? undefined
      : named.find(({ name }) => name.startsWith(`${owner} `));
    if (first !== undefined)
      await this.#side.must('POST', `${this.#path}/config/issuers`, { default: first.id });
    this.#hasDefault = chosen !== '';
    this.#side.observe('issuers', {
      default: first?.name ?? chosen,
      all: having(() => true),
      withKey: this.#withKey,
    });
  }

  async #revoke(at: number, by: string): Promise<void> {
    const leaf = this.#leaves[at % this.#leaves.length];
    if (leaf === undefined) return;
    const serial =
      by === 'SE-RI-AL'
        ? leaf.serial_number.toUpperCase().replaceAll(':', '-')
        : leaf.serial_number;
    const body =
      by === 'certificate' ? { certificate: leaf.certificate } : { serial_number: serial };
    const [path, proof] =
      by === 'key' ? ['revoke-with-key', { private_key: leaf.private_key }] : ['revoke', {}];
    await this.#side.ask(
      'revoke',
      'POST',
      `${this.#path}/${path}`,
      { ...body, ...proof },
      { about: { by } },
    );
  }

  async observeCrls(): Promise<void> {
    const serials = this.#leaves.map(({ serial_number: serial }) =>
      serial.replaceAll(':', '').toUpperCase(),
    );
    for (const [name, id] of this.#issuers) {
      const options = {
        isProbe: true,
        about: { name, hasKey: this.#withKey.includes(name), orphans: this.#orphans },
      };
      const { ok, data } = await this.#side.ask(
        'read CRL',
        'GET',
        `${this.#path}/issuer/${id}/crl`,
        undefined,
        options,
      );
      if (!ok) continue;
      const text = data.crl
        ? execFileSync('openssl', ['crl', '-noout', '-text'], { input: data.crl, encoding: 'utf8' })
        : '';
      const revoked = text.match(/(?<=Serial Number: )\w+/g) ?? [];
      this.#side.observe('CRL', {
        issuer: /Issuer: (.*)/.exec(text)?.[1] ?? 'none',
        signature: /Signature Algorithm: (.*)/.exec(text)?.[1] ?? 'none',
        revoked: revoked
          .map((serial) => nameOfSerial(serial) ?? `leaf ${serials.indexOf(serial)}`)
          .sort(),
      });
    }
  }
}
