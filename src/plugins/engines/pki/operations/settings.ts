import { changedFields, changeOf, type Operation } from '../../../../vault/index.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import { findIssuer } from '../issuers.ts';
import { requireKey } from '../keys.ts';
import { warnings } from '../messages.ts';
import {
  describeIssuers,
  issuersConfig,
  issuersFields,
  keysConfig,
  keysFields,
} from '../pki-setting.ts';
import {
  clusterConfig,
  httpsWarnings,
  isAddress,
  mountUrlFields,
  noUrls,
  requireUrls,
  urlsConfig,
} from '../urls.ts';

export const settingOperations: readonly Operation[] = [
  urlsConfig.show('Shows the issuer, CRL and OCSP URLs that are written into certificates'),
  urlsConfig.put({
    ...urlsConfig.echo,
    summary: 'Sets the issuer, CRL and OCSP URLs that are written into certificates',
    requestFields: changeOf(mountUrlFields),
    changed(_, request, before = noUrls) {
      const known = { ...before, enableTemplating: before.isTemplate };
      const wanted = withoutEmptyTexts(changedFields(mountUrlFields, request, known));
      return requireUrls({ ...wanted, isTemplate: wanted.enableTemplating }) ?? noUrls;
    },
    warnings: (_, config) => httpsWarnings(config),
  }),
  clusterConfig.show('Shows the URLs of the mount'),
  clusterConfig.configure({
    ...clusterConfig.echo,
    summary: 'Sets the URLs of the mount',
    checked(config) {
      for (const address of [config.path, config.aiaPath])
        if (address !== '' && !isAddress(address))
          throw refused(
            `${address} is not a valid URL: use one such as https://vault.example.com/v1/pki`,
          );
      return config;
    },
  }),
  issuersConfig.show('Shows the default issuer'),
  issuersConfig.put({
    ...issuersConfig.echo,
    responseFields: {
      ...issuersConfig.echo.responseFields,
      warnings: { ...warnings, since: '0.5.0' },
    },
    summary: 'Sets the default issuer',
    http: {
      alsoAt: ['{mount}/root/replace'],
      defaultsAt: { '{mount}/root/replace': { default: 'next' } },
    },
    requestFields: changeOf(issuersFields),
    changed(c, request, before = issuersConfig.defaults) {
      const wanted = changedFields(issuersFields, request, describeIssuers(before));
      if (wanted.default === '' || wanted.default === 'default')
        throw refused('Specify the issuer by its id or name, not as "default"');
      const id = findIssuer(c, wanted.default)?.id;
      if (id === undefined)
        throw refused(`unable to find PKI issuer for reference: ${wanted.default}`);
      return { defaultId: id, followsLatest: wanted.defaultFollowsLatestIssuer };
    },
    warnings: (c, { defaultId }) =>
      findIssuer(c, defaultId)?.record.keyId === undefined
        ? ['The default issuer cannot sign certificates or CRLs, because the mount lacks its key']
        : [],
  }),
  keysConfig.show('Shows the default key'),
  keysConfig.put({
    ...keysConfig.echo,
    summary: 'Sets the default key',
    requestFields: keysFields,
    ignoresStored: true,
    changed(c, request) {
      if (request.default === '' || request.default === 'default')
        throw refused('Specify the key by its id or name, not as "default"');
      return { defaultId: requireKey(c, request.default).id };
    },
  }),
];
