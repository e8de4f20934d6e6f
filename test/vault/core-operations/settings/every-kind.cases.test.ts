/** What must hold for every kind of setting (docs/design/settings.md). A new kind only needs a sample. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Payload, SeededRandom } from '../../../../src/lib/index.ts';
import { allOperations } from '../../../../src/server/plugins.ts';
import { type Operation, requestOf, type SettingKind } from '../../../../src/vault/index.ts';
import { absent, checkMessage } from '../../../../src/vault/plugin/messages/message.ts';
import { defaultsOf } from '../../../../src/vault/plugin/settings/setting-kinds.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { cases, triesAll } from '../../../harness/all-cases.ts';
import {
  allKinds,
  createEverySetting,
  mountEveryType,
  pathFields,
  prepareSample,
  type SampleSetting,
  sampleVaultOptions,
  targetOf,
} from '../../../harness/settings/every-setting.ts';
import {
  CREDENTIAL,
  canStartRealServers,
  type SampleServers,
  startSampleServers,
} from '../../../harness/settings/sample-servers.ts';
import { NEEDS_REAL_SERVERS, samplesOf } from '../../../harness/settings/samples.ts';
import { plainType, variationsOf } from '../../../harness/settings/variations.ts';
import { startVault } from '../../../harness/vault.ts';
import {
  CREDENTIAL_NOT_STORED,
  DELETED_LATER,
  MORE_VARIATIONS,
  NEVER_SHOWN,
  NOT_ROLLED_BACK,
  ONLY_CREDENTIALS,
  OTHER_WRITES,
  PERMANENT,
  STILL_NEW,
  WITHOUT_VARIATIONS,
  WRITTEN_AT_FOUNDING,
} from './kind-exceptions.ts';
import { type Author, pick, TriedSetting, valuesAt } from './tried-setting.ts';
import { expectWrittenBack, writeOverHttp } from './write-back.ts';

const SEED = Number(process.env['STRONGROOM_PROPERTY_SEED']) || 42;
const SECRETS = RegExp(`${CREDENTIAL}|PRIVATE KEY`);
const MISMATCH = /^\w+\.check-and-set-mismatch/;

const tally = { tried: 0, accepted: 0 };
/** The results of the first writes with `cas=0`, for settings without a name. */
const asNew = new Map<string, string>();
let servers: SampleServers;
let http: HttpVault;
let author: Author;
let samples: ReadonlyMap<string, SampleSetting>;

const hasRealServers = triesAll && canStartRealServers;
beforeAll(async () => {
  servers = await startSampleServers({ hasRealServers });
  const options = sampleVaultOptions(servers);
  http = await startHttpVault(options.plugins, undefined, options);
  const { call } = http.vault;
  const policy =
    'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';
  await call('policy.put', { name: 'admin', policy });
  await call('token.putRole', { role: 'authors', allowedEntityAliases: { items: ['ada'] } });
  author = await call('token.create', { role: 'authors', entityAlias: 'ada', policies: ['admin'] });
  samples = await createEverySetting(async (operation, request) => {
    const kind = allKinds.find(({ put }) => put.name === operation);
    if (kind && isSingle(kind) && !kind.declared.isOfKeys && !asNew.has(operation))
      asNew.set(operation, await http.vault.codeOf(operation, { ...request, cas: 0 }));
    return asNew.get(operation) === 'ok' ? {} : await call(operation, request);
  }, servers);
  await call('pki.generateKey', {
    mount: 'pki',
    exported: 'internal',
    keyName: 'spare',
    keyType: 'ec',
  });
  await call('ssh.importIssuer', { mount: 'ssh', issuerName: 'spare', keyType: 'ed25519' });
  await call('ssh.putRole', { mount: 'ssh', role: 'spare', keyType: 'otp', defaultUser: 'any' });
});
afterAll(async () => {
  await http[Symbol.asyncDispose]();
  await servers[Symbol.asyncDispose]();
});

it('every kind of setting has a sample', () => {
  expect(Object.keys(samplesOf('sample', servers)).sort()).toEqual(
    allKinds.map(({ put }) => put.name).sort(),
  );
});

it('no other deletion takes a cas, which nothing would check', () => {
  const checked = allKinds.map((kind) => kind.delete?.name);
  const taking = [...allOperations().values()].filter(
    ({ capability, request }) => capability === 'delete' && 'cas' in request,
  );
  expect(taking.map(({ name }) => name).filter((name) => !checked.includes(name))).toEqual([]);
});

it('a setting that was never written is absent or has its declared defaults', async () => {
  await using vault = await startVault(sampleVaultOptions(servers));
  await mountEveryType(vault.call);
  for (const { kind, target } of [...samples.values()].filter(({ kind }) => isSingle(kind))) {
    const values = await valuesAt(vault, { kind, target });
    expect(values, `of ${kind.put.name}`).toEqual(values && withDefaults(kind, target, values));
  }
});

it('a setting without a name takes cas=0 at first, even if its read shows defaults', () => {
  expect(asNew.get('ldap.configure')).toBe('ok');
  const refused = [...asNew].filter(([, code]) => code !== 'ok');
  expect(refused.map(([name]) => name)).toEqual(WRITTEN_AT_FOUNDING);
});

/** Unlike `runIf`, it doesn't count a test as skipped for the kinds that it does not concern. */
const onlyIf = (applies: unknown) => (applies ? [true] : []);

const tried = allKinds.filter(
  ({ put }) => hasRealServers || !NEEDS_REAL_SERVERS.includes(put.name),
);

describe.each(tried.map((kind) => [kind.put.name, kind] as const))('%s', (name, kind) => {
  const variations = [
    ...variationsOf(kind, new SeededRandom(SEED)),
    ...(MORE_VARIATIONS[name] ?? []),
  ].filter((change) => !PERMANENT[name]?.some((field) => field in change));
  let setting: TriedSetting;
  let first: Payload;

  beforeAll(async () => {
    const sample = (isSingle(kind) && samples.get(name)) || (await createSecond(kind));
    setting = new TriedSetting(http.vault, author, sample);
    first = (await setting.state()).values ?? {};
  });

  it('shows every field except its credentials', () => {
    const hidden = [...(kind.declared.credentials?.fields ?? []), ...(NEVER_SHOWN[name] ?? [])];
    const isShown = (field: string) => field in first || field in kind.get.response;
    expect(
      Object.keys(kind.fields).filter((field) => !isShown(field) && !hidden.includes(field)),
    ).toEqual([]);
    expect(pick(first, (field) => hidden.includes(field))).toEqual({});
  });

  it('has its declared defaults after the first write', () => {
    expect(first).toEqual(withDefaults(kind, setting.sent, first));
  });

  it('can be written back as it is read', () => expectWrittenBack(http, setting, 'the sample'));

  it.each(
    onlyIf(
      kind.declared.credentials && kind.declared.stored && !CREDENTIAL_NOT_STORED.includes(name),
    ),
  )('still has its credentials, so that sending them again changes nothing', async () => {
    const request = setting.request({ ...setting.sent, ...(await setting.state()).values });
    expect(await setting.send(name, request)).toMatchObject({
      refusal: undefined,
      isChanged: false,
    });
  });

  it('is written only at the version in cas', async () => {
    const { values, cas: version } = await setting.state();
    const write = async (cas: number) =>
      (await setting.send(setting.update.name, { ...setting.request(values), cas })).refusal ??
      'ok';
    expect(await write(0)).toMatch(STILL_NEW.includes(name) ? 'ok' : MISMATCH);
    expect(await write(version + 1)).toMatch(MISMATCH);
    const { text } = await writeOverHttp(http, setting, { cas: version + 1 });
    expect(text).toContain('check-and-set');
    expect(
      await http.vault.codeOf(setting.update.name, { ...setting.request(values), cas: version }),
    ).toBe('ok');
  });

  it('records each change, and can roll it back', async () => {
    // A list or map in the wrong form would look like an ordinary refusal.
    for (const change of variations.filter((one) => typeof Object.values(one)[0] === 'object'))
      expect(() => checkMessage(kind.put.request, requestOf(kind, change))).not.toThrow();
    let changes = 0;
    for (const change of variations) {
      if (changes === cases(1, Number.POSITIVE_INFINITY)) break;
      if (await tryChange(setting, change)) changes++;
      tally.tried++;
    }
    tally.accepted += changes;
    expect.soft(changes > 0, 'a variation is accepted').toBe(!WITHOUT_VARIATIONS.includes(name));
    const { values } = await setting.state();
    const unset = kind.declared.omitsUnset ? {} : withDefaults(kind, setting.sent, values ?? {});
    const { refusal, after } = await setting.send(
      setting.update.name,
      setting.request({ ...unset, ...first }, values),
    );
    expect(refusal ?? after.values, 'the defaults return').toEqual(first);
  });

  const others = kind.writes.filter(
    (one) => one !== kind.put && one !== kind.delete && one.name !== kind.declared.updatedBy,
  );
  for (const operation of others.filter((one) => !ONLY_CREDENTIALS.includes(one.name)))
    it(`records a change by ${operation.name}`, async () => {
      const { version, values } = await setting.state();
      expect(await changeBy(setting, operation, variations)).toBe(true);
      if (operation.capability !== 'delete') return;
      expect(await setting.rollBack(version)).toEqual(values);
    });

  it('returns no credential', async () => {
    const { call } = http.vault;
    const { list, get } = kind;
    const { path, target } = setting;
    const { version } = await setting.state();
    const responses = [
      await call(get.name, target),
      list &&
        (await call(
          list.name,
          pick(target, (field) => pathFields(list).includes(field)),
        )),
      await call('config.history', { path }),
      await call('config.planRollback', { path, version }),
      await http.ask(`GET /v1/${path}`),
    ];
    expect(JSON.stringify(responses)).not.toMatch(SECRETS);
  });

  const remove = kind.delete?.name;
  // With real servers, static roles depend on the directory, so it cannot be deleted.
  if (remove === undefined || (triesAll && name === 'directory.configure')) return;

  it('is not deleted at another version than that in cas', async () => {
    const { cas: version } = await setting.state();
    const deleteAt = async (cas: number) =>
      (await setting.send(remove, { ...setting.target, cas })).refusal;
    for (const cas of STILL_NEW.includes(name) ? [version + 1] : [version + 1, 0])
      expect(await deleteAt(cas)).toMatch(MISMATCH);
    const { text } = await http.ask(`DELETE /v1/${setting.path}?cas=${version + 1}`);
    expect(text).toMatch(/Cannot delete .*check-and-set/);
    expect((await setting.state()).cas).toBe(version);
  });

  it.each(onlyIf(/\.put(?:Role|Group|GroupByName)$/.test(name)))(
    'has the same values after an undelete',
    async () => {
      const { before, isChanged } = await setting.send(remove, setting.target);
      expect(isChanged).toBe(true);
      const { refusal, after } = await setting.send('deleted.undelete', { item: setting.path });
      expect(refusal ?? after.values).toEqual(before.values);
    },
  );

  it('is deleted alone, and a rollback brings it back unless it had a secret or that would do harm', async () => {
    const neighbours = await valuesBeside(setting);
    const { cas } = await setting.state();
    const { refusal, before, after } = await setting.send(remove, { ...setting.target, cas });
    expect(refusal).toBeUndefined();
    try {
      // As in Vault, some reads show defaults for a setting that doesn't exist.
      const left = DELETED_LATER.includes(name) ? undefined : after.values;
      expect(left).toEqual(left && withDefaults(kind, setting.target, left));
      expect(isSingle(kind) || after.version === 0).toBe(true);
      expect(await valuesBeside(setting)).toEqual(neighbours);
      // A history that has dropped its first version cannot rule a credential out.
      const { versions } = await http.vault.call('config.history', { path: setting.path });
      const hasCredential = kind.declared.credentials?.fields.some(
        (field) => field in setting.sent || versions[0]?.version !== 1,
      );
      const restored = await setting.rollBack(before.version);
      const reason = NOT_ROLLED_BACK[name] ?? (hasCredential ? 'does not hold' : undefined);
      const why = expect.stringContaining(reason ?? '');
      expect(restored).toEqual(kind.declared.isOfKeys || reason ? why : before.values);
    } finally {
      // Other kinds need the mount's connection.
      if (isSingle(kind)) await http.vault.call(name, requestOf(kind, setting.sent));
    }
  });
});

it('at least every third variation has changed its setting', () => {
  expect(tally.accepted).toBeGreaterThanOrEqual(tally.tried / 3);
});

it('logins and rotations add no version', async () => {
  const { call } = http.vault;
  const name = 'sample';
  const role = { mount: 'approle', role: name };
  const histories = () =>
    Promise.all(
      [...samples.values()].map((one) => new TriedSetting(http.vault, author, one).state()),
    );
  const before = await histories();
  const { roleId } = await call('approle.getRoleId', role);
  const { secretId } = await call('approle.createSecretId', role);
  await call('approle.login', { mount: 'approle', roleId, secretId });
  await call('userpass.login', { mount: 'userpass', user: name, password: CREDENTIAL });
  const paths = [
    'transit/keys/sample/rotate',
    'identity/oidc/key/sample/rotate',
    'kv/rotate/sample',
    'rabbitmq/rotate-root',
    'awscredentials/config/rotate-root',
  ];
  if (hasRealServers)
    paths.push(
      'database/rotate-root/sample',
      'database/rotate-role/static-sample',
      'directory/rotate-role/sample',
    );
  for (const path of paths)
    expect.soft((await http.ask(`POST /v1/${path}`, {})).json?.errors, path).toBeUndefined();
  expect(await histories()).toEqual(before);
});

function isSingle({ put, get }: SettingKind): boolean {
  return [put, get].flatMap(pathFields).every((field) => field === 'mount');
}

/** Creates a setting beside the sample, on which others may depend. */
async function createSecond(kind: SettingKind): Promise<SampleSetting> {
  const { call } = http.vault;
  const sent = await prepareSample(call, servers, kind, 'sam');
  const request = { ...requestOf(kind, sent), ...(!kind.declared.isOfKeys && { cas: 0 }) };
  const response = await call(kind.put.name, request);
  // An issuer's history is stored under its id, because its name may change.
  const named = 'issuerRef' in sent ? { ...sent, issuerRef: response['issuerId'] } : sent;
  return { kind, sent: named, target: targetOf(kind, named, response) };
}

/** The values, with the declared default for each that was not sent. */
function withDefaults(kind: SettingKind, sent: Payload, values: Payload): Payload {
  const defaults = defaultsOf(kind, sent, values);
  const unsent = Object.entries(kind.fields)
    .filter(([name]) => name in values && !(name in sent))
    .map(([name, field]) => [name, defaults[name] ?? absent({ type: plainType(field) })]);
  return { ...values, ...Object.fromEntries(unsent) };
}

/** The values of all other samples; with few cases, only of those in the same plug-in. */
async function valuesBeside({ kind, path }: TriedSetting): Promise<Payload> {
  const plugin = ({ put }: SettingKind) => put.name.split('.')[0];
  const found: Record<string, unknown> = {};
  for (const [name, one] of samples)
    if (
      one.kind.get.policyPath(one.target) !== path &&
      (triesAll || plugin(one.kind) === plugin(kind))
    )
      found[name] = await valuesAt(http.vault, one);
  return found;
}

/** Makes a change, rolls it back, and makes it again, so that changes combine. @returns whether it was one. */
async function tryChange(setting: TriedSetting, change: Payload): Promise<boolean> {
  const label = JSON.stringify(change);
  const values = await valuesAt(http.vault, setting);
  const request = setting.request({ ...values, ...change }, values);
  const { isChanged, before, after } = await setting.send(setting.update.name, request, label);
  if (!isChanged) return false;
  expect.soft(await setting.rollBack(before.version), `rollback of ${label}`).toEqual(values);
  expect.soft(await setting.rollBack(after.version), `rollback to ${label}`).toEqual(after.values);
  await expectWrittenBack(http, setting, label);
  return true;
}

/** @returns whether one of the changes was accepted through this operation. */
async function changeBy(
  setting: TriedSetting,
  operation: Operation,
  variations: readonly Payload[],
): Promise<boolean> {
  const { kind, target } = setting;
  const { id } = 'id' in operation.request ? await http.vault.call(kind.get.name, target) : target;
  const special = OTHER_WRITES[`${kind.put.name} ${operation.name}`];
  for (const change of special ? [special] : variations) {
    const fields = { ...target, id, ...(special ?? requestOf(kind, change)) };
    const request = pick(fields, (field) => field in operation.request);
    if ((await setting.send(operation.name, request)).isChanged) return true;
  }
  return false;
}
