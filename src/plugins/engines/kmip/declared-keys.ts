import { X509Certificate } from 'node:crypto';
import { algorithmName } from '../../../formats/key-pairs/index.ts';
import { type DeclaredKey, type DeclaredKeys, type KeyScope } from '../../../vault/index.ts';
import { type Ca, CONFIG, cas, configs, credentials, objects } from './records.ts';

/** Destroyed objects have no key any more, so they aren't listed. */
const STATES: Readonly<Record<string, DeclaredKey['state']>> = {
  PreActive: 'pending',
  Active: 'active',
  Deactivated: 'retired',
  Compromised: 'revoked',
};

export const declaredKeys: DeclaredKeys = async function* (c) {
  for await (const { at, ca } of allCas(c)) {
    const key = { seenAt: at, purpose: 'signs KMIP certificates', ...certified(ca) };
    if ('privateKey' in ca) {
      yield key;
      yield {
        seenAt: at,
        unseen: 'The certificates of KMIP ports, which each node holds only in memory.',
      };
    } else {
      yield { ...key, place: 'outside the vault' };
      yield {
        seenAt: at,
        unseen: 'The certificates that an imported CA has issued to KMIP clients.',
      };
    }
  }
  for await (const [stored, path] of credentials.walk(c)) {
    const [scope = '', role = '', serial = ''] = path;
    const folder = `scope/${scope}/role/${role}/credential`;
    yield {
      seenAt: `${folder}/lookup`,
      name: `${folder}/${serial}`,
      purpose: 'authenticates a KMIP client',
      place: 'outside the vault',
      ...certified(stored),
    };
  }
  const { describeObject } = await import('./objects/describe-object.ts');
  for await (const [stored, path] of objects.walk(c)) {
    const object = describeObject(stored, c.nowMs);
    const state = STATES[object.state];
    if (state === undefined) continue;
    yield {
      seenAt: `scope/${path.join('/object/')}`,
      algorithm: object.algorithm || 'unknown',
      purpose: `${object.type} of a KMIP client`,
      state,
      createdAtMs: object.createdAtMs,
      endsAtMs: object.endsAtMs,
    };
  }
};

/** The CAs of a mount, each with its path. */
export async function* allCas(
  c: Pick<KeyScope, 'storage' | 'mount'>,
): AsyncIterable<{ readonly at: string; readonly ca: Ca }> {
  const config = configs.read(c, CONFIG);
  if (config !== undefined) yield { at: 'ca', ca: config.ca };
  for await (const [stored, path] of cas.walk(c)) yield { at: `ca/${path.join('/')}`, ca: stored };
}

function certified({ certificate }: { readonly certificate: string }) {
  return { certificate, algorithm: algorithmName(new X509Certificate(certificate).publicKey) };
}
