/** Rules about values that have several spellings, or arrive inside another field. Vault sees only the spelling. */
import {
  isForbidden,
  SPELLED_SET_UP,
  type SpelledCase,
  spelledCases,
  spelledPolicy,
  spelledRequest,
} from '../../../test/harness/spelled-values.ts';
import { defineArea, type Side } from '../search/index.ts';

export const area = defineArea<SpelledCase>({
  async start({ ours, vault }) {
    for (const side of [ours, vault])
      for (const [path, body] of SPELLED_SET_UP) await side.must('POST', path, body);
    return { cases: spelledCases, play };
  },
  // The cases write the same roles.
  concurrency: 1,
  deliberate: [
    {
      request: 'A value that a rule forbids, in another spelling or inside another field',
      vault: 'allowed',
      ours: '403',
      why: 'the forbidden value would take effect',
      matches: ({ direction, input, about }) =>
        direction === 'we refuse' && isForbidden(input, about),
    },
    {
      request:
        'An allowed value in another spelling, or beside another allowed one in a text with commas',
      vault: '403',
      ours: 'allowed if the engine gets the allowed value',
      why: 'the result is the same',
      matches: ({ direction, input, about }) =>
        direction === 'we allow' && input.kind === 'allowed' && about.isListed,
    },
    {
      request:
        'An allowed value in another spelling, in a signing request or behind an item that a glob allows',
      vault: 'allowed, like any other value',
      ours: '403 if the result would differ',
      why: 'other programs may take it for another value',
      matches: ({ direction, input, about }) =>
        direction === 'we refuse' &&
        input.kind === 'allowed' &&
        about.isListed &&
        /CSR$|^last of a text$/.test(about.way) &&
        about.text !== input.listed,
    },
  ],
});

async function play(input: SpelledCase, side: Side): Promise<void> {
  const policies = [await side.policy('values', spelledPolicy(input))];
  const { auth } = await side.must('POST', 'auth/token/create', { policies });
  for (const sent of input.requests) {
    const [path, body] = await spelledRequest(input.field, sent.way, sent.text);
    const { ok, status, message } = await side.send('POST', path, body, {
      token: auth.client_token,
    });
    if (ok && side.name === 'ours' && isForbidden(input, sent))
      side.fail('forbidden value', `${input.field} took effect through ${sent.way}`);
    // An engine that refuses the value gives no verdict on the rule.
    side.verdict(`${input.kind} value`, status !== 403, message, {
      isProbe: true,
      about: { ...sent, status },
    });
  }
}
