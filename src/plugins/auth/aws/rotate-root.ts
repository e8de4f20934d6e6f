import { type Clock, hex, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  type AwsCredentials,
  AwsError,
  callQueryService,
  type QueryResponse,
} from '../../../outbound/aws/index.ts';
import {
  asDuty,
  decodePair,
  defineOperation,
  describedAs,
  grantRule,
  type InRestore,
  type Label,
  latestRule,
  MountRecords,
  type MountRef,
  type Operation,
  type RecordKind,
  revision,
} from '../../../vault/index.ts';
import {
  type IssuedKey,
  type KeyRotation,
  KeyRotator,
  type KeyServer,
  type RotatingKey,
  serverRefused,
  serverUnreachable,
  TRY_MS,
  wakeOfKey,
} from '../../account-rotation/index.ts';
import { mountField } from '../names.ts';
import {
  type ClientConfig,
  clientConfig,
  configuredSts,
  kinds,
  reachOf,
  retriesOf,
} from './client-config.ts';
import { iamEndpoint } from './iam.ts';

/** Number of access keys that an IAM user can have. AWS does not raise this quota. */
const KEYS_MAX = 2;
const ONLY = 'key';
const UNKNOWN_KEY = ['InvalidClientTokenId', 'SignatureDoesNotMatch', 'InvalidAccessKeyId'];

/** The progress of a key rotation. The key itself is in the configuration of the auth method. */
interface Progress extends Omit<RotatingKey, 'key'> {
  /** The id of the key that is being replaced. Somebody may have configured another one since. */
  readonly keyId: string;
}

const progress = new MountRecords<Progress>(kinds.key);

/** Replaces the vault's own key in AWS, and completes changes that were interrupted. */
export class OwnKey {
  readonly #rotator: KeyRotator;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#rotator = new KeyRotator(clock);
  }

  operation(): Operation {
    return defineOperation({
      name: 'aws.rotateRoot',
      summary: "Rotates the vault's own AWS access key, so that only the vault knows it",
      pathTemplate: 'auth/{mount}/config/rotate-root',
      capability: 'update',
      auth: 'aws',
      request: { mount: mountField },
      response: {
        revision,
        accessKey: { type: 'string', sensitive: true, about: 'The id of the new key' },
      },
      run: {
        kind: 'procedure',
        handle: async (c) => {
          const { mount } = c;
          const { result: config } = await c.transact((storage) =>
            clientConfig.current({ storage, mount }),
          );
          if (config.accessKey === '')
            throw invalidRequest('There is no key to rotate: set access_key and secret_key first');
          const rotation = this.#rotation(mount, config);
          const changed = await this.#rotator.rotate(asDuty(c, mount), rotation);
          const { result: after } = await c.transact((storage) => rotation.read(storage));
          if (after?.former !== undefined)
            throw new StrongroomError(
              'account.refused',
              'Cannot delete the previous key, so it is still valid. The vault uses the new key, and retries: it needs the permission iam:DeleteAccessKey',
            );
          return { accessKey: changed?.key?.id ?? '' };
        },
      },
    });
  }

  clientInRestore(): InRestore {
    const label: Label = ['AWS configuration', 'config/client'];
    const parts = () => [{ kind: kinds.key, path: [ONLY] }];
    return {
      revocation: grantRule(label, parts),
      mirror: {
        compare(pair) {
          const { source, target } = decodePair<ClientConfig>(pair);
          const isChanged = source?.accessKey && source.accessKey !== target?.accessKey;
          return isChanged
            ? latestRule(['access key', 'config/client'], parts).compare(pair)
            : undefined;
        },
        password: {
          material: (_, value) => [clientConfig.decode(value).secretKey].filter(Boolean),
          describe: () => describedAs(['access key', 'config/client'], []),
          repair: (mount) => `strongroom write ${mount}/config/client access_key=ID secret_key=-`,
          works: (c, _, value) => {
            const config = clientConfig.decode(value);
            const key = { id: config.accessKey, secret: config.secretKey };
            return keyServer(c.mount, config, config, this.#clock).isAccepted(
              key,
              AbortSignal.timeout(TRY_MS),
            );
          },
        },
      },
    };
  }

  records(): RecordKind {
    return {
      number: kinds.key,
      inRestore: { partOf: kinds.client },
      changesOutside: () => true,
      ended: async (c) => {
        const { mount } = c;
        const config = await c.transact((storage) => clientConfig.current({ storage, mount }));
        const isDone = await c.transact((storage) => {
          const at = { storage, mount };
          const isOther = progress.read(at, ONLY)?.keyId !== config.accessKey;
          if (isOther) progress.delete(at, ONLY);
          return isOther;
        });
        if (!isDone) await this.#rotator.rotateWhenDue(c, this.#rotation(mount, config));
      },
    };
  }

  #rotation(mount: MountRef, config: ClientConfig): KeyRotation {
    const server = keyServer(mount, config, config, this.#clock);
    const rotation: KeyRotation = {
      id: `aws login ${hex(mount.uuid)}`,
      what: "the vault's own IAM user",
      keepsFormer: false,
      server: {
        ...server,
        // Deleting the previous key with the new one proves that IAM accepts the new one.
        remove: (id, signal, current) =>
          current === undefined
            ? server.remove(id, signal)
            : keyServer(mount, config, credentialsOf(current), this.#clock).remove(id, signal),
      },
      read(storage) {
        const { accessKey: id, secretKey: secret } = clientConfig.current({ storage, mount });
        if (id === '') return undefined;
        const { keyId, ...stored } = progress.read({ storage, mount }, ONLY) ?? {
          keyId: id,
          createdAtMs: 0,
          dueAtMs: 0,
        };
        return keyId === id
          ? { ...stored, key: { id, secret } }
          : { key: { id, secret }, createdAtMs: 0, dueAtMs: 0 };
      },
      write(storage, { key, ...rest }, wakeAtMs) {
        if (key === undefined) return;
        const before = clientConfig.current({ storage, mount });
        if (before.accessKey !== key.id)
          clientConfig.save(
            { storage, mount },
            {
              ...before,
              accessKey: key.id,
              secretKey: key.secret,
            },
          );
        const at = { storage, mount };
        if (wakeOfKey(rest, rotation) === 0) progress.delete(at, ONLY);
        else progress.write(at, [ONLY], { ...rest, keyId: key.id }, wakeAtMs);
      },
      plan: () => 0,
    };
    return rotation;
  }
}

function credentialsOf({ id, secret }: IssuedKey): AwsCredentials {
  return { accessKey: id, secretKey: secret };
}

/** Manages the access keys of the IAM user that the credentials belong to. */
function keyServer(
  { egress }: MountRef,
  config: ClientConfig,
  credentials: AwsCredentials,
  clock: Clock,
): KeyServer {
  const send = async (
    service: 'iam' | 'sts',
    action: string,
    fields: Readonly<Record<string, string>>,
    signal: AbortSignal,
    own = credentials,
  ): Promise<QueryResponse> => {
    const endpoint = service === 'iam' ? iamEndpoint(config) : configuredSts(config);
    try {
      return await callQueryService(service, action, fields, {
        credentials: own,
        endpoint,
        reach: reachOf(egress, config),
        signal,
        clock,
        retries: retriesOf(config),
        isRepeatable: action !== 'CreateAccessKey',
      });
    } catch (error) {
      if (!(error instanceof AwsError)) throw error;
      const what = `Cannot call ${service}:${action} in AWS`;
      if (!error.isRefusal) throw serverUnreachable(what, error.message);
      const hint = `the vault's key needs the permission ${service}:${action} on its own user`;
      throw serverRefused(what, error.code || String(error.status), hint);
    }
  };
  return {
    keysMax: KEYS_MAX,
    async list(signal) {
      const response = await send('iam', 'ListAccessKeys', {}, signal);
      const result = 'ListAccessKeysResponse/ListAccessKeysResult';
      return response.textsAt(`${result}/AccessKeyMetadata/member/AccessKeyId`);
    },
    async create(signal) {
      const response = await send('iam', 'CreateAccessKey', {}, signal);
      const at = 'CreateAccessKeyResponse/CreateAccessKeyResult/AccessKey';
      const [id, secret] = [
        response.textAt(`${at}/AccessKeyId`),
        response.textAt(`${at}/SecretAccessKey`),
      ];
      if (id === undefined || secret === undefined)
        throw serverUnreachable('Cannot use the response to CreateAccessKey', 'it is not from AWS');
      return { id, secret };
    },
    async isAccepted(key, signal) {
      try {
        await send('sts', 'GetCallerIdentity', {}, signal, credentialsOf(key));
        return true;
      } catch (error) {
        if (UNKNOWN_KEY.includes(codeOf(error))) return false;
        throw error;
      }
    },
    async remove(id, signal) {
      try {
        await send('iam', 'DeleteAccessKey', { AccessKeyId: id }, signal);
      } catch (error) {
        if (!codeOf(error).startsWith('NoSuchEntity')) throw error;
      }
    },
  };
}

/** The code with which AWS refused; "" for other errors. */
function codeOf(error: unknown): string {
  return error instanceof StrongroomError ? String(error.details['code'] ?? '') : '';
}
