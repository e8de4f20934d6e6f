/** Agent templates: what `vault agent` and our agent render from the same templates and secrets, each with its server. */
import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import fc from 'fast-check';
import { textOfBytes } from '../../../../src/formats/go-template/index.ts';
import { defineArea, type Side } from '../../search/index.ts';
import { Agent, type Template } from './agent.ts';
import { deliberate } from './deliberate.ts';
import { jsonOf, secrets } from './secrets.ts';
import { type Body, bodies } from './templates.ts';

interface Case {
  readonly fields: Readonly<Record<string, string>>;
  /** The path by which the templates read the fields. */
  readonly path: string;
  /** Further secrets in the case's folder. */
  readonly names: readonly string[];
  readonly templates: readonly { readonly body: Body; readonly isStrict?: boolean | undefined }[];
}

const PATHS = [
  'kv-shared/ID/s',
  '/kv-shared/ID/s',
  'kv2-shared/ID/s',
  'kv2-shared/data/ID/s',
  'kv2-shared/ID/s?version=1',
  'kv2-shared/data/ID/s?version=2',
];
const PEM = /-----BEGIN ((?:\w+ )?PRIVATE KEY|CERTIFICATE)-----[^-]+-----END \1-----/g;

const cases: fc.Arbitrary<Case> = fc.record({
  templates: fc.array(
    fc.record({ body: bodies, isStrict: fc.constantFrom(false, undefined, true) }),
    { minLength: 1, maxLength: 40, size: 'max' },
  ),
  fields: secrets,
  path: fc.constantFrom(...PATHS),
  names: fc.subarray(['B', 'a b', 'ключ', 'folder/data']),
});

export const area = defineArea<Case>({
  concurrency: 24,
  async start({ ours, vault }) {
    const request =
      'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=csr.example';
    const pems = execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: 'pipe' });
    const env = { SITE: 'é a', CSR: pems.slice(pems.indexOf('-----BEGIN CERTIFICATE REQUEST')) };
    await Promise.all([ours, vault].map(mountEngines));
    const agents = { ours: new Agent(ours, env), vault: new Agent(vault, env) };
    return { cases, play: (input, side) => play(input, side, agents[side.name]) };
  },
  deliberate,
});

async function mountEngines(side: Side): Promise<void> {
  await side.mount('kv');
  await side.mount('kv', { options: { version: '2' } });
  const pki = await side.mount('pki');
  await side.must('POST', `${pki}/root/generate/internal`, {
    common_name: 'ca',
    key_type: 'ec',
    ttl: '100h',
  });
  await side.must('POST', `${pki}/roles/any`, {
    allow_any_name: true,
    allowed_uri_sans: '*',
    key_type: 'ec',
    ttl: '1h',
  });
}

async function play(input: Case, side: Side, agent: Agent): Promise<void> {
  const isVersioned = input.path.startsWith('kv2');
  const start = `{{ define "part" }}<{{ . }}>{{ end }}{{ with $s := secret "${input.path}" }}{{ $v := 1 }}{{ $d := .Data.data }}`;
  const templates = input.templates.map(({ body, isStrict }): Template & Body => ({
    label: body.label,
    text: `${start}${body.text}{{ end }}`.replace(/\bID\b/g, side.id),
    isStrict,
  }));
  const stored = store(input, side).then(() => templates);
  const [results] = await Promise.all([agent.render(stored), stored]);
  for (const [at, template] of templates.entries()) {
    const result = results.get(template) ?? { error: 'no result' };
    const { label, isStrict } = template;
    const text = input.templates[at]?.body.text ?? '';
    const fields = Object.entries(input.fields).filter(([name]) => text.includes(`$d.${name}`));
    const about = { text, isStrict, isVersioned, data: jsonOf(Object.fromEntries(fields)) };
    side.verdict(label, 'bytes' in result, 'error' in result ? result.error : '', {
      isProbe: true,
      about,
    });
    if ('bytes' in result) side.observe(label, withoutPems(textOfBytes(result.bytes)));
  }
}

async function store({ fields, names }: Case, side: Side): Promise<void> {
  const put = async (name: string, json: string) => {
    const path = `${side.id}/${encodeURI(name)}`;
    // In KV 1 too, because Vault's agent blanks each top-level value in its errors, even a single letter.
    const body = `{"data":${json}}`;
    await side.must('POST', `kv-shared/${path}`, body);
    await side.must('POST', `kv2-shared/data/${path}`, body);
  };
  await put('s', jsonOf({ ...fields, older: 'true' }));
  await put('s', jsonOf(fields));
  for (const name of names) await put(name, '{"a":"b"}');
}

/** Replaces each certificate by what it says, and each key by whether it belongs to the first certificate. */
function withoutPems(text: string): string {
  const own = text.match(PEM)?.find((pem) => pem.includes('CERTIFICATE'));
  return text.replace(PEM, (pem, type: string) => {
    if (type !== 'CERTIFICATE')
      return `<${type} ${own && new X509Certificate(own).checkPrivateKey(createPrivateKey(pem))}>`;
    const { subject, issuer, subjectAltName = '', validFrom, validTo } = new X509Certificate(pem);
    const hours = Math.round((Date.parse(validTo) - Date.parse(validFrom)) / 3_600_000);
    return `<${subject} by ${issuer} for ${hours}h: ${subjectAltName.split(', ').sort().join()}>`;
  });
}
