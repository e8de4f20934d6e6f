import { DAY_MS, invalidRequest, randomLetters } from '../../../lib/index.ts';
import { isRedirectAddress } from '../../../vault/identity/index.ts';
import {
  type ImportContext,
  type MessageOf,
  type Operation,
  type WriteContext,
} from '../../../vault/index.ts';
import { ClaimsTemplate, plainTemplate } from '../identity-tokens/claims-template.ts';
import { checkAddress, warningsOfIssuer } from '../identity-tokens/discovery-operations.ts';
import { requireKey } from '../identity-tokens/key-operations.ts';
import type { ClusterAddress } from '../identity-tokens/token-operations.ts';
import {
  ALL,
  applications,
  assignments,
  CLIENT_DEFAULTS,
  OPENID,
  providers,
  scopes,
} from './provider-kinds.ts';
import * as messages from './provider-messages.ts';
import { type Application, dropClientId, putClientId } from './provider-records.ts';
import { issuerOf } from './redeem-operation.ts';

/** Operations on providers, scopes, assignments and applications. */
export function settingOperations(address: ClusterAddress): readonly Operation[] {
  return [
    providers.merge({
      summary: 'Creates an OpenID provider, or changes the given settings',
      fields: messages.provider,
      async checked(provider, { c, before, name }) {
        for (const scope of provider.scopesSupported)
          if (scopes.read(c, scope) === undefined)
            throw invalidRequest(`scope "${scope}" does not exist`);
        // Over HTTP, a read shows the provider's whole address as its issuer.
        const isAsRead =
          before &&
          provider.issuer.endsWith(`/${name}`) &&
          provider.issuer === (await issuerOf(c.storage, c.namespace, name, address));
        return { ...provider, issuer: isAsRead ? before.issuer : checkAddress(provider.issuer) };
      },
      warnings: (_, __, ___, { issuer }) => warningsOfIssuer(issuer),
    }),
    ...providers.others({
      describe: async (provider, { storage, namespace }, name) => ({
        ...provider,
        address: await issuerOf(storage, namespace, name, address),
      }),
    }),
    scopes.merge({
      summary: 'Defines the claims of a scope',
      fields: messages.scope,
      checked(scope, { name }) {
        if (name === OPENID) throw invalidRequest('the "openid" scope name is reserved');
        const template = plainTemplate(scope.template);
        if (template !== '') ClaimsTemplate.parse(template);
        return { ...scope, template };
      },
    }),
    ...scopes.others({
      dropped: (c, name) =>
        requireUnused(providers.all(c), name, 'providers', (provider) => provider.scopesSupported),
    }),
    assignments.merge({
      summary: 'Sets who may log in to applications with this assignment',
      fields: messages.assignment,
      checked(assignment, { name }) {
        if (name === ALL) throw invalidRequest(`the assignment "${ALL}" cannot be changed`);
        return assignment;
      },
    }),
    ...assignments.others({
      dropped: (c, name) =>
        requireUnused(
          applications.all(c),
          name,
          'clients',
          (application) => application.assignments,
        ),
    }),
    applications.put({
      summary: 'Registers an application, or changes the given settings',
      requestFields: messages.clientChange,
      changed: changedApplication,
    }),
    ...applications.others({
      dropped: ({ storage, namespace }, _, { clientId }) =>
        dropClientId(storage, namespace.uuid, clientId),
    }),
  ];
}

/** Refuses to delete a record that others refer to, because a new one with the same name would take its place. */
async function requireUnused<Stored>(
  users: AsyncIterable<readonly [string, Stored]>,
  name: string,
  what: string,
  namesIn: (user: Stored) => readonly string[],
): Promise<void> {
  const naming: string[] = [];
  for await (const [user, stored] of users) if (namesIn(stored).includes(name)) naming.push(user);
  if (naming.length > 0)
    throw invalidRequest(
      `unable to delete "${name}" because it is currently referenced by these ${what}: ${naming.join(', ')}`,
    );
}

async function changedApplication(
  c: WriteContext,
  request: MessageOf<typeof messages.clientChange>,
  before: Application | undefined,
  name: string,
): Promise<Application> {
  const { storage, namespace, random } = c;
  const clientType = typeOf(request.clientType || (before ?? CLIENT_DEFAULTS).clientType);
  const keyName = request.key || (before ?? CLIENT_DEFAULTS).key;
  if (before !== undefined && before.clientType !== clientType)
    throw invalidRequest('client_type modification is not allowed');
  if (before !== undefined && before.key !== keyName)
    throw invalidRequest('key modification is not allowed');
  const key = await requireKey(c, keyName);
  const ttlMs = Math.min(DAY_MS, key.verificationTtlMs);
  const application: Application = {
    clientId: before?.clientId ?? randomLetters(random, 32),
    clientSecret: before?.clientSecret ?? newSecret(clientType, c),
    clientType,
    key: keyName,
    redirectUris: request.redirectUris?.items ?? before?.redirectUris ?? [],
    assignments: request.assignments?.items ?? before?.assignments ?? [],
    idTokenTtlMs: request.idTokenTtlMs ?? before?.idTokenTtlMs ?? ttlMs,
    accessTokenTtlMs: request.accessTokenTtlMs ?? before?.accessTokenTtlMs ?? ttlMs,
  };
  await checkApplication(c, application);
  putClientId(storage, namespace.uuid, application.clientId, name);
  return application;
}

/** @throws StrongroomError `request.invalid` */
export async function checkApplication(c: ImportContext, application: Application): Promise<void> {
  const key = await requireKey(c, application.key);
  for (const assignment of application.assignments)
    if (assignments.read(c, assignment) === undefined)
      throw invalidRequest(`assignment "${assignment}" does not exist`);
  const unfit = application.redirectUris.find((uri) => !isRedirectAddress(uri));
  if (unfit !== undefined)
    throw invalidRequest(
      'a redirect_uri must be a URL without "#", such as https://app.example/callback',
    );
  if (application.idTokenTtlMs > key.verificationTtlMs)
    throw invalidRequest(
      "a client's id_token_ttl cannot be greater than the verification_ttl of the key it references",
    );
}

function typeOf(input: string): Application['clientType'] {
  if (input === 'confidential' || input === 'public') return input;
  throw invalidRequest('invalid client_type: it must be "confidential" or "public"');
}

function newSecret(type: Application['clientType'], { random }: WriteContext): string {
  return type === 'public' ? '' : `hvo_secret_${randomLetters(random, 64)}`;
}
