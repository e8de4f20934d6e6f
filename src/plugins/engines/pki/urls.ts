import type { AuthorityUrls } from '../../../formats/x509/index.ts';
import { type MessageOf, type MessageSpec } from '../../../vault/index.ts';
import { refused } from './errors.ts';
import type { Issuer } from './issuers.ts';
import { type ReadIn } from './mount-records.ts';
import { pkiSetting } from './pki-setting.ts';
import type { IssuerRecord } from './records.ts';

export type UrlsConfig = NonNullable<IssuerRecord['urls']>;

type ClusterConfig = MessageOf<typeof clusterFields>;

export const noUrls: UrlsConfig = {
  issuingCertificates: [],
  crlDistributionPoints: [],
  deltaCrlDistributionPoints: [],
  ocspServers: [],
  isTemplate: false,
};

/** The addresses of an issuer that its certificates contain. @throws StrongroomError `request.invalid` */
export function urlsOf(at: ReadIn, issuer: Issuer): AuthorityUrls {
  const urls = issuer.record.urls ?? urlsConfig.current(at);
  return urls.isTemplate ? filledUrls(urls, issuer.id, clusterConfig.current(at)) : urls;
}

/** The addresses in a new root. As in Vault, it has none if a template names the issuer. */
export function urlsOfRoot(at: ReadIn): AuthorityUrls {
  const urls = urlsConfig.current(at);
  if (!urls.isTemplate) return urls;
  return JSON.stringify(urls).includes('{{issuer_id}}')
    ? noUrls
    : filledUrls(urls, '', clusterConfig.current(at));
}

function filledUrls(urls: AuthorityUrls, issuerId: string, cluster: ClusterConfig): AuthorityUrls {
  const fill = (texts: readonly string[]) =>
    texts.map((text) => {
      const url = text
        .replaceAll('{{issuer_id}}', issuerId)
        .replaceAll('{{cluster_path}}', cluster.path)
        .replaceAll('{{cluster_aia_path}}', cluster.aiaPath);
      if (isAddress(url)) return url;
      throw refused(`Cannot write ${text} into the certificate: set its path at config/cluster`);
    });
  return {
    issuingCertificates: fill(urls.issuingCertificates),
    crlDistributionPoints: fill(urls.crlDistributionPoints),
    deltaCrlDistributionPoints: fill(urls.deltaCrlDistributionPoints),
    ocspServers: fill(urls.ocspServers),
  };
}

const addresses = (about: string) => ({ type: { list: 'string' }, about }) as const;

/** The API fields for the addresses of an issuer that its certificates can contain. */
export const urlFields = {
  issuingCertificates: addresses('URLs of the issuing certificate'),
  crlDistributionPoints: addresses('URLs of the revocation list (CRL distribution points)'),
  deltaCrlDistributionPoints: addresses('URLs of the delta CRL'),
  ocspServers: addresses('URLs of the OCSP responder'),
} as const satisfies MessageSpec;

export const mountUrlFields = {
  ...urlFields,
  enableTemplating: {
    type: 'bool',
    about: 'They contain {{issuer_id}}, {{cluster_path}} or {{cluster_aia_path}}',
  },
} as const satisfies MessageSpec;

export const urlsConfig = pkiSetting<UrlsConfig>('urls', {
  what: 'Urls',
  readableFields: mountUrlFields,
  defaults: noUrls,
  describe: ({ isTemplate }) => ({ enableTemplating: isTemplate }),
});

const text = (about: string) => ({ type: 'string', max: 512, about }) as const;

const clusterFields = {
  path: {
    ...text('URL of the mount, such as "https://vault.example.com/v1/pki"'),
    httpName: 'path',
  },
  aiaPath: text('URL of the mount for the authority information access (AIA) in certificates'),
} as const satisfies MessageSpec;

export const clusterConfig = pkiSetting<ClusterConfig>('cluster', {
  what: 'Cluster',
  fields: clusterFields,
});

/** Validates the addresses of an issuer; returns undefined if none is set. @throws StrongroomError `request.invalid` */
export function requireUrls(input: UrlsConfig): UrlsConfig | undefined {
  for (const field of Object.keys(urlFields) as (keyof typeof urlFields)[]) {
    const wrong = input[field].find((url) => !isAddress(url, input.isTemplate));
    if (wrong !== undefined)
      throw refused(
        `${wrong} in ${field} is not a valid URL: use one such as http://example.com/ca`,
      );
  }
  const { issuingCertificates, crlDistributionPoints, deltaCrlDistributionPoints, ocspServers } =
    input;
  const urls = {
    issuingCertificates,
    crlDistributionPoints,
    deltaCrlDistributionPoints,
    ocspServers,
  };
  const isSet = input.isTemplate || Object.values(urls).some(({ length }) => length > 0);
  return isSet ? { ...urls, isTemplate: input.isTemplate } : undefined;
}

/** Warns about https addresses in certificates, because verifying such a server can be circular (RFC 5280 8). */
export function httpsWarnings(urls: AuthorityUrls): readonly string[] {
  const { ocspServers, crlDistributionPoints, deltaCrlDistributionPoints } = urls;
  const all = [...ocspServers, ...crlDistributionPoints, ...deltaCrlDistributionPoints];
  return all.some((url) => /^https:/i.test(url)) ? [HTTPS] : [];
}

const HTTPS =
  'nginx, Java and others ignore https revocation URLs: use http URLs that a proxy forwards to the vault';

/** Whether a text is an http, https or ldap address, which are the kinds that certificates may contain. */
export function isAddress(url: string, isTemplate = false): boolean {
  const filled = isTemplate
    ? url.replace(/\{\{cluster_(?:aia_)?path\}\}/g, 'http://cluster').replace('{{issuer_id}}', 'id')
    : url;
  return /^(?:https?|ldap):\/\/[\x21-\x7e]+$/.test(filled) && URL.canParse(filled);
}
