import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { plantedBugs as damageBugs } from '../../damage/planted-bugs.ts';
import { plantedBugs as lifetimeBugs } from '../../lifetimes/planted-bugs.ts';
import { plantedBugs } from '../../operators/planted-bugs.ts';
import { patched } from '../../seeded/patched-source.ts';

it.each([...plantedBugs, ...lifetimeBugs, ...damageBugs])(
  'the bug %s can be planted in the sources',
  (_, patches) => {
    for (const patch of patches) {
      const source = readFileSync(`src/${patch.file}.ts`, 'utf8');
      expect(patched(source, patch)).not.toBe(source);
    }
  },
);
