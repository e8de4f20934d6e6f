import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  grpcPushbackMs,
  httpStatusOf,
  isHarmlessToRepeat,
} from '../../src/api/calls/retry-advice.ts';
import { hintFor } from '../../src/cli/errors/hints.ts';
import { type ErrorCode, errorTable, StrongroomError } from '../../src/lib/index.ts';
import { userpass } from '../../src/plugins/auth/index.ts';
import { rabbitmqEngine } from '../../src/plugins/engines/index.ts';
import { withoutLeader } from '../harness/outage.ts';
import { type HttpVault, startHttpVault } from './http/http-vault.ts';

let http: HttpVault;
const put = 'POST /v1/secret/data/a';
const secret = { data: { a: 'b' } };
const newId = () => ({ 'x-strongroom-request-id': randomBytes(16).toString('hex') });
const failing = (code: ErrorCode, ...request: Parameters<HttpVault['ask']>) =>
  withoutLeader(http.vault, () => {
    http.vault.set.forward = () => Promise.reject(new StrongroomError(code, 'Failed'));
    return http.ask(...request);
  });

beforeAll(async () => {
  http = await startHttpVault([userpass(), rabbitmqEngine()]);
  await http.ask('POST /v1/sys/auth/userpass', { type: 'userpass' });
});
afterAll(() => http[Symbol.asyncDispose]());

it.each<[string, ErrorCode, number, object]>([
  ['POST /v1/auth/userpass/login/ana', 'replication.outcome-unknown', 503, { password: 'a' }],
  ['POST /v1/auth/userpass/login/ana', 'request.deadline-exceeded', 504, { password: 'a' }],
  ['POST /v1/auth/token/renew-self', 'raft.outcome-unknown', 503, {}],
  ['POST /v1/auth/token/create', 'raft.outcome-unknown', 409, {}],
  [put, 'replication.outcome-unknown', 409, secret],
  [put, 'request.deadline-exceeded', 504, secret],
  [put, 'replication.unreachable', 503, secret],
])('%s that fails with %s has status %i', async (line, code, status, body) => {
  expect((await failing(code, line, body)).status).toBe(status);
});

it('creating an account is not harmless, although the operation is called a login', () => {
  const { operations } = http.vault.vault;
  expect(operations.has('rabbitmq.login')).toBe(true);
  expect(isHarmlessToRepeat('rabbitmq.login', operations)).toBe(false);
});

it('a login that has spent a code says so if a later step fails', async () => {
  const { status, json } = await withoutLeader(http.vault, () => {
    http.vault.set.forward = async ({ operation }) => {
      if (operation === 'userpass.login') return { payload: { mfaRequestId: 'waiting' } };
      if (operation === 'mfa.validate') return { payload: { token: http.vault.rootToken } };
      throw new StrongroomError('replication.unreachable', 'Cut off');
    };
    const headers = { 'x-vault-mfa': 'totp:123456', 'x-vault-wrap-ttl': '60' };
    return http.ask('POST /v1/auth/userpass/login/ana', { password: 'a' }, headers);
  });
  expect([status, json.errors[0]]).toEqual([409, expect.stringContaining('already been executed')]);
});

it('a write whose response cannot be audited says that it was executed', async () => {
  const { set } = http.vault;
  set.beforeCommit = async () => {
    set.auditFails = true;
  };
  const executed = await http.ask(put, secret);
  const refused = await http.ask(put, secret);
  set.auditFails = false;
  expect([executed.status, refused.status]).toEqual([503, 503]);
  expect(executed.json.errors[0]).toContain('already been executed');
});

it('a write whose response cannot be wrapped says that it was executed', async () => {
  const { status, json } = await withoutLeader(http.vault, () => {
    http.vault.set.forward = async ({ operation }) => {
      if (operation === 'kv.put') return { payload: { version: 1, createdAtMs: 1 } };
      throw new StrongroomError('replication.unreachable', 'Cut off');
    };
    return http.ask(put, secret, { 'x-vault-wrap-ttl': '60' });
  });
  expect([status, json.errors[0]]).toEqual([409, expect.stringContaining('already been executed')]);
});

it.each<[first: ErrorCode | undefined, ageMs: number, status: number, isMarked: boolean]>([
  ['replication.outcome-unknown', 0, 409, true],
  ['request.deadline-exceeded', 0, 409, true],
  [undefined, 500, 409, true],
  ['replication.unreachable', 500, 503, true],
  ['replication.unreachable', 0, 503, false],
])(
  'after %s here, a refused retry of age %i has status %i',
  async (first, ageMs, status, isMarked) => {
    const id = newId();
    if (first !== undefined) await failing(first, put, secret, id);
    const headers = { ...id, 'x-strongroom-request-age-ms': String(ageMs) };
    const retry = await failing('replication.unreachable', put, secret, headers);
    expect(retry.status).toBe(status);
    expect(retry.json.errors[0].includes('may have been applied')).toBe(isMarked);
  },
);

it('the command line does not suggest repeating a write that may have been applied', () => {
  const details = { because: 'outage', mayBeApplied: true };
  const errors = [
    new StrongroomError('replication.unreachable', '', { details }),
    new StrongroomError('replication.outcome-unknown', ''),
  ];
  for (const error of errors) expect(hintFor(error)).toContain('may have succeeded');
});

it('stock clients retry every temporary failure of a harmless request', () => {
  const config = JSON.parse(readFileSync('proto/service-config.json', 'utf8'));
  const retried: readonly string[] = config.methodConfig[0].retryPolicy.retryableStatusCodes;
  for (const code of Object.keys(errorTable) as ErrorCode[]) {
    const failure = new StrongroomError(code, '');
    const { grpc, retry } = failure.traits;
    const isRetried = retried.includes(grpc) && grpcPushbackMs(failure) !== -1;
    // Only another node cures a failed precondition, and libraries stay with theirs.
    if (grpc === 'FAILED_PRECONDITION' || grpc === 'DEADLINE_EXCEEDED') continue;
    expect([code, isRetried]).toEqual([code, retry !== 'never' || grpc === 'UNAVAILABLE']);
    if (retry === 'never') continue;
    expect([code, httpStatusOf(failure, true)]).toEqual([
      code,
      expect.toBeOneOf([412, 429, 500, 502, 503]),
    ]);
  }
});

it.each<[ErrorCode, StrongroomError['details'], number]>([
  ['raft.outcome-unknown', { isFinal: 'true' }, -1],
  ['request.rate-limited', { retryAfterMs: 200 }, 200],
  ['request.rate-limited', { retryAfterMs: 3_600_000 }, -1],
])('%s with %o has a pushback of %i ms', (code, details, pushbackMs) => {
  expect(grpcPushbackMs(new StrongroomError(code, '', { details }))).toBe(pushbackMs);
});
