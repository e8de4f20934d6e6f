import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../temporary-folder.ts';

const PASSES = `it('one', () => {}); it('two', () => {});`;
const FAILS = `it('one', () => { throw new Error('the reason'); });`;
const CONFIGURATION = `
  const { runOptions } = await import(process.env.OPTIONS);
  export default { test: { ...runOptions(process.env.SUITE), name: 'own', maxWorkers: 1, globals: true, pool: 'threads',
    isolate: false, experimental: { viteModuleRunner: false }, setupFiles: ['setup.mjs'] } };`;
const SETUP = `(await import(${JSON.stringify(join(import.meta.dirname, 'read-pages.ts'))})).recordReadPages();`;

/** A repository with these test files. Its committed times put them in this order. */
function projectWith(tests: Readonly<Record<string, string>>) {
  const cwd = temporaryFolder();
  const write = (path: string, text: string) => writeFileSync(join(cwd, path), text);
  const read = (path: string) => readFileSync(join(cwd, path), 'utf8');
  const writeTest = (name: string, body: string) =>
    write(
      `${name}.test.ts`,
      `import fs from 'node:fs'; fs.appendFileSync('ran', '${name} '); ${body}`,
    );
  execFileSync('git', ['init', '--quiet'], { cwd });
  for (const name of ['test/harness/runs', 'node_modules', 'docs'])
    mkdirSync(join(cwd, name), { recursive: true });
  symlinkSync(resolve('node_modules/vitest'), join(cwd, 'node_modules/vitest'));
  write('.gitignore', 'node_modules\nran\n');
  write('vitest.config.mjs', CONFIGURATION);
  write('setup.mjs', SETUP);
  write('source', 'first');
  const times = Object.keys(tests).map((name, at) => [`own:${name}.test.ts`, 900 - at]);
  write('test/harness/runs/times.json', JSON.stringify(Object.fromEntries(times)));
  for (const [name, body] of Object.entries(tests)) writeTest(name, body);

  function start(SUITE: string, ...flags: readonly string[]) {
    write('ran', '');
    const env = {
      PATH: process.env['PATH'],
      SUITE,
      OPTIONS: join(import.meta.dirname, 'run-options.ts'),
    };
    const args = ['node_modules/vitest/vitest.mjs', 'run', ...flags];
    const child = spawn(process.execPath, args, { cwd, env });
    onTestFinished(() => void child.kill('SIGKILL'));
    const chunks: Buffer[] = [];
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    const output = () => stripVTControlCharacters(Buffer.concat(chunks).toString());
    const ended = once(child, 'close').then(() => ({
      status: child.exitCode,
      ran: read('ran').trim(),
      output: output(),
    }));
    return { child, output, ended };
  }
  const run = (...args: Parameters<typeof start>) => start(...args).ended;
  return { cwd, write, read, writeTest, start, run };
}

it('"all" repeats only the files that have not passed as a whole, and another suite repeats every file', async () => {
  const project = projectWith({
    good: PASSES,
    bad: FAILS,
    only: `it.only('one', () => {}); it('two', () => {});`,
    unhandled: `it('one', () => new Promise((done) => { Promise.reject(new Error('lost')); setImmediate(done); }));`,
  });
  const first = await project.run('essential');
  expect(first).toMatchObject({ status: 1, ran: 'good bad only unhandled' });
  expect(first.output).toMatch(/Slowest files:\n +[\d.]+ s {2}\w+\.test\.ts/);
  expect(await project.run('all')).toMatchObject({ status: 1, ran: 'bad only unhandled' });
  // The measured time has replaced the committed one.
  expect((await project.run('essential', 'good', 'bad')).ran).toBe('bad good');
  execFileSync(process.execPath, [join(import.meta.dirname, 'file-times.ts')], {
    cwd: project.cwd,
  });
  expect(JSON.parse(project.read('test/harness/runs/times.json'))).toEqual({
    'own:bad.test.ts': 899,
    'own:only.test.ts': 898,
  });
});

it('a pass only counts without a filter, and for the content of the sources that it ran on', async () => {
  const project = projectWith({ good: PASSES });
  await project.run('all', '-t', 'one');
  expect((await project.run('all')).ran).toBe('good');
  project.write('source', 'first');
  expect(await project.run('all')).toMatchObject({
    status: 0,
    ran: '',
    output: expect.stringContaining('Tests  2 passed'),
  });
  project.write('source', 'second');
  expect((await project.run('all')).ran).toBe('good');
});

it('an edited page repeats only the files that have read it', async () => {
  const project = projectWith({
    none: PASSES,
    reads: `import { readFileSync } from 'node:fs'; readFileSync('docs/a.md'); ${PASSES}`,
    awaits: `it('one', async () => { await fs.promises.readFile(new URL('docs/b.md', import.meta.url)); });`,
    copies: `it('one', () => fs.cpSync('docs', 'node_modules/copy', { recursive: true }));`,
    links: `it('one', () => fs.symlinkSync(fs.realpathSync('docs/a.md'), 'node_modules/' + crypto.randomUUID()));`,
    imports: `import './helper.mjs'; ${PASSES}`,
    shares: `import './helper.mjs'; ${PASSES}`,
  });
  project.write('helper.mjs', `import fs from 'node:fs'; fs.readFileSync('docs/c.md');`);
  for (const name of ['a', 'b', 'c']) project.write(`docs/${name}.md`, 'first');
  const repeatedBy = async (page: string) => {
    project.write(page, 'second');
    const { status, ran } = await project.run('all');
    expect(status).toBe(0);
    return ran.split(' ').sort();
  };
  await project.run('all');
  expect(await repeatedBy('docs/a.md')).toEqual(['copies', 'links', 'reads']);
  expect(await repeatedBy('docs/b.md')).toEqual(['awaits', 'copies']);
  expect(await repeatedBy('docs/c.md')).toEqual(['copies', 'imports', 'shares']);
  expect(await repeatedBy('docs/new.md')).toHaveLength(7);
});

it('a pass does not count if a source was changed during the run, even if the change is undone', async () => {
  const project = projectWith({ edits: `it('one', () => fs.writeFileSync('source', 'second'));` });
  await project.run('all');
  project.write('source', 'first');
  expect((await project.run('all')).ran).toBe('edits');
});

it('a killed run has printed its failures, and continues with the failed and interrupted files', async () => {
  const hangs = `it('three', () => fs.existsSync('node_modules/go') || new Promise(() => {}), 900_000);`;
  const project = projectWith({ good: PASSES, bad: FAILS, hangs: PASSES + hangs });
  const { child, output, ended } = project.start('all');
  await expect.poll(output).toMatch(/Failed: bad\.test\.ts > one\s+Error: the reason/);
  const passes = () => globSync('node_modules/.cache/tests/passed/*', { cwd: project.cwd });
  await expect.poll(() => passes().map(project.read).join(), { interval: 500 }).toContain('\n');
  child.kill('SIGKILL');
  await ended;
  project.write('node_modules/go', '');
  project.writeTest('bad', PASSES);
  expect(await project.run('all')).toMatchObject({ status: 0, ran: 'bad hangs' });
});
