import { onTestFinished } from 'vitest';
import { strongroomProgram } from '../../harness/brokered-shop.ts';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../../harness/development-node.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** `rights`: the person has only the documented rights, instead of all. */
export const CONDITIONS = ['rights', 'namespace', 'mfa', 'approvals', 'expiry'] as const;
export type Condition = (typeof CONDITIONS)[number];

/** Capabilities by path: `{ 'secret/data/*': 'read update' }`. */
export type Rights = Readonly<Record<string, string>>;

type Json = ReturnType<typeof JSON.parse>;

/** The node and namespace of one run. */
export interface Site {
  readonly node: DevelopmentNode;
  readonly origin: string;
  readonly namespace: string;
  readonly conditions: ReadonlySet<Condition>;
  /** The MFA method that logins at `userpass/` need; "" if none. */
  readonly mfaMethodId: string;
  /** Sends a request such as `GET sys/mounts` to the namespace, by default as root. Rejects with "STATUS …" on an error. */
  readonly api: (line: string, body?: object, token?: string) => Promise<Json>;
}

export interface Account {
  readonly name: string;
  readonly password: string;
  readonly entityId: string;
  /** Returns an unused one-time code; undefined without MFA. */
  readonly code: () => Promise<string | undefined>;
  /** Logs in through the API, and returns the token. */
  readonly token: (password?: string) => Promise<string>;
}

export const APPROVERS = 'approvers';
const WRITES = new Set(['create', 'update', 'patch', 'delete']);

export async function startSite(conditions: ReadonlySet<Condition>): Promise<Site> {
  const node = await startDevelopmentNode([strongroomProgram], temporaryFolder());
  onTestFinished(() => node[Symbol.asyncDispose]());
  const origin = `http://${node.address}`;
  const namespace = conditions.has('namespace') ? 'tenant' : '';
  await apiOf(
    origin,
    '',
  )(namespace === '' ? 'DELETE sys/mounts/secret' : `POST sys/namespaces/${namespace}`);
  const api = apiOf(origin, namespace);
  await api('POST sys/auth/userpass', {
    type: 'userpass',
    config: { listing_visibility: 'unauth' },
  });
  const mfaMethodId = conditions.has('mfa') ? await requireMfa(api) : '';
  return { node, origin, namespace, conditions, mfaMethodId, api };
}

/** Adds the person who makes the journey. */
export function addAccount(site: Site, rights: Rights, lookups: Rights): Promise<Account> {
  const granted = site.conditions.has('rights')
    ? rights
    : { '*': 'create read update patch delete list sudo' };
  if (!site.conditions.has('approvals'))
    return addUser(site, 'robin', policyOf(granted) + policyOf(lookups));
  const free = policyOf({ ...lookups, 'sys/control-group/request': 'update' });
  return addUser(site, 'robin', policyOf(granted, { needsApproval: true }) + free);
}

/** Adds a user of `userpass/` with an entity, and a policy `rights-of-NAME` if there are rules. */
export async function addUser(
  { api, mfaMethodId }: Site,
  name: string,
  policy = '',
): Promise<Account> {
  const password = `the password of ${name}`;
  const policies = policy === '' ? [] : [`rights-of-${name}`];
  for (const policyName of policies) await api(`PUT sys/policies/acl/${policyName}`, { policy });
  await api(`POST auth/userpass/users/${name}`, { password, token_policies: policies });
  const { id: entityId } = (await api('POST identity/entity', { name })).data;
  const { accessor } = (await api('GET sys/auth')).data['userpass/'];
  await api('POST identity/entity-alias', {
    name,
    canonical_id: entityId,
    mount_accessor: accessor,
  });
  // A code works once. A new key for each login saves waiting for the next one.
  const code = async () => {
    if (mfaMethodId === '') return undefined;
    const owner = { method_id: mfaMethodId, entity_id: entityId };
    const { data } = await api('POST identity/mfa/method/totp/admin-generate', owner);
    return codeAt(keyIn(data.url), Date.now());
  };
  const token = async (typed = password) => {
    const { auth } = await api(`POST auth/userpass/login/${name}`, { password: typed }, '');
    if (mfaMethodId === '') return auth.client_token;
    const proof = {
      mfa_request_id: auth.mfa_requirement.mfa_request_id,
      mfa_payload: { [mfaMethodId]: [await code()] },
    };
    return (await api('POST sys/mfa/validate', proof, '')).auth.client_token;
  };
  return { name, password, entityId, code, token };
}

export function policyOf(rights: Rights, { needsApproval = false } = {}): string {
  const rules = Object.entries(rights).map(([path, words]) => {
    const capabilities = words.split(' ');
    const writes = capabilities.filter((capability) => WRITES.has(capability));
    const control = `  control_group = {
    factor "journey" {
      controlled_capabilities = ${JSON.stringify(writes)}
      identity { group_names = ["${APPROVERS}"] approvals = 1 }
    }
  }\n`;
    return `path "${path}" {\n  capabilities = ${JSON.stringify(capabilities)}\n${needsApproval && writes.length > 0 ? control : ''}}\n`;
  });
  return rules.join('');
}

async function requireMfa(api: Site['api']): Promise<string> {
  const { data } = await api('POST identity/mfa/method/totp', { issuer: 'Strongroom' });
  await api('POST identity/mfa/login-enforcement/everybody', {
    mfa_method_ids: [data.method_id],
    auth_method_types: ['userpass'],
  });
  return data.method_id;
}

function apiOf(origin: string, namespace: string): Site['api'] {
  return async (line, body, token = rootToken) => {
    const [method = '', path = ''] = line.split(' ');
    const response = await fetch(`${origin}/v1/${path}`, {
      method,
      headers: { 'x-vault-token': token, 'x-vault-namespace': namespace },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${response.status} for ${line}: ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  };
}
