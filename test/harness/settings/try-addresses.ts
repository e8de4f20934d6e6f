/**
 * A program for a network that has only loopback. It gives each address of a setting that of a listener of its own, and
 * prints a `Tried` for each form. Mocks are at 127.0.0.1, which is allowed. The listeners are at 127.0.0.2 and ::1.
 */
import '../only-here.ts';
import { createSocket } from 'node:dgram';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { isInLoopbackNetwork } from '../../../scripts/loopback-only.ts';
import { deferred, Networks, type Payload } from '../../../src/lib/index.ts';
import { mountAt, requestOf } from '../../../src/vault/index.ts';
import { startVault, type VaultFixture } from '../vault.ts';
import { type AddressCase, addressCases, type Target, type Use } from './address-cases.ts';
import { allKinds, prepareSample, sampleVaultOptions } from './every-setting.ts';
import { startSampleServers } from './sample-servers.ts';

export interface Tried {
  /** The operation, the field and the form's values. */
  readonly name: string;
  /** For each writer, the spellings with which a socket was opened. */
  readonly opened: Readonly<Record<Writer, readonly string[]>>;
  /** The code with which the operator's write of an IP address ends under a profile. */
  readonly underProfile: string;
}

/** `root` writes where everything is allowed, which shows that the case connects at all. */
type Writer = 'root' | 'tenant' | 'operator under a profile';

const FORBIDDEN = '127.0.0.2';
const NAME = 'forbidden.srv.test';
const SPELLINGS = [FORBIDDEN, NAME, '127.2', '2130706434', '[::1]', `[::ffff:${FORBIDDEN}]`];
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
const AT_ONCE = 12;

if (!isInLoopbackNetwork()) throw new Error('This program needs a network of its own');
answerNames();
const servers = await startSampleServers();
const vaultWith = async (allowed: readonly string[]) => {
  const v = await startVault({
    ...sampleVaultOptions(servers),
    allowAddresses: new Networks(allowed),
  });
  v.clock.nowMs = Date.now();
  await v.call('tenant.putProfile', { name: 'narrow', networks: { items: ['127.0.0.1/32'] } });
  return v;
};
const open = await vaultWith(['127.0.0.0/8', '::1']);
const guarded = await vaultWith(['127.0.0.1']);
let count = 0;
const wanted = addressCases.filter(({ operation }) => operation.startsWith(process.argv[2] ?? ''));
const forms = wanted.flatMap((one) => one.forms.map((form) => ({ ...one, form }))).values();
await Promise.all(
  Array.from({ length: AT_ONCE }, async () => {
    for (const form of forms) console.log(JSON.stringify(await tryForm(form)));
  }),
);
// Requests that have reached a listener may still be retried.
process.stdout.write('', () => process.exit(0));

type Form = AddressCase & { readonly form: AddressCase['forms'][number] };

async function tryForm(one: Form): Promise<Tried> {
  const shown = (host: string) =>
    JSON.stringify(one.form({ host, port: 0, socket: 'DIR/SOCKET' }, servers));
  const hosts = shown('a') === shown('b') ? [FORBIDDEN] : SPELLINGS;
  const opened = { root: [], tenant: [], 'operator under a profile': [] } as Record<
    Writer,
    string[]
  >;
  let underProfile = '';
  for (const writer of Object.keys(opened) as Writer[])
    for (const host of hosts) {
      using listener = await listen(host);
      const attempt = writeAndUse(one, writer, listener.target);
      const code = await Promise.race([attempt, listener.reached]);
      if (code === undefined) opened[writer].push(host);
      if (writer === 'operator under a profile' && host === FORBIDDEN) underProfile = code ?? '';
    }
  const value = JSON.stringify(JSON.parse(shown('HOST'))[one.field]);
  return { name: `${one.operation} ${one.field} ${value}`, opened, underProfile };
}

/** @returns the code with which the write has ended. */
async function writeAndUse(one: Form, writer: Writer, target: Target): Promise<string> {
  // The profile has to forbid what the node's own configuration allows.
  const v = writer === 'tenant' ? guarded : open;
  const kind = kindOf(one.operation);
  const id = `case-${++count}`;
  const { engine, pathTemplate } = kind.put;
  // An issuer of signed tokens exists only once in a namespace.
  const isOfRoot = writer === 'root' && one.operation !== 'oauth.putProfile';
  const namespace = isOfRoot ? '' : id;
  const token = isOfRoot ? v.rootToken : await newTenant(v, id, writer);
  const isAuth = pathTemplate.startsWith('auth/');
  const mounting = isAuth ? 'namespace.enableAuth' : 'namespace.mount';
  if (engine !== undefined)
    await v.call<string>(mounting, { path: id, type: engine }, { namespace });
  const own = (request: Payload) =>
    engine === undefined
      ? { ...request, ...('type' in request && { name: id }) }
      : { ...request, mount: id };
  const call = (operation: string, request: Payload = {}, options = {}) =>
    v.codeOf<string>(operation, own(request), { namespace, token, ...options });
  const sample = async (operation: string, values: Payload = {}) => {
    const prepare = (name: string, request: Payload) =>
      v.call<string>(name, own(request), { namespace });
    const sent = {
      ...(await prepareSample(prepare, servers, kindOf(operation), 'sample')),
      ...values,
    };
    return { sent, code: await call(operation, requestOf(kindOf(operation), sent)) };
  };
  const { sent, code } = await sample(one.operation, one.form(target, servers));
  const { storage, namespaces, egress } = v.core;
  const mount = () => {
    using view = storage.view();
    const found = mountAt(view, namespaces.resolve(namespace).uuid, id);
    if (found === undefined) throw new Error('The case has no mount');
    return egress.open(found.mount);
  };
  const read: Use['read'] = (from) => {
    using view = storage.view();
    return from({ storage: view, mount: mount() });
  };
  await one.use?.({ call, sample, read, mount, values: sent }).catch(() => {});
  return code;
}

/** @returns the token of the writer. */
async function newTenant(v: VaultFixture, name: string, writer: Writer): Promise<string> {
  await v.call('namespace.create', { path: name });
  if (writer === 'operator under a profile')
    await v.call('tenant.putAssignment', { name, profile: 'narrow' });
  if (writer !== 'tenant') return v.rootToken;
  await v.call('policy.put', { name: 'all', policy: ALL }, { namespace: name });
  return (await v.call('token.create', { policies: ['all'] }, { namespace: name })).token;
}

function kindOf(operation: string) {
  const kind = allKinds.find(({ put }) => put.name === operation);
  if (kind === undefined) throw new Error(`${operation} writes no setting`);
  return kind;
}

/** Listens for TCP, UDP and on a Unix socket. No port is used twice, so a late retry is not taken for another case. */
async function listen(host: string) {
  const port = 10_000 + ++count;
  const socket = `${process.cwd()}/.s.PGSQL.${port}`;
  const reached = deferred<undefined>();
  const address = host === '[::1]' ? '::1' : FORBIDDEN;
  const accept = (connection: Socket) => {
    reached.resolve(undefined);
    connection.destroy();
  };
  const udp = createSocket(address === FORBIDDEN ? 'udp4' : 'udp6', () =>
    reached.resolve(undefined),
  );
  const all = [
    createServer(accept).listen(port, address),
    createServer(accept).listen(socket),
    udp.bind(port, address),
    // An allowed server that fails, for lists of several.
    createServer((connection) => connection.destroy()).listen(port, '127.0.0.1'),
  ];
  await Promise.all(all.map((one) => once(one, 'listening')));
  return {
    target: { host, port, socket },
    reached: reached.promise,
    [Symbol.dispose]() {
      for (const one of all) one.close();
    },
  };
}

/** Plays the DNS of a tenant, which leads to the listeners. */
function answerNames(): void {
  const { lookup } = dns;
  Object.assign(dns, {
    lookup: (host: string, ...rest: unknown[]) =>
      Reflect.apply(lookup, dns, [host === NAME ? FORBIDDEN : host, ...rest]),
  });
  const resolveSrv = (name: string) =>
    Promise.resolve([
      { name: NAME, port: Number(/port-(\d+)/.exec(name)?.[1]), priority: 0, weight: 0 },
    ]);
  const resolveTxt = () =>
    Promise.reject(Object.assign(new Error('No records'), { code: 'ENODATA' }));
  Object.assign(dns.promises, { resolveSrv, resolveTxt });
}
