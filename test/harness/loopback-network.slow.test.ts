import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it } from 'vitest';
import { freePort } from './free-port.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from './loopback-network.ts';

it.runIf(hasLoopbackNetwork())(
  'a program has only loopback, and reaches only the servers that its test names',
  async () => {
    const port = await freePort();
    await using server = createServer((_, response) => response.end('reached'));
    await once(server.listen(port, '127.0.0.1'), 'listening');
    await using network = await LoopbackNetwork.start();
    const interfaces = await network.run(process.execPath, [
      '-p',
      'Object.keys(os.networkInterfaces()).join()',
    ]);
    expect(interfaces.stdout).toBe('lo\n');
    const get = () => network.run('curl', ['-s', `http://127.0.0.1:${port}`]);
    expect(await get()).toMatchObject({ status: 7, stdout: '' });
    await network.reach(port);
    expect(await get()).toMatchObject({ status: 0, stdout: 'reached' });
  },
);
