import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  changedFields,
  changeOf,
  eachAlone,
  type MessageOf,
  NamedRecords,
  type Plugin,
} from '../../../src/vault/index.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const NOTE = 1;
const fields = {
  text: { type: 'string', about: 'What it says' },
  tags: { type: { list: 'string' }, about: 'What it is about' },
} as const;

const notes = new NamedRecords<MessageOf<typeof fields>>({
  type: 'notes',
  what: 'Note',
  path: '{mount}/note/{name}',
  request: {
    mount: { type: 'string', about: 'Where the engine is' },
    name: { type: 'string', about: 'Its name', folded: (name) => name.toLowerCase() },
  },
  store: eachAlone(({ mount }) => mount.area(NOTE)),
  readableFields: fields,
  builtIn: { manual: { text: 'Write notes', tags: [] } },
});

const engine: Plugin = {
  kind: 'secrets',
  type: 'notes',
  about: 'Keeps notes.',
  records: { note: { number: NOTE, inRestore: 'data' } },
  errors: { 'notes.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  operations: [
    notes.put({
      summary: 'Writes a note',
      requestFields: changeOf(fields),
      changed: (_, asked, before) => changedFields(fields, asked, before, { text: 'empty' }),
    }),
    ...notes.others(),
  ],
};

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [engine] });
  await v.call('namespace.mount', { path: 'desk', type: 'notes' });
});
afterAll(() => v[Symbol.asyncDispose]());

const at = (name: string) => ({ mount: 'desk', name });

it('a record is found in any spelling of its name, and policies know it by one', async () => {
  await v.call('notes.putNote', { ...at('Plants'), text: 'water them' });
  expect(await v.call('notes.getNote', at('PLANTS'))).toMatchObject({ text: 'water them' });
  const token = await v.tokenWith('path "desk/note/plants" { capabilities = ["read"] }');
  expect(await v.codeOf('notes.getNote', at('pLants'), { token })).toBe('ok');
  expect(await v.codeOf('notes.getNote', at('animals'), { token })).toBe('auth.permission-denied');
});

it('a change leaves what it does not name, and a list can be emptied', async () => {
  await v.call('notes.putNote', { ...at('cats'), tags: { items: ['pets'] } });
  expect(await v.call('notes.getNote', at('cats'))).toMatchObject({
    text: 'empty',
    tags: ['pets'],
  });
  await v.call('notes.putNote', { ...at('cats'), text: '' });
  expect(await v.call('notes.getNote', at('cats'))).toMatchObject({ text: '', tags: ['pets'] });
  await v.call('notes.putNote', { ...at('cats'), tags: { items: [] } });
  expect(await v.call('notes.getNote', at('cats'))).toMatchObject({ text: '', tags: [] });
});

it('creating a record needs another right than changing it', async () => {
  const token = await v.tokenWith('path "desk/note/*" { capabilities = ["create"] }');
  expect(await v.codeOf('notes.putNote', at('new'), { token })).toBe('ok');
  expect(await v.codeOf('notes.putNote', at('NEW'), { token })).toBe('auth.permission-denied');
});

it('a missing record is not found, but deleting it succeeds', async () => {
  for (const name of ['none', 'no name/at all']) {
    expect(await v.codeOf('notes.getNote', at(name))).toBe('notes.not-found');
    expect(await v.codeOf('notes.deleteNote', at(name))).toBe('ok');
  }
  expect(await v.codeOf('notes.putNote', at('no name'))).toBe('request.invalid');
});

it('a built-in record is returned, listed in order on exactly one page, and cannot be deleted', async () => {
  for (const name of ['a', 'z']) await v.call('notes.putNote', at(name));
  expect(await v.call('notes.getNote', at('manual'))).toMatchObject({ text: 'Write notes' });
  expect(await v.codeOf('notes.deleteNote', at('manual'))).toBe('request.invalid');
  const listed: string[] = [];
  for (let more = true; more; ) {
    const page = { mount: 'desk', after: listed.at(-1) ?? '', limit: 1 };
    const answer = await v.call('notes.listNotes', page);
    listed.push(...(answer['keys'] as string[]));
    more = answer['more'] === true;
  }
  expect(listed).toEqual([...listed].sort());
  expect(listed.filter((name) => ['a', 'manual', 'z'].includes(name))).toEqual([
    'a',
    'manual',
    'z',
  ]);
});
