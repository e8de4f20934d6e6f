import type { Barrier, Uuid } from '../../../barrier/index.ts';
import {
  hasCode,
  invalidRequest,
  isPayload,
  jsonObjectIn,
  type Payload,
  StrongroomError,
} from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { spendableRule } from '../../plugin/records/restore-rules.ts';
import { encodeRecord, systemKind } from '../../records/record-areas.ts';
import { cappedTtlMs } from '../../records/tenant-profile.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { namespaceOfToken } from '../../tokens/token-name.ts';
import {
  accessorOfWrapped,
  readWrapped,
  type WrappedResponse,
  wrappedArea,
} from '../../tokens/wrapped-response.ts';
import type { ApprovalDeps } from '../approvals/approval-deps.ts';
import { findOpen, notValid, openApproved } from '../approvals/open-approved.ts';
import { openedArea, previousResponse, storeForRetry } from './retries.ts';
import { WrappingKey } from './wrapping-key.ts';

const BODY_BYTES_MAX = 2 * 1024 * 1024;
/** The longest wrapping time: a hundred years. */
const TTL_MS_MAX = 100 * 365 * 86_400_000;

export interface WrappingDeps {
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly newToken: (namespace: Uuid) => string;
  readonly barrier: () => Barrier;
}

const token = {
  type: 'string',
  sensitive: true,
  max: 256,
  about: 'The token that unwraps the response once',
} as const;
const ttlMs = { type: 'uint64', about: 'How long it can be unwrapped' } as const;
const path = {
  type: 'string',
  sensitive: true,
  max: 4096,
  about: 'The path of the wrapped request',
} as const;
const body = {
  type: 'string',
  sensitive: true,
  hasValues: true,
  max: BODY_BYTES_MAX,
  about: 'The response, as text',
} as const;
const form = {
  type: 'string',
  sensitive: true,
  about: 'For approved requests: the format that the client wants',
} as const;
const ran = {
  operation: { type: 'string', about: 'For approved requests: the operation, such as "kv.get"' },
  request: {
    type: 'string',
    sensitive: true,
    about: "For approved requests: the request message in protobuf's JSON",
  },
} as const;
const lookupResponse = message('WrappingToldResponse', {
  revision,
  token: { ...token, about: 'The token that unwraps the response once; empty for a lookup' },
  ttlMs,
  createdAtMs: { type: 'uint64', about: 'When it was wrapped' },
  path,
  accessor: {
    type: 'string',
    sensitive: true,
    about:
      'The accessor, with which you can look up and revoke the token, but not unwrap the response',
  },
});

/**
 * `wrapping.*`: stores a response in the vault, and returns a token that opens it once. Only the first person to open
 * it sees the contents, and a second attempt is audited.
 */
export function wrappingPlugin(deps: WrappingDeps, approvals: ApprovalDeps): Plugin {
  return {
    kind: 'system',
    type: 'wrapping',
    about: 'Wrapped responses, which can be unwrapped once.',
    actions: ['wrap', 'lookup', 'unwrap', 'rewrap'],
    operations: [
      wrap(deps),
      lookup(deps, approvals),
      unwrap(deps, approvals),
      rewrap(deps),
      publicKey(deps),
    ],
    records: {
      wrapped: {
        number: systemKind.wrapped,
        inRestore: { revocation: spendableRule(['wrapped response', 'sys/wrapping/lookup']) },
        ended: ({ namespace, transact }, at) =>
          transact((storage) => storage.delete(wrappedArea(namespace), at)),
      },
      openedAnswer: {
        number: systemKind.openedAnswer,
        inRestore: { partOf: systemKind.wrapped },
        ended: ({ namespace, transact }, at) =>
          transact((storage) => storage.delete(openedArea(namespace), at)),
      },
    },
  };
}

function storeWrapped(
  storage: StorageTransaction,
  namespace: Uuid,
  newToken: WrappingDeps['newToken'],
  wrapped: WrappedResponse,
) {
  const token = newToken(namespace);
  const accessor = accessorOfWrapped(token);
  const { path, createdAtMs, ttlMs } = wrapped;
  storage.put(wrappedArea(namespace), [accessor], encodeRecord(wrapped), {
    expiresAtMs: createdAtMs + ttlMs,
  });
  return { token, accessor, path, createdAtMs, ttlMs };
}

function wrap({ newToken }: WrappingDeps): Operation {
  return defineOperation({
    name: 'wrapping.wrap',
    summary: 'Wraps data, and returns a token that unwraps it once',
    pathTemplate: 'sys/wrapping/wrap',
    capability: 'update',
    addsData: true,
    request: {
      body: { ...body, isSpread: true, inRules: { scope: 'unlisted', members: ownData } },
      ttlMs: { ...ttlMs, inRules: { scope: 'unlisted' } },
      path: { ...path, inRules: { scope: 'none' } },
    },
    response: lookupResponse,
    run: {
      kind: 'write',
      handle({ storage, namespace, nowMs }, request) {
        if (request.ttlMs < 1 || request.ttlMs > TTL_MS_MAX)
          throw invalidRequest('The wrap TTL must be from 1 ms to 100 years (876000h)');
        const life = { createdAtMs: nowMs, ttlMs: cappedTtlMs(namespace, request.ttlMs) };
        return storeWrapped(storage, namespace.uuid, newToken, { ...request, ...life });
      },
    },
  });
}

const ENVELOPE = /^(?:request_id|lease_id|lease_duration|renewable|data|warnings|mount_type)$/;

/** The fields that a client wraps itself. Those of a wrapped response are no parameters. */
function ownData(request: Payload): Payload {
  if (request['path'] !== 'sys/wrapping/wrap') return {};
  const wrapped = jsonObjectIn(String(request['body'])) ?? { body: request['body'] };
  if (!isPayload(wrapped['data'])) return wrapped;
  // Over gRPC, the client writes the envelope too, and can put fields beside `data`.
  const fields = new Map(Object.entries(wrapped['data']));
  for (const [name, value] of Object.entries(wrapped)) {
    if (ENVELOPE.test(name) || (value === null && ['auth', 'wrap_info'].includes(name))) continue;
    fields.set(name, fields.has(name) ? [fields.get(name), value].flat() : value);
  }
  return Object.fromEntries(fields);
}

interface Opened {
  readonly body: string;
  readonly form?: string;
  readonly operation?: string;
  readonly request?: string;
}

/** Finds the response for a token. @throws StrongroomError the same error, whatever the reason. */
function open(storage: StorageView, request: string, nowMs: number) {
  const namespace = namespaceOfToken(request);
  const accessor = accessorOfWrapped(request);
  const wrapped = namespace && readIfKeyed(storage, namespace, accessor, nowMs);
  if (namespace === undefined || wrapped === undefined) throw notValid();
  return { namespace, at: [accessor], wrapped };
}

/** Reads a wrapped response; undefined if its namespace was deleted. */
function readIfKeyed(storage: StorageView, namespace: Uuid, accessor: string, nowMs: number) {
  try {
    return readWrapped(storage, namespace, accessor, nowMs);
  } catch (error) {
    if (hasCode(error, 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}

/** Runs `work` as a single transaction, so that only one of two clients can open the same response. */
async function transact<T>(
  { runner }: WrappingDeps,
  { signal }: CallContext,
  work: (storage: StorageTransaction) => T,
): Promise<T & { readonly revision: number }> {
  const outcome = await runner.run(work, { signal });
  if (outcome.kind === 'done') return { ...outcome.result, revision: outcome.revision };
  throw new StrongroomError('node.internal', 'A transaction without an id was taken for a retry');
}

const anonymous = { capability: 'update', access: 'anonymous' } as const;

function lookup(deps: WrappingDeps, approvals: ApprovalDeps): Operation {
  return defineOperation({
    name: 'wrapping.lookup',
    summary: 'Shows the properties of a wrapping token, without unwrapping the response',
    pathTemplate: 'sys/wrapping/lookup',
    ...anonymous,
    request: { token },
    response: lookupResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle(c, requested) {
        const request = findOpen(approvals, requested.token, c.nowMs)?.approval;
        if (request !== undefined) {
          const { atMs } = request.asked;
          return { path: request.path, ttlMs: request.endsAtMs - atMs, createdAtMs: atMs };
        }
        return transact(deps, c, (storage) => {
          const {
            path: at,
            ttlMs: ttl,
            createdAtMs,
          } = open(storage, requested.token, c.nowMs).wrapped;
          return { path: at, ttlMs: ttl, createdAtMs };
        });
      },
    },
  });
}

function unwrap(deps: WrappingDeps, approvals: ApprovalDeps): Operation {
  return defineOperation({
    name: 'wrapping.unwrap',
    summary: 'Unwraps a wrapped response; this works once',
    pathTemplate: 'sys/wrapping/unwrap',
    ...anonymous,
    request: { token },
    response: { revision, body, form, ...ran },
    run: {
      kind: 'node',
      at: 'leader',
      async handle(c, requested) {
        const request = findOpen(approvals, requested.token, c.nowMs);
        if (request !== undefined) {
          const response = await openApproved(approvals, c, request);
          await transact(deps, c, (storage) => {
            storeForRetry(storage, c, requested.token, response);
            return {};
          });
          return response;
        }
        return await transact(deps, c, (storage) => {
          const again = previousResponse<Opened>(storage, c, requested.token);
          if (again !== undefined) return again;
          const { namespace, at, wrapped } = open(storage, requested.token, c.nowMs);
          storage.delete(wrappedArea(namespace), at);
          const response: Opened = { body: wrapped.body };
          storeForRetry(storage, c, requested.token, response);
          return response;
        });
      },
    },
  });
}

function publicKey({ barrier }: WrappingDeps): Operation {
  return defineOperation({
    name: 'wrapping.publicKey',
    summary: 'Returns the public key for wrapping tokens in the form of a JWT',
    pathTemplate: 'sys/wrapping/pubkey',
    capability: 'read',
    access: 'anonymous',
    request: {},
    response: {
      jwtX: { type: 'string', about: 'The x coordinate of the public key, as a decimal number' },
      jwtY: { type: 'string', about: 'The y coordinate of the public key, as a decimal number' },
      jwtCurve: { type: 'string', about: '"p521"' },
    },
    run: {
      kind: 'node',
      at: 'here',
      handle() {
        const { x, y } = WrappingKey.of(barrier());
        return { jwtX: x.toString(), jwtY: y.toString(), jwtCurve: 'p521' };
      },
    },
  });
}

function rewrap(deps: WrappingDeps): Operation {
  return defineOperation({
    name: 'wrapping.rewrap',
    summary: 'Replaces the token of a wrapped response and restarts its TTL',
    pathTemplate: 'sys/wrapping/rewrap',
    ...anonymous,
    request: { token },
    response: lookupResponse,
    run: {
      kind: 'node',
      at: 'leader',
      handle: (c, request) =>
        transact(deps, c, (storage) => {
          const again = previousResponse<ReturnType<typeof storeWrapped>>(
            storage,
            c,
            request.token,
          );
          if (again !== undefined) return again;
          const { namespace, at, wrapped } = open(storage, request.token, c.nowMs);
          storage.delete(wrappedArea(namespace), at);
          const renewed = { ...wrapped, createdAtMs: c.nowMs };
          const created = storeWrapped(storage, namespace, deps.newToken, renewed);
          storeForRetry(storage, c, request.token, created);
          return created;
        }),
    },
  });
}
