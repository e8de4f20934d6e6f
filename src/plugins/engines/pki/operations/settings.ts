import {
  changedFields,
  changeOf,
  defineOperation,
  type MessageSpec,
  type Operation,
  revision,
} from '../../../../vault/index.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import { findIssuer, issuersConfig } from '../issuers.ts';
import { requireKey } from '../keys.ts';
import { mount, warnings } from '../messages.ts';
import { type ReadIn, readRecord, writeRecord } from '../mount-records.ts';
import type { KeysConfig } from '../records.ts';
import {
  clusterConfig,
  httpsWarnings,
  isAddress,
  noUrls,
  requireUrls,
  urlFields,
  urlsConfig,
} from '../urls.ts';

const text = (about: string) => ({ type: 'string', max: 512, about }) as const;

const urls = {
  ...urlFields,
  enableTemplating: {
    type: 'bool',
    about: 'They contain {{issuer_id}}, {{cluster_path}} or {{cluster_aia_path}}',
  },
} as const satisfies MessageSpec;

const urlsNow = (at: ReadIn) => {
  const { isTemplate, ...config } = urlsConfig(at);
  return { ...config, enableTemplating: isTemplate };
};

const clusterFields = {
  path: {
    ...text('URL of the mount, such as "https://vault.example.com/v1/pki"'),
    httpName: 'path',
  },
  aiaPath: text('URL of the mount for the authority information access (AIA) in certificates'),
} as const satisfies MessageSpec;

const ofUrls = { pathTemplate: '{mount}/config/urls', engine: 'pki' } as const;
const ofCluster = { pathTemplate: '{mount}/config/cluster', engine: 'pki' } as const;
const ofIssuers = { pathTemplate: '{mount}/config/issuers', engine: 'pki' } as const;
const ofKeys = { pathTemplate: '{mount}/config/keys', engine: 'pki' } as const;

const issuersFields = {
  default: text('The default issuer: its id or name'),
  defaultFollowsLatestIssuer: { type: 'bool', about: 'New issuers become the default' },
} as const satisfies MessageSpec;
const keysFields = { default: text('The default key: its id or name') } as const;

const issuersNow = (at: ReadIn) => {
  const { defaultId, followsLatest } = issuersConfig(at);
  return { default: defaultId, defaultFollowsLatestIssuer: followsLatest };
};
const keysNow = (at: ReadIn) => ({
  default: readRecord<KeysConfig>(at, 'config', ['keys'])?.defaultId ?? '',
});

export const settingOperations: readonly Operation[] = [
  defineOperation({
    ...ofUrls,
    name: 'pki.getUrls',
    summary: 'Shows the issuer, CRL and OCSP URLs that are written into certificates',
    capability: 'read',
    request: { mount },
    response: { revision, ...urls },
    run: { kind: 'read', handle: urlsNow },
  }),
  defineOperation({
    ...ofUrls,
    name: 'pki.putUrls',
    setting: {},
    summary: 'Sets the issuer, CRL and OCSP URLs that are written into certificates',
    capability: 'update',
    request: { mount, ...changeOf(urls) },
    response: { revision, ...urls, warnings },
    run: {
      kind: 'write',
      handle(c, request) {
        const wanted = withoutEmptyTexts(changedFields(urls, request, urlsNow(c)));
        const { enableTemplating, ...addresses } = wanted;
        const config = requireUrls({ ...addresses, isTemplate: enableTemplating }) ?? noUrls;
        writeRecord(c, 'config', ['urls'], config);
        return { ...urlsNow(c), warnings: httpsWarnings(config) };
      },
    },
  }),
  defineOperation({
    ...ofCluster,
    name: 'pki.getCluster',
    summary: 'Shows the URLs of the mount',
    capability: 'read',
    request: { mount },
    response: { revision, ...clusterFields },
    run: { kind: 'read', handle: (c) => clusterConfig(c) },
  }),
  defineOperation({
    ...ofCluster,
    name: 'pki.putCluster',
    setting: {},
    summary: 'Sets the URLs of the mount',
    capability: 'update',
    request: { mount, ...changeOf(clusterFields) },
    response: { revision, ...clusterFields },
    run: {
      kind: 'write',
      handle(c, request) {
        const config = changedFields(clusterFields, request, clusterConfig(c));
        for (const address of [config.path, config.aiaPath])
          if (address !== '' && !isAddress(address))
            throw refused(
              `${address} is not a valid URL: use one such as https://vault.example.com/v1/pki`,
            );
        writeRecord(c, 'config', ['cluster'], config);
        return config;
      },
    },
  }),
  defineOperation({
    ...ofIssuers,
    name: 'pki.getIssuersConfig',
    summary: 'Shows the default issuer',
    capability: 'read',
    request: { mount },
    response: { revision, ...issuersFields },
    run: { kind: 'read', handle: issuersNow },
  }),
  defineOperation({
    ...ofIssuers,
    name: 'pki.putIssuersConfig',
    setting: { isOfKeys: true },
    summary: 'Sets the default issuer',
    capability: 'update',
    http: { alsoAt: ['{mount}/root/replace'] },
    request: { mount, ...changeOf(issuersFields) },
    response: { revision, ...issuersFields },
    run: {
      kind: 'write',
      handle(c, request) {
        const wanted = changedFields(issuersFields, request, issuersNow(c));
        if (wanted.default === '' || wanted.default === 'default')
          throw refused('Specify the issuer by its id or name, not as "default"');
        const id = findIssuer(c, wanted.default)?.id;
        if (id === undefined)
          throw refused(`unable to find PKI issuer for reference: ${wanted.default}`);
        const followsLatest = wanted.defaultFollowsLatestIssuer;
        writeRecord(c, 'config', ['issuers'], { defaultId: id, followsLatest });
        return issuersNow(c);
      },
    },
  }),
  defineOperation({
    ...ofKeys,
    name: 'pki.getKeysConfig',
    summary: 'Shows the default key',
    capability: 'read',
    request: { mount },
    response: { revision, ...keysFields },
    run: { kind: 'read', handle: keysNow },
  }),
  defineOperation({
    ...ofKeys,
    name: 'pki.putKeysConfig',
    setting: { isOfKeys: true },
    summary: 'Sets the default key',
    capability: 'update',
    request: { mount, ...keysFields },
    response: { revision, ...keysFields },
    run: {
      kind: 'write',
      handle(c, request) {
        if (request.default === '' || request.default === 'default')
          throw refused('Specify the key by its id or name, not as "default"');
        writeRecord(c, 'config', ['keys'], { defaultId: requireKey(c, request.default).id });
        return keysNow(c);
      },
    },
  }),
];
