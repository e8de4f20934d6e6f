import { describe, expect, test } from 'vitest';
import { mountIn, mountRequest, requestOf } from '../../../src/delivery/templates/index.ts';

const kv = mountIn({ data: { path: 'team/kv/', type: 'kv', options: { version: '2' } } });
const plain = mountIn({ data: { path: 'db/', type: 'database', options: null } });

describe('the request for a secret that a template needs', () => {
  test.each([
    ['team/kv/app', 'team/kv/data/app'],
    ['team/kv/data/app', 'team/kv/data/app'],
    ['team/kv/metadata/app', 'team/kv/metadata/app'],
    ['team/kv', 'team/kv/data'],
    ['team/kv/a%20b?version=2', 'team/kv/data/a b'],
  ])('%s of KV 2 is read at %s', (path, asked) => {
    expect(requestOf({ kind: 'secret', path }, kv)).toMatchObject({ method: 'GET', path: asked });
  });

  test('a version is a part of the query', () => {
    const question = requestOf({ kind: 'secret', path: 'team/kv/app?version=2' }, kv);
    expect(question.query).toEqual({ version: '2' });
  });

  test.each([
    ['team/kv', 'team/kv/metadata'],
    ['team/kv/folder', 'team/kv/metadata/folder'],
    ['team/kv/metadata/folder', 'team/kv/metadata/folder'],
  ])('%s of KV 2 is listed at %s', (path, asked) => {
    expect(requestOf({ kind: 'list', path }, kv)).toEqual({ method: 'LIST', path: asked });
  });

  test('written fields are wrapped in data for KV 2, and sent unchanged to other engines', () => {
    const written = { a: '1' };
    expect(requestOf({ kind: 'secret', path: 'team/kv/app', written }, kv)).toEqual({
      method: 'PUT',
      path: 'team/kv/data/app',
      body: { data: written },
    });
    expect(requestOf({ kind: 'certificate', path: 'pki/issue/a', written }, plain)).toEqual({
      method: 'PUT',
      path: 'pki/issue/a',
      body: written,
    });
    expect(requestOf({ kind: 'secret', path: 'db/creds/a' }, plain).path).toBe('db/creds/a');
  });

  test('a mount that may not be looked up is treated like any other engine', () => {
    const mount = mountIn({ errors: ['permission denied'] });
    expect(requestOf({ kind: 'secret', path: 'kv/app' }, mount).path).toBe('kv/app');
    expect(mountRequest({ kind: 'secret', path: 'kv/app?version=1' }).path).toBe(
      'sys/internal/ui/mounts/kv/app',
    );
  });
});
