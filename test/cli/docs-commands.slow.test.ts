import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { normaliseFlags } from '../../src/cli/input/arguments.ts';
import { plainWords } from '../../src/cli/input/wanted-help.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { createProgram } from '../../src/cli/program.ts';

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
  // Tables escape the pipes in their cells.
  const text = readFileSync(page, 'utf8').replaceAll('\\|', '|');
  const blocks = [...text.matchAll(/```(\w*)\n([^]*?)```/g)]
    .filter(([, language = '']) => ['', 'sh', 'bash', 'console'].includes(language))
    .flatMap(([, , block = '']) => block.replaceAll('\\\n', ' ').split('\n'));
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

/** Parses a command without running it, and returns the CLI's complaint. */
async function misuseOf(command: string): Promise<string> {
  const words = wordsOf(command);
  const io = { ...processIo(new AbortController().signal), out() {}, err() {} };
  const outcome: Parameters<typeof createProgram>[1] = { status: 0 };
  const program = createProgram(io, outcome, words).hook('preAction', () => {
    throw new Error('The command is not run');
  });
  await program.parseAsync(normaliseFlags(plainWords(words)), { from: 'user' }).catch(() => {});
  return outcome.misuse?.message ?? '';
}

/** Other complaints are expected, because placeholders stand for values, and some texts only name a command. */
const MISTYPED = /unknown (?:option|command)|too many/;

describe('the documentation', () => {
  const found = pages.flatMap((page) =>
    commandsOf(page)
      // It has commands and flags of its own, which `test/cli/vault.test.ts` tests.
      .filter((command) => !/^vault\b/.test(command))
      .map((command) => [page, command] as const),
  );

  it('has commands to check', () => {
    expect(found.length).toBeGreaterThan(40);
  });

  it.each(['kv got a', 'kv get a --fields b', 'status now'])(
    'could not contain a mistake such as: strongroom %s',
    async (command) => {
      expect(await misuseOf(command)).toMatch(MISTYPED);
    },
  );

  it.each(found)('%s can be typed as written: strongroom %s', async (_page, command) => {
    expect(await misuseOf(command)).not.toMatch(MISTYPED);
  });
});
