import { globSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { UPGRADE_STEPS, type UpgradeStep } from './exceptions.ts';
import { releases } from './releases.ts';

const read = (file: string) => readFileSync(file, 'utf8');
const changelog = read('CHANGELOG.md');
const { version: current } = JSON.parse(read('package.json')) as { readonly version: string };
/** The titles of the steps before 0.3.0, which need no reason. This file never changes. */
const released = JSON.parse(read('test/promises/files/released-steps.json')) as Readonly<
  Record<string, readonly string[]>
>;

test('each release has a section with its own number, its commit and its date', () => {
  const [next, ...headings] = changelog.match(/(?<=^## ).*/gm) ?? [];
  expect(next).toBe(`${current} (unreleased)`);
  const commits = headings.map((one) => /^\d+\.\d+\.\d+ \((\w+), [\d-]{10}\)$/.exec(one)?.[1]);
  expect(commits).toEqual(releases.toReversed());
  const numbers = [current, ...headings.map((one) => one.split(' ')[0])];
  expect([...new Set(numbers)]).toEqual(numbers);
});

test('each release has only the known headings, in their order', () => {
  // Steps under another heading would also escape the check of their reasons.
  const order = ['Security', 'Upgrade steps', 'Fixes', 'Changes', 'Additions'];
  for (const section of changelog.split(/^## /m)) {
    const headings: readonly string[] = section.match(/^###.*/gm) ?? [];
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
  for (const { entry } of fixes)
    expect(entry).toMatch(/^- \*\*.+\*\*.*\n {2}- Affected: \S.+\n {2}- What to do: \S/s);
});

test('each new upgrade step has an entry in exceptions.ts that names the wrong result or the hole', () => {
  expect(unexplainedSteps(changelog, UPGRADE_STEPS)).toEqual([]);
  expect(stepsIn(changelog)).toEqual(expect.arrayContaining(UPGRADE_STEPS.map(nameOf)));
});

test.each([
  ['0.3.0', '- **Roles.** Write them again.', 0],
  ['0.3.0', '- **Roles.** Write them again.\n- **Roles.** And rename them.', 1],
  ['0.3.0', '- **Blank.** Its entry names nothing.', 1],
  ['0.3.0', '- **Go stubs.** The title of an old step.', 1],
  ['0.3.0', '1. A step without a title.\n\nOne as a paragraph.', 2],
  ['0.4.0', '- **Roles.** Write them again.', 1],
  ['0.2.1', '- **Roles.** Slipped into an old section.', 1],
  ['0.2.1', '- **Go stubs.** An old step\n  that was narrowed.', 0],
])('in the section %s, the steps %j lack %i reasons', (version, steps, count) => {
  const text = `## ${version} (unreleased)\n\n### Upgrade steps\n\n${steps}\n\n### Changes\n\n- Faster.\n`;
  const reasons = [
    { version: '0.3.0', title: 'Roles', hole: 'Their addresses were ignored.' },
    { version: '0.3.0', title: 'Blank', wrongResult: ' ' },
  ];
  expect(unexplainedSteps(text, reasons)).toHaveLength(count);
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

function unexplainedSteps(text: string, reasons: readonly UpgradeStep[]): readonly string[] {
  const allowed = new Set([
    ...Object.entries(released).flatMap(([version, titles]) =>
      titles.map((title) => nameOf({ version, title })),
    ),
    ...reasons.filter((one) => /\w/.test('hole' in one ? one.hole : one.wrongResult)).map(nameOf),
  ]);
  // Each entry allows one step.
  return stepsIn(text).filter((step) => !allowed.delete(step));
}

function stepsIn(text: string): readonly string[] {
  return entriesUnder('Upgrade steps', text).map(({ version, entry }) =>
    nameOf({ version, title: /^- \*\*(.+?)\.\*\*/.exec(entry)?.[1] ?? entry }),
  );
}

/** Every line under the heading that is not indented begins an entry. */
function entriesUnder(
  heading: string,
  text: string,
): readonly { readonly version: string; readonly entry: string }[] {
  return text.split(/^## /m).flatMap((section) => {
    const [version = ''] = section.split(' ');
    return section
      .split(/^### /m)
      .filter((part) => part.startsWith(heading))
      .flatMap((part) => part.match(/(?<=\n)\S.*(?:\n .*)*/g) ?? [])
      .map((entry) => ({ version, entry }));
  });
}

function nameOf({ version, title }: Pick<UpgradeStep, 'version' | 'title'>): string {
  return `${version}: ${title}`;
}
