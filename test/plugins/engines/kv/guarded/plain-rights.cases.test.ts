// No operation lets a caller learn or change more than their plain requests could, and audit search finds each secret
// that it has touched. Every request of a case starts from the same secrets.
import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Payload } from '../../../../../src/lib/index.ts';
import { kv1Engine } from '../../../../../src/plugins/engines/index.ts';
import type { FieldSpec, MessageSpec, OperationFace } from '../../../../../src/vault/index.ts';
import { cases } from '../../../../harness/all-cases.ts';
import { restoreItem, restoreKvSecrets } from '../../../../harness/restore-item.ts';
import { startVault, type TellingRecord, type VaultFixture } from '../../../../harness/vault.ts';
import { temporaryFolder } from '../../../audit-sinks/chain-fixture.ts';
import { auditTrail } from './audit-trail.ts';
import { outcomeOf, PLAIN, PlainCaller, WRAPPED } from './plain-caller.ts';
import { LINK, marksIn, RandomCase, textOf } from './random-case.ts';
import { reset, type Stored, storedSecrets } from './stored-secrets.ts';

const CASES = cases(20, 200);
/** More cases are tried while an outcome has not occurred, so that no seed fails by bad luck. */
const EXTRA_CASES_MAX = 100;
/** A case takes a few seconds on a slow and busy machine. */
const timeout = (CASES + EXTRA_CASES_MAX) * 10_000;
/** The named cases in which the right to the operation's own path is enough for a change. */
const GRANTED_CHANGES = ['kv.import', 'kv.runRotation'];
/** It needs a rotation that only some consumers have got, which no case has. */
const NEVER_SUCCEEDS = ['kv.takeBackRotation'];
/** Sensitive fields with these names say which secrets a message is about. */
const LOCATION = /^(paths?|from|to|below|secret|secretName)$/;

/** They read a backup from the time before each secret's last version. */
const RESTORES = ['restore.kvBegin', 'restore.begin'];

interface Trial {
  readonly backup: Uint8Array;
  readonly random: RandomCase;
  readonly caller: PlainCaller;
  readonly stored: Stored;
  /** The marks that plain requests don't show. */
  readonly hidden: ReadonlySet<string>;
  readonly records: TellingRecord[];
  /** The requests that audit search must find, by its `only` and path. */
  readonly traces: { readonly id: string; readonly only: string; readonly whole: string }[];
}

let v: VaultFixture;
let operations: readonly OperationFace[];
let requests = 0;
/** What has happened at least once, such as "kv.copy changed". */
const seen = new Set<string>();
const folder = temporaryFolder();

beforeAll(async () => {
  v = await startVault({ plugins: [kv1Engine()] });
  await v.call('namespace.mount', { path: 'one', type: 'kv1' });
  await v.call('namespace.mount', { path: 'two', type: 'kv' });
  operations = [...v.vault.operations.values()].filter(
    ({ name, request, response }) =>
      !PLAIN.test(name) &&
      !['restore.step', 'restore.kvStep'].includes(name) &&
      (isOfKv(name) || namesSecrets(request) || namesSecrets(response)),
  );
});
afterAll(() => v[Symbol.asyncDispose]());

test('no operation exceeds the plain requests of its caller, or touches a secret without a trace', {
  timeout,
}, async () => {
  for (const [at, seed] of fc.sample(fc.noBias(fc.nat()), CASES + EXTRA_CASES_MAX).entries()) {
    if (at >= CASES && notSeen().length === 0) break;
    const random = new RandomCase(seed);
    const faults = await faultsOf(random, folder.path(`${at}.log`));
    expect(faults, `case ${at + 1}, seed ${seed}:\n${random.policy}\n`).toEqual([]);
  }
  // If a new operation never succeeds, teach `RandomCase.request` its fields.
  expect(notSeen()).toEqual([]);
});

/** What must still happen for the test to mean something. */
function notSeen(): readonly string[] {
  const ofKv = operations.map(({ name }) => name).filter(isOfKv);
  const writers = ['kv.move', 'kv.copy', 'kv.rollback', 'kv.promote', 'kv1.move', 'kv1.copy'];
  const readers = ['kv.diff', 'search.find', 'search.findFields', 'inventory.list', 'leak.list'];
  const wanted = [
    ...ofKv.filter((name) => !NEVER_SUCCEEDS.includes(name)).map((name) => `${name} ok`),
    ...writers.flatMap((name) => [`${name} changed`, `${name} auth.permission-denied`]),
    ...readers.map((name) => `${name} showed`),
    ...['name', 'field', 'value', 'tag'].map((kind) => `hidden ${kind}`),
    ...RESTORES.flatMap((name) => [`${name} changed`, `${name} showed`]),
    'kv.rollback kv.hidden-fields',
  ];
  return wanted.filter((one) => !seen.has(one));
}

async function faultsOf(random: RandomCase, auditFile: string): Promise<readonly string[]> {
  const { secrets, policy } = random;
  const paths = secrets.map(({ whole }) => whole);
  const caller = new PlainCaller(v, await v.tokenWith(policy), policy.includes('wrapping'));
  const earlier = secrets.map((one) => ({
    ...one,
    versions: one.versions.slice(0, Math.max(1, one.versions.length - 1)),
    deleted: [],
  }));
  await reset(v, earlier, paths);
  v.backups.clear();
  const backup = v.backups.take();
  await reset(v, secrets, paths);
  const stored = await storedSecrets(v);
  const known = new Set(await caller.learn(stored));
  await reset(v, secrets, paths);
  const hidden = new Set(marksIn(secrets).filter((mark) => !known.has(mark)));
  for (const mark of hidden) seen.add(`hidden ${mark.split('_')[0]}`);
  const trial: Trial = { backup, random, caller, stored, hidden, records: [], traces: [] };
  const faults: string[] = [];
  for (const operation of operations)
    for (let left = triesOf(random, operation); left > 0; left--)
      faults.push(...(await tryOperation(trial, operation)));
  const search = await auditTrail(auditFile, trial.records);
  for (const { id, only, whole } of trial.traces)
    if (!(await search(whole, only)).some(({ correlationId }) => correlationId === id))
      faults.push(`${id} is missing from the ${only} of ${whole}`);
  await reset(v, [], paths);
  return faults;
}

async function tryOperation(trial: Trial, operation: OperationFace): Promise<readonly string[]> {
  const { random, caller, stored, hidden } = trial;
  const { name } = operation;
  const request = await requestFor(trial, operation);
  const id = `${name}-${++requests}`;
  v.audit.length = 0;
  v.proposals.length = 0;
  const options = { correlationId: id, ...(random.chance(0.2) ? WRAPPED : {}) };
  const { code, shown } = await send(trial, name, request, options);
  trial.records.push(...v.audit);
  const hasWritten = v.proposals.length > 0;
  const after = hasWritten ? await storedSecrets(v) : stored;
  const changed = [...new Set([...stored.keys(), ...after.keys()])].filter(
    (whole) => !isDeepStrictEqual(stored.get(whole), after.get(whole)),
  );
  const written = new Map([...after].filter(([whole]) => changed.includes(whole)));
  // `kv restore` names each secret that it has written.
  const sent = marksIn([request, name === 'restore.kvBegin' && changed]);
  const learned = [...marksIn(shown), ...(await caller.learn(written))].filter(
    (mark) => !sent.includes(mark),
  );
  const faults = [...new Set(learned)]
    .filter((mark) => hidden.has(mark))
    .map((mark) => `reveals ${mark}`);
  await reset(v, random.secrets, withLinked(stored, changed));
  // A request that could have named the current version, and did not, must obey `cas_required`. A rollback supplies it.
  const withCas =
    name === 'kv.rollback' || !('cas' in operation.request) || request['cas'] !== undefined;
  for (const whole of GRANTED_CHANGES.includes(name) ? [] : changed)
    for (const what of await caller.cannotMake(
      whole,
      [stored.get(whole), after.get(whole)],
      withCas,
    ))
      faults.push(`can ${what}: ${whole}`);

  for (const whole of changed) trial.traces.push({ id, only: 'changes', whole });
  for (const { whole, versions } of random.secrets) {
    const copies = [...written].filter(([path]) => path !== whole);
    const taken = marksIn([code === 'ok' && shown, copies]);
    if (marksIn(versions).some((mark) => taken.includes(mark)))
      trial.traces.push({ id, only: 'reads', whole });
  }
  seen.add(`${name} ${code}`);
  if (changed.length > 0) seen.add(`${name} changed`);
  if (learned.length > 0) seen.add(`${name} showed`);
  return faults.map((fault) => `${name} ${textOf(request)} ${fault}`);
}

/** Sends a request. For a restore, that takes a backup, and may take several steps. */
async function send({ caller, backup }: Trial, name: string, request: Payload, options: object) {
  if (!RESTORES.includes(name)) return await caller.send(name, request, options);
  return await outcomeOf(() =>
    (name === 'restore.begin' ? restoreItem : restoreKvSecrets)(v, backup, request, {
      ...options,
      token: caller.token,
    }),
  );
}

/** A random request. A field that a read returns, such as the secrets of a preview, is taken from that read. */
async function requestFor({ random, caller }: Trial, { name, request: spec }: OperationFace) {
  if (RESTORES.includes(name)) return random.restoreRequest(name);
  const subject = random.subject({ kv: 'two', kv1: 'one' }[name.split('.')[0] ?? ''] ?? '', spec);
  const request: Record<string, unknown> = { ...random.request(spec, subject) };
  for (const [field, { type }] of Object.entries(spec)) {
    const message = messageIn(type);
    const preview = operations.find(
      ({ effect, response }) =>
        effect === 'read' && message !== undefined && messageIn(response[field]?.type) === message,
    );
    if (preview === undefined) continue;
    const asked = random.request(preview.request, subject);
    // A caller can also send what only somebody else could have previewed.
    const sender = random.chance(0.2) ? { token: v.rootToken } : {};
    request[field] = onlyChanges((await caller.send(preview.name, asked, sender)).shown[field]);
  }
  return request;
}

/** Removes the rows of a preview that only explain what stays. */
function onlyChanges(previewed: unknown): unknown {
  if (previewed === undefined) return undefined;
  return JSON.parse(JSON.stringify(previewed), (_, value: unknown) =>
    Array.isArray(value)
      ? value.filter(({ action }: Payload) => action !== 'keep' && action !== 'omit')
      : value,
  );
}

/** A source and the secret that links to it can only be written again together. */
function withLinked(stored: Stored, paths: readonly string[]): readonly string[] {
  const pair = [LINK.linking, LINK.source];
  const isLinked = stored.has(LINK.linking) && pair.some((one) => paths.includes(one));
  return isLinked ? [...new Set([...pair, ...paths])] : paths;
}

/** Most tries go to the operations that write at the paths of the secrets, or between two paths. */
function triesOf(random: RandomCase, { name, effect, pathTemplate }: OperationFace): number {
  if (RESTORES.includes(name)) return 3;
  if (!isOfKv(name)) return random.chance(0.5) ? 1 : 0;
  if (effect === 'read' || /\/(rotat|links|import)/.test(pathTemplate)) return 1;
  return name.startsWith('kv1') ? 2 : 4;
}

function isOfKv(name: string): boolean {
  return /^kv1?\./.test(name);
}

function namesSecrets(spec: MessageSpec = {}): boolean {
  return Object.entries(spec).some(
    ([name, { type, sensitive }]) =>
      (sensitive === true && LOCATION.test(name)) || namesSecrets(messageIn(type)),
  );
}

function messageIn(type: FieldSpec['type'] | undefined): MessageSpec | undefined {
  if (typeof type !== 'object') return undefined;
  return 'message' in type ? type.message : messageIn(type.list);
}
