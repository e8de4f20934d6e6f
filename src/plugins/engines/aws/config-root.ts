import { principalOf } from '../../../formats/principals/index.ts';
import { hasCode, invalidRequest, type Random } from '../../../lib/index.ts';
import { CREDENTIAL_SOURCES, endpointOf } from '../../../outbound/aws/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  changedFields,
  changeOf,
  isOutsideOnlyAfter,
  type MessageOf,
  MountSetting,
  type Operation,
  type ProcedureContext,
} from '../../../vault/index.ts';
import { checkPlan, orphanedKeyWarnings, planOf, wakeOfKey } from '../../account-rotation/index.ts';
import { mountIdentity, mountTokens } from '../../features/index.ts';
import { ownKeyDueMs } from '../own-key.ts';
import { accountOf, OWN_KEY, reachOf, rootKeys } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { DEFAULT_TEMPLATE, namesOf } from './names.ts';
import { type AwsRoot, kinds, ONLY, rootOf, roots, userLeases } from './records.ts';
import { fixedRootFields, RETRIES_BY_DEFAULT, RETRIES_MAX, rootFields } from './root-fields.ts';
import { staticKeys } from './static-keys.ts';

const LOOKUP_TIMEOUT_MS = 10_000;

const request = {
  ...changeOf(rootFields),
  secretKey: {
    type: 'string',
    max: 2048,
    sensitive: true,
    isTyped: true,
    about: 'Its secret access key; "": keep the stored one for this id',
  },
} as const;

const rootConfig = new MountSetting<AwsRoot>({
  type: 'awscredentials',
  path: '{mount}/config/root',
  kind: kinds.root,
  what: 'Root',
  http: { fixed: fixedRootFields },
  setting: {
    rotated: { fields: ['accessKey', 'secretKey'] },
    credentials: { fields: ['secretKey'], boundTo: { iamEndpoint: 'host', stsEndpoint: 'host' } },
    stored(c) {
      const { key, next } = rootKeys.read(c, ONLY) ?? {};
      return rootOf(c) && { ...rootOf(c), secretKey: [key?.secret, next?.secret] };
    },
  },
  readableFields: rootFields,
  describe: (root, c) => ({
    usernameTemplate: root.usernameTemplate || DEFAULT_TEMPLATE,
    accessKey: rootKeys.read(c, ONLY)?.key?.id ?? '',
  }),
});

export function rootOperations(deps: AwsDeps, random: Random): readonly Operation[] {
  return [
    rootConfig.putOutside({
      summary: 'Configures the AWS account and the key of the vault there',
      addsData: true,
      requestFields: request,
      defaults: { usernameTemplate: DEFAULT_TEMPLATE },
      put: (c, input) => putRoot(deps, random, c, input),
    }),
    rootConfig.show('Shows the configuration, but never the secret key'),
  ];
}

async function putRoot(
  deps: AwsDeps,
  random: Random,
  c: ProcedureContext,
  input: MessageOf<typeof request>,
): Promise<readonly string[]> {
  const { mount } = c;
  const { result: before } = await c.transact((storage) => ({
    root: rootOf({ storage, mount }),
    key: rootKeys.read({ storage, mount }, ONLY)?.key,
  }));
  const { secretKey, roleArn, accessKey: newKey } = input;
  const { accessKey, ...settings } = changedFields(
    rootFields,
    input,
    // Setting a role clears the access key, and setting an access key clears the role.
    {
      ...before.root,
      accessKey: roleArn ? '' : (before.key?.id ?? ''),
      roleArn: newKey ? '' : (before.root?.roleArn ?? ''),
    },
  );
  check(settings);
  for (const type of ['IAM', 'STS'] as const)
    namesOf(type, settings.usernameTemplate, random, c.nowMs);
  await checkPlan(planOf(settings));
  // The same access key id keeps its stored secret, because only the vault knows the secret after a rotation.
  const isSame = accessKey !== '' && accessKey === before.key?.id && secretKey === '';
  const secret = isSame ? (before.key?.secret ?? '') : secretKey;
  if ((accessKey === '') !== (secret === ''))
    throw invalidRequest('access_key and secret_key must be set together');
  if (accessKey !== '' && settings.roleArn !== '')
    throw invalidRequest('Set either role_arn or access_key, not both');
  const key = accessKey === '' ? undefined : { id: accessKey, secret };
  if (key === undefined && settings.roleArn === '')
    mount.egress.requireIdentity('aws', {
      instead: OWN_KEY,
      servers: [settings.iamEndpoint, settings.stsEndpoint],
    });
  const federation =
    settings.roleArn === ''
      ? undefined
      : (
          await c.transact(async (storage) => {
            const identity = await mountIdentity(storage, c);
            return { identity, tokens: mountTokens({ storage, mount }, identity) };
          })
        ).result;
  const root = {
    ...settings,
    // Tools write the default back, which needs none of the checks of a custom template.
    usernameTemplate:
      settings.usernameTemplate === DEFAULT_TEMPLATE ? '' : settings.usernameTemplate,
    account: '',
    isOutsideOnly: isOutsideOnlyAfter(c, {
      addresses: ['iamEndpoint', 'stsEndpoint'],
      request: input,
      before: before.root,
      after: settings,
    }),
    ...(federation && { identity: federation.identity }),
  };
  c.admitCredentials({ ...root, secretKey: secret });
  const credentials = key && { accessKey: key.id, secretKey: key.secret };
  const { account, warnings } = await accountNumber(deps, {
    root,
    reach: reachOf(mount.egress, root),
    key: credentials,
    tokens: federation?.tokens,
  });
  const dueAtMs = key === undefined ? 0 : await ownKeyDueMs(settings, c.nowMs);
  const { result: left } = await c.transact(async (storage) => {
    const at = { storage, mount };
    const last = rootOf(at);
    const isOther = last !== undefined && (account === '' || last.account !== account);
    if (isOther && !isSame && ((await userLeases.isAny(at)) || (await staticKeys.isAny(at))))
      throw invalidRequest(
        `Cannot change to another key: the vault still has users in the account ${last.account || 'that was configured'}, and ${account === '' ? 'the account of this key is unknown' : `this key is for ${account}`}. Revoke their leases first, or mount another engine`,
      );
    roots.write(at, [ONLY], { ...root, account: account || (isSame ? (last?.account ?? '') : '') });
    const stored = rootKeys.read(at, ONLY);
    // The stored state of an unchanged key is retained, because a rotation of it may be in progress.
    const own = stored?.key?.id === accessKey ? stored : { createdAtMs: 0 };
    const changed = { ...own, key, dueAtMs };
    rootKeys.write(at, [ONLY], changed, wakeOfKey(changed, { keepsFormer: false }));
    return own === stored ? [] : orphanedKeyWarnings(stored);
  });
  return [...warnings, ...left];
}

/**
 * Looks up the AWS account of a key. A refused key is only a warning, because IAM doesn't know a new key for some
 * seconds, and tools write it here at once.
 */
async function accountNumber(
  deps: AwsDeps,
  known: Parameters<typeof accountOf>[1],
): Promise<{ readonly account: string; readonly warnings: readonly string[] }> {
  try {
    const signal = AbortSignal.timeout(LOOKUP_TIMEOUT_MS);
    const arn = await accountOf(deps, known).whoHas(undefined, signal);
    const account = arn?.split(':')[4];
    if (account !== undefined) return { account, warnings: [] };
    return {
      account: '',
      warnings: ['AWS does not recognise this key: it is wrong, or was created only seconds ago'],
    };
  } catch (error) {
    if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
    return { account: '', warnings: [`The key was not tested: ${error.message}`] };
  }
}

/** @throws StrongroomError `request.invalid` */
function check(root: Omit<AwsRoot, 'account' | 'isOutsideOnly'>): void {
  const { iamEndpoint, stsEndpoint, region, stsRegion, maxRetries, credentialSource } = root;
  const { roleArn, identityTokenAudience } = root;
  for (const [name, address] of Object.entries({
    iam_endpoint: iamEndpoint,
    sts_endpoint: stsEndpoint,
  }))
    if (address !== '' && safeAddress(address) === undefined)
      throw invalidRequest(`${name} must start with https://, or be a loopback address`);
  for (const [name, one] of Object.entries({ region, sts_region: stsRegion }))
    if (one !== '' && endpointOf('sts', one) === undefined)
      throw invalidRequest(`${name} is not an AWS region, such as "eu-west-1"`);
  if ((roleArn === '') !== (identityTokenAudience === ''))
    throw invalidRequest('role_arn and identity_token_audience must be set together');
  if (roleArn !== '' && principalOf(roleArn)?.kind !== 'role')
    throw invalidRequest('role_arn must be an ARN such as "arn:aws:iam::123456789012:role/vault"');
  if (maxRetries > RETRIES_MAX && maxRetries !== RETRIES_BY_DEFAULT)
    throw invalidRequest(`max_retries must be at most ${RETRIES_MAX}`);
  if (credentialSource !== '' && !CREDENTIAL_SOURCES.some((source) => source === credentialSource))
    throw invalidRequest(`credential_source must be one of ${CREDENTIAL_SOURCES.join(', ')}`);
}
