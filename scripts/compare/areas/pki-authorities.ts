/** New roots and intermediates, and what they may issue. */
import fc from 'fast-check';
import { defineArea, type Reply, type RequestOptions, type Side } from '../search/index.ts';
import { deliberate } from './pki-roles/deliberate.ts';
import { chosenKeyIdIn, meaningOf } from './pki-roles/meaning.ts';
import {
  authorityPem,
  keyPool,
  nameOf,
  requestPem,
  type SigningRequest,
  signingRequest,
} from './pki-roles/signing-request.ts';
import {
  domain,
  email,
  host,
  ip,
  mostly,
  oneOf,
  some,
  title,
  uri,
  values,
} from './pki-roles/values.ts';

type Body = Record<string, unknown>;

interface Case {
  readonly root: Body;
  /** Requests of other programs, which the root signs. */
  readonly others: readonly { readonly csr: SigningRequest; readonly body: Body }[];
  /** An intermediate in the same mount, which then issues instead of the root. */
  readonly below: { readonly request: Body; readonly body: Body } | null;
  readonly leaves: readonly Body[];
  readonly urls: Body;
  /** Steps towards the next root, each with its path. */
  readonly rotation: readonly (readonly [path: string, body: Body])[];
}

const domains = some(fc.tuple(mostly(oneOf(''), oneOf('.', '*.')), domain).map((x) => x.join('')));
const networks = some(oneOf('10.0.0.0/8', '10.1.2.3/16', '2001:db8::/32', '0.0.0.0/0', '10.1.2.3'));
const mailboxes = fc.oneof(domains, some(email));
const common = {
  ...values.names,
  ...values.signature,
  ...values.keyUsage,
  ...values.subject,
  max_path_length: oneOf(-1, 0, 1, 2),
  permitted_dns_domains: domains,
  excluded_dns_domains: domains,
  permitted_uri_domains: domains,
  excluded_uri_domains: domains,
  permitted_ip_ranges: networks,
  excluded_ip_ranges: networks,
  permitted_email_addresses: mailboxes,
  excluded_email_addresses: mailboxes,
};
const keyChoice = {
  key_type: oneOf('ec', 'ed25519'),
  key_bits: oneOf(0, 256, 384),
  key_name: oneOf('own'),
};
const leaf = fc.record(
  {
    common_name: fc.oneof(host, title),
    alt_names: fc.oneof(host, email),
    ip_sans: ip,
    uri_sans: mostly(oneOf('spiffe://example.com/a', 'spiffe://a.example.com/x'), uri),
    ttl: values.life.ttl,
  },
  { requiredKeys: ['common_name'] },
);

const next = { common_name: 'Root CA', key_type: 'ec', ttl: '1000h' };
const rotation = oneOf<Case['rotation'][number]>(
  ['root/rotate/internal', next],
  ['root/rotate/internal', { ...next, issuer_name: 'second' }],
  ['root/rotate/existing', { common_name: 'Root CA', ttl: '1000h' }],
  ['root/replace', {}],
  ['root/replace', { default: 'next' }],
  ['root/sign-self-issued', {}],
  ['intermediate/cross-sign', { common_name: 'Root CA' }],
);
const url = some(
  mostly(
    oneOf('http://pki.example/ca', 'http://pki.example/a%20b'),
    mostly(oneOf('{{cluster_path}}/crl', '{{cluster_aia_path}}/ca'), oneOf('ldap:///CN=CA?cRL')),
  ),
);

export const area = defineArea<Case>({
  async start({ fields }) {
    const keys = keyPool();
    const inHsm = ['key_ref', 'managed_key_name', 'managed_key_id'];
    const root = await fields('pki', 'root/generate/{exported}', {
      values: {
        ...common,
        ...values.life,
        ...values.format,
        ...values.keyFormat,
        ...keyChoice,
        issuer_name: oneOf('root'),
      },
      without: [...inHsm, 'not_before'],
      fieldsMax: 5,
    });
    const request = await fields('pki', 'intermediate/generate/{exported}', {
      values: { ...common, ...values.keyFormat, ...keyChoice, key_name: oneOf('below') },
      without: [...inHsm, 'format'],
    });
    const body = await fields('pki', 'root/sign-intermediate', {
      values: { ...common, ...values.life, ...values.keyFormat, skid: oneOf('0a:1b', '0A1B') },
      without: ['csr', 'issuer_ref', 'format', 'not_before'],
    });
    const signing = fc
      .tuple(fc.boolean(), body)
      .map(([use, own]) => ({ use_csr_values: use, ...own }));
    const urls = await fields('pki', 'config/urls', {
      values: {
        issuing_certificates: url,
        crl_distribution_points: url,
        delta_crl_distribution_points: url,
        ocsp_servers: url,
      },
      without: ['cas'],
    });
    const outside = { ...keys.p384, name: nameOf('/O=Other/CN=Other CA') };
    const certificate = await authorityPem(outside, outside, '01');
    return {
      cases: fc.record({
        root,
        others: fc.array(fc.record({ csr: signingRequest, body: signing }), { maxLength: 5 }),
        below: fc.option(fc.record({ request, body: signing }), { freq: 2 }),
        urls,
        rotation: fc.array(rotation, { maxLength: 3 }),
        leaves: fc.array(leaf, { maxLength: 6 }),
      }),
      async play(input, side) {
        const pki = await side.mount('pki', { config: { max_lease_ttl: '87600h' } });
        await side.must('POST', `${pki}/config/cluster`, { path: 'http://pki.example/v1/pki' });
        await side.ask('write URLs', 'POST', `${pki}/config/urls`, input.urls);
        const settings = {
          common_name: 'Root CA',
          key_type: 'ec',
          ...lasting(input.root, '8760h'),
        };
        const made = await create(
          side,
          'generate root',
          `${pki}/root/generate/exported`,
          settings,
          { about: { body: settings } },
        );
        if (!made.ok) return;
        side.observe('root', meaningOf(made.data.certificate));
        for (const other of input.others) {
          const sent = { ...other.body, csr: await requestPem(other.csr, keys) };
          await signIntermediate(side, pki, sent, { isProbe: true, about: other });
        }
        const issuer =
          input.below === null ? 'default' : await addIntermediate(side, pki, input.below);
        if (issuer === undefined) return;
        const role = { allow_any_name: true, enforce_hostnames: false, allowed_uri_sans: '*' };
        await side.must('POST', `${pki}/roles/any`, {
          ...role,
          key_type: 'ec',
          ttl: '10m',
          issuer_ref: issuer,
        });
        for (const names of input.leaves) {
          const options = { isProbe: true, about: { body: names, role } };
          const reply = await side.ask('issue', 'POST', `${pki}/issue/any`, names, options);
          if (reply.ok) side.observe('certificate of issue', meaningOf(reply.data.certificate));
        }
        for (const step of input.rotation) await rotate(side, pki, step, certificate);
      },
    };
  },
  deliberate: [
    ...deliberate,
    {
      request: '`sign-self-issued` for a key on another curve',
      vault: "signs with that curve's digest",
      ours: "signs with the issuer's",
      why: 'a digest should be as strong as the key that signs',
      matches: ({ label, at }) => label.endsWith('sign-self-issued') && at === 'signature',
    },
  ],
});

const lasting = (body: Body, ttl: string): Body => ('not_after' in body ? body : { ttl, ...body });

/** Vault takes constraints only in their DNS form, so they are sent in that form after a refusal. The results must agree. */
async function create(
  side: Side,
  label: string,
  path: string,
  body: Body,
  options: RequestOptions,
): Promise<Reply> {
  let reply = await side.send('POST', path, body);
  const text = JSON.stringify(body);
  const ascii = text.replace(/"(?:permitted|excluded)_\w+":(?:"[^"]*"|\[.*?\])/g, (field) =>
    field.replaceAll('пример', 'xn--e1afmkfd'),
  );
  if (!reply.ok && ascii !== text) reply = await side.send('POST', path, ascii);
  side.verdict(label, reply.ok, reply.message, options);
  return reply;
}

async function signIntermediate(
  side: Side,
  pki: string,
  body: Body,
  options: RequestOptions,
): Promise<string | undefined> {
  const path = `${pki}/root/sign-intermediate`;
  const { ok, data } = await create(side, 'sign intermediate', path, body, options);
  if (!ok) return undefined;
  side.observe('intermediate', {
    ...meaningOf(data.certificate),
    keyId: chosenKeyIdIn(data.certificate),
    chainLength: data.ca_chain.length,
  });
  return data.certificate;
}

async function rotate(
  side: Side,
  pki: string,
  [path, body]: Case['rotation'][number],
  certificate: string,
): Promise<void> {
  const sent = path.endsWith('self-issued') ? { certificate } : body;
  const { ok, data } = await side.ask(path, 'POST', `${pki}/${path}`, sent, { about: { body } });
  if (!ok) return;
  if (data.certificate) side.observe(`certificate of ${path}`, meaningOf(data.certificate));
  const { data: issuer } = await side.must('GET', `${pki}/issuer/default`);
  side.observe('names of issuers', {
    default: issuer.issuer_name,
    created: data.issuer_name ?? '',
  });
}

/** Returns the id of the new issuer; undefined if it was refused. */
async function addIntermediate(
  side: Side,
  pki: string,
  { request, body }: NonNullable<Case['below']>,
): Promise<string | undefined> {
  const settings = { common_name: 'Issuing CA', key_type: 'ec', ...request };
  const path = `${pki}/intermediate/generate/internal`;
  const { ok, data } = await side.ask('generate intermediate', 'POST', path, settings, {
    about: { body: settings },
  });
  if (!ok) return undefined;
  const sent = { ...lasting(body, '4000h'), csr: data.csr };
  const certificate = await signIntermediate(side, pki, sent, { about: { body, request } });
  if (certificate === undefined) return undefined;
  const imported = await side.ask('set signed', 'POST', `${pki}/intermediate/set-signed`, {
    certificate,
  });
  return imported.data.imported_issuers?.[0];
}
