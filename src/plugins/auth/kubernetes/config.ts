import { createPublicKey } from 'node:crypto';
import { invalidRequest, type Payload } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  isOutsideOnlyAfter,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type OutsideOnly,
  pluginError,
  type WriteContext,
} from '../../../vault/index.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { config: 1, role: 2 } as const;

export interface KubernetesConfig extends MessageOf<typeof fields> {
  readonly isOutsideOnly: OutsideOnly;
}

const text = (about: string) => ({ type: 'string', max: 65_536, about }) as const;
export const fields = {
  kubernetesHost: {
    ...text('Address of the API server; "" if only keys are used'),
    address: 'url',
  },
  kubernetesCaCert: text("CA certificate for that address in PEM; in a pod, by default the pod's"),
  issuer: text('Required issuer of the tokens (claim "iss"); "": not checked'),
  disableLocalCaJwt: { type: 'bool', about: "Don't use the token and CA of the vault's own pod" },
  disableIssValidation: { type: 'bool', about: "Don't check the issuer, even if it is set" },
  tokenReviewerJwt: {
    ...text('Token for the API server; "": that of the pod, or the one that logs in'),
    sensitive: true,
  },
  pemKeys: { type: { list: 'string' }, about: 'Public keys that verify its tokens, in PEM' },
} as const satisfies MessageSpec;

/** Vault's settings that are accepted only for compatibility, because tools write, read back and compare them. */
const fixed = {
  use_annotations_as_alias_metadata: { is: false, why: 'annotations are not read' },
};

export const kubernetesConfig = new MountSetting<KubernetesConfig>({
  type: 'kubernetes',
  path: 'auth/{mount}/config',
  kind: kinds.config,
  fields,
  http: { fixed },
  readableFields: { tokenReviewerJwtSet: { type: 'bool', about: 'Whether it is set' } },
  describe: ({ tokenReviewerJwt }) => ({ tokenReviewerJwtSet: tokenReviewerJwt !== '' }),
  setting: {
    credentials: {
      fields: ['tokenReviewerJwt'],
      boundTo: { kubernetesHost: 'host', kubernetesCaCert: 'ca' },
    },
  },
});

export const configOperations = [
  kubernetesConfig.configure({
    name: 'configure',
    summary: 'Configures the Kubernetes cluster that checks service accounts',
    checked: (wanted, { c, request, before }) => validConfig(wanted, c, request, before),
  }),
  kubernetesConfig.show('Shows the configuration, but never the token'),
];

/** @throws StrongroomError `request.invalid`, `kubernetes.bad-reviewer` */
export function validConfig(
  input: KubernetesConfig,
  c: Pick<WriteContext, 'namespace' | 'caller' | 'nowMs'>,
  request: Payload,
  before?: KubernetesConfig,
): KubernetesConfig {
  const config = {
    ...input,
    kubernetesHost: withScheme(input.kubernetesHost),
    tokenReviewerJwt: input.tokenReviewerJwt.trim(),
  };
  check(config);
  const isOutsideOnly = isOutsideOnlyAfter(c, {
    addresses: ['kubernetesHost'],
    request,
    before,
    after: config,
  });
  return { ...config, isOutsideOnly };
}

/** Adds "https://" to a host, because clients may leave out the scheme. */
function withScheme(host: string): string {
  return host === '' || /^https?:/.test(host) ? host : `https://${host}`;
}

/** @throws StrongroomError `request.invalid`, `kubernetes.bad-reviewer` */
function check(config: KubernetesConfig): void {
  const { kubernetesHost, kubernetesCaCert, tokenReviewerJwt, pemKeys: keys } = config;
  if (kubernetesHost === '' && keys.length === 0) throw invalidRequest('no host provided');
  if (kubernetesHost !== '' && safeAddress(kubernetesHost) === undefined)
    throw invalidRequest('kubernetes_host must start with https://, or be a loopback address');
  if (kubernetesHost !== '' && kubernetesCaCert === '' && config.disableLocalCaJwt)
    throw invalidRequest('kubernetes_ca_cert must be given when disable_local_ca_jwt is true');
  if (tokenReviewerJwt !== '' && tokenReviewerJwt.split('.').length !== 3) {
    throw pluginError(
      'kubernetes.bad-reviewer',
      'compact JWS format must have three parts: token_reviewer_jwt is not a JWT',
    );
  }
  try {
    for (const pem of keys) createPublicKey(pem);
    // As in Vault, an unreadable certificate is accepted here, and then no server is trusted.
    if (!/^(?:$|\s*-----BEGIN CERTIFICATE-----)/.test(kubernetesCaCert)) throw new Error('no PEM');
  } catch {
    throw invalidRequest(
      'kubernetes_ca_cert must be a certificate, and pem_keys must be keys or certificates, in PEM',
    );
  }
}
