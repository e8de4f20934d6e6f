import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { answerFile, QUESTION_FILE } from '../../src/cli/commands/ceremony/question-files.ts';
import { terminalTable } from '../../src/cli/commands/ceremony/terminal-table.ts';
import type { CliIo } from '../../src/cli/index.ts';
import {
  answerQuestion,
  cardText,
  codeLines,
  identityText,
  type Player,
  readQuestion,
  unlockIdentity,
} from '../../src/seal/ceremony/index.ts';
import { makePlayers } from '../harness/ceremony.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { hasScript } from '../harness/terminal-session.ts';

const matter = {
  ceremony: 'ab'.repeat(16),
  rehearsal: false,
  purpose: 'approved',
  over: 'cd'.repeat(32),
  kind: 'found-cluster',
  step: 'make-keys',
  records: [],
} as const;
const role = { name: 'witness', people: 1, quorum: 1, task: 'reads along' } as const;

let bob: Player;
let folder: string;
let screenText: string;
/** The next lines to type. Functions are called when it is their turn. */
let typed: (() => Promise<readonly string[]> | readonly string[])[];

/** A terminal in which the lines of `typed` are typed one by one, or pasted together. */
function table() {
  const ask: CliIo['ask'] = async (question, more = () => undefined) => {
    screenText += question;
    const lines = (await typed.shift()?.()) ?? [];
    for (const line of lines) {
      const next = more(line);
      if (next === undefined) return line;
      screenText += next;
    }
    throw new Error(`Nobody types what is asked for: ${screenText.slice(-200)}`);
  };
  const err = (text: string) => {
    screenText += text;
  };
  const io = { ask, err, isTerminal: false, columns: () => 100 } as unknown as CliIo;
  return terminalTable(io, folder, false);
}

/** Signs on Bob's own machine, from the file that the ceremony wrote to `from`. */
async function answered(from = folder): Promise<readonly string[]> {
  using identity = await unlockIdentity(bob.locked, await bob.passphrase());
  const read = readQuestion(readFileSync(join(from, QUESTION_FILE), 'utf8'), 'of a test');
  return codeLines(await answerQuestion(identity, read));
}

beforeEach(async () => {
  const [player] = await makePlayers([['Bob', 'witness']]);
  if (player === undefined) throw new Error('There is no Bob');
  bob = player;
  folder = temporaryFolder();
  screenText = '';
});

it('reads a typed answer line by line, and one line again after a typo', async () => {
  typed = [
    () => [cardText(bob.locked).trim()],
    async () => {
      const [first = '', ...rest] = await answered();
      return [first, first, ...rest];
    },
  ];
  const { attendee } = await table().seat(role, 1);
  expect(await attendee.sign(matter)).toMatchObject({ key: bob.locked.key, elsewhere: true });
  expect(screenText).toContain('Line 2 has a typo');
  expect(existsSync(join(folder, QUESTION_FILE))).toBe(false);
});

it('writes the question to a stick, reads the answer there, and reuses the stick', async () => {
  const stick = join(folder, 'stick');
  mkdirSync(stick);
  const sign = async () => {
    const text = `# Bob\r\n${(await answered(stick)).join('\r\n')}\r\n`;
    writeFileSync(join(stick, answerFile(bob.locked)), `\ufeff${text}`);
    return [''];
  };
  typed = [() => [cardText(bob.locked).trim()], () => [stick], sign, sign];
  const desk = table();
  const { attendee } = await desk.seat(role, 1);
  expect(await attendee.sign(matter)).toMatchObject({ elsewhere: true });
  const again = await desk.call({ ...bob.locked, role: 'witness' }, 'sign');
  expect(await again?.sign({ ...matter, purpose: 'closed' })).toMatchObject({ elsewhere: true });
});

it.runIf(hasScript)(
  'asks signers on their own machine, where all lines can be pasted together',
  async () => {
    typed = [() => [cardText(bob.locked).trim()], () => typeAtOwnMachine()];
    const { attendee } = await table().seat(role, 1);
    expect(await attendee.sign(matter)).toMatchObject({ key: bob.locked.key, elsewhere: true });
  },
);

/** In a real terminal, with the installed program. */
async function typeAtOwnMachine(): Promise<readonly string[]> {
  writeFileSync(join(folder, 'bob.json'), identityText(bob.locked));
  const question = readFileSync(join(folder, QUESTION_FILE), 'utf8').split('\n');
  const command = `"${process.execPath}" "${resolve('dist/cli/main.js')}" ceremony sign --identity bob.json`;
  const own = spawn('script', ['-qec', command, '/dev/null'], { cwd: folder });
  let output = '';
  const answers = [
    ['Line 1 > ', `${question.filter((line) => /^[0-9a-z]/.test(line)).join('\r')}\r`],
    ['to sign this: ', `${await bob.passphrase()}\r`],
  ] as const;
  let replies = 0;
  own.stdout.on('data', (chunk) => {
    output += String(chunk);
    const next = answers[replies];
    if (next === undefined || !output.includes(next[0])) return;
    replies += 1;
    own.stdin.write(next[1]);
  });
  await once(own, 'close');
  const [, answer = ''] = output.split('at the table:');
  return answer.split(/\r?\n/).filter((line) => /^ {4}[0-9a-z]/.test(line));
}

it('explains what is wrong with a file, and lets a person leave', async () => {
  const cut = join(folder, 'cut.txt');
  typed = [
    () => [cardText(bob.locked).trim()],
    () => [join(folder, 'nothing.txt')],
    async () => {
      writeFileSync(cut, (await answered()).slice(0, 2).join('\n'));
      return [cut];
    },
    () => ['left'],
  ];
  const { attendee } = await table().seat(role, 1);
  expect(await attendee.sign(matter)).toBeUndefined();
  expect(screenText).toContain('nothing.txt');
  expect(screenText.replace(/\s+/g, ' ')).toContain('it was cut off before line 3');
});

it('shows how many custodians have consented, and pauses on "stop"', async () => {
  typed = [() => [''], () => ['stop']];
  await table().wait('1 of 2 custodians have consented');
  expect(screenText).toContain('1 of 2 custodians have consented. Enter checks again');
  await expect(table().wait('')).rejects.toMatchObject({ code: 'ceremony.stopped' });
});
