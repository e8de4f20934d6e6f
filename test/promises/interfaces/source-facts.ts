import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import type * as exitStatuses from '../../../src/cli/errors/exit-status.ts';
import type * as schema from '../../../src/server/config/schema.ts';
import { importFrom } from '../releases.ts';
import type { Fact } from './facts.ts';

/** Every field of a node's configuration, with its types, limits and default. */
export async function configurationFacts(root: string): Promise<readonly Fact[]> {
  const { nodeConfigSchema } = await importFrom<typeof schema>(root, 'src/server/config/schema.ts');
  return [...fieldFacts('configuration ', z.toJSONSchema(nodeConfigSchema, { io: 'input' }))];
}

function* fieldFacts(at: string, field: z.core.JSONSchema._JSONSchema): Generator<Fact> {
  if (typeof field === 'boolean') return;
  for (const one of field.oneOf ?? field.anyOf ?? []) {
    const kind = one.properties?.['kind'] ?? one.properties?.['type'];
    yield* fieldFacts(typeof kind === 'object' ? `${at}(${String(kind.const)})` : at, one);
  }
  const words = (prefix: string, ...values: readonly unknown[]) =>
    values.flatMap((one) => (one === undefined ? [] : `${prefix}:${JSON.stringify(one)}`));
  yield [
    at,
    [
      ...words('type', field.type),
      ...words('value', field.const, ...(field.enum ?? [])),
      ...words('default', field.type === 'object' ? undefined : field.default),
      ...words('needs', ...(field.required ?? [])),
      ...words('min', field.minimum, field.minLength, field.minItems),
      ...words('max', field.maximum, field.maxLength, field.maxItems),
    ],
  ];
  for (const [name, one] of Object.entries(field.properties ?? {}))
    yield* fieldFacts(`${at}.${name}`, one);
  for (const one of [field.items ?? [], field.additionalProperties ?? []].flat())
    yield* fieldFacts(`${at}[]`, one);
}

/** Names that a running node shows only in rare states, so they are taken from the sources. */
export async function nameFacts(root: string): Promise<readonly Fact[]> {
  const read = (file: string) => readFileSync(join(root, file), 'utf8');
  const sources = globSync('{src,console/src}/**/*.ts', { cwd: root })
    .filter((file) => !file.includes('/wire/generated/'))
    .map(read)
    .join('\n');
  const named = (kind: string, text: string, pattern: RegExp) =>
    [...text.matchAll(pattern)].map(([name]): Fact => [`${kind} ${name}`, []]);
  // `npm run check` makes sure that this page has exactly the codes of the sources.
  const [errorsPage = ''] = globSync('docs/**/errors.md', { cwd: root });
  const headings = read(errorsPage).match(/^### .+$/gm) ?? [];
  const { exitStatus } = await importFrom<typeof exitStatuses>(
    root,
    'src/cli/errors/exit-status.ts',
  );
  return [
    ...named('metric', sources, /(?<=name: ')strongroom_\w+(?=')/g),
    ...named('variable', sources, /(?<=['.])(?:STRONGROOM|VAULT)_[A-Z_]+\b/g),
    ...named('error', headings.join('\n'), /(?<=`)[a-z-]+\.[a-z.-]+(?=`)/g),
    ['exit statuses', Object.values(exitStatus).map(String)],
  ];
}
