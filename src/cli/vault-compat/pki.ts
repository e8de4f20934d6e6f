import { X509Certificate } from 'node:crypto';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { readKeyValues } from '../input/key-values.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { UNWRAPPED } from './api.ts';
import { Refused, required } from './failures.ts';
import type { VaultCall } from './form.ts';

type IssueCall = VaultCall<'issuer_name' | 'type'>;

/** The flags of `pki list-intermediates`, and the match that each one requires. */
const CRITERIA = [
  ['subject_match', 'subject_match'],
  ['key_id_match', 'key_id_match'],
  ['direct_sign', 'signature_match'],
  ['indirect_sign', 'trust_match'],
  ['path_match', 'path_match'],
] as const;

export async function issue(c: IssueCall): Promise<void> {
  const [parent = '', child = '', ...words] = c.args;
  const data = await readKeyValues(words, c.io);
  await makeBelow(c, parent, trimSlashes(child), data);
}

export async function reissue(c: IssueCall): Promise<void> {
  const [parent = '', template = '', child = '', ...words] = c.args;
  const like = (await issuerAt(c, template, UNWRAPPED)).certificate;
  const { successorOf } = await import('./pki-successor.ts');
  const { key_type, key_bits, ...copied } = successorOf(like);
  const typed = await readKeyValues(words, c.io);
  const type = c.options.text('type') || 'internal';
  const key = {
    ...(type === 'internal' && !('key_type' in typed) && { key_type, key_bits }),
    ...(type === 'existing' && {
      key_ref: (await c.api.getData(trimSlashes(template)))?.['key_id'],
    }),
  };
  const data = { ...copied, ...key, ...typed };
  await makeBelow(c, parent, trimSlashes(child), data);
}

export async function verifySign(c: VaultCall): Promise<void> {
  const [above = '', below = ''] = c.args;
  const match = matchOf(await issuerAt(c, above), await issuerAt(c, below));
  const rows = Object.entries(match).map(([name, isSo]) => [name, String(isSo)]);
  if (c.out.isTable) c.out.line(`issuer:${trimSlashes(above)}\nissued:${trimSlashes(below)}\n`);
  await c.out.rows(match, ['field', 'value'], rows);
}

export async function listIntermediates(
  c: VaultCall<'use_names' | (typeof CRITERIA)[number][0]>,
  parent: string,
  ...children: string[]
): Promise<void> {
  const above = await issuerAt(c, parent);
  const criteria = CRITERIA.filter(([flag]) => c.options.value(flag) ?? flag !== 'path_match');
  const found: [string, boolean][] = [];
  for (const path of await issuersBelow(c, children)) {
    const match = matchOf(above, await issuerAt(c, path));
    found.push([path, criteria.every(([, name]) => match[name])]);
  }
  const rows = found.map(([path, isMatch]) => [path, String(isMatch)]);
  await c.out.rows(Object.fromEntries(found), ['intermediate', 'match?'], rows);
}

interface Signed {
  readonly certificate: string;
  readonly ca_chain: readonly string[];
}

interface Authority {
  readonly certificate: X509Certificate;
  readonly chain: readonly X509Certificate[];
}

async function issuerAt({ api }: VaultCall, path: string, headers = {}): Promise<Authority> {
  const at = trimSlashes(path).replace(/\/json$/, '');
  const { body } = await api.send<http.Envelope<Signed>>('GET', `${at}/json`, undefined, headers);
  const data = body?.data;
  if (data?.certificate === undefined)
    throw usageError(`There is no issuer at ${at}: write MOUNT/issuer/NAME`);
  const chain = data.ca_chain.map((pem) => new X509Certificate(pem));
  return { certificate: new X509Certificate(data.certificate), chain };
}

function matchOf(above: Authority, below: Authority) {
  const [issuer, issued] = [above.certificate, below.certificate];
  const isSigned = issued.verify(issuer.publicKey);
  const isNamed = issued.issuer === issuer.subject;
  const isInChain = below.chain.some((certificate) => certificate.raw.equals(issuer.raw));
  return {
    signature_match: isSigned,
    subject_match: isNamed,
    path_match: isInChain,
    trust_match: isInChain || (isSigned && isNamed),
    key_id_match: issued.checkIssued(issuer),
  };
}

async function issuersBelow({ api, options }: VaultCall<'use_names'>, children: readonly string[]) {
  const mounts = children.filter((child) => !child.includes('/issuer/'));
  const named = children.filter((child) => child.includes('/issuer/'));
  if (children.length === 0) {
    const all = Object.entries(
      required(await api.getData<Record<string, http.Mount>>('sys/mounts')),
    );
    mounts.push(...all.flatMap(([path, { type }]) => (type === 'pki' ? [trimSlashes(path)] : [])));
  }
  for (const mount of mounts) {
    const { keys = [], key_info } =
      (await api.getData<http.List<{ issuer_name: string }>>(`${mount}/issuers?list=true`)) ?? {};
    const names = options.flag('use_names') ? key_info : undefined;
    named.push(...keys.map((id) => `${mount}/issuer/${names?.[id]?.issuer_name || id}`));
  }
  return named;
}

/** Creates an intermediate authority. Its key is created in its own mount, and never leaves it. */
async function makeBelow(c: IssueCall, parent: string, child: string, data: object): Promise<void> {
  const name = c.options.text('issuer_name');
  const write = async <Data>(path: string, body: object) =>
    required((await c.api.fetch<http.Envelope<Data>>('POST', path, body, UNWRAPPED)).data);
  const type = c.options.text('type') || 'internal';
  const { csr } = await write<{ csr: string }>(`${child}/intermediate/generate/${type}`, data);
  const signed = await write<Signed>(`${trimSlashes(parent)}/sign-intermediate`, { ...data, csr });
  // The new certificate is added to its chain, because older servers leave it out.
  const certificates = new Set([signed.certificate, ...signed.ca_chain]);
  const { mapping } = await write<{ mapping: Record<string, string> }>(
    `${child}/intermediate/set-signed`,
    {
      certificate: [...certificates].join('\n'),
    },
  );
  const id = Object.keys(mapping).find((candidate) => mapping[candidate] !== '') ?? '';
  const issuerPath = `${child}/issuer/${id}`;
  if (name !== undefined) await c.api.send('PATCH', issuerPath, { issuer_name: name }, UNWRAPPED);
  for (const other of Object.keys(mapping).filter((one) => one !== id))
    await copyName(c, trimSlashes(parent), `${child}/issuer/${other}`);
  await c.out.envelope(await c.api.fetch('GET', issuerPath));
}

/** Gives the parent's name to its certificate in the other mount, so that scripts can refer to it there. */
async function copyName({ api }: VaultCall, parent: string, imported: string): Promise<void> {
  type Named = { readonly certificate: string; readonly issuer_name: string };
  try {
    const source = await api.getData<Named>(parent);
    const copy = await api.getData<Named>(imported);
    if (source?.issuer_name && copy?.certificate === source.certificate && !copy.issuer_name)
      await api.send('PATCH', imported, { issuer_name: source.issuer_name }, UNWRAPPED);
  } catch (error) {
    // The new CA works, even if the name is taken or the token may not set it.
    if (!(error instanceof Refused)) throw error;
  }
}
