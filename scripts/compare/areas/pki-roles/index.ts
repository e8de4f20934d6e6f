/** Who gets which certificate from a role. */
import fc from 'fast-check';
import { defineArea } from '../../search/index.ts';
import { deliberate } from './deliberate.ts';
import { meaningOf } from './meaning.ts';
import {
  authorityPem,
  keyPool,
  nameOf,
  requestPem,
  type SigningRequest,
  signingRequest,
} from './signing-request.ts';
import { commonName, domain, mostly, oneOf, some, ttl, UPN, values } from './values.ts';

type Body = Record<string, unknown>;

interface Case {
  readonly role: Body;
  readonly requests: readonly {
    readonly action: string;
    readonly body: Body;
    readonly csr?: SigningRequest;
  }[];
}

/** Our own fields and OpenBao's, which Vault ignores. */
const NOT_IN_VAULT = [
  'allowed_ip_sans_cidr',
  'not_before',
  'not_before_bound',
  'not_after_bound',
  'cas',
];

const roleValues = {
  ...values.life,
  ...values.signature,
  ...values.keyUsage,
  ...values.purposes,
  ...values.subject,
  max_ttl: ttl,
  issuer_ref: oneOf('default', 'rsa', 'p384', 'ed25519'),
  allowed_domains: some(
    fc.oneof(domain, oneOf('*.example.com', 'w*.example.com', '*', '*@example.com', 'Ana Lopez')),
  ),
  allowed_uri_sans: some(oneOf('*', 'spiffe://example.com/*', 'https://*.example.com*', 'urn:*')),
  allowed_other_sans: some(oneOf('*', `${UPN};UTF8:*@example.com`, '1.2.3;UTF8:*')),
  allowed_serial_numbers: some(oneOf('*', 'SN-*', '4711')),
  allowed_user_ids: some(oneOf('*', 'ana', 'A*')),
  cn_validations: some(oneOf('email', 'hostname', 'disabled')),
  policy_identifiers: oneOf('1.2.3', '1.2.3,1.2.4', '[{"oid":"1.2.3","notice":"ü","cps":"a:b"}]'),
  key_type: mostly(oneOf('ec', 'any'), oneOf('ed25519', 'rsa')),
  key_bits: oneOf(0, 256, 384),
};

const LAX = { allowed_uri_sans: '*', allowed_other_sans: '*', allowed_serial_numbers: '*' };
const usualRoles = oneOf<Body[]>(
  { allowed_domains: 'example.com', allow_subdomains: true },
  { allowed_domains: 'example.com', allow_subdomains: true, allow_bare_domains: true, ...LAX },
  {
    allowed_domains: 'пример.example,example.com',
    allow_subdomains: true,
    enforce_hostnames: false,
  },
  { allowed_domains: '*.example.com', allow_glob_domains: true },
  { allow_any_name: true, ...LAX },
  { allow_any_name: true, enforce_hostnames: false, allowed_user_ids: '*', ...LAX },
);

export const area = defineArea<Case>({
  async start({ fields, ours, vault }) {
    const keys = keyPool();
    for (const side of [ours, vault])
      await side.must('POST', 'sys/mounts/pki', {
        type: 'pki',
        config: { max_lease_ttl: '9000h' },
      });
    for (const [name, key] of Object.entries(keys)) {
      const root = { ...key, name: nameOf(`/CN=${name}`) };
      const bundle = { pem_bundle: `${key.pem}${await authorityPem(root, root, '01')}` };
      for (const side of [ours, vault]) {
        const { data } = await side.must('POST', 'pki/config/ca', bundle);
        const behavior = { rsa: 'truncate', p384: 'permit' }[name] ?? 'err';
        const settings = { issuer_name: name, leaf_not_after_behavior: behavior };
        await side.must('PATCH', `pki/issuer/${data.imported_issuers[0]}`, settings);
      }
    }
    const role = await fields('pki', 'roles/{name}', {
      values: roleValues,
      without: NOT_IN_VAULT,
      fieldsMax: 6,
    });
    const without = ['not_before', 'issuer_ref'];
    const leaf = {
      ...values.names,
      ...values.life,
      ...values.format,
      ...values.keyFormat,
      user_ids: some(oneOf('ana', 'Ana', 'bob')),
    };
    const keyChoice = { key_type: oneOf('ec', 'ed25519'), key_bits: oneOf(0, 256, 384) };
    const issue = await fields('pki', 'issue/{role}', {
      values: { ...leaf, ...keyChoice },
      without,
    });
    const sign = await fields('pki', 'sign/{role}', { values: leaf, without: [...without, 'csr'] });
    const verbatim = await fields('pki', 'sign-verbatim', {
      values: {
        ...values.life,
        ...values.format,
        ...values.signature,
        ...values.keyUsage,
        ...values.purposes,
      },
      without: [...without, 'csr', 'role'],
    });
    const named = fc
      .tuple(commonName, issue)
      .map(([name, body]) => ({ common_name: name, ...body }));
    const request = fc.oneof(
      { weight: 2, arbitrary: fc.record({ action: oneOf('issue'), body: named }) },
      {
        weight: 2,
        arbitrary: fc.record({ action: oneOf('sign'), body: sign, csr: signingRequest }),
      },
      {
        weight: 1,
        arbitrary: fc.record({
          action: oneOf('sign-verbatim'),
          body: verbatim,
          csr: signingRequest,
        }),
      },
    );
    return {
      cases: fc.record({
        role: fc
          .tuple(usualRoles, role)
          .map(([usual, own]) => ({ key_type: 'ec', ...usual, ...own })),
        requests: fc.array(request, { minLength: 1, maxLength: 20, size: 'max' }),
      }),
      async play({ role: settings, requests }, side) {
        if (!(await side.ask('write role', 'POST', `pki/roles/${side.id}`, settings)).ok) return;
        for (const { action, body, csr } of requests) {
          const sent = csr === undefined ? body : { ...body, csr: await requestPem(csr, keys) };
          const options = { isProbe: true, about: { body, csr, role: settings } };
          const reply = await side.ask(action, 'POST', `pki/${action}/${side.id}`, sent, options);
          if (!reply.ok) continue;
          const { certificate, ca_chain: chain = [], private_key: key = '' } = reply.data;
          side.observe(`certificate of ${action}`, {
            ...meaningOf(certificate),
            chainLength: chain.length,
            blocks: `${certificate} ${key}`.match(/(?<=BEGIN )[A-Z ]+/g),
            lease: String(reply.body.lease_id ?? '')
              .split('/', 2)
              .join('/'),
          });
        }
      },
    };
  },
  deliberate,
});
