import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { CORE_MUTANTS } from '../mutants/core-mutants.ts';
import { DRIVER_MUTANTS } from '../mutants/driver-mutants.ts';

it.each([...CORE_MUTANTS, ...DRIVER_MUTANTS].map((mutant) => [mutant.name, mutant] as const))(
  'the line that "%s" changes exists exactly once',
  (_name, { file, search }) => {
    const source = readFileSync(new URL(`../../src/${file}`, import.meta.url), 'utf8');
    expect(source.split(search)).toHaveLength(2);
  },
);
