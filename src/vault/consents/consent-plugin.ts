import { StrongroomError } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Consent, Consents } from './consents.ts';

const PATH = 'sys/consent/{id}';
const idField = { type: 'string', max: 64, about: 'The id of the consent' } as const;
export const shareField = {
  type: 'string',
  max: 256,
  sensitive: true,
  about: 'A key share',
} as const;
/** What every kind of consent shows. `progressOf` has the values. */
export const consentFields = {
  id: idField,
  requester: { type: 'string', sensitive: true, about: 'The display name of the token' },
  accessor: { type: 'string', sensitive: true, about: 'The accessor of the token' },
  expiresAtMs: { type: 'uint64', about: 'When the request and the consent expire' },
  isGranted: { type: 'bool', about: 'Whether the custodians have consented' },
  sharesNeeded: {
    type: 'uint32',
    about: 'Number of required shares; 0: not known before the first one',
  },
  sharesGiven: { type: 'uint32', about: 'Number of shares entered' },
} as const;
const response = message('ConsentState', {
  revision,
  ...consentFields,
  clusterId: { type: 'string', about: 'The cluster' },
  operation: {
    type: 'string',
    about: 'The operation that waits; "export" for one that export.getConsent describes',
  },
  consequence: { type: 'string', about: 'What the custodians allow, in words' },
  grant: { type: 'string', sensitive: true, about: 'Who gets or loses what, in words' },
  lifetime: { type: 'string', sensitive: true, about: 'For how long at most, in words' },
  facts: { type: 'map', sensitive: true, about: 'Everything that the consent is limited to' },
  shareSet: { type: 'string', about: 'The set of shares that counts' },
  given: { type: { list: 'uint32' }, about: 'The numbers of those shares' },
});

/** `consent.*`: custodians need no token, because the id can't be guessed and their share is the proof. */
export function consentPlugin(consents: Consents): Plugin {
  const shown = (consent: Consent | undefined) => {
    if (consent === undefined) throw noConsent();
    const {
      operation = 'export',
      consequence = '',
      facts = {},
      shareSet = '',
      given = [],
    } = consent;
    const { grant = '', lifetime = '' } = consent.terms ?? {};
    const action = { clusterId: consents.clusterId, operation, consequence, facts };
    return { ...progressOf(consent), ...action, grant, lifetime, shareSet, given };
  };
  return {
    kind: 'system',
    type: 'consent',
    about: "The custodians' consent to an action that dual control guards.",
    actions: ['agree', 'takeBack', 'withdraw'],
    operations: [
      defineOperation({
        name: 'consent.list',
        summary: 'Lists the open requests for consent in this namespace',
        pathTemplate: 'sys/consent',
        capability: 'read',
        needsSudo: () => true,
        request: {},
        response: {
          revision,
          requests: { type: { list: { message: response } }, about: 'The requests' },
        },
        run: {
          kind: 'read',
          handle: async ({ storage, namespace }) => ({
            requests: (await consents.list(storage, namespace)).map(shown),
          }),
        },
      }),
      defineOperation({
        name: 'consent.get',
        summary: 'Shows what the custodians are asked to consent to',
        pathTemplate: PATH,
        capability: 'read',
        access: 'anonymous',
        request: { id: idField },
        response,
        run: { kind: 'node', at: 'leader', handle: (_, { id }) => shown(consents.get(id)) },
      }),
      defineOperation({
        name: 'consent.agree',
        summary: "Submits a custodian's key share as their consent",
        pathTemplate: PATH,
        capability: 'update',
        access: 'anonymous',
        repeat: 'never',
        request: { id: idField, share: shareField },
        response,
        run: {
          kind: 'node',
          at: 'leader',
          handle: async (c, { id, share }) => shown(await consents.agree(id, share, c)),
        },
      }),
      defineOperation({
        name: 'consent.takeBack',
        summary: "Ends a consent, or the request for one, with a custodian's key share",
        pathTemplate: `${PATH}/take-back`,
        capability: 'update',
        access: 'anonymous',
        repeat: 'never',
        request: { id: idField, share: shareField },
        response: {
          revision,
          index: { type: 'uint32', about: 'The number of the share that has ended it' },
        },
        run: {
          kind: 'node',
          at: 'leader',
          async handle(c, { id, share }) {
            const index = await consents.takeBack(id, share, c);
            if (index === undefined) throw noConsent();
            return { index };
          },
        },
      }),
      withdrawOperation(consents, 'consent.withdraw', PATH),
    ],
  };
}

export function progressOf(consent: Consent) {
  const { id, requester, accessor, expiresAtMs, isGranted, threshold = 0, given = [] } = consent;
  const shares = { sharesNeeded: threshold, sharesGiven: given.length };
  return { id, requester, accessor, expiresAtMs, isGranted, ...shares };
}

/** Ends a consent of any kind. @param path that of the consent, with `{id}`. */
export function withdrawOperation(consents: Consents, name: string, path: string): Operation {
  return defineOperation({
    name,
    summary: 'Ends a consent, or the request for one; any token that knows its id may',
    pathTemplate: `${path}/withdraw`,
    capability: 'none',
    request: { id: idField },
    response: { revision },
    run: {
      kind: 'write',
      handle({ storage }, { id }) {
        consents.withdraw(storage, id);
        return {};
      },
    },
  });
}

function noConsent(): StrongroomError {
  return new StrongroomError(
    'seal.no-consent',
    'Cannot find the request for consent: it does not exist, has expired, or was used or withdrawn',
  );
}
