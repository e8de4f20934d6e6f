import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { withoutExceptions } from './exceptions.ts';
import { breaks, checkoutFacts, type Facts, factsOf } from './interfaces/index.ts';
import { lastRelease, RELEASE_LIST, recordedFile, releases } from './releases.ts';

let present: Facts;
beforeAll(async () => {
  present = await checkoutFacts('.');
});

test('every recorded release is in the list', () => {
  const entries = readdirSync(dirname(RELEASE_LIST), { withFileTypes: true });
  const recorded = entries.filter((one) => one.isDirectory()).map(({ name }) => name);
  expect(recorded.sort()).toEqual(releases.toSorted());
});

describe('what programs for the last release use', () => {
  test('code that is generated from the protocol still compiles', () => {
    const against = recordedFile(lastRelease, 'protocol.binpb.gz');
    const { status, stdout, stderr } = spawnSync(
      'node_modules/.bin/buf',
      ['breaking', '--error-format=json', '--against', against],
      { encoding: 'utf8' },
    );
    // buf exits with 100 if it has found something.
    if (status !== 0 && status !== 100) throw new Error(`buf failed: ${stderr}`);
    const found = (stdout.match(/.+/g) ?? []).map(
      (line) => (JSON.parse(line) as { readonly message: string }).message,
    );
    expect(withoutExceptions(lastRelease, found)).toEqual([]);
  });

  test('commands, flags, variables, configuration, error codes, metrics and the client are all there', () => {
    const then = factsOf(lastRelease, 'checkout');
    expect(withoutExceptions(lastRelease, breaks(then, present))).toEqual([]);
  });
});
