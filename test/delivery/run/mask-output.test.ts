import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { drainOutput, maskOutput } from '../../../src/delivery/run/index.ts';

it('the last output of a program is printed, even if a child process still holds the stream', async () => {
  const program = { stdout: new PassThrough(), stderr: new PassThrough() } as never;
  const [out, err] = [new PassThrough(), new PassThrough()];
  const masked = maskOutput(program, ['correct-horse'], { out, err });
  const { stdout } = program as { readonly stdout: PassThrough };
  stdout.write('it has correct-horse\n');
  await drainOutput(masked, program);
  out.end();
  expect(await text(out)).toBe('it has ***\n');
});
