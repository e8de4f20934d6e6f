import type { Converter } from '../converter.ts';
import { approleConverter } from './approle.ts';
import { certConverter } from './cert.ts';
import { engineSettings as engines } from './engine-settings.ts';
import { identitiesConverter } from './identity.ts';
import { methodSettings as methods } from './method-settings.ts';
import { pkiConverter } from './pki.ts';
import { sshConverter } from './ssh.ts';
import { settingsConverter } from './stored-setting.ts';
import { transitConverter } from './transit.ts';

const directory = settingsConverter(engines.ldap, ['checkout/', 'password/']);

/** The converters of secrets engines, by the old vault's name of the type. Other engines are left out. */
export const engineConverters: Readonly<Record<string, Converter>> = {
  transit: transitConverter,
  pki: pkiConverter,
  ssh: sshConverter,
  totp: settingsConverter(engines.totp),
  rabbitmq: settingsConverter(engines.rabbitmq),
  ldap: directory,
  openldap: directory,
  kubernetes: settingsConverter(engines.kubernetes),
  aws: settingsConverter(engines.aws, ['static-creds/']),
  azure: settingsConverter(engines.azure),
  gcp: settingsConverter(engines.gcp),
};

/** The converters of auth methods, by type. */
export const methodConverters: Readonly<Record<string, Converter>> = {
  userpass: settingsConverter(methods.userpass),
  approle: approleConverter,
  jwt: settingsConverter(methods.jwt),
  oidc: settingsConverter(methods.jwt),
  cert: certConverter,
  kubernetes: settingsConverter(methods.kubernetes),
  ldap: settingsConverter(methods.ldap),
  github: settingsConverter(methods.github),
  aws: settingsConverter(methods.aws, ['config/version']),
  gcp: settingsConverter(methods.gcp),
  azure: settingsConverter(methods.azure),
};

/** The converter of the built-in mount "identity", with second factors and OIDC. It runs before all others. */
export const identityConverter: Converter | undefined = identitiesConverter;
