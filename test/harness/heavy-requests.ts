/** The largest requests that the limits allow, as one tenant sends them over HTTP. */
import { randomBytes } from 'node:crypto';
import { inBatches } from './in-batches.ts';
import type { Send } from './tenant-sender.ts';

/** Creates what a heavy request needs. @returns a function that sends it, and that can be called again. */
type Prepare = (send: Send) => Promise<() => Promise<unknown>>;

export const range = (count: number) => Array.from({ length: count }, (_, at) => at);
const together = (count: number, send: (at: number) => Promise<unknown>) =>
  Promise.all(range(count).map(send));
export const base64 = (bytes: number) => randomBytes(bytes).toString('base64');
const unique = () => randomBytes(4).toString('hex');
export const mount = (send: Send, type: string, path = `${type}-${unique()}`) =>
  send(`POST sys/mounts/${path}`, { type }).then(() => path);

/** Each text is new, so that no cache knows it. */
export function policyOf(count: number, rule: (path: string) => string): { policy: string } {
  const folder = unique();
  const rules = range(count).map((at) => rule(`kv/data/${folder}/${at}`));
  return { policy: rules.join('\n') };
}

export const reading = (path: string) => `path "${path}" { capabilities = ["read", "list"] }`;
const largePolicy = () => policyOf(15_000, reading);
const wildcards = () =>
  policyOf(15_000, (path) => `path "${path}/+/a/*" { capabilities = ["read"] }`);

const writing =
  (policy: () => object): Prepare =>
  async (send) => {
    const name = unique();
    return () => send(`PUT sys/policies/acl/${name}`, policy());
  };

interface Token {
  readonly client_token: string;
  readonly accessor: string;
}

/** Each round has a token with its own policy, which the node has not prepared yet. */
const withNewToken =
  (policy: () => object, use: (send: Send, token: Token) => Promise<unknown>): Prepare =>
  async (send) =>
  async () => {
    const name = unique();
    await send(`PUT sys/policies/acl/${name}`, policy());
    const { auth } = await send('POST auth/token/create', { policies: [name] });
    await use(send, auth);
  };

const firstRequestWith = (policy: () => object) =>
  withNewToken(policy, (send, token) =>
    send('POST sys/capabilities-self', { paths: ['a'] }, { 'x-vault-token': token.client_token }),
  );

/** Each round has new members, because the records of members still name a deleted group, and so would grow. */
const groupOf =
  (count: number, kind: 'entity' | 'group'): Prepare =>
  async (send) =>
  async () => {
    const ids: string[] = [];
    await inBatches(range(count), async () =>
      ids.push((await send(`POST identity/${kind}`, {})).data.id),
    );
    const name = unique();
    await send(`POST identity/group/name/${name}`, { [`member_${kind}_ids`]: ids });
    await send(`GET identity/group/name/${name}`);
    await send(`DELETE identity/group/name/${name}`);
  };

const batchOf =
  (operation: string, type: string, count: number, item: () => object): Prepare =>
  async (send) => {
    const transit = await mount(send, 'transit');
    await send(`POST ${transit}/keys/key`, { type });
    const body = { batch_input: range(count).map(item) };
    return () => send(`POST ${transit}/${operation}/key`, body);
  };

const secretOf =
  (data: () => object): Prepare =>
  async (send) => {
    const kv = await mount(send, 'kv-v2');
    return async () => {
      await send(`POST ${kv}/data/large`, { data: data() });
      await send(`GET ${kv}/data/large`);
    };
  };

const fields = (count: number, value: () => unknown) =>
  Object.fromEntries(range(count).map((at) => [`key${at}`, value()]));

export const heavyRequests = {
  'a policy of 15,000 paths': writing(largePolicy),
  'four such policies at once': async (send) => () =>
    together(4, (at) => send(`PUT sys/policies/acl/large-${at}`, largePolicy())),
  'the first request with such a policy': firstRequestWith(largePolicy),
  'the first request with 16,000 short paths': firstRequestWith(() => ({
    policy:
      range(16_000)
        .map((at) => `path "${at}"{policy="deny"}`)
        .join('') + `#${unique()}`,
  })),
  'the first request with 15,000 wildcards': firstRequestWith(wildcards),
  "the lookup of somebody else's token with such a policy": withNewToken(wildcards, (send, token) =>
    send('POST auth/token/lookup', { token: token.client_token }),
  ),
  'the renewal of such a token': withNewToken(wildcards, (send, token) =>
    send('POST auth/token/renew', { token: token.client_token }),
  ),
  'the revocation of such a token': withNewToken(wildcards, (send, { accessor }) =>
    send('POST auth/token/revoke-accessor', { accessor }),
  ),
  'a list of accessors with such a token': withNewToken(wildcards, (send) =>
    send('LIST auth/token/accessors'),
  ),
  'why, after such a policy was given to the refused token': async (send) => async () => {
    const name = unique();
    const { auth } = await send('POST auth/token/create', { policies: [name] });
    const asToken = { 'x-vault-token': auth.client_token };
    const refusal = await send('GET sys/mounts', undefined, asToken).catch(String);
    await send(`PUT sys/policies/acl/${name}`, wildcards());
    await send(`GET sys/why/${/strongroom why ([\w-]+)/.exec(refusal)?.[1]}`);
  },
  'a policy of 8,000 paths in JSON': writing(() => ({
    policy: JSON.stringify({
      path: fields(8_000, () => ({ capabilities: ['read', 'list'], comment: base64(45) })),
    }),
  })),
  'a policy of 8,000 rules with parameters': firstRequestWith(() =>
    policyOf(
      8_000,
      (path) => `path "${path}" { capabilities = ["update"], allowed_parameters = { a = ["b"] } }`,
    ),
  ),
  'a policy with 5,000 tests': writing(() =>
    policyOf(5_000, (path) => `# test: allow read on ${path}\n${reading(path)}`),
  ),
  'the first request with 10,000 templates': async (send) => {
    const auth = `approle-${unique()}`;
    await send(`POST sys/auth/${auth}`, { type: 'approle' });
    await send(`POST auth/${auth}/role/app`, {
      token_policies: [auth],
      bind_secret_id: false,
      secret_id_bound_cidrs: ['127.0.0.0/8'],
    });
    const { data } = await send(`GET auth/${auth}/role/app/role-id`);
    return async () => {
      await send(
        `PUT sys/policies/acl/${auth}`,
        policyOf(10_000, (path) => reading(`${path}/{{identity.entity.id}}`)),
      );
      const login = await send(`POST auth/${auth}/login`, data);
      await send('GET auth/token/lookup-self', undefined, {
        'x-vault-token': login.auth.client_token,
      });
    };
  },
  'the preview of a policy of 15,000 paths': async (send) => {
    await send('PUT sys/policies/acl/large', largePolicy());
    await send('POST identity/group', { name: 'team', policies: ['large'] });
    return () => send('POST sys/policies/preview/large', largePolicy());
  },
  'who-can, after a policy of 15,000 paths was written': async (send) => async () => {
    await send('PUT sys/policies/acl/large', largePolicy());
    await send('GET sys/who-can?path=kv/data/a');
  },
  'a wrong password for an imported bcrypt hash': async (send) => {
    await send('POST sys/auth/people', { type: 'userpass' });
    return async () => {
      const name = unique();
      await send(`POST auth/people/users/${name}`, { password_hash: `$2a$12$${'a'.repeat(53)}` });
      await send(`POST auth/people/login/${name}`, { password: 'wrong' }).catch(() => undefined);
    };
  },
  '50 lists of 10,000 names at once': async (send) => {
    const kv = await mount(send, 'kv-v2');
    await inBatches(range(10_000), (at) => send(`POST ${kv}/data/app-${at}`, { data: { a: 'b' } }));
    return () => together(50, () => send(`LIST ${kv}/metadata`));
  },
  'a mount beside 950 others': async (send) => {
    const prefix = unique();
    await inBatches(range(950), (at) => mount(send, 'kv-v2', `${prefix}-${at}`));
    return async () => {
      const path = await mount(send, 'kv-v2');
      await send('GET sys/mounts');
      await send('GET sys/internal/ui/mounts');
      await send('PUT sys/policies/acl/small', { policy: reading(`${path}/data/a`) });
      await send(`DELETE sys/mounts/${path}`);
    };
  },
  'a batch of 10,000 encryptions': batchOf('encrypt', 'aes256-gcm96', 10_000, () => ({
    plaintext: base64(64),
  })),
  'a batch of 10,000 HMACs': batchOf('hmac', 'aes256-gcm96', 10_000, () => ({ input: base64(64) })),
  'a batch of 10,000 signatures': batchOf('sign', 'ed25519', 10_000, () => ({ input: base64(64) })),
  'a batch of 300 signatures with P-521': batchOf('sign', 'ecdsa-p521', 300, () => ({
    input: base64(64),
  })),
  'a secret of 1 MB': secretOf(() => ({ value: base64(750_000) })),
  'a secret with 16,000 fields': secretOf(() => fields(16_000, () => base64(33))),
  'a secret with 96,000 numbers': secretOf(() =>
    fields(6, () => range(16_000).map(() => Math.round(Math.random() * 1e6) / 10)),
  ),
  'a group of 1,500 members': groupOf(1_500, 'entity'),
  'a group of 2,000 groups': groupOf(2_000, 'group'),
  'the undelete of a group of 2,000 members, who have joined others since': async (send) => {
    const ids: string[] = [];
    await inBatches(range(2_000), async () =>
      ids.push((await send('POST identity/entity', {})).data.id),
    );
    const item = `identity/group/name/${unique()}`;
    // One log entry cannot rewrite all members.
    const ends = [1_000, 2_000];
    for (const end of ends) await send(`POST ${item}`, { member_entity_ids: ids.slice(0, end) });
    await send(`DELETE ${item}`);
    for (const end of ends)
      await send('POST identity/group', { member_entity_ids: ids.slice(end - 1_000, end) });
    return async () => {
      await send('POST sys/deleted/undelete', { item });
      await send(`DELETE ${item}`);
    };
  },
  'a CRL of 600 certificates': async (send) => {
    const pki = await mount(send, 'pki');
    await send(`POST ${pki}/root/generate/internal`, {
      common_name: 'ca',
      key_type: 'ec',
      ttl: '48h',
    });
    await send(`POST ${pki}/config/crl`, { auto_rebuild: true });
    await send(`POST ${pki}/roles/any`, { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    await inBatches(range(600), async () => {
      const { data } = await send(`POST ${pki}/issue/any`, { common_name: 'a' });
      await send(`POST ${pki}/revoke`, { serial_number: data.serial_number });
    });
    return () => send(`GET ${pki}/crl/rotate`);
  },
} as const satisfies Record<string, Prepare>;
