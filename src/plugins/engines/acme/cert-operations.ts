import { invalidRequest } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  type MessageOf,
  type Operation,
  type ReadContext,
  revision,
  type WriteContext,
} from '../../../vault/index.ts';
import {
  claimDestination,
  isSameDestination,
  MOUNT_GONE,
  releaseDestination,
  secretOf,
  serialIn,
} from './destination.ts';
import { certFields, type statusFields } from './fields.ts';
import {
  abandon,
  type Cert,
  certRequest,
  certs,
  isDomain,
  type Renewal,
  renewals,
  requireAccount,
  requireZoneOf,
  writeRenewal,
} from './records.ts';

const KEY_TYPES = ['ecdsa-p256', 'ecdsa-p384', 'rsa-2048', 'rsa-3072', 'rsa-4096'] as const;
const FIRST: Renewal = { edition: 0, nextStepAtMs: 0, renewsAtMs: 0, failures: 0, problem: '' };

export function certOperations(): readonly Operation[] {
  return [
    certs.put({
      summary:
        'Orders a certificate and keeps it renewed. This also needs `create` and `update` on its secret',
      requestFields: changeOf(certFields),
      defaults: { keyType: KEY_TYPES[0] },
      async changed(c, request, before, name) {
        requireAccount(c);
        const known = before && (await settingsOf(c, before));
        if (before !== undefined) releaseDestination(c, before.destination);
        const cert = checked(c, name, changedFields(certFields, request, known));
        // Policies only see the names in a request, so stored ones must not get their key sent elsewhere.
        const isMoved =
          before !== undefined && !isSameDestination(before.destination, cert.destination);
        if (isMoved && request.domains === undefined)
          throw invalidRequest('To change the secret, give domains again');
        const renewal = renewals.read(c, name) ?? FIRST;
        // Tools write the same settings again, which must not use up the CA's limits.
        if (before !== undefined && isSame(before, cert)) return cert;
        abandon(c, renewal.order);
        renewNow(c, name, { ...renewal, order: undefined });
        return cert;
      },
      warnings: (_, { domains }) => redundancyWarnings(domains),
    }),
    ...certs.others({
      get: 'Shows a certificate, and how its renewal is going',
      delete: 'Stops renewing a certificate. It stays valid, and its secret stays',
      describe: async (cert, c, name) => ({
        ...(await settingsOf(c, cert)),
        ...(await statusOf(c, name, cert)),
      }),
      dropped(c, name, { destination }) {
        abandon(c, renewals.read(c, name)?.order);
        renewals.delete(c, name);
        releaseDestination(c, destination);
      },
    }),
    defineOperation({
      name: 'acme.renew',
      summary: 'Orders a new certificate with a new key now, or retries a failed order',
      pathTemplate: `${certs.path}/renew`,
      capability: 'update',
      engine: 'acme',
      request: certRequest,
      response: { revision },
      run: {
        kind: 'write',
        handle(c, { name }) {
          certs.require(c, name);
          renewNow(c, name, renewals.read(c, name) ?? FIRST);
          return {};
        },
      },
    }),
  ];
}

function renewNow(c: WriteContext, name: string, renewal: Renewal): void {
  const renewsAtMs = Math.min(renewal.renewsAtMs || c.nowMs, c.nowMs);
  writeRenewal(c, name, {
    ...renewal,
    renewsAtMs,
    nextStepAtMs: c.nowMs,
    failures: 0,
    problem: '',
  });
}

/** @throws StrongroomError `request.invalid`, `auth.permission-denied` */
function checked(c: WriteContext, name: string, fields: MessageOf<typeof certFields>): Cert {
  const domains = [...new Set(fields.domains)];
  if (domains.length === 0 || !domains.every((one) => isDomain(one.replace(/^\*\./, ''))))
    throw invalidRequest(
      'domains must be DNS names in lower case and ASCII, such as www.example.com or *.example.com',
    );
  for (const domain of domains) requireZoneOf(c, domain);
  const keyType = KEY_TYPES.find((type) => type === (fields.keyType || KEY_TYPES[0]));
  if (keyType === undefined)
    throw invalidRequest(`key_type must be one of ${KEY_TYPES.join(', ')}`);
  return { domains, keyType, destination: claimDestination(c, name, fields.secret) };
}

/** It is only a warning, because other CAs accept such names. */
function redundancyWarnings(domains: readonly string[]): readonly string[] {
  const covered = domains.filter(
    (domain) => !domain.startsWith('*') && domains.includes(domain.replace(/^[^.]+/, '*')),
  );
  if (covered.length === 0) return [];
  return [
    `Let's Encrypt rejects names that a wildcard of the same certificate covers: remove ${covered.join(', ')} from domains`,
  ];
}

function isSame(a: Cert, b: Cert): boolean {
  const [first, second] = [a, b].map(({ domains }) => domains.toSorted().join());
  return (
    first === second && a.keyType === b.keyType && isSameDestination(a.destination, b.destination)
  );
}

async function settingsOf(c: ReadContext, { domains, keyType, destination }: Cert) {
  const secret = await secretOf(c.storage, c.namespace.uuid, destination);
  return { domains, keyType, secret: secret ? `${secret.mount.path}/${secret.path}` : '' };
}

async function statusOf(
  c: ReadContext,
  name: string,
  { destination }: Cert,
): Promise<MessageOf<typeof statusFields>> {
  const renewal = renewals.read(c, name) ?? FIRST;
  const { renewsAtMs, nextStepAtMs, issued: { serialNumber = '', expiresAtMs = 0 } = {} } = renewal;
  const isOrdering = renewal.order !== undefined || serialNumber === '' || renewsAtMs <= c.nowMs;
  const secret = await secretOf(c.storage, c.namespace.uuid, destination);
  let problem = secret === undefined ? MOUNT_GONE : renewal.problem;
  if (secret !== undefined && !isOrdering && serialIn(c.storage, secret, c.nowMs) !== serialNumber)
    problem = 'The secret was deleted, or no longer has the certificate: renew it';
  const state = problem !== '' ? 'failing' : isOrdering ? 'ordering' : 'issued';
  return { state, problem, serialNumber, expiresAtMs, renewsAtMs, nextStepAtMs };
}
