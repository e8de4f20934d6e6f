import type { Converter } from '../converter.ts';
import { approleConverter } from './approle.ts';
import { certConverter } from './cert.ts';
import { withLeases } from './core/leases.ts';
import { engineLeases as leases } from './engine-leases.ts';
import { engineSettings as engines } from './engine-settings.ts';
import { identitiesConverter } from './identity.ts';
import { libraryItems, staticKeyItems } from './managed-accounts.ts';
import { methodSettings as methods } from './method-settings.ts';
import { pkiConverter } from './pki.ts';
import { sshConverter } from './ssh.ts';
import { settingsConverter } from './stored-setting.ts';
import { transitConverter } from './transit.ts';

const directory = withLeases(
  settingsConverter(engines.ldap, ['library/', 'checkout/', 'password/'], libraryItems),
  leases.ldap,
);

/** The converters of secrets engines, by the old vault's name of the type. Other engines are left out. */
export const engineConverters: Readonly<Record<string, Converter>> = {
  transit: transitConverter,
  pki: withLeases(pkiConverter, leases.pki),
  ssh: withLeases(sshConverter, leases.ssh),
  totp: settingsConverter(engines.totp),
  rabbitmq: withLeases(settingsConverter(engines.rabbitmq), leases.rabbitmq),
  ldap: directory,
  openldap: directory,
  kubernetes: withLeases(settingsConverter(engines.kubernetes), leases.kubernetes),
  aws: withLeases(
    settingsConverter(engines.aws, ['static-roles/', 'static-creds/'], staticKeyItems),
    leases.aws,
  ),
  azure: withLeases(settingsConverter(engines.azure), leases.azure),
  gcp: withLeases(settingsConverter(engines.gcp), leases.gcp),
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
