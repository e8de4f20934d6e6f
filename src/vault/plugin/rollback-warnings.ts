/**
 * Everything that an earlier release would ignore after a rollback. These requests succeed with a warning until the
 * upgrade is finished. What an earlier release would misread or damage is refused instead, by `prepareFormat`.
 */
import { isPayload, jsonObjectIn, type Payload } from '../../lib/index.ts';
import type { EarlierRelease, EarlierReleases } from '../storage/earlier-releases.ts';
import { UNFINISHED_UPGRADE } from './advice.ts';

interface NewerSetting {
  /** The last release without it. */
  readonly release: EarlierRelease;
  readonly isIn: (request: Payload) => boolean;
  /** What that release would do. */
  readonly would: string;
}

const pkcs1 = (field: string): NewerSetting => {
  const isSet = (item: unknown) =>
    isPayload(item) && item[field] !== '' && String(item[field]).toLowerCase() === 'pkcs1v15';
  return {
    release: '0.2.0',
    isIn: (request) =>
      isSet(request) || (Array.isArray(request['batchInput']) && request['batchInput'].some(isSet)),
    would: 'not decrypt ciphertext with the padding "pkcs1v15"',
  };
};

const nameWithSlash: NewerSetting = {
  release: '0.2.1',
  isIn: ({ name }) => typeof name === 'string' && name.includes('/'),
  would: 'not apply restrictions for "name/+" or with templates to a name that contains "/"',
};

/** Tolerates invalid UTF-8, which the operation itself refuses. */
const textOf = (bytes: unknown) =>
  bytes instanceof Uint8Array ? new TextDecoder().decode(bytes) : '';

function importsNameWithSlash({ items }: Payload): boolean {
  const text = textOf(items);
  const list = text.includes('"identity.') && jsonObjectIn(text)?.['items'];
  const hasSlash = ({ importer, value }: Payload) =>
    (importer === 'identity.entity' || importer === 'identity.group') &&
    isPayload(value) &&
    nameWithSlash.isIn(value);
  return Array.isArray(list) && list.filter(isPayload).some(hasSlash);
}

/** By operation, whose response needs `warnings`. Those of policies depend on the mounts: see `ReleaseDifferences`. */
const NEWER_SETTINGS: Readonly<Record<string, NewerSetting | readonly NewerSetting[]>> = {
  'approle.putRole': {
    release: '0.2.1',
    isIn: ({ bindLoginToTokenCidrs }) => bindLoginToTokenCidrs === true,
    would: 'accept logins outside token_bound_cidrs',
  },
  'approval.ask': {
    release: '0.2.0',
    isIn: ({ operation }) => /^kv1?\.(rollback|move|copy|promote)$/.test(String(operation)),
    would: 'run this request even if its secrets have changed since it was submitted',
  },
  'cluster.preferRegion': {
    release: '0.2.0',
    isIn: ({ region }) => region !== '',
    would: 'ignore the preferred region',
  },
  'consistency.set': {
    release: '0.2.1',
    isIn: ({ outageLeaseGraceMs }) => Number(outageLeaseGraceMs) > 0,
    would: 'ignore the lease grace, and revoke the expired leases of a cut-off region',
  },
  'identity.putEntity': nameWithSlash,
  'identity.putEntityById': nameWithSlash,
  'identity.putEntityByName': nameWithSlash,
  'identity.putGroup': nameWithSlash,
  'identity.putGroupById': nameWithSlash,
  'identity.putGroupByName': nameWithSlash,
  'import.store': [
    {
      release: '0.2.1',
      isIn: ({ items }) => textOf(items).includes('"isFromVault":true'),
      would: 'let a write to config/ca replace the imported SSH CA',
    },
    { ...nameWithSlash, isIn: importsNameWithSlash },
  ],
  'kmip.putScope': {
    release: '0.2.1',
    isIn: ({ uniqueNames }) => uniqueNames === true,
    would: 'ignore unique_names',
  },
  'namespace.mount': {
    release: '0.2.0',
    isIn: ({ type }) => type === 'kmip',
    would: 'not serve the kmip engine, so it refuses all settings for now',
  },
  'pki.putAcmeConfig': {
    release: '0.2.0',
    isIn: ({ maxTtlMs }) => Number(maxTtlMs) > 0,
    would: 'ignore max_ttl, and issue certificates that are valid for longer',
  },
  'transit.dataKey': pkcs1('paddingScheme'),
  'transit.encrypt': pkcs1('paddingScheme'),
  'transit.rewrap': pkcs1('encryptPaddingScheme'),
};

export function rollbackWarnings(
  releases: EarlierReleases,
  { release, would }: Omit<NewerSetting, 'isIn'>,
): readonly string[] {
  if (!releases.mayGoBackTo(release)) return [];
  return [
    `${UNFINISHED_UPGRADE}: after a rollback, release ${release} would ${would}. If you will not go back, run "strongroom operator finish-upgrade"`,
  ];
}

/** Adds the warning to an operation's responses. Requests without the setting run as before. */
export function warningOfRollback<Request>(
  releases: EarlierReleases,
  operation: string,
  run: (request: Request, payload: Payload) => Promise<Payload>,
): typeof run {
  const settings = [NEWER_SETTINGS[operation] ?? []].flat();
  return settings.reduce((inner, setting) => withWarning(releases, setting, inner), run);
}

function withWarning<Request>(
  releases: EarlierReleases,
  setting: NewerSetting,
  run: (request: Request, payload: Payload) => Promise<Payload>,
): typeof run {
  const warned: typeof run = async (request, payload) => {
    const response = await run(request, payload);
    const others: unknown[] = Array.isArray(response['warnings']) ? response['warnings'] : [];
    // The leader has already added it to a forwarded request, unless it runs an earlier release.
    const warnings = [...new Set([...others, ...rollbackWarnings(releases, setting)])];
    return warnings.length === 0 ? response : { ...response, warnings };
  };
  return (request, payload) => (setting.isIn(payload) ? warned : run)(request, payload);
}
