import { invalidRequest, type Reach } from '../../../lib/index.ts';
import type { AwsCredentials } from '../../../outbound/aws/index.ts';
import {
  type Egress,
  MountRecords,
  type ReadsMount,
  type UsesMount,
} from '../../../vault/index.ts';
import type { KeyRotator, RotatingKey } from '../../account-rotation/index.ts';
import { mountTokens } from '../../features/index.ts';
import { ownKey } from '../own-key.ts';
import { accessKeys } from './access-keys.ts';
import { AwsAccount, type AwsDeps, type MountTokens } from './aws-account.ts';
import { type AwsRoot, kinds, ONLY, rootOf } from './records.ts';
import { rootFields } from './root-fields.ts';

export const OWN_KEY = 'access_key and secret_key';

export const rootKeys = new MountRecords<RotatingKey>(kinds.rootKey);

/** The AWS settings of a mount, with the vault's own access key. */
export interface KnownRoot {
  readonly root: AwsRoot;
  readonly reach: Reach;
  /** The vault's access key; undefined if it uses the identity of the node. */
  readonly key: AwsCredentials | undefined;
  /** Signs identity tokens of this mount, if the vault uses a role that trusts them. */
  readonly tokens?: MountTokens | undefined;
}

/** @throws StrongroomError `request.invalid` */
export function knownRoot(c: UsesMount): KnownRoot {
  const root = rootOf(c);
  if (root === undefined)
    throw invalidRequest('AWS is not configured: write config/root of this mount first');
  const tokens = root.identity && mountTokens(c, root.identity);
  const key = credentialsOf(rootKeys.read(c, ONLY)?.key);
  const { egress } = c.mount;
  if (key === undefined && tokens === undefined)
    egress.requireIdentity('aws', { instead: OWN_KEY });
  return { root, reach: reachOf(egress, root), key, tokens };
}

export function reachOf(egress: Egress, root: AwsRoot): Reach {
  return egress.reach(root, [root.iamEndpoint, root.stsEndpoint]);
}

export function accountOf(deps: AwsDeps, { root, reach, key, tokens }: KnownRoot): AwsAccount {
  return new AwsAccount({ ...deps, reach }, root, key, tokens);
}

export function credentialsOf(key: RotatingKey['key']): AwsCredentials | undefined {
  return key === undefined ? undefined : { accessKey: key.id, secretKey: key.secret };
}

/** Rotates the vault's own AWS access key, using that same key. */
export function ownUserKey(deps: AwsDeps, rotator: KeyRotator) {
  return ownKey<KnownRoot>({
    engine: 'awscredentials',
    rotator,
    keys: rootKeys,
    known: knownRoot,
    rotated(known) {
      if (known.key === undefined)
        throw invalidRequest('There is no key to rotate: the vault uses the identity of its node');
      const keysOf = (key: KnownRoot['key']) => accessKeys(accountOf(deps, { ...known, key }), '');
      const server = {
        ...keysOf(known.key),
        // Deleting the previous key with the new one proves that IAM accepts the new one.
        remove: (id: string, signal: AbortSignal, current?: RotatingKey['key']) =>
          keysOf(credentialsOf(current) ?? known.key).remove(id, signal),
      };
      return { what: "the vault's own IAM user", server, config: known.root };
    },
    summary: "Rotates the vault's own access key, so that only the vault knows it",
    pathTemplate: '{mount}/config/rotate-root',
    config: { kind: kinds.root, path: 'config/root', fields: 'access_key=ID secret_key=-' },
    response: { accessKey: { ...rootFields.accessKey, about: 'The id of the new key' } },
    answer: (accessKey) => ({ accessKey }),
  });
}

/** Whether two states of a mount manage the same account, by its number or by their key. Undefined if that is unknown. */
export function isSameAccount(one: ReadsMount, other: ReadsMount): boolean | undefined {
  const [first, second] = [one, other].map((c) => rootOf(c));
  if (first === undefined || second === undefined) return false;
  if (first.account && second.account) return first.account === second.account;
  const [key, otherKey] = [one, other].map((c) => rootKeys.read(c, ONLY)?.key?.id);
  return (!!key && key === otherKey) || undefined;
}
