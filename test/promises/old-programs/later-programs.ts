// More programs that follow the last release's manual. Half of the test is that they still compile.
import type {
  CallOptions,
  ClientOptions,
  ErrorCode,
  PassedOn,
  SecretCopiesOptions,
  SecretCopy,
} from '../../../src/client/public.ts';

type Module = typeof import('../../../src/client/public.ts');
type Functions = typeof import('../../../src/client/functions/index.ts');
type Message = Readonly<Record<string, unknown>>;

/** Typed errors, mounts, and wrapped answers. */
export async function secondProgram(
  { connect, hasCode, StrongroomError }: Module,
  options: ClientOptions,
): Promise<Message> {
  await using client = await connect(options);
  const kv = client.kv.in('secret');
  await kv.put('second/db', { a: 1 });
  const code: ErrorCode = 'kv.check-and-set-mismatch';
  const refusal = await kv.put('second/db', { a: 2 }, { cas: 0 }).catch((error: unknown) => error);
  const request = { mount: 'secret', path: 'second/db' };
  const { token } = await client.callWrapped('kv.get', request, { wrapTtlMs: 600_000 });
  const { ttlMs } = await client.call('wrapping.lookup', { token });
  return {
    isTyped: refusal instanceof StrongroomError && hasCode(refusal, code),
    isWrapped: ttlMs > 0,
  };
}

/** Copies that stay fresh, logins for other servers, and reports of deliveries. */
export async function thirdProgram(
  { connect, DeliveryReports }: Module,
  options: ClientOptions,
): Promise<Message> {
  await using client = await connect({ ...options, consumer: 'third' });
  await client.kv.put('third/db', { password: 'one' });
  const settings: SecretCopiesOptions = { mount: 'secret', spreadMs: 0 };
  await using copies = client.copies(settings);
  const first: SecretCopy = await copies.get('third/db');
  const followed: unknown[] = [];
  for await (const { version, data } of copies.follow('third/db')) {
    followed.push(data);
    if (version === 2) break;
    await client.kv.put('third/db', { password: 'two' });
  }
  const call = (operation: string, payload: Message, more?: CallOptions): Promise<Message> =>
    client.call(operation, payload, more);
  await using reports = new DeliveryReports({ call });
  const passed: PassedOn = { path: 'secret/third/db', version: 2, consumer: 'child' };
  reports.note(passed);
  const login = await copies.login('secret/creds/none').then(
    () => 'issued',
    (error: Error & { readonly code?: string }) => error.code,
  );
  return { first: first.data, followed, login };
}

/** The client for serverless functions. */
export async function fourthProgram(
  { connect }: Module,
  { openSecrets }: Functions,
  options: ClientOptions,
): Promise<Message> {
  await using client = await connect(options);
  await client.kv.put('fourth/db', { password: 'one' });
  const { ca, token } = options;
  const addresses = options.addresses.map((address) => `https://${address}`);
  using secrets = openSecrets({ addresses, ca, token, paths: ['secret/data/fourth/db'] });
  return await secrets.get('secret/data/fourth/db');
}

/** A login by AppRole, and a consistency for the whole client. */
export async function fifthProgram({ connect }: Module, options: ClientOptions): Promise<Message> {
  await using admin = await connect(options);
  await admin.kv.put('fifth/db', { password: 'one' });
  const policy = 'path "secret/data/fifth/*" { capabilities = ["read"] }';
  await admin.call('policy.put', { name: 'fifth', policy });
  await admin.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  const role = { mount: 'approle', role: 'fifth' };
  await admin.call('approle.putRole', { ...role, tokenPolicies: { items: ['fifth'] } });
  const { roleId } = await admin.call('approle.getRoleId', role);
  const { secretId } = await admin.call('approle.createSecretId', role);
  const { token: _, ...target } = options;
  await using client = await connect({
    ...target,
    login: { method: 'approle', roleId, secretId },
    consistency: { kind: 'linearizable' },
  });
  return { data: (await client.kv.get('fifth/db')).data };
}
