import { readEntity } from '../../identity/entities.ts';
import {
  type FactorRule,
  putRules,
  readMethod,
  readRules,
} from '../../identity/factors/factor-records.ts';
import { readGroup } from '../../identity/groups.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { allTogether } from '../../plugin/records/record-store.ts';
import { NamedRecords } from '../../plugin/settings/named-records.ts';
import * as messages from './factor-messages.ts';
import { invalid } from './factor-operations.ts';
import { mountOfAccessor } from './mount-of-accessor.ts';

const RULES = 'identity/mfa/login-enforcement';
const RULES_MAX = 256;

const rules = new NamedRecords<FactorRule, 'namespace'>({
  type: 'mfa',
  what: 'Rule',
  path: `${RULES}/{name}`,
  request: messages.byName,
  store: allTogether({
    read: ({ storage, namespace }) =>
      Object.fromEntries(readRules(storage, namespace.uuid).map((rule) => [rule.name, rule])),
    write({ storage, namespace }, all) {
      const sorted = Object.values(all).sort((a, b) => (a.name < b.name ? -1 : 1));
      if (sorted.length > RULES_MAX) throw invalid(`there are ${RULES_MAX} rules already`);
      putRules(storage, namespace.uuid, sorted);
    },
  }),
  readableFields: messages.rule,
  setting: {
    refersTo: {
      methodIds: 'mfa.putMethod',
      accessors: 'namespace.enableAuth',
      groupIds: 'identity.putGroupByName',
      entityIds: 'identity.putEntityByName',
    },
  },
  answers: { put: messages.change, delete: messages.change },
});

/** Operations on the rules for who needs a second factor to log in. */
export function factorRuleOperations(): readonly Operation[] {
  return [
    rules.put({
      summary: 'Sets which logins need a second factor',
      requestFields: messages.ruleFields,
      async changed(c, request, _, name) {
        await checkRule(c, request);
        const { methodIds, accessors, types, groupIds, entityIds } = request;
        return { name, methodIds, accessors, types, groupIds, entityIds };
      },
    }),
    rules.get({ get: 'Shows a rule that requires a second factor' }),
    rules.delete({ delete: 'Deletes a rule that requires a second factor' }),
    defineOperation({
      name: 'mfa.listRules',
      summary: 'Lists the rules that require a second factor',
      pathTemplate: RULES,
      capability: 'list',
      http: { keyedBy: 'name' },
      request: messages.listRulesRequest,
      response: messages.listRulesResponse,
      run: {
        kind: 'read',
        handle: ({ storage, namespace }) => ({ rules: readRules(storage, namespace.uuid) }),
      },
    }),
  ];
}

/**
 * Validates a rule that requires a second factor.
 * @throws StrongroomError `request.invalid` for a rule that would apply to nobody, or lock everybody out.
 */
async function checkRule(
  { storage, namespace }: WriteContext,
  { methodIds, accessors, types, groupIds, entityIds }: MessageOf<typeof messages.ruleFields>,
): Promise<void> {
  if (methodIds.length === 0) throw invalid('mfa_method_ids is required');
  if ([accessors, types, groupIds, entityIds].every((list) => list.length === 0))
    throw invalid('it applies to nobody: name auth methods, groups or entities');
  const missing = methodIds.find((id) => readMethod(storage, namespace.uuid, id) === undefined);
  if (missing !== undefined) throw invalid(`there is no method ${JSON.stringify(missing)}`);
  const foreign =
    entityIds.find((id) => readEntity(storage, namespace.uuid, id) === undefined) ??
    groupIds.find((id) => readGroup(storage, namespace.uuid, id) === undefined);
  if (foreign !== undefined)
    throw invalid(`there is no entity or group ${JSON.stringify(foreign)}`);
  for (const accessor of accessors) await mountOfAccessor(storage, namespace, accessor);
}
