import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { strongroomCommands } from '../../src/cli/commands/index.ts';
import { hints } from '../../src/cli/errors/hints.ts';
import { everydayCommand } from '../../src/cli/everyday/everyday-command.ts';
import { strongroomCommands as otherCommands } from '../../src/cli/everyday/other-commands.ts';
import { createProgram } from '../../src/cli/index.ts';
import { normaliseFlags } from '../../src/cli/input/arguments.ts';
import { parseDuration } from '../../src/cli/input/durations.ts';
import { durationText } from '../../src/cli/output/times.ts';
import { processIo } from '../../src/cli/process-io.ts';
import { errorTable, StrongroomError } from '../../src/lib/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { run } from './fake-io.ts';

const program = createProgram(processIo(new AbortController().signal), { status: 0 });

function walk(
  command: Command,
  path: string,
): { readonly path: string; readonly command: Command }[] {
  return [
    { path, command },
    ...command.commands.flatMap((one) => walk(one, `${path} ${one.name()}`)),
  ];
}

const commandsAndGroups = walk(program, 'strongroom');
const commands = commandsAndGroups.filter(
  ({ command }) => command.commands.length === 0 || command.registeredArguments.length > 0,
);

describe('docs/reference/cli.md', () => {
  const page = readFileSync('docs/reference/cli.md', 'utf8');
  const overview = page.split(/^## /m).find((section) => section.startsWith('Commands\n')) ?? '';
  const named = Array.from(overview.matchAll(/`([^`]+)`/g), ([, name = '']) => name);

  it('names every top-level command', () => {
    const firstWords = new Set(named.map((name) => name.split(' ')[0]));
    const topLevel = program.commands.map((command) => command.name());
    expect(topLevel.filter((name) => !firstWords.has(name))).toEqual([]);
  });

  it('names no command that does not exist', () => {
    const known = new Set(commandsAndGroups.map(({ path }) => path));
    expect(named.filter((name) => !known.has(`strongroom ${name}`))).toEqual([]);
  });
});

describe('the command line', () => {
  it('describes every command in its help', () => {
    const undescribed = commandsAndGroups.filter(({ command }) => command.description() === '');
    expect(undescribed.map(({ path }) => path)).toEqual([]);
  });

  it('describes every flag in its help', () => {
    const undescribed = commandsAndGroups.flatMap(({ path, command }) =>
      command.options
        .filter(({ description }) => description === '')
        .map(({ flags }) => `${path} ${flags}`),
    );
    expect(undescribed).toEqual([]);
  });

  it('has no flag for a PIN, token or share itself', () => {
    const names = commands.flatMap(({ command }) =>
      command.options.map((option) => option.attributeName()),
    );
    for (const name of names)
      expect(name).not.toMatch(/^(?:pin|password|share|secret|joinToken|rootToken)$/i);
  });

  it('has no command that gives a global flag a second meaning', () => {
    const global = new Set(program.options.map(({ long }) => long));
    const again = commands.flatMap(({ path, command }) =>
      command.options.filter(({ long }) => global.has(long)).map(({ long }) => `${path} ${long}`),
    );
    // This one means the same for the cluster that it starts.
    expect(again).toEqual(['strongroom up --insecure-plaintext']);
  });

  it('shows help of every command with status 0', async () => {
    for (const { path } of commands) {
      const { status, out } = await run([...path.split(' ').slice(1), '--help']);
      expect(status).toBe(0);
      expect(out).toContain(`Usage: ${path}`);
    }
  });

  it('shows every command below a heading, and the everyday ones first', async () => {
    const { out } = await run(['--help']);
    expect(out).not.toContain('\nCommands:');
    expect(out).toMatch(/^Every day:\n {2}login /m);
    for (const { path } of commands.filter((one) => one.path.split(' ').length === 2))
      expect(out).toMatch(new RegExp(`^ {2}${path.split(' ')[1] ?? ''}\\b`, 'm'));
  });

  it('has exactly those commands in its second bundle that are sent there', () => {
    const sent = [...strongroomCommands.keys()].filter(
      (typed) => everydayCommand(typed.split(' '))?.bundle === 'other.js',
    );
    expect([...otherCommands.keys()].sort()).toEqual(sent.sort());
  });

  it('groups the commands of operator by task', async () => {
    const { out } = await run(['operator', '--help']);
    expect(out).not.toContain('\nCommands:');
    expect(out).toMatch(/^Back up and restore:\n {2}backup /m);
  });

  it('gives hints only for codes that exist', () => {
    for (const code of Object.keys(hints)) expect(errorTable).toHaveProperty([code]);
  });

  it('accepts long flags with one dash, and leaves values unchanged', () => {
    const written = (line: string) => normaliseFlags(line.split(' ')).join(' ');
    expect(written('kv get -format=json -field a - -a x -- -format')).toBe(
      'kv get --format=json --field a - -a x -- -format',
    );
    expect(written('kv put s/a key=-orphan=true')).toBe('kv put s/a key=-orphan=true');
  });

  it.each([
    ['-orphan=true', '--orphan'],
    ['-orphan=false', ''],
    ['-renewable=false', '--no-renewable'],
    ['-renewable=true', ''],
    ['-no-default-policy=true', '--no-default-policy'],
    ['-ns=a/b', '--namespace=a/b'],
    ['-num-uses 3', '--use-limit 3'],
    ['-cas-required s/a', '--cas-required=true s/a'],
    ['-cas-required', '--cas-required=true'],
    ['-cas-required false s/a', '--cas-required false s/a'],
    ['-cas-required=false s/a', '--cas-required=false s/a'],
    ['-description=true', '--description=true'],
  ])('accepts %s as vault does', (given, taken) => {
    expect(normaliseFlags(given.split(' ')).join(' ')).toBe(taken);
  });

  it('prints help and version for every usual spelling', async () => {
    for (const args of [['-v'], ['-version'], ['--version'], ['version']]) {
      expect(await run(args)).toMatchObject({
        status: 0,
        out: expect.stringMatching(/^Strongroom /),
      });
    }
    const { status, out } = await run(['help', 'kv', 'put']);
    expect([status, out]).toEqual([0, expect.stringContaining('Usage: strongroom kv put')]);
    expect((await run(['help'])).out).toContain('Usage: strongroom ');
  });

  it('refuses an unknown format in the environment', async () => {
    const env = { STRONGROOM_FORMAT: 'xml' };
    const { status, err } = await run(['version'], {}, { env });
    expect([status, err]).toEqual([1, expect.stringContaining('table, json, yaml')]);
  });

  it('prints the next step for an invalid command line, also as JSON', async () => {
    const { status, err } = await run(['kv', 'put']);
    expect(status).toBe(1);
    expect(err).toContain(`"strongroom kv put": missing required argument 'path'`);
    expect(err).toContain('Code:  cli.usage');
    expect(err).toContain('Next:  "strongroom kv put --help"');
    const json = JSON.parse((await run(['kv', 'gte', 'x', '-format=json'])).err);
    expect(json.error.code).toBe('cli.usage');
    expect(json.error.message).toContain('Did you mean get?');
    expect(json.error.next).toContain('strongroom kv --help');
    expect((await run(['operator', 'rekey'])).err).toContain('operator rotate kek');
    expect((await run(['server'])).err).toContain('strongroom server --dev');
  });
});

describe('durations', () => {
  it('are read back as they are written', () => {
    fc.assert(
      fc.property(
        fc.integer({ min: 1, max: 400 }),
        fc.integer({ min: 0, max: 23 }),
        (days, hours) => {
          const ms = days * 86_400_000 + hours * 3_600_000;
          expect(parseDuration(durationText(ms))).toBe(ms);
        },
      ),
    );
  });

  it('are seconds without a unit, and refused if they are invalid', () => {
    expect(parseDuration('90')).toBe(90_000);
    expect(parseDuration('1m30s')).toBe(90_000);
    expect(parseDuration('250ms')).toBe(250);
    expect(parseDuration('1.5h')).toBe(5_400_000);
    expect(parseDuration('2000us')).toBe(2);
    for (const bad of ['', '1x', '-1s', '1.5', '.5h', '1.h', 'h', ' 1s']) {
      expect(() => parseDuration(bad)).toThrow(StrongroomError);
    }
  });

  it('of --timeout are capped at the limit of a timer, which would otherwise fire at once', async () => {
    const { target } = await run(['status', '--timeout=30d'], { 'seal.status': {} });
    expect(target?.deadlineMs).toBe(2 ** 31 - 1);
  });
});

describe('completion', () => {
  it('completes commands and flags in bash', async () => {
    const { out } = await run(['completion', 'bash']);
    const script = join(temporaryFolder(), 'completion.sh');
    writeFileSync(script, out);
    const complete = (...words: readonly string[]) => {
      const call = `source ${script}; COMP_WORDS=(${words.map((word) => `'${word}'`).join(' ')}); COMP_CWORD=${words.length - 1}; _strongroom; echo "\${COMPREPLY[*]}"`;
      return spawnSync('bash', ['-c', call], { encoding: 'utf8' }).stdout.trim().split(' ');
    };
    expect(complete('strongroom', 'operator', 'members', 'pro')).toEqual(['promote']);
    expect(complete('strongroom', 'kv', '')).toContain('undelete');
    expect(complete('strongroom', '--format', 'json', 'kv', 'get', '--fi')).toEqual(['--field']);
    expect(complete('strongroom', 'st')).toEqual(['status']);
    expect(complete('strongroom', 'operator', 'raft', 'list')).toEqual(['list-peers']);
  });

  it('supports zsh and fish, too', async () => {
    expect((await run(['completion', 'zsh'])).out).toContain('bashcompinit');
    const fish = await run(['completion', 'fish']);
    expect(fish.out).toContain("-n '__fish_use_subcommand' -a kv");
    expect((await run(['completion', 'tcsh'])).status).toBe(1);
  });
});

it.each(['agent', 'server'])('"%s" takes its configuration with -c', (name) => {
  const command = program.commands.find((one) => one.name() === name);
  expect(command?.options.find(({ short }) => short === '-c')?.long).toBe('--config');
});
