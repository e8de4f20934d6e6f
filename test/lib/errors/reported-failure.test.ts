import { expect, it } from 'vitest';
import { reportedError } from '../../../src/lib/index.ts';

it('a failure that another program reports keeps its code and its details', () => {
  const shown = { code: 'kv.not-found', message: 'Nothing is there', details: { version: 3 } };
  expect(reportedError(shown)).toMatchObject(shown);
});

it('a code of a plug-in or a later version is kept, with the traits that the other side reports', () => {
  const shown = { code: 'later.not-found', message: 'Nothing is there', status: 5, retry: 'never' };
  const traits = { grpc: 'NOT_FOUND', http: 404, retry: 'never' };
  expect(reportedError(shown)).toMatchObject({ code: shown.code, message: shown.message, traits });
  expect(reportedError({ ...shown, status: 14, retry: 'same-node' }).traits.retry).toBe(
    'same-node',
  );
  expect(reportedError({ code: 'later.odd', http: 429 }).traits.grpc).toBe('RESOURCE_EXHAUSTED');
  expect(reportedError({ ...shown, code: 'to String' }).code).toBe('node.internal');
});

it('an unknown code without traits is reported in the message', () => {
  for (const code of ['later.code', 'toString', '', undefined, null]) {
    const failure = reportedError({ code, message: 'no room' });
    expect(failure.code).toBe('node.internal');
    expect(failure.message).toBe(`The node failed with "${code ?? ''}": no room`);
  }
});
