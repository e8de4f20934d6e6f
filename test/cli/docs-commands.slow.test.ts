import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { run } from './fake-io.ts';

const pages = [
  'README.md',
  ...['docs', 'deploy'].flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .map((name) => join(folder, name)),
  ),
];

/** The commands on a page: inline code, and the lines of its shell blocks. */
function commandsOf(page: string): readonly string[] {
  const text = readFileSync(page, 'utf8');
  const blocks = [...text.matchAll(/```(?:sh|bash|console)?\n([^]*?)```/g)].flatMap(
    ([, block = '']) => block.replaceAll('\\\n', ' ').split('\n'),
  );
  const inline = [...text.matchAll(/`(strongroom [^`]+)`/g)].map(([, code = '']) => code);
  return [...blocks, ...inline].flatMap((line) => {
    const [, command] = /(?:^|[|(] ?|\$ |bin\/|&& )strongroom ([a-z][^|)#;&]*)/.exec(line) ?? [];
    return command === undefined
      ? []
      : [
          command
            .replace(/\s(?:>|<<|-->).*$/, '')
            .replace(/\s+/g, ' ')
            .trim(),
        ];
  });
}

/** Splits a command like a shell, which is exact enough for documentation. */
const wordsOf = (command: string) =>
  [...command.matchAll(/"[^"]*"|'[^']*'|\S+/g)].map(([word]) => word.replace(/^["']|["']$/g, ''));

/** Files that a command may have written here, such as the baseline of a scan. */
const written = () => readdirSync('.').filter((name) => name.startsWith('.strongroom-'));

describe('the documentation', () => {
  const before = written();
  const found = pages.flatMap((page) =>
    commandsOf(page).map((command) => [page, command] as const),
  );

  it('has commands to check', () => {
    expect(found.length).toBeGreaterThan(40);
  });

  it.each(found)(
    '%s can be typed as written: strongroom %s',
    async (_page, command) => {
      const folder = temporaryFolder();
      const words = wordsOf(command).map((word) => (word === 'FILE' ? join(folder, word) : word));
      // Whatever their arguments, these would start something, or read the whole repository.
      if (['up', 'down', 'server', 'chaos', 'completion', 'scan'].includes(words[0] ?? ''))
        words.push('--help');
      // It has commands and flags of its own, which `test/cli/vault.test.ts` tests.
      if (words[0] === 'vault') return;
      const { err } = await run(words);
      // Placeholders are in the place of values, and some texts only name a command.
      expect(err).not.toMatch(/unknown (?:option|command)|too many/);
      // The first command that needs a node's code waits until it is loaded.
    },
    120_000,
  );

  it('leaves no files in the checkout when its commands run', () => {
    expect(written()).toEqual(before);
  });
});
