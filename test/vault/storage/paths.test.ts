import { expect, it } from 'vitest';
import {
  checkPolicyPath,
  isName,
  namespaceSegments,
  pathSegments,
} from '../../../src/vault/storage/paths.ts';

const deep = (segments: number) => `${'a/'.repeat(segments - 1)}a`;
const asPath = (path: string) => pathSegments(path, 'path');

it.each([
  ['depth of a path', asPath, deep(32), deep(33)],
  ['bytes of a segment', asPath, 'é'.repeat(256), `${'é'.repeat(256)}a`],
  ['depth of a namespace', namespaceSegments, deep(8), deep(9)],
])('the %s has an exact limit', (_, split, within, beyond) => {
  expect(split(within).join('/')).toBe(within);
  expect(() => split(beyond)).toThrow('Invalid request');
});

it.each(['/a', 'a//b', 'a/./b', 'a/..', 'a\nb', 'a\u0085b'])('%j is not a valid path', (path) => {
  expect(() => asPath(path)).toThrow('Invalid request');
  expect(() => checkPolicyPath(path)).toThrow('Invalid request');
});

it('"." and ".." are not valid names', () => {
  expect(['.', '..', '...', 'a/b'].map(isName)).toEqual([false, false, true, false]);
});
