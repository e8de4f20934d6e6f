import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { nodeConfigSchema } from '../../../src/server/config/schema.ts';
import { sealStatusResponse } from '../../../src/vault/core-operations/seal/seal-messages.ts';

/** Errors and pages of the manual that explain how to configure a seal and its HSM. */
const speakers = ['src/hsm', 'src/seal', 'src/server/keys', 'src/seal/ceremony'];
const pages = [
  'docs/guides/operations/hsm.md',
  'docs/guides/operations/cloud-kms.md',
  'docs/guides/operations/hsm-failures.md',
  'docs/guides/operations/managed-keys.md',
  'docs/reference/errors.md',
  'docs/getting-started/first-cluster.md',
  'docs/guides/operations/second-site.md',
];

/** Names that look like settings but aren't: of a device, Kubernetes, the log, or the details of an error. */
const others = ['fsGroup', 'newSlots', 'isFinal', 'mayBeApplied', 'nShield'];

/** Names with a capital letter inside, which English words don't have. */
const NAME = /(?<![\w.$/-])[a-z]+(?:[A-Z][a-z]+)+(?![\w(])/g;

const MESSAGE = /new StrongroomError\(\s*'[a-z.-]+',\s*(`[^`]*`|'[^'\n]*')/g;

/** Removes placeholders from messages, the inner ones first. */
function withoutCode(text: string): string {
  const less = text.replace(/\$\{[^{}]*\}/g, '');
  return less === text ? text : withoutCode(less);
}

function settings(): ReadonlySet<string> {
  const names = new Set<string>();
  const collect = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    const { properties } = value as { readonly properties?: object };
    for (const name of Object.keys(properties ?? {})) names.add(name);
    for (const inner of Object.values(value)) collect(inner);
  };
  collect(z.toJSONSchema(nodeConfigSchema, { unrepresentable: 'any', io: 'input' }));
  return names;
}

test('every setting that the manual and the errors of a seal name exists', () => {
  const known = settings();
  expect(known).toContain('pinFile');
  const said = new Set<string>();
  for (const folder of speakers) {
    for (const file of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
      if (!file.endsWith('.ts')) continue;
      const text = withoutCode(readFileSync(join(folder, file), 'utf8'));
      for (const [, message = ''] of text.matchAll(MESSAGE)) {
        for (const [name] of message.matchAll(NAME)) said.add(name);
      }
    }
  }
  expect(said).toContain('allowLaxToken');
  for (const page of pages) {
    for (const [, code = ''] of readFileSync(page, 'utf8').matchAll(/`([^`\n]+)`/g)) {
      for (const [name] of code.matchAll(NAME)) said.add(name);
    }
  }
  const fields = [...Object.keys(sealStatusResponse), 'restartReady', ...others];
  expect([...said].filter((name) => !known.has(name) && !fields.includes(name))).toEqual([]);
});
