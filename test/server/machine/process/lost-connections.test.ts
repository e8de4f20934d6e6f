import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** Runs a process in which `code` throws an uncaught error. */
function run(code: string) {
  const survive = new URL(
    '../../../../src/server/machine/process/lost-connections.ts',
    import.meta.url,
  ).href;
  const script = `
    import { surviveLostConnections } from ${JSON.stringify(survive)};
    import { connect, createServer } from 'node:net';
    surviveLostConnections({ warn: (facts, message) => console.log(message) });
    setTimeout(() => console.log('still there'), 300);
    ${code}
  `;
  const args = ['--input-type=module', '--eval', script];
  return spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 });
}

test('a connection that is reset without an error listener does not end the node', () => {
  const { status, stdout } = run(`
    const server = createServer((socket) => {
      server.close();
      socket.on('data', () => socket.resetAndDestroy());
    });
    server.listen(0, '127.0.0.1', () => {
      connect(server.address().port, '127.0.0.1').resume().write('hello');
    });
  `);
  expect({ status, stdout }).toEqual({
    status: 0,
    stdout: 'Ignored the loss of a connection that nothing was using\nstill there\n',
  });
});

test('any other uncaught error ends the node, and is logged', () => {
  const { status, stdout, stderr } = run("setImmediate(() => { throw new Error('a fault'); });");
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr).toContain('a fault');
});
