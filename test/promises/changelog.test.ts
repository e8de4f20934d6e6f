import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BREAKS } from './exceptions.ts';
import { releases } from './releases.ts';

const read = (file: string) => readFileSync(file, 'utf8');
const changelog = read('CHANGELOG.md');
const { version: current } = JSON.parse(read('package.json')) as { readonly version: string };

test('each release has a section with its own number, its commit and its date', () => {
  const [next, ...headings] = changelog.match(/(?<=^## ).*/gm) ?? [];
  expect(next).toBe(`${current} (unreleased)`);
  const commits = headings.map((one) => /^\d+\.\d+\.\d+ \((\w+), [\d-]{10}\)$/.exec(one)?.[1]);
  expect(commits).toEqual(releases.toReversed());
  const numbers = [current, ...headings.map((one) => one.split(' ')[0])];
  expect([...new Set(numbers)]).toEqual(numbers);
});

test('each release has only the known headings, in their order', () => {
  // Steps under another heading would also escape the check of their form.
  const order = ['Security', 'Upgrade steps', 'Fixes', 'Changes', 'Additions'];
  for (const section of changelog.split(/^## /m)) {
    const headings: readonly string[] = section.match(/^### .*/gm) ?? [];
    expect(headings).toEqual(
      order.map((one) => `### ${one}`).filter((one) => headings.includes(one)),
    );
  }
});

test('no entry has a label in place of its heading', () => {
  expect(changelog.match(/\b(?:Security|Fixed|Changed):.*/g)).toBeNull();
});

test('each security fix names the hole, who is affected and what to do', () => {
  const fixes = entriesUnder('Security', changelog);
  expect(fixes).not.toEqual([]);
  for (const entry of fixes)
    expect(entry).toMatch(/^- \*\*.+\*\*.*\n {2}- Affected: \S.+\n {2}- What to do: \S/s);
});

test('each upgrade step of the coming release says how to find out beforehand who is affected, and what to do', () => {
  const [, coming = ''] = changelog.split(/^(?=## )/m);
  for (const entry of entriesUnder('Upgrade steps', coming))
    expect(entry).toMatch(/^- \*\*.+\*\*.*\n {2}- Find out: \S.+\n {2}- What to do: \S/s);
});

test('each break that the tests accept has an upgrade step', () => {
  const titles = entriesUnder('Upgrade steps', changelog).map(
    (entry) => /^- \*\*(.+?)\.\*\*/.exec(entry)?.[1],
  );
  expect(BREAKS.filter(({ step }) => !titles.includes(step))).toEqual([]);
});

test('the lock file, the charts, and the names of images and files have the number of this release', () => {
  const numbered =
    /(?<=strongroom[a-z-]*[-_:]|\btag: |^(?:appV|v)ersion: |"name": "strongroom",\s+"version": ")\d+\.\d+\.\d+/gm;
  const found = globSync(['{deploy,docs}/**/*.{md,yaml}', 'package-lock.json']).flatMap((file) =>
    (read(file).match(numbered) ?? []).map((number) => ({ file, number })),
  );
  expect(found.length).toBeGreaterThan(20);
  expect(found.filter(({ number }) => number !== current)).toEqual([]);
});

/** Every line under the heading that is neither indented nor a subheading begins an entry. */
function entriesUnder(heading: string, text: string): readonly string[] {
  return text
    .split(/^###? /m)
    .filter((part) => part.startsWith(heading))
    .flatMap((part) => part.match(/(?<=\n)[^\s#].*(?:\n .*)*/g) ?? []);
}
