import { createHash, X509Certificate } from 'node:crypto';
import { invalidRequest } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type Item } from '../converter.ts';
import type { OldStorage } from '../reader/old-storage.ts';
import { acmeItems } from './acme.ts';
import { engineSettings } from './engine-settings.ts';
import { settingItems } from './stored-setting.ts';

type Texts = readonly string[] | null | undefined;

interface OldIssuer {
  readonly name: string;
  readonly certificate: string;
  readonly serial_number: string;
  readonly manual_chain: Texts;
  readonly not_after_behavior: number;
  readonly usage: number;
  readonly revocation_signature_algorithm?: number;
  readonly revoked?: boolean;
  readonly revocation_time: number;
  readonly version?: number;
  readonly aia_uris?: {
    readonly issuing_certificates: Texts;
    readonly crl_distribution_points: Texts;
    readonly delta_crl_distribution_points: Texts;
    readonly ocsp_servers: Texts;
    readonly enable_templating?: boolean;
  };
}

interface OldLists {
  readonly issuer_id_crl_map: Readonly<Record<string, string>> | null;
  readonly crl_number_map: Readonly<Record<string, number>> | null;
}

/** The old vault may publish more revocation lists after its snapshot, so this many numbers are skipped. */
const CRL_NUMBERS_SKIPPED = 1000;
/** Vault's number for `always_enforce_err`. */
const ALWAYS_ENFORCED = 3;
/** Go's numbers of signature algorithms. */
const SIGNATURES: Readonly<Record<number, string>> = {
  4: 'SHA256WithRSA',
  5: 'SHA384WithRSA',
  6: 'SHA512WithRSA',
  10: 'ECDSAWithSHA256',
  11: 'ECDSAWithSHA384',
  12: 'ECDSAWithSHA512',
  13: 'SHA256WithRSAPSS',
  14: 'SHA384WithRSAPSS',
  15: 'SHA512WithRSAPSS',
  16: 'Ed25519',
};
/** The single authority of early releases. Once this entry exists, they have been copied to issuers and keys. */
const MIGRATED = 'config/legacyMigrationBundleLog';

export const pkiConverter: Converter = {
  knows: ({ storage }) => [
    ...engineSettings.pki.map(({ stored }) => stored),
    'config/key/',
    'config/keys',
    'config/issuer/',
    'config/issuers',
    'certs/',
    'revoked/',
    'crls/',
    'unified-crls/',
    'unified-delta-wal/',
    'acme/',
    'crl',
    'delta-crl',
    'delta-wal/',
    'config/auto-tidy-last-run',
    MIGRATED,
    ...(storage.has(MIGRATED) ? ['ca', 'config/ca_bundle', 'config/ca_bundle.bak'] : []),
  ],
  *convert({ storage }) {
    // The last item has the hash of the others, so that it follows each change.
    const hash = createHash('sha256');
    for (const item of authorityItems(storage)) {
      if (item.kind === 'record' && item.what !== 'certificates') hash.update(JSON.stringify(item));
      yield item;
    }
    const issuers = storage.json<{ default: string; default_follows_latest_issuer?: boolean }>(
      'config/issuers',
    );
    yield record('authority', 'defaults', 'defaults', {
      issuers: {
        defaultId: issuers?.default ?? '',
        followsLatest: issuers?.default_follows_latest_issuer ?? false,
      },
      keys: { defaultId: storage.json<{ default: string }>('config/keys')?.default ?? '' },
      hash: hash.digest('hex'),
    });
    yield* settingItems(storage, engineSettings.pki);
    yield* acmeItems(storage);
  },
};

function* authorityItems(storage: OldStorage): Generator<Item> {
  yield* eachEntry(storage, 'config/key/', 'keys', ({ name: id, json }) => {
    const old = json<{ name: string; private_key: string; private_key_type: string }>();
    if (old.private_key_type === 'ManagedPrivateKey') throw invalidRequest('it is in an HSM');
    return record('key', 'keys', id, { name: old.name, pem: old.private_key });
  });
  yield* eachEntry(storage, 'config/issuer/', 'issuers', ({ name: id, json }) => {
    const lists = storage.json<OldLists>('crls/config');
    const number = lists?.crl_number_map?.[lists.issuer_id_crl_map?.[id] ?? ''] ?? 0;
    const crlNumber = number + CRL_NUMBERS_SKIPPED;
    const old = json<OldIssuer>();
    const issuer = record('issuer', 'issuers', id, { ...issuerOf(old), crlNumber });
    if (old.not_after_behavior !== ALWAYS_ENFORCED) return issuer;
    const why =
      'its leaf_not_after_behavior is "err" here, which does not apply to the certificates of CAs and ACME';
    return [issuer, { kind: 'left', what: 'fields', path: `issuer/${id}`, why }];
  });
  yield* eachEntry(storage, 'revoked/', 'revocations', ({ name, json }) => {
    const old = json<{ certificate_bytes: string; revocation_time: number }>();
    return revocation(name, old.certificate_bytes, old.revocation_time);
  });
  // A revoked issuer is on the list of the issuer above it, even without an entry of its own.
  yield* eachEntry(storage, 'config/issuer/', 'revocations', ({ json }) => {
    const { revoked, serial_number: serial, certificate, revocation_time } = json<OldIssuer>();
    if (!revoked || storage.has(`revoked/${serial.replaceAll(':', '-')}`)) return undefined;
    return revocation(
      serial,
      new X509Certificate(certificate).raw.toString('base64'),
      revocation_time,
    );
  });
  yield* eachEntry(storage, 'certs/', 'certificates', ({ name, bytes }) =>
    record('certificate', 'certificates', serialOf(name), { der: bytes().toString('base64') }),
  );
}

function issuerOf(old: OldIssuer) {
  const leafNotAfter = ['err', 'truncate', 'permit', 'err'][old.not_after_behavior];
  if (leafNotAfter === undefined)
    throw invalidRequest('its leaf_not_after_behavior is not supported');
  // Issuers that are older than the usage for OCSP have it if they sign lists.
  const ocspBit = old.version ? 8 : 4;
  const bits = { 'issuing-certificates': 2, 'crl-signing': 4, 'ocsp-signing': ocspBit };
  const usages = Object.entries(bits).flatMap(([usage, bit]) => (old.usage & bit ? usage : []));
  const { aia_uris: urls } = old;
  return {
    name: old.name,
    pem: old.certificate,
    usages: ['read-only', ...usages],
    leafNotAfter,
    manualChain: old.manual_chain ?? [],
    crlSignature: SIGNATURES[old.revocation_signature_algorithm ?? 0] ?? '',
    revokedAtMs: old.revoked ? old.revocation_time * 1000 : undefined,
    urls: urls && {
      issuingCertificates: urls.issuing_certificates ?? [],
      crlDistributionPoints: urls.crl_distribution_points ?? [],
      deltaCrlDistributionPoints: urls.delta_crl_distribution_points ?? [],
      ocspServers: urls.ocsp_servers ?? [],
      isTemplate: urls.enable_templating ?? false,
    },
  };
}

export const serialOf = (name: string) => name.replace(/[:-]/g, '').toLowerCase();

function revocation(serial: string, der: string, seconds: number): Item {
  return record('revocation', 'revocations', serialOf(serial), {
    der,
    revokedAtMs: seconds * 1000,
  });
}

function record(importer: string, what: string, name: string, value: object): Item {
  return { kind: 'record', what, importer: `pki.${importer}`, name, value };
}
