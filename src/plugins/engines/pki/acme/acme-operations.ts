import { defineOperation, type MessageOf, type Operation } from '../../../../vault/index.ts';
import { mount } from '../messages.ts';
import { changeAccount, changeKey, newAccount } from './accounts.ts';
import { acmeConfigOperations } from './acme-config.ts';
import { authorization, challenge } from './authorizations.ts';
import { bindingOperations } from './binding-operations.ts';
import { getCertificate, renewalInfo, revoke } from './certificates.ts';
import { directoryFields, filled, inEachDirectory } from './directory-paths.ts';
import { finalize } from './finalize.ts';
import { getOrder, listOrders, newOrder } from './orders.ts';
import { AcmeProblem, problemText } from './problem.ts';
import {
  type AcmeReadRequest,
  type AcmeReply,
  type AcmeRequest,
  answerAnybody,
  handleRead,
  handleRequest,
  type Memory,
  responseOf,
} from './serve.ts';

const response = {
  status: { type: 'uint32', about: 'HTTP status' },
  type: { type: 'string', about: 'Media type of the body' },
  headers: { type: 'map', about: 'Response headers' },
  body: { type: 'string', about: 'JSON, or certificates in PEM' },
} as const;

const part = (about: string) => ({ type: 'string', max: 64, about }) as const;
const named = { id: part('Id of the object'), part: part('Index, if there are several') } as const;
const jws = {
  type: 'bytes',
  max: 64 * 1024,
  about: 'The message with its signature, as flattened JWS (RFC 8555 6.2)',
} as const;

const rawAnswer = ({ status, type, headers, body }: MessageOf<typeof response>) => ({
  status,
  headers,
  ...(body === '' ? {} : { type, body }),
});

type Face = readonly [name: string, below: string, summary: string];

const shared = { engine: 'pki', access: 'anonymous', response: response } as const;

/** ACME (RFC 8555): clients that prove control of a name get a certificate for it, without a token. */
export function acmeOperations(memory: Memory): readonly Operation[] {
  /** Declares an ACME operation that the leader answers, because it may write, or read what was just written. */
  const request = (
    [name, below, summary]: Face,
    run: (request: AcmeRequest) => Promise<AcmeReply>,
  ): Operation =>
    defineOperation({
      ...shared,
      ...inEachDirectory(below, { bodyField: 'jws', bodyType: 'application/jose+json', rawAnswer }),
      name: `pki.${name}`,
      summary,
      capability: 'update',
      onlyRemoves: below === 'revoke-cert',
      // All other requests continue with what these have created.
      limitsGrowth: below === 'new-account' || below === 'new-order',
      makesNew: !below.includes('{'),
      request: { mount, ...directoryFields, ...named, jws },
      run: {
        kind: 'procedure',
        handle: (c, request) =>
          handleRequest(c, request, { below: filled(below, request), memory }, run),
      },
    });
  const readOperation = (
    [name, below, summary]: Face,
    run: (readOperation: AcmeReadRequest) => AcmeReply | Promise<AcmeReply>,
  ): Operation =>
    defineOperation({
      ...shared,
      ...inEachDirectory(below, { bodyField: 'jws', bodyType: 'application/jose+json', rawAnswer }),
      name: `pki.${name}`,
      summary,
      capability: 'update',
      request: { mount, ...directoryFields, ...named, jws },
      run: {
        kind: 'read',
        handle: (c, request) => handleRead(c, request, filled(below, request), run),
      },
    });
  return [
    ...acmeConfigOperations,
    ...bindingOperations,
    ...openOperations,
    postOnly,
    request(['acmeNewAccount', 'new-account', 'Creates an ACME account'], newAccount),
    request(['acmeAccount', 'account/{id}', 'Shows or changes an ACME account'], changeAccount),
    request(['acmeKeyChange', 'key-change', 'Changes the key of an ACME account'], changeKey),
    readOperation(
      ['acmeOrders', 'account/{id}/orders', 'Lists the orders of an ACME account'],
      listOrders,
    ),
    readOperation(
      ['acmeMoreOrders', 'account/{id}/orders/{part}', 'Lists more orders of an ACME account'],
      listOrders,
    ),
    request(['acmeNewOrder', 'new-order', 'Orders a certificate by ACME'], newOrder),
    readOperation(['acmeOrder', 'order/{id}', 'Shows an order'], getOrder),
    request(
      ['acmeFinalize', 'order/{id}/finalize', 'Requests the certificate of an order'],
      finalize,
    ),
    readOperation(
      ['acmeCertificate', 'order/{id}/cert', 'Fetches the certificate'],
      getCertificate,
    ),
    readOperation(
      [
        'acmeOtherChain',
        'order/{id}/cert/{part}',
        'Fetches the certificate with an alternative chain',
      ],
      getCertificate,
    ),
    request(
      ['acmeAuthorization', 'authorization/{id}', 'Shows or deactivates an authorization'],
      authorization,
    ),
    request(
      ['acmeChallenge', 'challenge/{id}/{part}', 'Requests the validation of a challenge'],
      challenge,
    ),
    request(['acmeRevoke', 'revoke-cert', 'Revokes a certificate for its owner'], revoke),
  ];
}

/** Paths that only accept signed messages. */
const POSTED = [
  'new-account',
  'account/{id}',
  'account/{id}/orders',
  'account/{id}/orders/{part}',
  'key-change',
  'new-order',
  'order/{id}',
  'order/{id}/finalize',
  'order/{id}/cert',
  'order/{id}/cert/{part}',
  'authorization/{id}',
  'challenge/{id}/{part}',
  'revoke-cert',
] as const;

const { document: notAllowed } = new AcmeProblem('malformed', 'Send a signed message by POST', {
  status: 405,
});

/** Rejects a GET request to a path that only accepts signed POST messages, as RFC 8555 6.3 requires. */
const postOnly: Operation = defineOperation({
  ...shared,
  ...inEachDirectory(POSTED[0], { rawAnswer }),
  http: {
    rawAnswer,
    alsoAt: POSTED.flatMap((below) => {
      const { pathTemplate, http } = inEachDirectory(below);
      return [...(below === POSTED[0] ? [] : [pathTemplate]), ...http.alsoAt];
    }),
  },
  name: 'pki.acmeRefuseGet',
  summary: 'Refuses GET requests for ACME resources that are read by POST',
  capability: 'read',
  request: { mount, ...directoryFields, ...named },
  run: {
    kind: 'read',
    handle: () =>
      responseOf(
        { status: notAllowed.status, text: problemText(notAllowed), headers: { allow: 'POST' } },
        undefined,
      ),
  },
});

const openOperations: readonly Operation[] = [
  defineOperation({
    ...shared,
    ...inEachDirectory('directory', { rawAnswer }),
    name: 'pki.acmeDirectory',
    summary: 'Returns the ACME directory, which clients read first',
    capability: 'read',
    request: { mount, ...directoryFields },
    run: {
      kind: 'read',
      handle: (c, request) =>
        answerAnybody(c, request, ({ base, config }) => ({
          json: {
            newNonce: `${base}new-nonce`,
            newAccount: `${base}new-account`,
            newOrder: `${base}new-order`,
            revokeCert: `${base}revoke-cert`,
            keyChange: `${base}key-change`,
            renewalInfo: `${base}renewal-info`,
            meta: { externalAccountRequired: config.eabPolicy !== 'not-required' },
          },
        })),
    },
  }),
  defineOperation({
    ...shared,
    ...inEachDirectory('new-nonce', {
      rawAnswer: (reply: MessageOf<typeof response>, { method }) => ({
        ...rawAnswer(reply),
        // A new nonce comes with status 200 for HEAD, and with 204 for GET (RFC 8555 7.2).
        ...(method === 'HEAD' || reply.status !== 200 ? {} : { status: 204 }),
      }),
    }),
    name: 'pki.acmeNewNonce',
    summary: 'Returns a nonce for the next message of an ACME client',
    capability: 'read',
    request: { mount, ...directoryFields },
    run: { kind: 'read', handle: (c, request) => answerAnybody(c, request, () => ({})) },
  }),
  defineOperation({
    ...shared,
    ...inEachDirectory('renewal-info/{name}', { rawAnswer }),
    name: 'pki.acmeRenewalInfo',
    summary: 'Returns when a certificate should be renewed',
    capability: 'read',
    request: {
      mount,
      ...directoryFields,
      name: { type: 'string', max: 256, about: 'The certificate, as RFC 9773 names it' },
    },
    run: {
      kind: 'read',
      handle: (c, request) => answerAnybody(c, request, () => renewalInfo(c, request.name)),
    },
  }),
];
