import { pngOf } from '../../../formats/png/index.ts';
import { QR_BYTES_MAX, qrCodeOf } from '../../../formats/qr-code/index.ts';
import { invalidRequest, newUuid, type StrongroomError } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import {
  type FactorMethod,
  putSecret,
  readMethod,
  readRules,
  readSecret,
} from '../../identity/factors/factor-records.ts';
import { newFactorSecret } from '../../identity/factors/new-factor-secret.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { pageOfItems } from '../../plugin/messages/page-of-items.ts';
import { type ReadContext, type WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { OperationFace } from '../../plugin/operations/operation.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { type Setting } from '../../plugin/settings/setting.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import * as messages from './factor-messages.ts';

const METHODS = 'identity/mfa/method/totp';
/** The path for second-factor methods of all types, although TOTP is the only type here. */
const ALL_METHODS = 'identity/mfa/method';
const QR_PIXELS = 200;

/** Operations on methods for a second factor, and on people's keys for them. */
export function factorOperations(): readonly Operation[] {
  return [...methodOperations(), ...secretOperations()];
}

const DEFAULTS = {
  algorithm: 'SHA1',
  digits: 6,
  periodMs: 30_000,
  keyBytes: 20,
  skew: 1,
  triesMax: 5,
  qrSize: QR_PIXELS,
} as const;

const setting: Setting = {
  defaults: DEFAULTS,
  referredBy: 'id',
  readBy: 'mfa.getMethod',
  deletedBy: 'mfa.deleteMethod',
  alsoChangedBy: ['mfa.putMethodById'],
  identifiedBy: ['name'],
  transient: ['id'],
  async targetOf(c, request, response) {
    const name = text(request['name']);
    const id =
      text(response?.['id'] ?? request['id']) || (name && (await methodOfName(c, name))?.id);
    return id ? { id } : undefined;
  },
};

function methodOperations(): readonly Operation[] {
  const put = (operation: string, pathTemplate: string, http: OperationFace['http'] = {}) =>
    defineOperation({
      name: operation,
      summary: `Creates or changes a one-time password method${pathTemplate === METHODS ? '' : ', by its id'}`,
      pathTemplate,
      alsoAt: [METHODS, `${METHODS}/{id}`],
      capability: 'update',
      addsData: true,
      setting: pathTemplate === METHODS ? setting : undefined,
      http,
      request: messages.putMethodRequest,
      response: messages.madeMethod,
      run: { kind: 'write', handle: (c, request) => changeMethod(c, request) },
    });
  return [
    put('mfa.putMethod', METHODS),
    put('mfa.putMethodById', `${METHODS}/{id}`, { responseForm: 'nothing' }),
    defineOperation({
      name: 'mfa.getMethod',
      summary: 'Shows the settings of a one-time password method',
      pathTemplate: `${METHODS}/{id}`,
      capability: 'read',
      http: { alsoAt: [`${ALL_METHODS}/{id}`] },
      request: messages.byId,
      response: messages.method,
      run: {
        kind: 'read',
        handle({ storage, namespace }, { id }) {
          const found = readMethod(storage, namespace.uuid, id);
          if (found === undefined) throw notFound();
          const { createdAtMs: _, updatedAtMs: __, ...settings } = found;
          return { qrSize: QR_PIXELS, ...settings };
        },
      },
    }),
    defineOperation({
      name: 'mfa.deleteMethod',
      summary: 'Deletes a one-time password method that no rule uses, with all its keys',
      pathTemplate: `${METHODS}/{id}`,
      capability: 'delete',
      request: messages.byId,
      response: messages.change,
      run: {
        kind: 'write',
        handle({ storage, namespace }, { id }) {
          const naming = readRules(storage, namespace.uuid).find((rule) =>
            rule.methodIds.includes(id),
          );
          // A rule without methods would lock everybody out, or let everybody in.
          if (naming !== undefined) throw invalid(`the rule "${naming.name}" names it`);
          storage.delete(identityArea(namespace.uuid, identityKind.factorMethod), [id]);
          storage.deleteBelow(identityArea(namespace.uuid, identityKind.factorSecret), [id]);
          return {};
        },
      },
    }),
    defineOperation({
      name: 'mfa.listMethods',
      summary: 'Lists the methods for a second factor',
      pathTemplate: METHODS,
      capability: 'list',
      http: { alsoAt: [ALL_METHODS], keyedBy: 'id' },
      request: messages.listMethodsRequest,
      response: messages.listMethodsResponse,
      run: {
        kind: 'read',
        async handle({ storage, namespace }, request) {
          const area = identityArea(namespace.uuid, identityKind.factorMethod);
          const { items, more } = await pageOfItems(storage, area, request, (id) =>
            readMethod(storage, namespace.uuid, id),
          );
          return { methods: items, more };
        },
      },
    }),
  ];
}

async function changeMethod(c: WriteContext, request: MessageOf<typeof messages.putMethodRequest>) {
  const { storage, namespace, nowMs, random } = c;
  const named = request.name === '' ? undefined : await methodOfName(c, request.name);
  const before = request.id === '' ? named : readMethod(storage, namespace.uuid, request.id);
  if (request.id !== '' && before === undefined) throw notFound();
  // A login may select its method by name, so the name has to be unique.
  if (named !== undefined && named.id !== before?.id && before?.name !== request.name)
    throw invalid('a method with this name already exists');
  const { algorithm, digits, periodMs, keyBytes, skew, triesMax } = request;
  const base = before ?? DEFAULTS;
  const method: FactorMethod = {
    id: before?.id ?? newUuid(random),
    name: request.name || (before?.name ?? ''),
    issuer: request.issuer || (before?.issuer ?? ''),
    algorithm: oneOf(algorithm || base.algorithm, ['SHA1', 'SHA256', 'SHA512']),
    digits: oneOf(digits || base.digits, [6, 8]),
    periodMs: periodMs || base.periodMs,
    keyBytes: keyBytes || base.keyBytes,
    skew: skew ?? base.skew,
    triesMax: triesMax || base.triesMax,
    qrSize: request.qrSize ?? before?.qrSize ?? QR_PIXELS,
    createdAtMs: before?.createdAtMs ?? nowMs,
    updatedAtMs: nowMs,
  };
  if (method.issuer === '' || /[:\p{Cc}]/u.test(method.issuer)) throw invalid('issuer must be set');
  if (method.periodMs < 15_000 || method.periodMs > 300_000)
    throw invalid('the period must be from 15 s to 5 min');
  if (method.keyBytes < 20 || method.keyBytes > 64)
    throw invalid('the key size must be from 20 to 64 bytes');
  if (method.skew > 1) throw invalid('skew must be 0 or 1');
  if (method.triesMax > 10) throw invalid('at most 10 attempts are allowed');
  const area = identityArea(namespace.uuid, identityKind.factorMethod);
  storage.put(area, [method.id], encodeRecord(method));
  return { id: method.id };
}

async function methodOfName({ storage, namespace }: ReadContext, name: string) {
  const area = identityArea(namespace.uuid, identityKind.factorMethod);
  for await (const { value } of storage.walk(area, [])) {
    const method = decodeRecord<FactorMethod>(value);
    if (method.name === name) return method;
  }
  return undefined;
}

function oneOf<const Value>(input: unknown, known: readonly Value[]): Value {
  const found = known.find((candidate) => candidate === input);
  if (found === undefined)
    throw invalid(`${JSON.stringify(input)} is not one of ${known.join(', ')}`);
  return found;
}

function secretOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'mfa.generate',
      summary: 'Creates a one-time password key for the caller; shown once',
      pathTemplate: `${METHODS}/generate`,
      capability: 'update',
      addsData: true,
      request: messages.ownSecretRequest,
      response: messages.secretResponse,
      run: {
        kind: 'write',
        handle: (c, { methodId }) => newSecret(c, methodId, callerOf(c).id, 'keeps'),
      },
    }),
    defineOperation({
      name: 'mfa.adminGenerate',
      summary:
        'Creates a one-time password key for an entity, shown once; replaces an existing one',
      pathTemplate: `${METHODS}/admin-generate`,
      capability: 'update',
      addsData: true,
      request: messages.secretRequest,
      response: messages.secretResponse,
      run: {
        kind: 'write',
        handle: (c, { methodId, entityId }) => newSecret(c, methodId, entityId, 'replaces'),
      },
    }),
    defineOperation({
      name: 'mfa.adminDestroy',
      summary: "Deletes somebody's one-time password key",
      pathTemplate: `${METHODS}/admin-destroy`,
      capability: 'update',
      onlyRemoves: true,
      request: messages.secretRequest,
      response: messages.change,
      run: {
        kind: 'write',
        handle({ storage, namespace }, { methodId, entityId }) {
          const area = identityArea(namespace.uuid, identityKind.factorSecret);
          if (methodId === '' || entityId === '')
            throw invalid('method_id and entity_id are required');
          storage.delete(area, [methodId, entityId]);
          return {};
        },
      },
    }),
  ];
}

function newSecret(
  c: WriteContext,
  id: string,
  entityId: string,
  onExisting: 'keeps' | 'replaces',
) {
  const { storage, namespace, random } = c;
  const method = id === '' ? undefined : readMethod(storage, namespace.uuid, id);
  const entity = entityId === '' ? undefined : readEntity(storage, namespace.uuid, entityId);
  if (method === undefined || entity === undefined) throw notFound();
  const at = { method: method.id, entity: entity.id };
  const before = readSecret(storage, namespace.uuid, at.method, at.entity);
  // An existing key is not replaced, because someone with a stolen token could otherwise lock the owner out.
  if (before !== undefined && onExisting === 'keeps') return { url: '' };
  const { secret, url } = newFactorSecret(random, method, entity.name);
  putSecret(storage, namespace.uuid, at, secret);
  const { qrSize = QR_PIXELS } = method;
  const hasPicture = qrSize > 0 && url.length <= QR_BYTES_MAX;
  return hasPicture ? { url, barcode: pngOf(qrCodeOf(url), qrSize) } : { url };
}

/** The caller's entity. @throws StrongroomError `request.invalid` if it has none in this namespace. */
export function callerOf({
  caller,
  namespace,
}: Pick<ReadContext, 'caller' | 'namespace'>): KnownIdentity {
  const { identity, actor, namespace: home } = caller;
  if (actor !== undefined)
    throw invalid('an AI agent cannot do this on behalf of a user: the user must log in');
  if (identity === undefined) throw invalid('this token belongs to no known person, log in first');
  if (home.path !== namespace.path)
    throw invalid(
      `your entity belongs to the namespace "${home.path || 'root'}"; send the request there`,
    );
  return identity;
}

export function notFound(): StrongroomError {
  return pluginError('mfa.not-found', 'Not found in this namespace');
}

export function invalid(why: string): StrongroomError {
  return invalidRequest(`Invalid MFA request: ${why}`);
}
