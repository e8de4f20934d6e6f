import { inSlices, type Payload, StrongroomError } from '../../lib/index.ts';
import { passwordErrors, passwordOperations } from '../password-policies/password-operations.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { requesterOf } from '../plugin/operations/requester.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { eachAlone } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import {
  DEFAULT_CEILING_POLICY_NAME,
  DEFAULT_POLICY,
  DEFAULT_POLICY_NAME,
  ROOT_POLICY_NAME,
} from '../policy/default-policies.ts';
import { checkPolicyName, isPolicyName } from '../policy/policy-name.ts';
import type { Caller } from '../records/caller.ts';
import type { PolicyRecord } from '../records/policy-record.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import { unstoredPolicy } from './default-policy.ts';
import { name, policy, readOfPolicy } from './policy-fields.ts';
import {
  addVersion,
  checkAndSet,
  currentVersion,
  historyKind,
  storedVersions,
  versionsOf,
} from './policy-history.ts';
import { policyScope } from './policy-scope.ts';
import { forgetUses } from './stored-uses.ts';
import { testOperation } from './test-operation.ts';
import { warningsOf, writePolicy } from './write-policy.ts';

const change = message('PolicyChangeResponse', {
  revision,
  warnings: {
    type: { list: 'string' },
    sensitive: true,
    about: 'Warnings about rules that can never match, such as a path with a "*" in the middle',
  },
  version: { type: 'uint32', about: 'The version that is in force now; 0 after a deletion' },
});

const versionFields = {
  version: { type: 'uint32', about: 'Counts the changes of the policy, from 1' },
  writtenAtMs: { type: 'uint64', about: 'When the version was written; 0: unknown' },
  writtenBy: { type: 'string', about: 'Who wrote it; empty: unknown' },
} as const;

const version = message('PolicyVersion', {
  ...versionFields,
  // Audit records have each text from when it was written.
  policy: { ...policy, unaudited: true },
  deleted: { type: 'bool', about: 'This version is a deletion, so it has no text' },
});

const casRequired = { type: 'bool', about: 'Whether writes must have `cas`' } as const;

const stored = eachAlone<PolicyRecord, 'namespace'>(({ namespace }) =>
  systemArea(namespace.uuid, systemKind.policy),
);

export const policies = new NamedRecords<PolicyRecord, 'namespace'>({
  type: 'policy',
  what: '',
  noun: 'policy',
  path: 'sys/policies/acl/{name}',
  alsoAt: 'sys/policy/{name}',
  isReadAt: 'sys/policy',
  request: message('PolicyRequest', { name }),
  store: { ...stored, get: (c, own) => stored.get(c, own) ?? unstoredPolicy(own) },
  readableFields: { name, policy, ...versionFields, casRequired },
  names: { isName: isPolicyName, check: (input) => checkPolicyName(input, 'name') },
  listedAs: 'names',
  setting: {
    builtIn: [ROOT_POLICY_NAME, DEFAULT_POLICY_NAME, DEFAULT_CEILING_POLICY_NAME],
    defaults: ({ name: own }) => ({
      policy:
        own === DEFAULT_POLICY_NAME ? DEFAULT_POLICY : (unstoredPolicy(String(own))?.text ?? ''),
    }),
  },
  answers: { delete: change },
  // The root policy is listed like any other, although it isn't stored.
  builtIn: { [ROOT_POLICY_NAME]: { text: '', rules: [] } },
});

type NameOf = (caller: Caller) => string;

/**
 * The plug-in `policy.*`.
 * @param all returns the operations that policies can refer to.
 * @param nameOf returns the name of an author for the history.
 */
export function policyPlugin(all: () => readonly Operation[], nameOf: NameOf): Plugin {
  return {
    kind: 'system',
    type: 'policy',
    about: 'Policies, which say what a token may do at which path.',
    forms: {
      put: { title: 'Policy', section: 'Access' },
      putPassword: { title: 'Password policy', section: 'Access' },
    },
    operations: [...policyOperations(all, nameOf), ...passwordOperations()],
    errors: passwordErrors,
    records: { history: historyKind },
  };
}

function policyOperations(all: () => readonly Operation[], nameOf: NameOf): readonly Operation[] {
  return [
    // Unlike `policies.put`, this can pause between reading, encoding and encrypting a large record.
    defineOperation({
      ...policies.putFace({
        summary: 'Creates or replaces a policy',
        // Changing a policy can also take permissions away, so a nearly full disk only limits its growth.
        addsData: false,
      }),
      request: {
        name,
        policy,
        cas: {
          type: 'uint32',
          httpOff: 0,
          optional: true,
          about: "Only write if this is the current version; 0: only if the policy doesn't exist",
        },
        casRequired: {
          ...casRequired,
          optional: true,
          // Over HTTP, `cas` alone means `cas_required = false`. Rules for the values of `cas` accept an empty list.
          inRules: {
            sentAt: 'cas',
            sentValue: (isSet: boolean, { cas }: Payload) =>
              isSet || cas === undefined ? undefined : [],
          },
          about: 'Whether this write and later ones must have `cas`; absent: as before',
        },
      },
      response: change,
      run: {
        kind: 'write',
        async handle(c, request) {
          const own = policies.spelled(request.name);
          // A write has the whole text, and a deletion before it would lift the policy's denials for a moment.
          const ofDamage = await policies.dropDamaged(c, request);
          if (own === ROOT_POLICY_NAME) throw isProtected('written');
          const read = () => policies.read(c, own);
          const wanted = { ...request, name: own, writtenBy: nameOf(c.caller) };
          const written = await inSlices(writePolicy(c, wanted, read), requesterOf(c));
          const scope = await policyScope(all(), c.storage, c.namespace);
          const warnings = await inSlices(warningsOf(written, scope), requesterOf(c));
          return { version: written.version, warnings: [...ofDamage, ...warnings] };
        },
      },
    }),
    testOperation(all),
    history,
    ...policies.others({
      get: 'Returns a policy exactly as it was written',
      delete: 'Deletes a policy; tokens with this policy lose its permissions',
      describe(record, c, own) {
        if (own === ROOT_POLICY_NAME) throw isProtected('read: it allows everything');
        const {
          text: _,
          releases: _marks,
          author: _author,
          ...latest
        } = versionsOf(c, own, record).at(-1) ?? {};
        return {
          name: own,
          policy: record.text,
          ...latest,
          casRequired: record.casRequired === true,
        };
      },
      deleteRefusal: (own) =>
        own === ROOT_POLICY_NAME || own === DEFAULT_POLICY_NAME
          ? isProtected('deleted')
          : undefined,
      checkVersion: (c, own, record, cas) =>
        checkAndSet(currentVersion(versionsOf(c, own, record)), cas, false, 'delete'),
      droppedDamaged(c, own) {
        forgetUses(c.storage, c.namespace.uuid, own);
        addVersion(c, own, storedVersions(c, own), {
          text: unstoredPolicy(own)?.text,
          writtenBy: nameOf(c.caller),
        });
      },
      dropped(c, own, record) {
        forgetUses(c.storage, c.namespace.uuid, own);
        // The built-in text of a policy returns when the stored one is deleted.
        const next = unstoredPolicy(own)?.text;
        if (next !== record.text)
          addVersion(c, own, versionsOf(c, own, record), {
            text: next,
            writtenBy: nameOf(c.caller),
          });
      },
    }),
  ];
}

const history = defineOperation({
  name: 'policy.history',
  summary: 'Returns the latest versions of a policy with their authors, also after its deletion',
  ...readOfPolicy('sys/policies/history/{name}'),
  request: { name },
  response: {
    revision,
    versions: { type: { list: { message: version } }, about: 'The oldest first' },
  },
  run: {
    kind: 'read',
    handle(c, request) {
      const own = policies.spelled(request.name);
      if (own === ROOT_POLICY_NAME) throw isProtected('read: it allows everything');
      const versions = versionsOf(c, own, policies.read(c, own));
      if (versions.length === 0) throw policies.notFound();
      return {
        versions: versions.map(({ text, version: number, writtenAtMs, writtenBy }) => ({
          version: number,
          writtenAtMs,
          writtenBy,
          policy: text ?? '',
          deleted: text === undefined,
        })),
      };
    },
  },
});

export function isProtected(what: string): StrongroomError {
  return new StrongroomError('policy.protected', `This policy is built in and cannot be ${what}`);
}
