import {
  type BrokeredService,
  canonicalPath,
  decide,
  parseHostPattern,
  precisionOf,
  requestTarget,
} from '../../../formats/broker-rules/index.ts';
import { hex, invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  eachAlone,
  grantRule,
  type MessageSpec,
  moreField,
  mountAt,
  NamedRecords,
  type Operation,
  type Plugin,
  pageFields,
  pageOf,
  pluginError,
  type ReadContext,
  revision,
  type SecretRef,
  systemKind,
} from '../../../vault/index.ts';
import type { DeliveryListener } from '../../../vault/plugin/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import { checkedService, type StoredService } from './checked-service.ts';
import {
  results,
  secretField,
  serviceFields,
  serviceName,
  usableList,
  useId,
  useRequest,
} from './service-messages.ts';

const TYPE = 'broker';
const USE_ID_BYTES = 12;
/** How long a request may wait for its approval, and then be sent. */
const APPROVAL_MS = 3_600_000;

const services = new NamedRecords<StoredService, 'namespace'>({
  type: TYPE,
  what: 'Service',
  path: 'sys/broker/services/{name}',
  request: { name: { ...serviceName, folded: (name) => name.toLowerCase() } },
  store: eachAlone(({ namespace }) => systemArea(namespace.uuid, systemKind.brokeredService)),
  readableFields: serviceFields,
  setting: { transient: ['template', 'secret'], defaults: { kind: 'http' } },
});

/** `broker.*`: services whose credentials programs use without seeing them. A broker outside the vault inserts them. */
export function brokerPlugin(deliveries: DeliveryListener | undefined): Plugin {
  return {
    kind: 'system',
    type: TYPE,
    about: 'Services that programs use without seeing the credentials.',
    forms: { putService: { title: 'Brokered service', section: 'Integrations' } },
    operations: [
      services.put({
        summary: 'Defines a service whose credential programs can use without seeing it',
        requestFields: {
          ...serviceFields,
          template: {
            type: 'string',
            max: 64,
            about: 'A ready-made description, such as "github"; default: the one with that name',
          },
          secret: { ...secretField, about: `For credentials that name none. ${secretField.about}` },
        },
        changed(c, input, _, name) {
          const service = checkedService(name, input);
          // The caller must be able to read the secrets, or they could have one sent to a server of their own.
          for (const path of secretsOf(service)) {
            const secret = credentialAt(c, path);
            if (secret === undefined) new CallerRights(c).demand(path, 'read');
            else c.secrets.read(secret, 'read');
          }
          return service;
        },
      }),
      ...services.others(),
      listUsable(),
      use(deliveries),
      finish(),
      reportBlocked(),
    ],
    errors: {
      'broker.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'broker.not-allowed': { grpc: 'PERMISSION_DENIED', http: 403, retry: 'never' },
    },
    records: {
      service: {
        number: systemKind.brokeredService,
        inRestore: { revocation: grantRule(['brokered service', 'sys/broker/services/{name}']) },
      },
    },
  };
}

function listUsable(): Operation {
  return defineOperation({
    name: 'broker.listUsable',
    summary: 'Lists the services whose credentials the token may use',
    pathTemplate: 'sys/broker/usable',
    capability: 'none',
    request: pageFields,
    response: { revision, services: usableList, more: moreField },
    run: {
      kind: 'read',
      async handle(c, request) {
        const { after = '', limit } = pageOf(request);
        const rights = new CallerRights(c);
        const found = [];
        for await (const [name, service] of services.all(c)) {
          if (name <= after) continue;
          if (found.length === limit) return { services: found, more: true };
          const paths = credentialPaths(c, service);
          const isReadable = paths.some((path) => rights.mightIfApproved(path, 'read'));
          const isUsable = (path: string) =>
            rights.mightIfApproved(path, 'use') ||
            (rights.mightIfApproved(path, 'use', 'read') && !rights.isLimitedToFields(path));
          if (paths.every(isUsable)) found.push({ name, ...service, readable: isReadable });
        }
        return { services: found, more: false };
      },
    },
  });
}

function use(deliveries: DeliveryListener | undefined): Operation {
  return defineOperation({
    name: 'broker.use',
    summary:
      'Checks whether one request to a service is allowed with its credential, and records it',
    pathTemplate: 'sys/broker/use/{service}',
    // The handler checks the caller's rights for the service's secrets.
    capability: 'none',
    http: { isPosted: true },
    request: useRequest satisfies MessageSpec,
    response: { revision, useId },
    alsoNeeds({ service: name, method, path }, context) {
      const service = services.read(context, name);
      // Only callers who may see the service learn that it doesn't exist.
      if (service === undefined)
        return { access: [{ path: `sys/broker/services/${name}`, anyOf: ['read'] }] };
      const access = credentialPaths(context, service).map((at) => ({
        path: at,
        anyOf: ['use', 'read'] as const,
      }));
      const decision = decide(service.rules, method, path);
      if (decision.effect !== 'approve') return { access };
      const { groups, approvals } = decision.rule;
      const factor = { name: `service ${name}`, groupNames: groups, groupIds: [], approvals };
      return {
        access,
        approval: { capabilities: ['use'], ttlMs: APPROVAL_MS, factors: [factor] },
      };
    },
    run: {
      kind: 'read',
      handle(c, { service: name, method, host, path }) {
        const service = services.require(c, name);
        if (!isAt(service, host, path))
          throw pluginError('broker.not-allowed', `The service ${name} has no such host: ${host}`);
        // Brokers send ambiguous paths to services without rules, and may not know of a new rule yet.
        const isAmbiguous =
          service.kind === 'http' && service.rules.length > 0 && canonicalPath(path) === undefined;
        if (isAmbiguous || decide(service.rules, method, path).effect === 'deny')
          throw pluginError(
            'broker.not-allowed',
            `The rules of the service ${name} don't allow ${method} ${path}`,
          );
        const { storage, caller, namespace, nowMs } = c;
        for (const secret of secretsOf(service)) {
          const at = mountAt(storage, namespace.uuid, secret);
          if (at === undefined || at.path === '') continue;
          c.secrets.recordUnchecked('use', at, 'inspect');
          deliveries?.used(at.path, { caller, namespace, mount: at.mount, nowMs });
        }
        return { useId: hex(c.random.bytes(USE_ID_BYTES)) };
      },
    },
  });
}

function finish(): Operation {
  return defineOperation({
    name: 'broker.finish',
    summary: 'Records the responses of services to brokered requests',
    pathTemplate: 'sys/broker/finished',
    // No capability is needed: this only adds to the audit log, and only the broker knows the ids.
    capability: 'none',
    http: { isPosted: true },
    request: { results },
    response: { revision },
    run: {
      kind: 'read',
      handle(_, { results: all }) {
        if (all.length === 0) throw invalidRequest('There is no result to record');
        return {};
      },
    },
  });
}

function reportBlocked(): Operation {
  return defineOperation({
    name: 'broker.reportBlocked',
    summary: 'Records that a broker has blocked a host without a service',
    pathTemplate: 'sys/broker/blocked',
    // No capability is needed, because this only adds to the audit log.
    capability: 'none',
    http: { isPosted: true },
    request: {
      host: { type: 'string', max: 512, about: 'As the flag --allow-host would name it' },
    },
    response: { revision },
    run: { kind: 'read', handle: () => ({}) },
  });
}

function isAt({ hosts }: Pick<BrokeredService, 'hosts'>, host: string, path: string): boolean {
  return hosts.some((text) => {
    const pattern = parseHostPattern(text);
    const target = requestTarget(`${pattern?.isSecure === true ? 'https' : 'http'}://${host}`);
    if (pattern === undefined || target === undefined) return false;
    return precisionOf(pattern, { ...target, path }) !== undefined;
  });
}

/**
 * The paths of the credentials, as policies name them. They must be those that a broker reads with its own login, or a
 * right for one secret would open another. So "secret/config/app" is a secret in the folder "config".
 */
function credentialPaths(
  c: Pick<ReadContext, 'storage' | 'namespace'>,
  service: Pick<StoredService, 'credentials'>,
): readonly string[] {
  return secretsOf(service).map((secret) => {
    const found = credentialAt(c, secret);
    if (found === undefined) return secret;
    return `${found.mount.path}/${found.mount.type === 'kv' ? 'data/' : ''}${found.path}`;
  });
}

/** Undefined if nothing is mounted there yet. */
function credentialAt(
  { storage, namespace }: Pick<ReadContext, 'storage' | 'namespace'>,
  path: string,
): SecretRef | undefined {
  const found = mountAt(storage, namespace.uuid, path);
  // Policies know the roles of a directory in lower case.
  return found?.mount.type === 'directory' ? { ...found, path: found.path.toLowerCase() } : found;
}

/** The secrets of a service, with their mounts and without fields. */
function secretsOf({ credentials }: Pick<StoredService, 'credentials'>): readonly string[] {
  return [...new Set(credentials.map(({ secret }) => secret.replace(/#[^#]*$/, '')))];
}
