import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { requirement } from '../requirements.ts';
import { atUsualPaths } from '../system-files.ts';

const programs = ['prometheus', 'promtool', 'prometheus-alertmanager', 'amtool'] as const;
type Program = (typeof programs)[number];

/** Debian's servers read their templates from `/usr/share`. */
const commandOf = (program: Program, args: readonly string[]) =>
  atUsualPaths(`/usr/bin/${program}`, program, args);

export const hasMonitoring = requirement(
  'Prometheus and its Alertmanager',
  programs.every((name) => spawnSync(...commandOf(name, ['--version'])).status === 0),
  'install prometheus and prometheus-alertmanager',
);

export interface MonitoringServer extends AsyncDisposable {
  readonly url: string;
}

/** Prometheus or its Alertmanager, on a free port of loopback. */
export async function startMonitoring(
  program: Program,
  flags: readonly string[],
): Promise<MonitoringServer> {
  const server = spawn(...commandOf(program, ['--web.listen-address=127.0.0.1:0', ...flags]), {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const ended = once(server, 'exit');
  let said = '';
  const address = await new Promise<string>((resolve, reject) => {
    server.stderr.on('data', (text: Buffer) => {
      said += text.toString();
      const [, found] = /msg="Listening on" address=(\S+)/.exec(said) ?? [];
      if (found !== undefined) resolve(found);
    });
    void ended.then(() => reject(new Error(`${program} has ended:\n${said}`)));
  });
  return {
    url: `http://${address}`,
    async [Symbol.asyncDispose]() {
      server.kill();
      await ended;
    },
  };
}
