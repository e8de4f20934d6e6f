import { expect, it } from 'vitest';
import { unmarkedWrites } from '../../scripts/unmarked-writes.ts';
import { defineOperation, type Operation } from '../../src/vault/index.ts';

function problemsOf(setting: Operation['setting'], actions: readonly string[] = []) {
  const shared = {
    summary: '',
    pathTemplate: 'sys/lamp',
    request: { colour: { type: 'string', about: '' } },
    response: {},
  } as const;
  const run = { kind: 'write', handle: () => ({}) } as const;
  const operations = [
    defineOperation({
      ...shared,
      name: 'lamp.get',
      capability: 'read',
      run: { ...run, kind: 'read' },
    }),
    defineOperation({ ...shared, name: 'lamp.put', capability: 'update', setting, run }),
    defineOperation({ ...shared, name: 'lamp.delete', capability: 'delete', run }),
  ];
  return unmarkedWrites([{ kind: 'system', type: 'lamp', about: '', operations, actions }]);
}

it('each write belongs to a setting or is an action', () => {
  expect(problemsOf({ refersTo: { colour: 'lamp.put' } })).toEqual([]);
  expect(problemsOf(undefined, ['put', 'delete'])).toEqual([]);
  expect(problemsOf(undefined, ['put'])).toEqual([expect.stringMatching(/^lamp.delete: declare/)]);
});

it.each(['gone', 'get', 'delete'])('the stale action "%s" is reported', (action) => {
  expect(problemsOf({}, [action])).toEqual([expect.stringContaining(`lamp.${action}: listed`)]);
});

it('unknown fields and kinds in a declaration are reported', () => {
  expect(problemsOf({ transient: ['size'], refersTo: { shade: 'lamp.get' } })).toEqual([
    'lamp.put: its setting names the unknown field size',
    'lamp.put: its setting names the unknown field shade',
    'lamp.put: refers to lamp.get, which declares no setting',
  ]);
});
