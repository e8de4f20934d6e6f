import { createPrivateKey } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type Operation,
  type OutsideOnly,
  type ReadsMount,
} from '../../../vault/index.ts';

/** The numbers of the GitHub engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  config: 1,
  /** Roles, by name. */
  role: 2,
  /** The GitHub token of each lease, which is needed to revoke it. */
  token: 3,
} as const;

const fields = {
  appId: { type: 'string', max: 64, about: 'The id of the GitHub App, or its client id' },
  installationId: {
    type: 'uint64',
    about: 'The installation, unless a role names another one',
  },
  baseUrl: {
    type: 'string',
    max: 2048,
    about: 'Address of the API, such as "https://github.example.com/api/v3"; "": api.github.com',
    address: 'url',
  },
  privateKey: { type: 'string', max: 16_384, sensitive: true, about: 'Its private key in PEM' },
} as const satisfies MessageSpec;

export interface GithubConfig extends MessageOf<typeof fields> {
  readonly isOutsideOnly: OutsideOnly;
}

const appConfig = new MountSetting<GithubConfig>({
  type: 'github',
  path: '{mount}/config',
  kind: kinds.config,
  fields,
  ifUnset: 'defaults',
  setting: { credentials: { fields: ['privateKey'], boundTo: { baseUrl: 'host' } } },
});

/** @throws StrongroomError `request.invalid` */
export function requireConfig(c: ReadsMount): GithubConfig {
  const found = appConfig.read(c);
  if (found === undefined)
    throw invalidRequest('No GitHub App is configured: write config of this mount first');
  return found;
}

export function configOperations(): readonly Operation[] {
  return [
    appConfig.configure({
      name: 'configure',
      summary: 'Configures the GitHub App that issues tokens',
      addsData: true,
      reach: { addresses: ['baseUrl'] },
      checked(config) {
        check(config);
        return config;
      },
    }),
    appConfig.show('Shows the configuration, but never the private key'),
  ];
}

/** @throws StrongroomError `request.invalid` */
function check({ appId, privateKey, baseUrl }: MessageOf<typeof fields>): void {
  if (!/^[\w.]{1,64}$/.test(appId)) throw invalidRequest('app_id must be the id of the GitHub App');
  if (!isRsaKey(privateKey))
    throw invalidRequest("private_key must be the App's RSA private key, in PEM");
  if (baseUrl !== '' && safeAddress(baseUrl) === undefined)
    throw invalidRequest('base_url must start with https://, or be a loopback address');
}

function isRsaKey(pem: string): boolean {
  try {
    return createPrivateKey(pem).asymmetricKeyType === 'rsa';
  } catch {
    return false;
  }
}
