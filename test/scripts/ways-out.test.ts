import { expect, it } from 'vitest';
import { otherWaysOut } from '../../scripts/ways-out.ts';

const problemsOf = (source: string) =>
  otherWaysOut(new Map([['src/plugins/engines/new.ts', source]]));

it.each([
  "import { connect, isIP } from 'node:net';",
  "import * as https from 'node:https';",
  "import dns from 'node:dns/promises';",
  "import { awsCredentials as own } from '../../outbound/aws/index.ts';",
  "const { default: driver } = await import('pg');",
  "const { Client } = await import('ldapts');",
  "const load = () => import('mysql2/promise');",
  'const response = await fetch(url);',
])('a plug-in that is no listed driver may not contain %s', (source) => {
  expect(problemsOf(source)).toHaveLength(1);
});

it.each([
  "import { isIP, type Socket } from 'node:net';",
  "import type { Client } from 'ldapts';",
  "const { EqualityFilter } = await import('ldapts');",
  'await this.#fetch(url);',
])('any plug-in may contain %s', (source) => {
  expect(problemsOf(source)).toEqual([]);
});
