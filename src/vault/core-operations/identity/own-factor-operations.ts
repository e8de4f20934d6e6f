import { stepOfCode } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import {
  type FactorMethod,
  type FactorSecret,
  putSecret,
  readMethod,
  readSecret,
} from '../../identity/factors/factor-records.ts';
import { newFactorSecret } from '../../identity/factors/new-factor-secret.ts';
import { submitFactor } from '../../identity/factors/submit-factor.ts';
import { wantedFactors } from '../../identity/factors/waiting-login.ts';
import { readGroup } from '../../identity/groups.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import { identityOf } from '../../identity/known-identity.ts';
import { foldedName } from '../../identity/names.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import type { KnownIdentity } from '../../records/known-identity.ts';
import { decodeRecord, encodeRecord } from '../../records/record-areas.ts';
import { ownName } from '../../tokens/known-name.ts';
import * as messages from './factor-messages.ts';
import { callerOf, invalid, notFound } from './factor-operations.ts';
import { namedBy } from './identity-messages.ts';
import { namesInRules } from './identity-settings.ts';

const OWN = 'identity/mfa/own';
/** How long a new key waits for its first code. */
const OFFERED_MS = 10 * 60_000;

interface OfferedFactor {
  readonly secret: FactorSecret;
  readonly expiresAtMs: number;
}

/**
 * Operations on the caller's own second factor. A new key counts only after its first code, so that a key that never
 * reached the person's phone can't lock them out. Removing a key requires a code, too, so a stolen token isn't enough.
 */
export function ownFactorOperations(): readonly Operation[] {
  return [listOwn(), listOfEntity(), offerOwn(), proveOwn(), removeOwn()];
}

function listOwn(): Operation {
  return defineOperation({
    name: 'mfa.listOwn',
    summary: 'Lists the one-time password methods, and whether the caller has a key for each',
    pathTemplate: OWN,
    capability: 'read',
    request: messages.listOwnRequest,
    response: messages.listOwnResponse,
    run: { kind: 'read', handle: (c) => methodsOf(c, callerOf(c)) },
  });
}

function listOfEntity(): Operation {
  return defineOperation({
    name: 'mfa.listOfEntity',
    summary:
      'Lists the one-time password methods, and whether an entity has and needs a key for each. Policies are checked at `identity/entity/id/{id}`',
    pathTemplate: 'identity/entity/id/{id}/mfa',
    // This is part of the entity, so the rules for reading it apply, by its id and by its name.
    policyPath: ({ id }) => `identity/entity/id/${id}`,
    alsoAt: Object.values(namedBy('identity/entity')),
    knownAs({ id }, { storage, namespace }) {
      const entity = readEntity(storage, namespace.uuid, id);
      return { id: entity?.id, name: entity ? namesInRules(foldedName(entity.name)) : null };
    },
    capability: 'read',
    request: { id: { type: 'string', max: 64, about: 'The id of the entity' } },
    response: messages.listOwnResponse,
    run: {
      kind: 'read',
      handle(c, { id }) {
        const { storage, namespace } = c;
        const entity = readEntity(storage, namespace.uuid, id);
        if (entity === undefined) throw notFound();
        return methodsOf(
          c,
          identityOf(entity, (group) => readGroup(storage, namespace.uuid, group)),
        );
      },
    },
  });
}

async function methodsOf(c: ReadContext, person: KnownIdentity) {
  const { storage, namespace } = c;
  const found: FactorMethod[] = [];
  const area = identityArea(namespace.uuid, identityKind.factorMethod);
  for await (const { value } of storage.walk(area, []))
    found.push(decodeRecord<FactorMethod>(value));
  const held = new Set(
    found
      .filter(({ id }) => readSecret(storage, namespace.uuid, id, person.id) !== undefined)
      .map(({ id }) => id),
  );
  const needed = neededFactors(c, person, held);
  return {
    methods: found.map(({ id, name, issuer }) => {
      return { id, name, issuer, hasKey: held.has(id), isNeeded: needed.has(id) };
    }),
  };
}

/** Returns the methods that the caller can't log in without, because they have no key for an alternative. */
function neededFactors(
  { storage, namespace }: ReadContext,
  me: KnownIdentity,
  held: ReadonlySet<string>,
): ReadonlySet<string> {
  const { aliases = [] } = readEntity(storage, namespace.uuid, me.id) ?? {};
  const wanted = aliases.flatMap(({ mount }) => wantedFactors(storage, namespace.uuid, mount, me));
  return new Set(
    wanted
      .flatMap(({ methods }) =>
        methods.filter(({ id }) => !methods.some((other) => other.id !== id && held.has(other.id))),
      )
      .map(({ id }) => id),
  );
}

function offerOwn(): Operation {
  return defineOperation({
    name: 'mfa.offerOwn',
    summary:
      'Creates a one-time password key for the caller, which takes effect once it is confirmed',
    pathTemplate: `${OWN}/offer`,
    capability: 'update',
    addsData: true,
    request: messages.ownSecretRequest,
    response: messages.offeredSecret,
    run: {
      kind: 'write',
      handle(c, { methodId }) {
        const { storage, namespace, random, nowMs } = c;
        const me = callerOf(c);
        const method = methodId === '' ? undefined : readMethod(storage, namespace.uuid, methodId);
        if (method === undefined) throw notFound();
        if (readSecret(storage, namespace.uuid, methodId, me.id) !== undefined) throw hasKey();
        const { secret, url } = newFactorSecret(random, method, ownName(c.caller));
        const expiresAtMs = nowMs + OFFERED_MS;
        storage.put(
          identityArea(namespace.uuid, identityKind.offeredFactor),
          [methodId, me.id],
          encodeRecord({ secret, expiresAtMs } satisfies OfferedFactor),
          { expiresAtMs },
        );
        return { url, expiresAtMs };
      },
    },
  });
}

function proveOwn(): Operation {
  return defineOperation({
    name: 'mfa.proveOwn',
    summary: "Confirms the caller's new one-time password key with one of its codes",
    pathTemplate: `${OWN}/prove`,
    capability: 'update',
    addsData: true,
    request: messages.ownCodeRequest,
    response: messages.change,
    run: {
      kind: 'write',
      handle(c, { methodId, code }) {
        const { storage, namespace, nowMs } = c;
        const me = callerOf(c);
        const area = identityArea(namespace.uuid, identityKind.offeredFactor);
        const bytes = methodId === '' ? undefined : storage.get(area, [methodId, me.id]);
        const offered = bytes && decodeRecord<OfferedFactor>(bytes);
        if (offered === undefined || offered.expiresAtMs <= nowMs) throw refused('unknown');
        if (readMethod(storage, namespace.uuid, methodId) === undefined) throw notFound();
        if (readSecret(storage, namespace.uuid, methodId, me.id) !== undefined) throw hasKey();
        const { secret } = offered;
        const key = new Uint8Array(Buffer.from(secret.key, 'base64'));
        const lastStep = stepOfCode(key, code, secret.form, { nowMs, skew: 1, lastStep: 0 });
        if (lastStep === undefined) throw refused('wrong');
        storage.delete(area, [methodId, me.id]);
        putSecret(
          storage,
          namespace.uuid,
          { method: methodId, entity: me.id },
          { ...secret, lastStep },
        );
        return {};
      },
    },
  });
}

function removeOwn(): Operation {
  return defineOperation({
    name: 'mfa.removeOwn',
    summary: "Deletes the caller's one-time password key, if they send one of its codes",
    pathTemplate: `${OWN}/remove`,
    capability: 'update',
    onlyRemoves: true,
    request: messages.ownCodeRequest,
    response: messages.change,
    run: {
      kind: 'procedure',
      async handle(c, { methodId: method, code }) {
        const { namespace, nowMs } = c;
        const { id: entity } = callerOf(c);
        // Wrong codes are counted, so the transaction has to commit in any case.
        const { result } = await c.transact((storage) => {
          if (method === '' || readSecret(storage, namespace.uuid, method, entity) === undefined)
            throw notFound();
          const verdict = submitFactor(storage, {
            namespace: namespace.uuid,
            method,
            entity,
            code,
            nowMs,
          });
          if (verdict === 'right')
            storage.delete(identityArea(namespace.uuid, identityKind.factorSecret), [
              method,
              entity,
            ]);
          return verdict;
        });
        if (result !== 'right') throw refused(result);
        return {};
      },
    },
  });
}

function hasKey() {
  return invalid('a key already exists: remove it first');
}

const REFUSALS = {
  unknown: 'no new key is waiting for confirmation, or it has expired: start again',
  wrong: 'the code is incorrect, or was already used',
  paused: 'too many incorrect codes; wait 15 minutes',
} as const;

function refused(why: keyof typeof REFUSALS) {
  const details = { because: why };
  return pluginError('mfa.refused', `Cannot change the second factor: ${REFUSALS[why]}`, {
    details,
  });
}
