import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { expect, test } from 'vitest';

/** About two sentences. */
const OPENING_WORDS_MAX = 50;
/** Split a longer guide by job, or move its rare cases into `docs/reference/`. */
const GUIDE_WORDS_MAX = 1500;

const WITH_LONG_OPENING = ['performance.md', 'production.md'];

/** The start of a fenced or indented block, other than a diagram, or a table of commands. */
const SAMPLE = /\n\n(?:```(?!mermaid)| {4}\S|\|.*what to type)/;

const guides = globSync('docs/guides/**/*.md');
const guidesExcept = (names: readonly string[]): readonly string[] =>
  guides.filter((path) => !names.includes(basename(path)));
const visibleText = (path: string): string =>
  readFileSync(path, 'utf8').replace(/<!--.*?-->/gs, '');
const countWords = (text: string): number => text.match(/\w\S*/g)?.length ?? 0;

test.each(guidesExcept(WITH_LONG_OPENING))('%s opens with a command or a file to write', (path) => {
  const text = visibleText(path);
  expect(text).toMatch(SAMPLE);
  const opening = text.slice(0, text.search(SAMPLE)).replace(/^#.*/gm, '');
  expect(countWords(opening), `The opening: ${opening}`).toBeLessThanOrEqual(OPENING_WORDS_MAX);
});

test.each(guides)(`%s has at most ${GUIDE_WORDS_MAX} words`, (path) => {
  expect(countWords(visibleText(path))).toBeLessThanOrEqual(GUIDE_WORDS_MAX);
});
