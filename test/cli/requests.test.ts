import { expect, it } from 'vitest';
import { run } from './fake-io.ts';

const requestOf = (id: string, state: string, atMs: number) => ({
  id,
  accessor: id,
  state,
  role: 'db',
  reason: `Reason ${id}`,
  approvals: 2,
  approved: [{ name: 'ben' }],
  asked: { name: 'ana', atMs },
});
const pages: Readonly<Record<string, object>> = {
  '': { requests: [requestOf('a', 'reviewed', 9), requestOf('b', 'to-review', 1)], more: true },
  b: { requests: [requestOf('c', 'refused', 8), requestOf('d', 'waiting', 5)], more: false },
};

it.each([
  ['emergency list', 'emergency.list', 'id'],
  ['approval list', 'approval.list', 'accessor'],
])('"%s" lists open requests first, whatever page they are on', async (command, name, id) => {
  const answers = { [name]: (asked: object) => ({ ...pages[String(Object(asked).after)] }) };
  const { out } = await run([...command.split(' '), '--format=json'], answers);
  const ids = JSON.parse(out).requests.map((one: Readonly<Record<string, string>>) => one[id]);
  expect(ids).toEqual(['d', 'b', 'a', 'c']);
});

it('an approver learns whether more approvals are needed', async () => {
  const approve = ['emergency', 'approve', 'db', 'x'];
  const asked = requestOf('x', 'waiting', 1);
  const { out } = await run(approve, { 'emergency.approve': asked });
  expect(out).toBe('Approved x; it needs 1 more\n');
  const enough = { ...asked, approved: [{ name: 'ben' }, { name: 'eva' }] };
  const last = await run(approve, { 'emergency.approve': enough });
  expect(last.out).toBe('Approved x; it can now be used\n');
});

it('an emergency token can be printed alone, for an environment variable', async () => {
  const use = ['emergency', 'use', 'x', '-', '--field', 'token'];
  const answers = { 'emergency.login': { token: 'srt.help', policies: ['db'] } };
  expect((await run(use, answers, { stdin: 'key' })).out).toBe('srt.help');
});
