import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  consentFields,
  progressOf,
  shareField,
  withdrawOperation,
} from '../../../vault/consents/index.ts';
import {
  type Consent,
  defineOperation,
  type MessageOf,
  message,
  type Operation,
  pluginError,
  quotedNames,
  type ReadContext,
  revision,
} from '../../../vault/index.ts';
import type { ExportDeps } from './export-deps.ts';
import { identifyScope, pathField, scopeFields, scopeOf } from './export-scope.ts';

const PATH = 'sys/export/consent';

/** The request for the custodians' consent to one export: by one token, of one scope, to one destination. */
export interface ExportConsent extends Consent, MessageOf<typeof destinationFields> {
  readonly namespace: string;
  readonly mount: string;
  /** In hex; "" for a namespace. Another mount can be moved to the same path. */
  readonly mountId: string;
  readonly folder: string;
}

export const consentField = consentFields.id;
export const destinationFields = {
  to: { type: 'string', max: 16, about: '"archive", "vault" or "cluster"' },
  recipient: {
    type: 'string',
    max: 16_384,
    about: 'The age keys of an archive, the address of a vault, or the age key of a cluster',
  },
  newAddress: {
    type: 'string',
    max: 256,
    about: 'For a namespace that moves to a cluster: where its requests are redirected',
  },
} as const;
const response = message('ExportConsent', {
  revision,
  ...consentFields,
  ...scopeFields,
  ...destinationFields,
});
const agreeRequest = {
  id: consentField,
  share: shareField,
  challenge: { type: 'bytes', max: 256, about: 'Instead: the challenge of recovery.begin' },
  proof: { type: 'bytes', max: 256, sensitive: true, about: "The root key's answer to it" },
} as const;

/** The consent to an export. It lasts until it expires or is withdrawn, because an export takes many requests. */
export function consentOperations({ core, controls }: ExportDeps): readonly Operation[] {
  const named = { pathTemplate: `${PATH}/{id}`, request: { id: consentField } } as const;
  return [
    defineOperation({
      name: 'export.askConsent',
      summary: 'Asks the custodians to let keys leave; the same request returns the same id',
      pathTemplate: PATH,
      capability: 'update',
      needsSudo: () => true,
      request: { path: pathField, ...destinationFields },
      response,
      run: {
        kind: 'write',
        async handle(c, request) {
          const { to, recipient, newAddress } = request;
          requireDestination(request);
          const scope = identifyScope(scopeOf(core, c, request.path));
          const path = [scope.namespace, scope.mount, scope.folder].filter(Boolean).join('/');
          const terms = {
            grant: `The requester can export all keys and secrets in ${path === '' ? 'this cluster' : quotedNames(path)} to the ${to} ${quotedNames(recipient)}.`,
            lifetime: 'They can repeat that until the request expires, and keep the copy for ever.',
          };
          const subject = { ...scope, to, recipient, newAddress };
          return shown(await core.consents.ask(c.storage, c, subject, { terms }));
        },
      },
    }),
    defineOperation({
      ...named,
      name: 'export.getConsent',
      summary: 'Shows what the custodians are asked to consent to',
      capability: 'read',
      access: 'anonymous',
      response,
      run: { kind: 'node', at: 'leader', handle: (_, { id }) => shown(core.consents.get(id)) },
    }),
    defineOperation({
      ...named,
      name: 'export.agree',
      summary: "Submits a custodian's key share as their consent to an export",
      capability: 'update',
      access: 'anonymous',
      repeat: 'never',
      request: agreeRequest,
      response,
      run: {
        kind: 'node',
        at: 'leader',
        async handle(c, request) {
          const { id, share } = request;
          const consent = ofExport(core.consents.get(id));
          if (consent.isGranted) return shown(consent);
          if (share !== '') return shown(await core.consents.agree(id, share, c));
          if (controls().isRootProof(request))
            return shown(await core.consents.grantByRootKey(id, c));
          throw new StrongroomError(
            'auth.permission-denied',
            'Cannot consent: the request has neither a share nor a valid proof of the root key',
          );
        },
      },
    }),
    withdrawOperation(core.consents, 'export.withdrawConsent', named.pathTemplate),
  ];
}

/** The consent that the custodians have given to this caller. @throws StrongroomError `export.no-consent` */
export function requireConsent(
  { core }: ExportDeps,
  { storage, caller }: Pick<ReadContext, 'storage' | 'caller'>,
  id: string,
  covers: (consent: ExportConsent) => boolean,
): ExportConsent {
  const consent = ofExport(core.consents.find(storage, id));
  if (consent.isGranted && consent.tokenHash === caller.hash && covers(consent)) return consent;
  throw pluginError(
    'export.no-consent',
    'Cannot export keys: the custodians have not consented to this export by this token',
  );
}

function ofExport(consent: Consent | undefined): ExportConsent {
  if (consent !== undefined && consent.operation === undefined) return consent as ExportConsent;
  throw pluginError(
    'export.no-consent',
    'Cannot find the request for consent: it does not exist, has expired or was withdrawn or used',
  );
}

function requireDestination({ to, recipient, newAddress }: MessageOf<typeof destinationFields>) {
  if (!['archive', 'vault', 'cluster'].includes(to))
    throw invalidRequest('Invalid request: "to" must be "archive", "vault" or "cluster"');
  if (to === 'cluster' && !/^age1[a-z0-9]{58}$/.test(recipient))
    throw invalidRequest('Invalid request: "recipient" must be the age key of the other cluster');
  if (newAddress === '') return;
  const isOrigin = /^https?:\/\/[\w.:[\]-]+$/.test(newAddress) && URL.canParse(newAddress);
  // Clients send their tokens to this address.
  const isSafe = /^(?:https:|http:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$)/.test(
    newAddress,
  );
  if (to !== 'cluster' || !isOrigin || !isSafe)
    throw invalidRequest('Invalid request: "newAddress" must be https://HOST:PORT of a cluster');
}

function shown(found: Consent | undefined) {
  const consent = ofExport(found);
  const { namespace, mount, folder, to, recipient, newAddress } = consent;
  return { ...progressOf(consent), namespace, mount, folder, to, recipient, newAddress };
}
