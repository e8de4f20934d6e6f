import { expect, it } from 'vitest';
import { run } from './fake-io.ts';

const DAY_MS = 86_400_000;
const secret = {
  path: 'secret/team/db',
  owner: '=HYPERLINK("http://evil")',
  version: 3,
  createdAtMs: DAY_MS,
  changedAtMs: 2 * DAY_MS,
  rotatedAtMs: 0,
  rotatesAtMs: 0,
  lastReadAtMs: 3 * DAY_MS,
  lastReader: 'billing',
  users: ['a', 'b', 'c', 'd'],
  endsAtMs: 5 * DAY_MS,
  problems: ['old', 'unread'],
};
const list = { 'inventory.list': { secrets: [secret], next: '' } };

it('shows the problems of each secret in a table', async () => {
  const { out, status } = await run(['inventory', 'secret/team'], list);
  expect(status).toBe(0);
  expect(out).toMatch(
    /secret\/team\/db .*by billing; used by a, b, c and 1 more .*in 5d .*old, unread/,
  );
});

it('sends the filters from the flags', async () => {
  const flags = '--unowned --older-than 90d --unread-for 30d --ends-within 7d --limit 5';
  const { calls } = await run(['inventory', ...flags.split(' ')], list);
  expect(calls).toEqual([
    [
      'inventory.list',
      {
        below: '',
        order: 'end',
        unowned: true,
        olderThanMs: 90 * DAY_MS,
        unreadForMs: 30 * DAY_MS,
        endsWithinMs: 7 * DAY_MS,
        after: '',
        limit: 5,
      },
    ],
  ]);
});

it('writes a spreadsheet in which text stays text', async () => {
  const { out } = await run(['inventory', '--format', 'csv'], list);
  const [head, row] = out.split('\r\n');
  expect(head).toBe(
    'path,owner,version,created,changed,rotated,next rotation,last read,last reader,ends,problems,not changed because,used by',
  );
  expect(row).toBe(
    `secret/team/db,"'=HYPERLINK(""http://evil"")",3,1970-01-02T00:00:00.000Z,1970-01-03T00:00:00.000Z,,,1970-01-04T00:00:00.000Z,billing,1970-01-06T00:00:00.000Z,"old, unread",,a b c d`,
  );
});

it('fetches all pages in the order of their paths with --all', async () => {
  const pages = {
    'inventory.list': ({ after }: { readonly after?: unknown }) =>
      after === ''
        ? { secrets: [secret], next: 'secret/team/db' }
        : { secrets: [secret], next: '' },
  };
  const { out, calls } = await run(['inventory', '--all', '--format', 'json'], pages);
  expect((JSON.parse(out) as { secrets: unknown[] }).secrets).toHaveLength(2);
  expect(calls.map(([, { order, after }]) => [order, after])).toEqual([
    ['path', ''],
    ['path', 'secret/team/db'],
  ]);
});

it('refuses CSV for a command that has none, before it does anything', async () => {
  const { calls, err, status } = await run(['kv', 'put', 'secret/a', 'b=c', '--format', 'csv']);
  expect({ calls, status }).toEqual({ calls: [], status: 1 });
  expect(err).toContain('does not support the format csv');
});

it('lists everything that expires soon', async () => {
  const endings = [
    { kind: 'token', path: 'auth/token/accessors', name: 'backup', owner: '', endsAtMs: DAY_MS },
    { kind: 'secret', path: 'secret/db', name: '', owner: 'Ann', endsAtMs: 3 * DAY_MS },
  ];
  const { out } = await run(['inventory', '--ending'], { 'inventory.listEnding': { endings } });
  expect(out).toMatch(/token .*backup .*in 1d\nsecret .*Ann .*in 3d/);
  const below = await run(['inventory', 'secret/', '--ending', '--format', 'csv'], {
    'inventory.listEnding': { endings },
  });
  expect(below.out).toBe(
    'what,path,name,owner,ends\r\nsecret,secret/db,,Ann,1970-01-04T00:00:00.000Z\r\n',
  );
});

it('says that a spreadsheet lacks further results', async () => {
  const { err } = await run(['inventory', '--format', 'csv', '--limit', '1'], {
    'inventory.list': { secrets: [secret], next: 'more' },
  });
  expect(err).toContain('There are more results');
});
