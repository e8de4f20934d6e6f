import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { hasMonitoring, startMonitoring } from '../harness/servers/monitoring.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const ours = 'deploy/prometheus/alertmanager.yaml';
interface Shown {
  readonly receiver: string;
  readonly groupLabels: Readonly<Record<string, string>>;
  readonly alerts: readonly { readonly labels: Readonly<Record<string, string>> }[];
}

it.skipIf(!hasMonitoring)(
  'a page reaches the person on call once per cluster, and suppresses its tickets',
  async () => {
    const folder = temporaryFolder();
    const shown: Shown[] = [];
    const receiver = createServer((request, response) => {
      void json(request).then((body) => {
        shown.push(body as Shown);
        response.end();
      });
    });
    receiver.listen(0, '127.0.0.1');
    await once(receiver, 'listening');
    using _receiver = {
      [Symbol.dispose]() {
        receiver.closeAllConnections();
        receiver.close();
      },
    };
    const { port } = receiver.address() as AddressInfo;
    const file = join(folder, 'alertmanager.yaml');
    // Alerts are sent immediately, and only to this machine.
    writeFileSync(
      file,
      readFileSync(ours, 'utf8')
        .replaceAll(/https:\/\/[^/\s]+/g, `http://127.0.0.1:${port}`)
        .replaceAll(/group_wait: \d+s/g, 'group_wait: 1s'),
    );
    await promisify(execFile)('amtool', ['check-config', file]);
    await using manager = await startMonitoring('prometheus-alertmanager', [
      `--config.file=${file}`,
      `--storage.path=${folder}`,
      '--cluster.listen-address=',
    ]);
    const { url } = manager;
    const amtool = (...given: string[]) =>
      promisify(execFile)('amtool', [`--alertmanager.url=${url}`, ...given]);
    await amtool(
      'silence',
      'add',
      'cluster=west',
      '--duration=2h',
      '--author=ops',
      '--comment=update',
    );
    const alert = (alertname: string, labels: Readonly<Record<string, string>>) => ({
      labels: { alertname, ...labels },
      annotations: { runbook: 'docs/guides/operations/monitoring.md' },
    });
    const page = { severity: 'page', cluster: 'east' };
    const sent = await fetch(`${url}/api/v2/alerts`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify([
        alert('StrongroomNoLeader', page),
        alert('StrongroomSealed', { ...page, instance: 'a' }),
        alert('StrongroomSealed', { ...page, instance: 'b' }),
        alert('StrongroomNodeDown', { severity: 'warning', cluster: 'east', instance: 'a' }),
        alert('StrongroomNodeDown', { severity: 'warning', cluster: 'north', instance: 'n' }),
        alert('StrongroomNoLeader', { severity: 'page', cluster: 'west' }),
      ]),
    });
    expect(sent.status).toBe(200);
    const messages = () =>
      shown
        .map(({ receiver: to, groupLabels, alerts }) =>
          [to, groupLabels['cluster'], groupLabels['alertname'], alerts.length].join(' '),
        )
        .sort();
    await expect
      .poll(messages)
      .toEqual([
        'on-call east StrongroomNoLeader 1',
        'on-call east StrongroomSealed 2',
        'tickets north StrongroomNodeDown 1',
      ]);
  },
);
