import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, vi } from 'vitest';
import type { PortSettings } from '../../../src/api/index.ts';
import { freePort } from '../../harness/free-port.ts';
import { requirement } from '../../harness/requirements.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { ApiFixture } from '../fixture.ts';

const hasNginx = requirement('nginx', spawnSync('nginx', ['-v']).status === 0, 'install nginx');

/**
 * Starts the proxy for one node, as in the manual.
 * @param speaksOldTls like nginx before 1.23.4 without additional settings.
 */
async function startNginx(
  api: ApiFixture,
  speaksOldTls: boolean,
): Promise<AsyncDisposable & { readonly url: string }> {
  const folder = temporaryFolder();
  const port = await freePort();
  const { ca, certificate, privateKey: key } = api.identity;
  for (const [name, pem] of Object.entries({ ca, certificate, key }))
    writeFileSync(join(folder, `${name}.pem`), pem);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path ${folder}/${name};`)
    .join('\n');
  const page = readFileSync('docs/guides/operations/load-balancers.md', 'utf8');
  const [, shown = ''] = /```nginx\n([^]*?)```/.exec(page) ?? [];
  const fitted = shown
    .replace(/ +server 10[^]*(?= +keepalive)/, `  server ${api.address};\n`)
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replace('/etc/nginx/vault.pem', `${folder}/certificate.pem`)
    .replace('/etc/nginx/vault.key', `${folder}/key.pem`)
    .replaceAll('/etc/nginx/strongroom-ca.pem', `${folder}/ca.pem`)
    .replaceAll('vault.example.org', 'localhost')
    .replace('proxy_ssl_protocols TLSv1.3', `proxy_ssl_protocols TLSv1.${speaksOldTls ? 2 : 3}`);
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off;
    pid ${folder}/pid;
    error_log ${folder}/error.log;
    events {}
    http {
      access_log off;
      ${temporary}
      ${fitted}
    }`,
  );
  const nginx = spawn('nginx', ['-p', folder, '-c', join(folder, 'nginx.conf'), '-e', 'stderr']);
  const ended = once(nginx, 'exit');
  await vi.waitUntil(() => existsSync(join(folder, 'pid')));
  return {
    url: `https://127.0.0.1:${port}`,
    async [Symbol.asyncDispose]() {
      nginx.kill('SIGTERM');
      await ended;
    },
  };
}

async function ask(port: PortSettings, { speaksOldTls = false } = {}) {
  await using api = await ApiFixture.start({}, { port });
  api.vault.handlers.set('seal.status', () => Promise.resolve({ payload: {} }));
  await using nginx = await startNginx(api, speaksOldTls);
  const headers = { 'x-forwarded-for': '203.0.113.9' };
  const options = { headers, ca: api.identity.ca, agent: false };
  const [answer] = await once(get(`${nginx.url}/v1/sys/seal-status`, options), 'response');
  await text(answer);
  const { remoteAddress = '' } = api.vault.requests.at(-1) ?? {};
  return { status: answer.statusCode, from: remoteAddress.replace(/:\d+$/, '') };
}

const forwardedFor = {
  proxies: ['127.0.0.1'],
  hopsSkipped: 0,
  refuseOthers: false,
  refuseMissing: false,
};

it.skipIf(!hasNginx)(
  'nginx reaches a node as the manual sets it up, and its client addresses are trusted if it is configured',
  async () => {
    // The proxy's own client is this test. The address in its header is another hop, which isn't skipped here.
    expect(await ask({ proxies: { forwardedFor } })).toEqual({ status: 200, from: '127.0.0.1' });
    const skipped = { forwardedFor: { ...forwardedFor, hopsSkipped: 1 } };
    expect(await ask({ proxies: skipped })).toEqual({ status: 200, from: '203.0.113.9' });
  },
);

it.skipIf(!hasNginx)('nginx with TLS 1.2 reaches only a node that allows TLS 1.2', async () => {
  expect(await ask({ speaksTls12: true }, { speaksOldTls: true })).toMatchObject({ status: 200 });
  expect(await ask({}, { speaksOldTls: true })).toEqual({ status: 502, from: '' });
});
