import { createHash } from 'node:crypto';
import { derInside, equalBytes, hex, RecentCache } from '../../../../lib/index.ts';
import type { MountRef, StorageView } from '../../../../vault/index.ts';
import { crlConfig } from '../crl/crl-config.ts';
import { allIssuers, type Issuer, readIssuer, signatureNamed } from '../issuers.ts';
import { readKey } from '../keys.ts';
import type { ReadIn } from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import { revocationOf } from '../revocations.ts';
import { type CertificateId, type OcspRequest, readOcspRequest } from './ocsp-request.ts';
import { refusedResponse, type SingleState, signedResponse } from './ocsp-response.ts';

export interface StatusContext {
  readonly storage: StorageView;
  readonly mount: MountRef;
  readonly nowMs: number;
}

/** The longest time that a signed OCSP response is reused. It is also limited to half of its validity. */
const REUSE_MS_MAX = 3_600_000;
const CACHED_RESPONSES_MAX = 10_000;
const CACHED_ISSUERS_MAX = 1_000;

interface StoredResponse {
  readonly bytes: Uint8Array;
  readonly madeAtMs: number;
}

/**
 * Answers whether certificates are revoked (RFC 6960). Each request reads the stored status. Signing takes the most
 * time, so signed responses are reused while the status stays the same.
 */
export class OcspResponder {
  readonly #responses = new RecentCache<string, StoredResponse>({
    sizeMax: CACHED_RESPONSES_MAX,
    budget: { part: 'other', entryBytes: 2_000 },
  });
  /** Caches the ids of issuers by the hashes that OCSP requests name them with. */
  readonly #issuers = new RecentCache<string, string>({ sizeMax: CACHED_ISSUERS_MAX });

  async answer(c: StatusContext, request: Uint8Array): Promise<Uint8Array> {
    const { ocspDisable, ocspExpiryMs } = crlConfig.current(c);
    if (ocspDisable) return refusedResponse('unauthorized');
    let requested: OcspRequest;
    try {
      requested = readOcspRequest(request);
    } catch (error) {
      if (error instanceof RangeError) return refusedResponse('malformed');
      throw error;
    }
    const [first] = requested.certificates;
    const issuer = first && (await this.#issuerOf(c, first));
    // For an unknown issuer, the default issuer signs the status "unknown".
    const signer = issuer ?? issuerOfId(c, issuersConfig.current(c).defaultId);
    const { keyId, usages = [], crlSignature = '' } = signer?.record ?? {};
    const key = keyId === undefined ? undefined : readKey(c, keyId)?.key;
    if (key === undefined || !usages.includes('ocsp-signing'))
      return refusedResponse('unauthorized');
    const states = requested.certificates.map((id) => ({
      id: id.whole,
      state: stateOf(c, issuer, id),
    }));
    const { nowMs } = c;
    const sign = () =>
      signedResponse(
        {
          states,
          nowMs,
          nextUpdateMs: ocspExpiryMs === 0 ? undefined : nowMs + ocspExpiryMs,
          nonce: requested.nonce,
        },
        key,
        signatureNamed(crlSignature),
      );
    if (requested.nonce !== undefined) return await sign();
    const says = [hex(key.publicKey), crlSignature, ocspExpiryMs, ...states.map(stateKey)].join(
      ' ',
    );
    const stored = this.#responses.get(says);
    const reuseMs = Math.min(ocspExpiryMs === 0 ? REUSE_MS_MAX : ocspExpiryMs / 2, REUSE_MS_MAX);
    if (stored !== undefined && Math.abs(nowMs - stored.madeAtMs) < reuseMs) return stored.bytes;
    const bytes = await sign();
    this.#responses.set(says, { bytes, madeAtMs: nowMs });
    return bytes;
  }

  async #issuerOf(c: StatusContext, id: CertificateId): Promise<Issuer | undefined> {
    const names = `${hex(c.mount.uuid)} ${hex(id.issuerNameHash)} ${hex(id.issuerKeyHash)}`;
    const known = issuerOfId(c, this.#issuers.get(names));
    if (known !== undefined && maySign(known) && isNamedBy(known, id)) return known;
    const named = (await allIssuers(c)).filter((issuer) => isNamedBy(issuer, id));
    // Several issuers may have the same name and key, but not all may sign responses.
    const found = named.find(maySign) ?? named[0];
    if (found !== undefined) this.#issuers.set(names, found.id);
    return found;
  }
}

const issuerOfId = (at: ReadIn, id = ''): Issuer | undefined =>
  id === '' ? undefined : readIssuer(at, id);

const maySign = ({ record }: Issuer): boolean =>
  record.keyId !== undefined && record.usages.includes('ocsp-signing');

function isNamedBy({ certificate }: Issuer, id: CertificateId): boolean {
  const hash = (bytes: Uint8Array) => createHash(id.digest).update(bytes).digest();
  // The hash covers the public key without the first byte of its bit string, which counts unused bits.
  const key = derInside(certificate.publicKey)[1]?.content.subarray(1) ?? new Uint8Array();
  return (
    equalBytes(hash(certificate.subject), id.issuerNameHash) &&
    equalBytes(hash(key), id.issuerKeyHash)
  );
}

function stateOf(at: ReadIn, issuer: Issuer | undefined, id: CertificateId): SingleState['state'] {
  if (issuer === undefined || !isNamedBy(issuer, id)) return { kind: 'unknown' };
  const revocation = revocationOf(at, id.serial);
  // A revocation only counts if it belongs to this issuer, because another issuer may have used the same serial number.
  if (revocation?.crlId !== issuer.record.crlId) return { kind: 'good' };
  return { kind: 'revoked', atMs: revocation.revokedAtMs, reason: revocation.reason };
}

const stateKey = ({ id, state }: SingleState): string =>
  `${hex(id)} ${state.kind === 'revoked' ? state.atMs : state.kind}`;
