import { invalidRequest, type Random, RecentCache } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { eachAlone, type ReadIn } from '../plugin/records/record-store.ts';
import { NamedRecords } from '../plugin/settings/named-records.ts';
import { withSteeringFields } from '../plugin/settings/setting-fields.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import { generatePassword, type PasswordPolicy, parsePasswordPolicy } from './password-policy.ts';

const policy = {
  type: 'string',
  max: 64 * 1024,
  fromHttp: decoded,
  about:
    'The rules in Vault\'s syntax: length = 20, and rule "charset" { charset = "abc" min-chars = 1 }',
} as const;
const named = message('PasswordPolicyRequest', {
  name: { type: 'string', max: 128, about: 'The password policy' },
});
const change = message('PasswordPolicyChange', { revision });

export const passwordErrors = {
  'policy.password-not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
} as const;

const passwordPolicies = new NamedRecords<{ readonly text: string }, 'namespace'>({
  type: 'policy',
  what: 'Password',
  noun: 'password policy',
  path: 'sys/policies/password/{name}',
  request: named,
  store: eachAlone(
    ({ namespace }) => systemArea(namespace.uuid, systemKind.single),
    ['password-policies'],
  ),
  readableFields: { policy },
  listedAs: 'names',
  answers: { put: change, delete: change },
  notFound: 'policy.password-not-found',
});

/** Operations on the policies for generated passwords. */
export function passwordOperations(): readonly Operation[] {
  return [
    passwordPolicies.put({
      summary: 'Creates or replaces a password policy',
      requestFields: { policy },
      changed({ random }, { policy: text }) {
        // A policy that no password can meet is refused here, and not later when someone needs a password.
        generatePassword(parsePasswordPolicy(text), random);
        return { text };
      },
    }),
    ...passwordPolicies.others({
      get: 'Reads a password policy',
      describe: ({ text }) => ({ policy: text }),
    }),
    defineOperation({
      name: 'policy.generatePassword',
      summary: 'Generates a password that meets a policy',
      pathTemplate: `${passwordPolicies.path}/generate`,
      capability: 'read',
      // The protocol has one message for this and the deletion.
      request: withSteeringFields(named),
      response: {
        revision,
        password: { type: 'string', sensitive: true, about: "The password, which isn't stored" },
      },
      run: {
        kind: 'read',
        handle(c, { name }) {
          const { text } = passwordPolicies.require(c, name);
          return { password: generatePassword(parsePasswordPolicy(text), c.random) };
        },
      },
    }),
  ];
}

/** Some clients send the text in base64. A policy contains braces, so its plain text is never valid base64. */
function decoded(sent: unknown): unknown {
  if (typeof sent !== 'string' || !/^[A-Za-z0-9+/\s]+={0,2}\s*$/.test(sent)) return sent ?? '';
  const text = Buffer.from(sent, 'base64').toString();
  return text.includes('rule') ? text : sent;
}

/** Parsed policies by their text, because engines generate many passwords with the same one. */
const read = new RecentCache<string, PasswordPolicy>({ sizeMax: 64 });

/**
 * Generates a password that meets a policy of the namespace.
 * @param usual the policy that applies if none is named.
 * @throws StrongroomError `request.invalid` if the named policy doesn't exist. It isn't a "not found" error, because
 *   the requested path exists.
 */
export function newPassword(
  c: ReadIn<'namespace'> & { readonly random: Random },
  policyName: string,
  usual: string,
): string {
  const text = policyName === '' ? usual : passwordPolicies.read(c, policyName)?.text;
  if (text === undefined) throw invalidRequest(missing(policyName));
  let known = read.get(text);
  if (known === undefined) {
    known = parsePasswordPolicy(text);
    read.set(text, known);
  }
  return generatePassword(known, c.random);
}

/** Warns if the named policy doesn't exist yet. */
export function warningsOfPolicy(c: ReadIn<'namespace'>, policyName: string): readonly string[] {
  const exists = policyName === '' || passwordPolicies.read(c, policyName) !== undefined;
  return exists ? [] : [missing(policyName)];
}

function missing(policyName: string): string {
  return `password policy ${JSON.stringify(policyName)} does not exist: no password is generated until you write it`;
}
