import { codeOfStep, invalidRequest, StrongroomError, stepOfCode } from '../../../lib/index.ts';
import { defineOperation, type Operation, revision } from '../../../vault/index.ts';
import { keys, mount, name, type StoredKey } from './records.ts';

/** The most wrong codes that are allowed in one period. The limit is low because a code has only six digits. */
const WRONG_MAX = 10;
const CODE = '{mount}/code/{name}';

export function makeCode(): Operation {
  const seconds = (about: string) => ({ type: 'uint64', about }) as const;
  return defineOperation({
    name: 'totp.makeCode',
    summary: 'Returns the current code',
    pathTemplate: CODE,
    engine: 'totp',
    local: { by: 'mount' },
    capability: 'read',
    request: { mount, name },
    response: {
      revision,
      code: { type: 'string', sensitive: true, about: 'The code' },
      generated: seconds('The current time, in seconds since 1970'),
      expireTime: seconds('When the next code becomes valid, in seconds since 1970'),
      period: { type: 'string', about: 'How long a code is valid' },
    },
    run: {
      kind: 'read',
      handle(c, { name: keyName }) {
        const { key, form: own } = requireKey(keys.read(c, keyName), keyName);
        const step = Math.floor(c.nowMs / own.periodMs);
        return {
          code: codeOfStep(Buffer.from(key, 'base64'), step, own),
          generated: Math.floor(c.nowMs / 1000),
          expireTime: ((step + 1) * own.periodMs) / 1000,
          period: `${own.periodMs / 1000}s`,
        };
      },
    },
  });
}

export function checkCode(): Operation {
  return defineOperation({
    name: 'totp.checkCode',
    summary: 'Checks a code, which is accepted only once',
    pathTemplate: CODE,
    engine: 'totp',
    capability: 'update',
    request: { mount, name, code: { type: 'string', sensitive: true, max: 64, about: 'The code' } },
    response: { revision, valid: { type: 'bool', about: 'Whether the code is valid' } },
    run: {
      kind: 'write',
      handle(c, { name: keyName, code }) {
        const stored = requireKey(keys.read(c, keyName), keyName);
        const { form: own, skew, usedUntilMs } = stored;
        if (code === '') throw invalidRequest('code is missing');
        // Programs pass on whatever their user has typed. It can't be a guess, so it isn't counted.
        if (!/^\d+$/.test(code) || code.length !== own.digits) return { valid: false };
        const isRested = c.nowMs - stored.wrongSinceMs >= own.periodMs;
        const wrong = isRested ? 0 : stored.wrong;
        if (wrong >= WRONG_MAX) throw tooManyWrong();
        const at = { nowMs: c.nowMs, skew, lastStep: -1 };
        const step = stepOfCode(Buffer.from(stored.key, 'base64'), code, own, at);
        if (step === undefined) {
          const wrongSinceMs = isRested ? c.nowMs : stored.wrongSinceMs;
          keys.write(c, keyName, { ...stored, wrong: wrong + 1, wrongSinceMs });
          return { valid: false };
        }
        if (step * own.periodMs < usedUntilMs)
          throw invalidRequest('code already used: wait for the next one');
        keys.write(c, keyName, { ...stored, usedUntilMs: (step + 1) * own.periodMs, wrong: 0 });
        return { valid: true };
      },
    },
  });
}

function requireKey(stored: StoredKey | undefined, keyName: string): StoredKey {
  if (stored === undefined) throw invalidRequest(`unknown key: ${keyName}`);
  return stored;
}

function tooManyWrong(): StrongroomError {
  return new StrongroomError(
    'request.rate-limited',
    'Cannot check the code: too many failed attempts in this period; retry in the next one',
  );
}
