import { invalidRequest, randomLetters } from '../../../lib/index.ts';
import {
  isOutsideOnlyAfter,
  type MessageOf,
  type MessageSpec,
  MountSetting,
  type Operation,
  type ProcedureContext,
  warningsOfPolicy,
} from '../../../vault/index.ts';
import {
  checkPlan,
  type Login,
  nextRotationMs,
  ownLogin,
  passwordsOf,
  planOf,
  unlessOwnWorks,
  wakeOf,
  workingLogin,
} from '../../account-rotation/index.ts';
import { ownKeyFields, planFieldsOf } from '../own-key.ts';
import type { Brokers } from './brokers.ts';
import { userNames } from './names-and-passwords.ts';
import {
  type Broker,
  brokerCredentials,
  brokers,
  CURRENT,
  deletePreviousBroker,
  type KnownBroker,
  kinds,
  knownBroker,
  roots,
} from './records.ts';

const ID_LENGTH = 16;

/** The fields of a broker's connection that callers can read back. */
const connectionFields = {
  connectionUri: {
    type: 'string',
    max: 2048,
    about: 'Address of the management API, such as "https://mq.example:15671"',
    address: 'url',
  },
  tlsCa: { type: 'string', max: 65_536, about: 'CA of the broker in PEM; "": the system\'s CAs' },
  username: { type: 'string', max: 255, about: 'The account of the vault, an administrator' },
  passwordPolicy: { type: 'string', max: 128, about: 'A password policy of this namespace' },
  usernameTemplate: { type: 'string', max: 4096, about: 'Template for names; "": the default' },
  ...ownKeyFields,
  rotationPeriodMs: {
    type: 'uint64',
    about: 'How often the root password is rotated; 0: on request',
  },
} as const satisfies MessageSpec;

const request = {
  ...connectionFields,
  password: {
    type: 'string',
    max: 4096,
    sensitive: true,
    isTyped: true,
    about:
      'Its password; `rotate-root` rotates it, so that only the vault knows it. "": keep the stored one for this account',
  },
  verifyConnection: { type: 'bool', optional: true, about: 'Test it first; default true' },
} as const satisfies MessageSpec;

const connection = new MountSetting<Broker>({
  type: 'rabbitmq',
  path: '{mount}/config/connection',
  kind: kinds.broker,
  what: 'Connection',
  onlyName: CURRENT,
  setting: {
    refersTo: { passwordPolicy: 'policy.putPassword' },
    credentials: brokerCredentials,
    restrictions: ['tlsCa'],
    stored(c) {
      const known = knownBroker(c);
      return known && { ...known.broker, version: '', password: passwordsOf(known.root) };
    },
  },
  readableFields: {
    ...connectionFields,
    verifyConnection: { type: 'bool', about: 'The connection was tested before it was stored' },
    lastRotationAtMs: {
      type: 'uint64',
      httpName: 'last_vault_rotation',
      httpUnset: 'left-out',
      about: 'When the vault last rotated its own password',
    },
  },
  describe({ id, uri, rotation }, c) {
    const root = roots.read(c, id);
    return {
      ...planFieldsOf(rotation),
      connectionUri: uri,
      username: root?.login.username,
      lastRotationAtMs: root?.rotatedAtMs,
    };
  },
});

/** The operations for the connection to the broker. A write replaces all settings. */
export function connectionOperations(known: Brokers): readonly Operation[] {
  return [
    connection.putOutside({
      summary: "Configures the broker, after testing the vault's credentials",
      addsData: true,
      requestFields: request,
      defaults: { verifyConnection: true },
      put: (c, input) => put(known, c, input),
    }),
    connection.show('Shows the configuration of the broker, without the password'),
  ];
}

async function put(connected: Brokers, c: ProcedureContext, input: MessageOf<typeof request>) {
  const { mount } = c;
  const uri = addressIn(input.connectionUri);
  if (input.username === '') throw invalidRequest('missing username');
  // A user name can't contain a colon, because basic authentication uses it to separate name and password (RFC 7617).
  if (input.username.includes(':'))
    throw invalidRequest(
      'username must not contain ":", which HTTP basic authentication does not allow',
    );
  userNames(input.usernameTemplate, c.random, c.nowMs);
  const { result: before } = await c.transact((storage) => knownBroker({ storage, mount }));
  const isSame = before?.broker.uri === uri;
  // The password can be left out for the same broker and user, because only the vault may know the current one.
  const known = isSame && before.root.login.username === input.username ? before.root.login : input;
  const wanted = { username: input.username, password: input.password || known.password };
  if (wanted.password === '') throw invalidRequest('missing password');
  const rotation = { ...planOf(input), isOff: input.disableAutomatedRotation };
  await checkPlan(rotation);
  const broker: Broker = {
    id: isSame ? before.broker.id : randomLetters(c.random, ID_LENGTH),
    version: randomLetters(c.random, ID_LENGTH),
    uri,
    tlsCa: input.tlsCa,
    verifyConnection: input.verifyConnection ?? true,
    usernameTemplate: input.usernameTemplate,
    passwordPolicy: input.passwordPolicy,
    rotation,
    isOutsideOnly: isOutsideOnlyAfter(c, {
      addresses: ['uri'],
      boundTo: ['username'],
      request: { uri },
      before: before && { ...before.broker, username: before.root.login.username },
      after: { uri, username: input.username },
    }),
  };
  const own = isSame ? before.root : undefined;
  const check = (login: Login) => {
    c.admitCredentials({ ...broker, password: login.password });
    return connected.check(mount.egress, broker, login);
  };
  const { login, warnings } = broker.verifyConnection
    ? await workingLogin(check, wanted, own)
    : await unlessOwnWorks(check, wanted, own);
  const dueAtMs = await nextRotationMs(rotation, c.nowMs, c.nowMs);
  const { result: policyWarnings } = await c.transact(async (storage) => {
    const at = { storage, mount };
    const last = knownBroker(at);
    if (last !== undefined && last.broker.id !== broker.id) await retire(at, last);
    brokers.write(at, [CURRENT], broker);
    const stored = roots.read(at, broker.id);
    const root = { ...ownLogin(login, own, stored), dueAtMs };
    roots.write(at, [broker.id], root, wakeOf(root));
    return warningsOfPolicy({ storage, namespace: c.namespace }, broker.passwordPolicy);
  });
  connected.drop(mount, broker);
  return [...warningsOf(broker), ...warnings, ...policyWarnings];
}

/** Keeps the previous broker until its last login has ended. */
async function retire(
  at: Parameters<typeof deletePreviousBroker>[0],
  { broker }: KnownBroker,
): Promise<void> {
  brokers.write(at, [broker.id], broker);
  brokers.delete(at, CURRENT);
  await deletePreviousBroker(at, broker.id);
}

/** Validates the broker's address. @throws StrongroomError without the address, which may contain a password. */
function addressIn(text: string): string {
  if (text.trim() === '') throw invalidRequest('missing connection_uri');
  const url = URL.canParse(text.trim()) ? new URL(text.trim()) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.hostname === '')
    throw invalidRequest(
      'connection_uri must be the URL of the management API, such as "https://mq.example:15671"',
    );
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '')
    throw invalidRequest(
      'connection_uri must contain only the address: set username and password separately',
    );
  return url.href.replace(/\/+$/, '');
}

function warningsOf({ uri }: Broker): readonly string[] {
  const { protocol, hostname } = new URL(uri);
  const isNear = /^(?:localhost|127\..*|\[::1\])$/.test(hostname);
  if (protocol === 'https:' || isNear) return [];
  return ['The password is sent unencrypted: use https'];
}
